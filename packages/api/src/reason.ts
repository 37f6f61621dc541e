/**
 * Describes why a request failed, for all protocols: a code for programs and a message for people.
 */
import type { KvRefused } from '../../kv/src/index.ts';
import { type ClientReply, refusalMessage } from '../../replica/src/index.ts';
import type { MemberStatus } from '../../wire/src/index.ts';

export interface Reason {
  readonly code: string;
  /** The message for people. */
  readonly sentence: string;
  /** True if the request certainly had no effect. Otherwise it may have one, now or later. */
  readonly isDefinite: boolean;
}

const UNKNOWN: Reason = Object.freeze({
  code: 'UNKNOWN',
  sentence:
    'No majority answered in time: the request may or may not have taken effect. Read the data to find out, before you try again.',
  isDefinite: false,
});

/**
 * Describes a reply other than `Ok`. If there is no leader because initial members are missing or
 * the disk is full, the message says so, since retrying would not help.
 */
export function reasonOf(
  reply: Exclude<ClientReply, { type: 'Ok' }>,
  { founding, problems }: Pick<MemberStatus, 'founding' | 'problems'>,
): Reason {
  if (reply.type === 'Unknown') return UNKNOWN;

  const { code } = reply;
  const obstacle = founding ?? problems.find((problem) => problem.code === 'DISK_FULL')?.sentence;
  if (obstacle && LEADERLESS.has(code)) {
    const capitalized = `${obstacle[0]!.toUpperCase()}${obstacle.slice(1)}`;
    return {
      code,
      sentence: /[.?!)]$/.test(capitalized) ? capitalized : `${capitalized}.`,
      isDefinite: true,
    };
  }
  return { code, sentence: reply.reason ?? refusalMessage(code), isDefinite: true };
}

const LEADERLESS: ReadonlySet<string> = new Set(['NO_LEADER', 'NOT_LEADER', 'NOT_READY']);

/** The reason for a refusal by the state machine, which changed nothing. */
export function refusalReason({ code, reason }: KvRefused): Reason {
  return { code, sentence: reason, isDefinite: true };
}
