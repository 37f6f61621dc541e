/**
 * Executes pipelined commands in order, with as few requests as possible. All commands from the
 * first write to the last one form one log entry. That includes the reads between them, which keeps
 * their order at the cost of replicating them.
 *
 * Scripts and other optimistic plans share a commit too, with the simple commands between them.
 *
 * If there are only reads, the first one confirms that this member is up to date, and the others
 * read its local state. This is linearizable: all commands had been sent when the first one began,
 * and a member's state never goes back.
 *
 * Each command gets one reply, in order. Once the cluster cannot be reached, the following commands
 * are refused at once. After the client has disconnected, nothing more is executed.
 */
import type { KvCommand, KvResult } from '#kv';
import type { ClientReply } from '#replica';
import type { GatewayRequest } from '../gateway.ts';
import { bytesOfReply, Failure, type Reply, type RespVersion } from './codec/reply.ts';
import type { Arguments } from './codec/request-parser.ts';
import { bytesIn, dispatch } from './dispatch.ts';
import { ClusterFailure, failureOf, isAboutCluster, notTried } from './kv/gateway-failure.ts';
import { MAX_SHARED_WORKS, type Work } from './optimistic/work.ts';
import {
  asFailure,
  type BatchablePlan,
  type DeferredPlan,
  type OptimisticPlan,
  replyFor,
  workOf,
} from './plan.ts';
import type { RedisSession } from './session.ts';

export interface ReplySink {
  write(reply: Reply, version: RespVersion): void;
  /** Whether so many replies are unread that further commands should be executed one by one. */
  readonly isBacklogged: boolean;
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

/** Maximum number of concurrent reads. It is small, because each reply may be large. */
const MAX_CONCURRENT_READS = 16;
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
    for (const args of commands) {
      const plan = dispatch(args, this.#session);
      const { version, readsStale } = this.#session;
      if (plan.kind === 'deferred') {
        if (!(await this.#flush(steps)) || !(await this.#execute(plan, version))) return;
        steps = [];
        bytes = 0;
        continue;
      }

      steps.push({ plan, version, readsStale });
      bytes += bytesIn(args) + (plan.kind === 'answer' ? bytesOfReply(plan.reply) : 0);
      if (this.#session.shouldClose) break;
      if (!isBarrier(plan) && bytes < MAX_ENTRY_BYTES) continue;
      if (!(await this.#flush(steps))) return;
      steps = [];
      bytes = 0;
    }

    await this.#flush(steps);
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
    const isConnected = await this.#read(first < 0 ? steps : steps.slice(0, first));
    if (first < 0 || !isConnected) return isConnected;
    if (!(await this.#write(steps.slice(first, last + 1)))) return false;
    return await this.#read(steps.slice(last + 1));
  }

  async #execute(plan: DeferredPlan, version: RespVersion): Promise<boolean> {
    const needsCluster = plan.nested !== null && plan.nested.kind !== 'answer';
    const reply = (needsCluster ? this.#failure : null) ?? (await plan.run());
    if (needsCluster) this.#noteFailure(reply);
    this.#sink.write(reply, version);
    return await this.#sink.drained();
  }

  async #read(steps: readonly PipelinedCommand[]): Promise<boolean> {
    let batchSize = 1;
    for (let at = 0; at < steps.length;) {
      const batch = [steps[at]!];
      while (batch.length < batchSize && this.#canReadLocally(steps[at + batch.length])) {
        batch.push(steps[at + batch.length]!);
      }
      const replies = await Promise.all(batch.map((step) => this.#ask(step)));
      for (const [i, { version }] of batch.entries()) this.#sink.write(replies[i]!, version);
      batchSize = this.#sink.isBacklogged ? 1 : Math.min(2 * batchSize, MAX_CONCURRENT_READS);
      if (!(await this.#sink.drained())) return false;
      at += batch.length;
    }
    return true;
  }

  #canReadLocally(step: PipelinedCommand | undefined): boolean {
    return step !== undefined && (this.#isFresh || step.readsStale || isLocal(step.plan));
  }

  async #ask(step: PipelinedCommand): Promise<Reply> {
    const { plan } = step;
    if (plan.kind === 'answer') return plan.reply;

    const results: KvResult[] = [];
    let firstIndex = 0;
    for (const query of plan.commands) {
      if (this.#failure !== null && !isLocal(plan)) return this.#failure;
      const mode = this.#canReadLocally(step) ? 'stale' : 'linearizable';
      const reply = await this.#request({ type: 'Query', mode, query });
      if (reply instanceof Failure) {
        return plan.kind === 'read' && plan.fallback !== undefined ? plan.fallback() : reply;
      }
      this.#isFresh ||= mode === 'linearizable';
      if (results.length === 0) firstIndex = reply.index;
      results.push(reply.value as KvResult);
    }
    return replyFor(plan, results, firstIndex);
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
        const isQuery = isCommandError && plan.kind === 'write' && plan.isReadOnly;
        const isAnswered = plan.kind === 'answer' || isLocal(plan) || isQuery;
        this.#sink.write(isAnswered ? await this.#ask(step) : reply, version);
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
    return isOne ? [reply.value as KvResult] : (reply.value as readonly KvResult[]);
  }

  async #request(request: GatewayRequest): Promise<Extract<ClientReply, { type: 'Ok' }> | Failure> {
    const { gateway } = this.#session.server.context;
    const reply = await gateway.ask(request);
    if (reply.type === 'Ok') return reply;
    const failure = failureOf(reply, gateway.status());
    if (isAboutCluster(reply)) this.#failure = reply.type === 'Unknown' ? notTried() : failure;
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

function isLocal(plan: BatchablePlan): boolean {
  return plan.kind === 'read' && plan.isLocal;
}

function commandsOf(plan: BatchablePlan): readonly KvCommand[] {
  return plan.kind === 'answer' ? [] : plan.commands;
}
