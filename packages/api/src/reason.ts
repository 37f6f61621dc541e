/**
 * Describes why a request was not carried out, for all protocols: a code for programs and a
 * sentence for people.
 */
import type { KvRefused } from 'seedraft/kv';
import { type ClientReply, refusalMessage } from 'seedraft/replica';
import type { MemberStatus } from 'seedraft/wire';

export interface Reason {
  readonly code: string;
  readonly sentence: string;
  /** False: the request may have taken effect, or may still do so. */
  readonly isDefinite: boolean;
}

const UNKNOWN: Reason = Object.freeze({
  code: 'UNKNOWN',
  sentence:
    'No majority answered in time: the request may or may not have taken effect. Read before you try again.',
  isDefinite: false,
});

/**
 * While first members are missing or the disk is full there is no leader, and trying again does not
 * help. The reason then says so.
 */
export function reasonOf(
  reply: Exclude<ClientReply, { type: 'Ok' }>,
  { founding, problems }: Pick<MemberStatus, 'founding' | 'problems'>,
): Reason {
  if (reply.type === 'Unknown') return UNKNOWN;
  const { code } = reply;
  const obstacle = founding ?? problems?.find((problem) => problem.code === 'DISK_FULL')?.sentence;
  if (obstacle && LEADERLESS.has(code)) {
    const said = `${obstacle[0]!.toUpperCase()}${obstacle.slice(1)}`;
    return { code, sentence: /[.?!)]$/.test(said) ? said : `${said}.`, isDefinite: true };
  }
  return { code, sentence: reply.reason ?? refusalMessage(code), isDefinite: true };
}

const LEADERLESS: ReadonlySet<string> = new Set(['NO_LEADER', 'NOT_LEADER', 'NOT_READY']);

/** The reason for a refusal by the state machine, which changed nothing. */
export function refusalReason({ code, reason }: KvRefused): Reason {
  return { code, sentence: reason, isDefinite: true };
}
