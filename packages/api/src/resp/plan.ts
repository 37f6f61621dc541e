/**
 * The plan of a Redis command: an immediate reply, or commands for the state machine and a function
 * that converts their results. Commands are written without knowing whether they run alone, in a
 * pipeline or in a transaction.
 */
import type { KvCommand, KvQuery, KvRefusalCode, KvResult, KvTransact } from 'seedraft/kv';
import { Failure, type Reply } from './reply.ts';
import type { Work } from './scripts/optimist.ts';

/** Commands that a transaction can contain. */
export type Step = Exclude<KvCommand, KvTransact>;
/**
 * Converts results, in the order of the commands, to a reply. Throws a Failure for an error reply.
 */
export type Say = (results: readonly KvResult[]) => Reply;

export type Plan = Joined | Later;

/** Plans that can be sent to the state machine together. */
export type Joined =
  | { readonly kind: 'answer'; readonly reply: Reply }
  /** Commands that change the state. */
  | (Asked & { readonly kind: 'write'; readonly commands: readonly KvCommand[] })
  /**
   * Sent as queries; in a transaction, or between writes of a pipeline, as commands. `isOwn`: reads
   * this member's own state, even without a leader.
   */
  | (Asked & {
      readonly kind: 'read';
      readonly commands: readonly KvQuery[];
      readonly isOwn: boolean;
      /** The reply if nothing can be read, as when the member is stopping. Default: the failure. */
      readonly without?: () => Reply;
    });

/** Executed separately, after all earlier commands are answered. */
export interface Later {
  readonly kind: 'later';
  /** The form for transactions and scripts; null: not allowed there. */
  readonly part: Work | Joined | null;
  run(): Promise<Reply>;
}

export type Asking = Exclude<Joined, { kind: 'answer' }>;

interface Asked {
  readonly say: Say;
  /** Later commands of the pipeline are planned only after this one is answered. */
  readonly settles: boolean;
}

export function answer(reply: Reply): Plan {
  return { kind: 'answer', reply };
}

export function write(commands: readonly KvCommand[], say: Say, settles = false): Asking {
  return { kind: 'write', commands, say, settles };
}

export function read(commands: readonly KvQuery[], say: Say, settles = false): Asking {
  return { kind: 'read', commands, say, settles, isOwn: false };
}

/**
 * Queries about this member are answered at once, since clients send them before they use a
 * connection.
 */
export function readOwn(commands: readonly KvQuery[], say: Say, without?: () => Reply): Asking {
  return { kind: 'read', commands, say, settles: false, isOwn: true, ...(without && { without }) };
}

export function later(run: () => Promise<Reply>, part: Later['part'] = null): Later {
  const orFailed = (thrown: unknown): Failure => {
    if (thrown instanceof Failure) return thrown;
    throw thrown;
  };
  return { kind: 'later', part, run: () => run().catch(orFailed) };
}

const REFUSED: Readonly<Partial<Record<KvRefusalCode, string>>> = {
  WRONG_TYPE: 'WRONGTYPE Operation against a key holding the wrong kind of value',
  NOT_AN_INTEGER: 'ERR value is not an integer or out of range',
  OVERFLOW: 'ERR increment or decrement would overflow',
  FULL: 'ERR non scaling filter is full',
};

export function wrongType(): Failure {
  return new Failure(REFUSED.WRONG_TYPE);
}

/** The result, if it has one of these statuses; otherwise throws its Failure. */
export function expectResult<S extends KvResult['status']>(
  result: KvResult | undefined,
  ...statuses: readonly S[]
): Extract<KvResult, { status: S }> {
  if (result !== undefined && (statuses as readonly string[]).includes(result.status)) {
    return result as Extract<KvResult, { status: S }>;
  }
  if (result?.status === 'refused') {
    throw new Failure(REFUSED[result.code] ?? `ERR ${result.reason}`);
  }
  throw new Error(`invariant broken: ${statuses.join(' or ')} was answered by ${result?.status}`);
}

/** The reply for these results; a Failure is a reply too. */
export function said(plan: Joined, results: readonly KvResult[]): Reply {
  return plan.kind === 'answer' ? plan.reply : orFailure(() => plan.say(results));
}

/** Any other error is a bug. */
export function orFailure<T>(work: () => T): T | Failure {
  try {
    return work();
  } catch (thrown) {
    if (thrown instanceof Failure) return thrown;
    throw thrown;
  }
}
