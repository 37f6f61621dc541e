/**
 * The plan of a Redis command: an immediate reply, or commands for the state machine and a function
 * that converts their results. A plan does not depend on whether it runs alone, in a pipeline or in
 * a transaction.
 */

import type { KvCommand, KvEach, KvQuery, KvResult } from '../../../kv/src/index.ts';
import { asFailure, Failure, type Reply } from './codec/reply.ts';
import { isAboutKeys, keysOf, type TransactionState } from './optimistic/state.ts';
import type { Work, WorkExecutor } from './optimistic/work.ts';

/**
 * Converts results, in the order of the commands, to a reply. Throws a Failure for an error reply.
 * The results reflect the log at least up to `index`, which is 0 unless they are answers to queries:
 * inside a transaction or script, and between the writes of a pipeline.
 */
export type ToReply = (results: readonly KvResult[], index: number) => Reply;

export type Plan = BatchablePlan | OptimisticPlan | DeferredPlan;

/** A plan that can share a log entry with others. */
export type BatchablePlan =
  | { readonly kind: 'answer'; readonly reply: Reply }
  /** Commands that change the state. */
  | (RequestPlanBase & {
      readonly kind: 'write';
      readonly commands: readonly KvCommand[];
    })
  /**
   * Reads. They are sent as queries, or as commands inside a transaction or between the writes of a
   * pipeline. With `isLocal` they read this member's state, even without a leader.
   */
  | (RequestPlanBase & {
      readonly kind: 'read';
      readonly commands: readonly KvQuery[];
      /** Cheaper queries that replace `commands` where the plan needs no log entry. */
      readonly queries?: KvEach[1];
      readonly isLocal: boolean;
      /** The reply to a page of keys depends only on those that begin with this. Default: all. */
      readonly keyPrefix?: string;
      /** The reply if the read fails, as when the member is stopping. By default, the failure. */
      readonly fallback?: () => Reply;
    });

/** A plan whose writes depend on what it reads. It can share a commit with its neighbours. */
export interface OptimisticPlan {
  readonly kind: 'optimistic';
  readonly work: Work;
  readonly executor: WorkExecutor;
  /** If set, later commands are planned only after the reply, which this function sees first. */
  readonly onReply?: (reply: Reply) => void;
}

/** A plan that runs by itself, after all earlier commands are answered. */
export interface DeferredPlan {
  readonly kind: 'deferred';
  /** Its form inside a transaction or script. Null if it is not allowed there. */
  readonly nested: BatchablePlan | null;
  run(): Promise<Reply>;
}

export type RequestPlan = Exclude<BatchablePlan, { kind: 'answer' }>;

interface RequestPlanBase {
  readonly toReply: ToReply;
  /** True if later commands of the pipeline may be planned only after this one is answered. */
  readonly isBarrier: boolean;
}

export function isBatchable(plan: Plan): plan is BatchablePlan {
  return plan.kind !== 'optimistic' && plan.kind !== 'deferred';
}

export function answer(reply: Reply): Plan {
  return { kind: 'answer', reply };
}

export function write(
  commands: readonly KvCommand[],
  toReply: ToReply,
  isBarrier = false,
): RequestPlan {
  return { kind: 'write', commands, toReply, isBarrier };
}

export function read(
  commands: readonly KvQuery[],
  toReply: ToReply,
  isBarrier = false,
): Extract<RequestPlan, { kind: 'read' }> {
  return { kind: 'read', commands, toReply, isBarrier, isLocal: false };
}

/**
 * Plans queries about this member. They need no leader, since clients send them before they use a
 * connection.
 */
export function readLocal(
  commands: readonly KvQuery[],
  toReply: ToReply,
  fallback?: () => Reply,
): RequestPlan {
  return {
    kind: 'read',
    commands,
    toReply,
    isBarrier: false,
    isLocal: true,
    ...(fallback && { fallback }),
  };
}

export function deferred(
  run: () => Promise<Reply>,
  nested: DeferredPlan['nested'] = null,
): DeferredPlan {
  return { kind: 'deferred', nested, run: () => run().catch(asFailure) };
}

/** Converts the results of a plan to its reply, which may be a Failure. */
export function replyFor(plan: BatchablePlan, results: readonly KvResult[], index = 0): Reply {
  return plan.kind === 'answer' ? plan.reply : orFailure(() => plan.toReply(results, index));
}

/** Runs `work`, and returns a Failure that it throws. */
export function orFailure<T>(work: () => T): T | Failure {
  try {
    return work();
  } catch (thrown) {
    return asFailure(thrown);
  }
}

export const NOT_ALLOWED = 'ERR This Redis command is not allowed from script';

/**
 * Runs a plan inside an optimistic transaction. `refusal` is the error for commands that are not
 * allowed there. Returns undefined if data must be read first.
 */
export function replyIn(
  state: TransactionState,
  plan: Plan,
  refusal = NOT_ALLOWED,
): Reply | undefined {
  if (plan.kind === 'answer') return plan.reply;
  if (plan.kind === 'optimistic') return plan.work.run(state);
  if (plan.kind === 'deferred') {
    return plan.nested === null ? new Failure(refusal) : replyIn(state, plan.nested, refusal);
  }
  const results = state.execute(plan.commands, plan.kind === 'read' ? plan.keyPrefix : undefined);
  if (results === undefined) return undefined;
  return results === null ? new Failure(refusal) : replyFor(plan, results);
}

/** The plan as a work, so that it can share the commit of the scripts around it; or else null. */
export function workOf(plan: BatchablePlan | OptimisticPlan): Work | null {
  if (plan.kind === 'optimistic') return plan.work;
  const commands: readonly KvCommand[] = plan.kind === 'answer' ? [] : plan.commands;
  // A commit would hold the whole value of an append.
  const isFit = commands.every((command) => isAboutKeys(command) && command[0] !== 'append');
  if (!isFit || (plan.kind !== 'answer' && plan.isBarrier)) return null;
  const keys = commands.flatMap(keysOf);
  return { keys, guards: [], isStale: false, run: (state) => replyIn(state, plan) };
}
