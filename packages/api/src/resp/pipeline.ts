/**
 * Executes pipelined commands in order, with as few requests as possible. All commands from the
 * first write to the last one form one log entry. That includes the reads between them, which keeps
 * their order at the cost of replicating them.
 *
 * Scripts and other optimistic plans share a commit too, with the simple commands between them.
 *
 * Reads share one request. If their answers are too large for that, the first request confirms that
 * this member is up to date, and the others read its local state. This is linearizable: all commands
 * had been sent when the first one began, and a member's state never goes back.
 *
 * Each command gets one reply, in order. Once the cluster cannot be reached, the following commands
 * are refused at once. After the client has disconnected, nothing more is executed.
 */
import {
  each,
  fitsEach,
  type KvCommand,
  type KvEach,
  type KvResult,
} from '../../../kv/src/index.ts';
import type { ClientReply } from '../../../replica/src/index.ts';
import type { GatewayRequest } from '../gateway.ts';
import { readsClock } from './codec/expiry.ts';
import { asFailure, bytesOfReply, Failure, type Reply, type RespVersion } from './codec/reply.ts';
import type { Arguments } from './codec/request-parser.ts';
import { bytesIn, dispatch } from './dispatch.ts';
import { withCause } from './kv/ask.ts';
import { ClusterFailure, failureOf, notTried } from './kv/gateway-failure.ts';
import { expectResult } from './kv/results.ts';
import { MAX_SHARED_WORKS, type Work } from './optimistic/work.ts';
import {
  type BatchablePlan,
  type DeferredPlan,
  type OptimisticPlan,
  replyFor,
  workOf,
} from './plan.ts';
import type { RedisSession } from './session.ts';

export interface ReplySink {
  write(reply: Reply, version: RespVersion): void;
  /** Waits until the client has read enough. Resolves with false if it has disconnected. */
  drained(): Promise<boolean>;
}

interface PipelinedCommand<Kind = BatchablePlan> {
  readonly plan: Kind;
  /** The protocol version at the time the command was planned. */
  readonly version: RespVersion;
  readonly readsStale: boolean;
}

type AnyCommand = PipelinedCommand<BatchablePlan | OptimisticPlan>;

/** The answer to a query, and the log index of the state that gave it. */
interface Answer {
  readonly result: KvResult;
  readonly index: number;
}

/** The most queries in one request. */
const MAX_QUERIES = 512;
/** Approximate limit for the commands of one entry, and for replies that need no request. */
const MAX_ENTRY_BYTES = 1024 * 1024;

export class Pipeline {
  readonly #session: RedisSession;
  readonly #sink: ReplySink;
  /** Whether this member's state is at least as new as the current commands. */
  #isFresh = false;
  #failure: Failure | null = null;

  constructor(session: RedisSession, sink: ReplySink) {
    this.#session = session;
    this.#sink = sink;
  }

  async run(commands: readonly Arguments[]): Promise<void> {
    this.#isFresh = false;
    this.#failure = null;

    let steps: AnyCommand[] = [];
    let bytes = 0;
    let hasOptimistic = false;
    const flush = (): Promise<boolean> => {
      const planned = steps;
      [steps, bytes, hasOptimistic] = [[], 0, false];
      return this.#flush(planned);
    };
    for (const args of commands) {
      // Earlier scripts may take seconds, by which a date would be wrong.
      if (hasOptimistic && readsClock(args) && !(await flush())) return;
      const plan = dispatch(args, this.#session);
      const { version, readsStale } = this.#session;
      if (plan.kind === 'deferred') {
        if (!(await flush()) || !(await this.#execute(plan, version))) return;
        continue;
      }

      steps.push({ plan, version, readsStale });
      hasOptimistic ||= plan.kind === 'optimistic';
      bytes += bytesIn(args) + (plan.kind === 'answer' ? bytesOfReply(plan.reply) : 0);
      if (this.#session.shouldClose) break;
      if ((isBarrier(plan) || bytes >= MAX_ENTRY_BYTES) && !(await flush())) return;
    }

    await flush();
  }

  /** Executes the steps and sends their replies. Returns false if the client has disconnected. */
  async #flush(steps: readonly AnyCommand[]): Promise<boolean> {
    for (let at = 0; at < steps.length;) {
      const plain: PipelinedCommand[] = [];
      for (let step = steps[at]; step !== undefined && isPlain(step); step = steps[++at]) {
        plain.push(step);
      }
      if (plain.length === 0) at += await this.#commit(steps.slice(at, at + MAX_SHARED_WORKS));
      if (!(await (plain.length === 0 ? this.#sink.drained() : this.#batch(plain)))) return false;
    }
    return true;
  }

  /**
   * Executes the first step, which is optimistic, with as many of the others as can share its
   * commit. Returns how many steps it has answered.
   */
  async #commit(steps: readonly AnyCommand[]): Promise<number> {
    const { executor } = steps[0]!.plan as OptimisticPlan;
    const replies =
      this.#failure === null
        ? await executor.execute(worksOf(steps), this.#session).catch(asReplies)
        : [this.#failure];
    for (const [at, reply] of replies.entries()) {
      const { plan, version } = steps[at]!;
      if (plan.kind === 'optimistic') plan.onReply?.(reply);
      this.#noteFailure(reply);
      this.#sink.write(plan.kind === 'answer' ? plan.reply : reply, version);
    }
    return replies.length;
  }

  #noteFailure(reply: Reply): void {
    if (reply instanceof ClusterFailure)
      this.#failure = reply.isOutcomeUnknown ? notTried() : reply;
  }

  async #batch(steps: readonly PipelinedCommand[]): Promise<boolean> {
    const first = steps.findIndex(({ plan }) => plan.kind === 'write');
    const last = steps.findLastIndex(({ plan }) => plan.kind === 'write');
    if (first < 0) return await this.#read(steps);
    if (first > 0 && !(await this.#read(steps.slice(0, first)))) return false;
    if (!(await this.#write(steps.slice(first, last + 1)))) return false;
    return last === steps.length - 1 || (await this.#read(steps.slice(last + 1)));
  }

  async #execute(plan: DeferredPlan, version: RespVersion): Promise<boolean> {
    const needsCluster = plan.nested !== null && plan.nested.kind !== 'answer';
    const reply = (needsCluster ? this.#failure : null) ?? (await plan.run());
    if (needsCluster) this.#noteFailure(reply);
    this.#sink.write(reply, version);
    return await this.#sink.drained();
  }

  async #read(steps: readonly PipelinedCommand[]): Promise<boolean> {
    // The answers to the next queries, last first.
    let ahead: Answer[] = [];
    for (const [at, { plan, version }] of steps.entries()) {
      const { length } = queriesOf(plan);
      const own: Answer[] = [];
      let failure: Failure | null = null;
      while (own.length < length && failure === null) {
        if (ahead.length === 0) {
          if (at > 0 && !(await this.#sink.drained())) return false;
          const answers = await this.#ask(steps, at, own.length);
          if (answers instanceof Failure) failure = answers;
          else ahead = answers.reverse();
        } else own.push(ahead.pop()!);
      }
      this.#sink.write(replyToRead(plan, failure ?? own), version);
      // An immediate reply may be large too.
      if (plan.kind === 'answer' && !(await this.#sink.drained())) return false;
    }
    return await this.#sink.drained();
  }

  /** Asks for the queries of a step after the first `skipped`, and for those of the next steps. */
  async #ask(
    steps: readonly PipelinedCommand[],
    first: number,
    skipped: number,
  ): Promise<Answer[] | Failure> {
    const step = steps[first]!;
    if (this.#failure !== null && !isLocal(step.plan)) return this.#failure;
    const queries = queriesFrom(steps, first, skipped);
    const isOne = queries.length === 1;
    const mode = this.#isFresh || mayBeStale(step) ? 'stale' : 'linearizable';
    const query = isOne ? queries[0] : each(queries);
    const reply = await this.#request({ type: 'Query', mode, query });
    if (reply instanceof Failure) return reply;
    this.#isFresh ||= mode === 'linearizable';
    const value = reply.value as KvResult;
    const results = isOne ? [value] : expectResult(value, 'done').results;
    return results.map((result) => ({ result, index: reply.index }));
  }

  async #write(steps: readonly PipelinedCommand[]): Promise<boolean> {
    const all = steps.flatMap(({ plan }): readonly KvCommand[] => commandsOf(plan));
    const reply = this.#failure ?? (await this.#propose(all));
    const isCommandError = reply instanceof Failure && this.#failure === null;
    if (isCommandError && steps.length > 1) return await this.#oneByOne(steps);

    let at = 0;
    for (const step of steps) {
      const { plan, version } = step;
      const from = at;
      at += commandsOf(plan).length;
      if (!(reply instanceof Failure)) {
        this.#sink.write(replyFor(plan, reply.slice(from, at)), version);
      } else {
        const isAnswered = plan.kind === 'answer' || isLocal(plan);
        if (!isAnswered) this.#sink.write(reply, version);
        else if (!(await this.#read([step]))) return false;
      }
    }
    return await this.#sink.drained();
  }

  /** Retries the steps separately, after their entry was refused because of one of them. */
  async #oneByOne(steps: readonly PipelinedCommand[]): Promise<boolean> {
    for (const step of steps) {
      const done = step.plan.kind === 'write' ? this.#write([step]) : this.#read([step]);
      if (!(await done)) return false;
    }
    return true;
  }

  async #propose(commands: readonly KvCommand[]): Promise<readonly KvResult[] | Failure> {
    const unlocked = this.#session.server.optimistic.clusterLocks.whileAllLocked();
    if (unlocked !== null) await unlocked;
    const [only] = commands;
    const isOne = commands.length === 1;
    const reply = await this.#request(
      isOne ? { type: 'Command', command: only } : { type: 'Batch', commands },
    );
    if (reply instanceof Failure) return reply;
    // A write is answered after this member has applied it, so the local state is now fresh.
    this.#isFresh = true;
    const results = isOne ? [reply.value as KvResult] : (reply.value as readonly KvResult[]);
    return results.map((result) => withCause(this.#session.server.context.gateway, result));
  }

  async #request(request: GatewayRequest): Promise<Extract<ClientReply, { type: 'Ok' }> | Failure> {
    const { gateway } = this.#session.server.context;
    const reply = await gateway.ask(request);
    if (reply.type === 'Ok') return reply;
    const failure = failureOf(reply, gateway.status());
    this.#noteFailure(failure);
    return failure;
  }
}

/** The works of the first steps. The last one is optimistic, since plain ones need no guards. */
function worksOf(steps: readonly AnyCommand[]): Work[] {
  const works: Work[] = [];
  let length = 0;
  for (const step of steps.slice(0, steps.findLastIndex((one) => !isPlain(one)) + 1)) {
    const work = isPlain(step) && step.readsStale ? null : workOf(step.plan);
    if (work === null) break;
    works.push(work);
    if (!isPlain(step)) length = works.length;
  }
  return works.slice(0, length);
}

const asReplies = (thrown: unknown): readonly Reply[] => [asFailure(thrown)];

function isPlain(step: AnyCommand): step is PipelinedCommand {
  return step.plan.kind !== 'optimistic';
}

function isBarrier(plan: AnyCommand['plan']): boolean {
  if (plan.kind === 'optimistic') return plan.onReply !== undefined;
  return plan.kind !== 'answer' && plan.isBarrier;
}

/** The queries that can share a request with the next query of the step `first`. */
function queriesFrom(
  steps: readonly PipelinedCommand[],
  first: number,
  skipped: number,
): KvEach[1] {
  const queries: KvEach[1][number][] = [];
  for (let at = first; at < steps.length; at += 1) {
    const own = queriesOf(steps[at]!.plan);
    if (own.length > 0 && mayBeStale(steps[at]!) !== mayBeStale(steps[first]!)) break;
    for (let next = at === first ? skipped : 0; next < own.length; next += 1) {
      const query = own[next]!;
      if (!fitsEach(query)) return queries.length === 0 ? [query] : queries;
      if (queries.push(query) === MAX_QUERIES) return queries;
    }
  }
  return queries;
}

function queriesOf(plan: BatchablePlan): KvEach[1] {
  return (plan.kind === 'read' ? plan.queries : null) ?? (commandsOf(plan) as KvEach[1]);
}

function replyToRead(plan: BatchablePlan, answers: readonly Answer[] | Failure): Reply {
  if (answers instanceof Failure) {
    return plan.kind === 'read' && plan.fallback !== undefined ? plan.fallback() : answers;
  }
  const results = answers.map(({ result }) => result);
  return replyFor(plan, results, answers[0]?.index);
}

function mayBeStale({ plan, readsStale }: PipelinedCommand): boolean {
  return readsStale || isLocal(plan);
}

function isLocal(plan: BatchablePlan): boolean {
  return plan.kind === 'read' && plan.isLocal;
}

function commandsOf(plan: BatchablePlan): readonly KvCommand[] {
  return plan.kind === 'answer' ? [] : plan.commands;
}
