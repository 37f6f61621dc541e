/**
 * The plan of a Redis command: an immediate reply, or commands for the state machine and a function
 * that converts their results. A plan does not depend on whether it runs alone, in a pipeline or in
 * a transaction.
 */
import type { KvCommand, KvQuery, KvRefusalCode, KvResult, KvTransact } from 'seedraft/kv';
import { Failure, type Reply } from './codec/reply.ts';
import type { Work } from './optimistic/transaction.ts';

/** Commands that a transaction can contain. */
export type Step = Exclude<KvCommand, KvTransact>;
/**
 * Converts results, in the order of the commands, to a reply. Throws a Failure for an error reply.
 */
export type ToReply = (results: readonly KvResult[]) => Reply;

export type Plan = BatchablePlan | DeferredPlan;

/** A plan that can share a log entry with others. */
export type BatchablePlan =
  | { readonly kind: 'answer'; readonly reply: Reply }
  /** Commands that change the state. */
  | (RequestPlanBase & { readonly kind: 'write'; readonly commands: readonly KvCommand[] })
  /**
   * Reads. They are sent as queries, or as commands inside a transaction or between the writes of a
   * pipeline. With `isLocal` they read this member's state, even without a leader.
   */
  | (RequestPlanBase & {
      readonly kind: 'read';
      readonly commands: readonly KvQuery[];
      readonly isLocal: boolean;
      /** The reply if the read fails, as when the member is stopping. By default, the failure. */
      readonly fallback?: () => Reply;
    });

/** A plan that runs by itself, after all earlier commands are answered. */
export interface DeferredPlan {
  readonly kind: 'later';
  /** Its form inside a transaction or script. Null if it is not allowed there. */
  readonly nested: Work | BatchablePlan | null;
  run(): Promise<Reply>;
}

export type RequestPlan = Exclude<BatchablePlan, { kind: 'answer' }>;

interface RequestPlanBase {
  readonly toReply: ToReply;
  /** True if later commands of the pipeline may be planned only after this one is answered. */
  readonly isBarrier: boolean;
}

export function answer(reply: Reply): Plan {
  return { kind: 'answer', reply };
}

export function write(commands: readonly KvCommand[], toReply: ToReply, isBarrier = false): RequestPlan {
  return { kind: 'write', commands, toReply, isBarrier };
}

export function read(commands: readonly KvQuery[], toReply: ToReply, isBarrier = false): RequestPlan {
  return { kind: 'read', commands, toReply, isBarrier, isLocal: false };
}

/**
 * Plans queries about this member. They need no leader, since clients send them before they use a
 * connection.
 */
export function readLocal(commands: readonly KvQuery[], toReply: ToReply, fallback?: () => Reply): RequestPlan {
  return { kind: 'read', commands, toReply, isBarrier: false, isLocal: true, ...(fallback && { fallback }) };
}

export function deferred(run: () => Promise<Reply>, nested: DeferredPlan['nested'] = null): DeferredPlan {
  const orFailed = (thrown: unknown): Failure => {
    if (thrown instanceof Failure) return thrown;
    throw thrown;
  };
  return { kind: 'later', nested, run: () => run().catch(orFailed) };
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

/** Returns the result if it has one of these statuses, and throws a refusal as a Failure. */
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

/** Converts the results of a plan to its reply, which may be a Failure. */
export function replyFor(plan: BatchablePlan, results: readonly KvResult[]): Reply {
  return plan.kind === 'answer' ? plan.reply : orFailure(() => plan.toReply(results));
}

/** Runs `work`, and returns a Failure that it throws. Any other error is a bug, and passes. */
export function orFailure<T>(work: () => T): T | Failure {
  try {
    return work();
  } catch (thrown) {
    if (thrown instanceof Failure) return thrown;
    throw thrown;
  }
}
