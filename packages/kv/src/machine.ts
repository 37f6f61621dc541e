/**
 * The built-in replicated state machine: dispatches commands, runs transactions whose guards hold,
 * and returns refusals as answers.
 *
 * Invariants: it is deterministic, and depends only on the command, the log index and cluster time;
 * keys expire only in `onTime`, so a read at an index gives the same answer on every member; every
 * command gets an answer, however malformed, and a refused one changes nothing; answers never share
 * objects with a client's values.
 */
import type { ApplyContext, MachineOnDisk, Row, StateMachine } from '../../replica/src/index.ts';
import { Answers, MAX_ANSWER_BYTES } from './commands/answers.ts';
import { neverGrows } from './commands/growth.ts';
import { firstUnmet } from './commands/guards.ts';
import { ANY_STATE, mostBytesOf } from './commands/memory.ts';
import { answer, textLength } from './commands/reads.ts';
import { changeRing, sizeRing } from './commands/rings.ts';
import * as sketches from './commands/sketches.ts';
import { isWatch, validateCommand, validateQuery } from './commands/validate.ts';
import * as writes from './commands/writes.ts';
import { isAtomic, isStepFailure } from './contract/atomic.ts';
import type {
  KvCommand,
  KvEach,
  KvMeets,
  KvQuery,
  KvTextLength,
  KvTransact,
} from './contract/command.ts';
import type { KvResult } from './contract/result.ts';
import { KvOnDisk } from './disk.ts';
import { Draft } from './keyspace/draft.ts';
import { Keyspace } from './keyspace/keyspace.ts';
import type { Notify } from './keyspace/watchers.ts';
import { DiskTable, type DiskTablePolicy } from './storage/disk-table.ts';
import { MemoryTable } from './storage/memory-table.ts';
import { CHUNK_BYTES, ChunkIterator, heapBytesOfChunk, Restorer } from './storage/snapshot.ts';
import { Refusal } from './values/refusal.ts';

/** `each` ends once its items have this many bytes. A key or element counts as `LOOKUP_COST`. */
const MAX_EACH_COST = 256 * 1024;
const LOOKUP_COST = 256;

export interface KvOptions {
  /** Size of keys and values at which a chunk of a snapshot is closed, in bytes. Default 64 KiB. */
  readonly chunkBytes?: number;
  /**
   * Limit for the items in one answer, in bytes. It must be the same on every member. Default 8
   * MiB.
   */
  readonly answerBytes?: number;
  /** Sizes for a state on disk. */
  readonly disk?: Partial<DiskTablePolicy>;
}

export class KvMachine implements StateMachine {
  readonly #chunkBytes: number;
  readonly #keys = new Keyspace();
  readonly #answers: Answers;
  readonly disk: MachineOnDisk;
  /** @internal False for a subclass, which is a user's machine. */
  readonly isKeyValueStore: boolean = this.constructor === KvMachine;

  constructor(options: KvOptions = {}) {
    const { chunkBytes = CHUNK_BYTES, answerBytes = MAX_ANSWER_BYTES, disk } = options;
    this.#chunkBytes = chunkBytes;
    this.#answers = new Answers(answerBytes);
    this.disk = new KvOnDisk(this.#keys, answerBytes, disk);
  }

  /** @internal */
  setKeyIsolation(isIsolated: boolean): void {
    this.#keys.isIsolated = isIsolated;
  }

  /** @internal Lets the next command answer as if its entry had returned no items yet. */
  beginAnswer(): void {
    this.#answers.forQuery();
  }

  /** Applies a KvCommand, and returns a KvResult for any input, also a malformed one. */
  apply(command: unknown, context: ApplyContext): KvResult {
    const refusal = validateCommand(command, this.#keys.isIsolated);
    if (refusal !== null) return refusal;
    const answers = this.#answers.forEntry(context.index);
    return this.#execute(command as KvCommand, { keys: this.#keys, answers, context });
  }

  /**
   * Answers a KvQuery, and returns a KvResult for any input. `time` is the cluster time, used to
   * compute the time left until an expiry.
   */
  query(query: unknown, { time }: { readonly time: number } = { time: 0 }): KvResult {
    const refusal = validateQuery(query);
    if (refusal !== null) return refusal;
    const env = { keys: this.#keys, answers: this.#answers.forQuery(), time };
    const valid = query as KvQuery | KvMeets | KvTextLength | KvEach;
    return orRefused(() => {
      switch (valid[0]) {
        case 'meets':
          return firstUnmet(valid[1], env.keys, env.answers) ?? { status: 'done', results: [] };
        case 'textLength':
          return textLength(valid, env);
        case 'each':
          return this.#each(valid[1], time);
        default:
          return answer(valid, env);
      }
    });
  }

  #each(queries: KvEach[1], time: number): KvResult {
    const results: KvResult[] = [];
    let cost = 0;
    for (const query of queries) {
      if (cost >= MAX_EACH_COST) break;
      results.push(this.query(query, { time }));
      const operand = query.at(-1);
      cost += this.#answers.spent + LOOKUP_COST * (Array.isArray(operand) ? 1 + operand.length : 1);
    }
    return { status: 'done', results };
  }

  /**
   * Starts a snapshot. Read it to its end or call `return()`: until then, changes are recorded for
   * it.
   */
  snapshot(): Iterator<unknown> {
    const { table } = this.#keys;
    if (!(table instanceof MemoryTable)) throw new Error('a state on disk has no snapshot');
    return new ChunkIterator(table.freeze(), table.deletions.slots(), this.#chunkBytes);
  }

  /** A snapshot that is still being read continues over the state that it froze. */
  restore(chunks: Iterable<unknown>): void {
    // Releases the old state first, so that memory holds only one. A restore that throws ends the
    // member anyway.
    this.#keys.replaceBy(new MemoryTable());
    const table = new MemoryTable();
    const restorer = new Restorer(table);
    for (const chunk of chunks) restorer.take(chunk);
    restorer.end();
    this.#keys.replaceBy(table);
  }

  /** `query` is a KvWatch; `notify` receives KvChanges. */
  watch(query: unknown, notify: Notify): (() => void) | null {
    if (!isWatch(query)) return null;
    return this.#keys.watchers.add(query[1], query[2], query[3] ?? {}, notify);
  }

  /** @internal Reports every change of any namespace. */
  watchAll(notify: Notify): void {
    this.#keys.watchers.ofAll = notify;
  }

  nextDeadline(): number {
    return this.#keys.table.nextDeadline;
  }

  onTime(time: number, index: number): void {
    this.#keys.expire(time, index);
  }

  digest(): { readonly hi: number; readonly lo: number } {
    return this.#keys.table.digest();
  }

  size(): number {
    return this.#keys.table.size;
  }

  heapBytes(): number {
    return this.#keys.table.heapBytes;
  }

  heapBytesOfChunk(chunk: unknown): number {
    return heapBytesOfChunk(chunk);
  }

  /** @internal */
  auditCaches(rows?: ReadonlyMap<string, Row>): string | null {
    return this.#keys.table.audit(rows);
  }

  neverGrows(command: unknown): boolean {
    return neverGrows(command);
  }

  /** @internal */
  mostBytesOf(commands: readonly unknown[]): number {
    return mostBytesOf(commands, ANY_STATE);
  }

  /** @internal */
  neededBytesOf(commands: readonly unknown[], room: number): number {
    const { table } = this.#keys;
    const scanBytes = table instanceof DiskTable ? Math.min(table.scanBytes, table.size + 1) : 0;
    // The sizes of keys are read only if they matter, since that may take the disk.
    const most = mostBytesOf(commands, { sizeOf: ANY_STATE.sizeOf, scanBytes });
    if (most <= room) return most;
    const sizeOf = (namespace: string, key: string): number => {
      if (table instanceof DiskTable) return table.fullSizeOf(namespace, key);
      const entry = table.get(namespace, key);
      return entry?.pages?.length ?? entry?.bytes.length ?? 0;
    };
    return mostBytesOf(commands, { sizeOf, scanBytes });
  }

  #execute(command: KvCommand, env: writes.CommandEnv): KvResult {
    return orRefused(() =>
      command[0] === 'transact' ? this.#transact(command, env) : execute(command, env),
    );
  }

  /** A transaction is one log entry, so nothing can come between its guards and its steps. */
  #transact(command: KvTransact, env: writes.CommandEnv): KvResult {
    const [, guards, steps] = command;
    if (this.#keys.isIsolated && isAtomic(command)) {
      const unmet = firstUnmet(guards.slice(0, -1), this.#keys, env.answers);
      return unmet ?? this.#allOrNothing(steps, env);
    }
    const unmet = firstUnmet(guards, this.#keys, env.answers);
    return unmet ?? { status: 'done', results: steps.map((step) => this.#execute(step, env)) };
  }

  #allOrNothing(steps: KvTransact[2], { answers, context }: writes.CommandEnv): KvResult {
    const draft = new Draft(this.#keys);
    const env = { keys: draft, answers, context };
    const results: KvResult[] = [];
    for (const step of steps) {
      const result = this.#execute(step, env);
      if (isStepFailure(result)) return { status: 'undone', step: results.length, result };
      results.push(result);
    }
    draft.commit();
    return { status: 'done', results };
  }
}

/**
 * Only a Refusal becomes an answer. Any other error is a broken invariant, and stops the member.
 */
function orRefused(action: () => KvResult): KvResult {
  try {
    return action();
  } catch (thrown) {
    if (thrown instanceof Refusal) return thrown.answer;
    throw thrown;
  }
}

function execute(command: Exclude<KvCommand, KvTransact>, env: writes.CommandEnv): KvResult {
  switch (command[0]) {
    case 'put':
      return writes.put(command, env);
    case 'cas':
      return writes.cas(command, env);
    case 'delete':
      return writes.remove(command, env);
    case 'deleteMany':
      return writes.removeMany(command, env);
    case 'flush':
      return writes.flush(command, env);
    case 'increment':
      return writes.increment(command, env);
    case 'append':
      return writes.append(command, env);
    case 'expire':
      return writes.expire(command, env);
    case 'persist':
      return writes.persist(command, env);
    case 'ringSize':
      return sizeRing(command, env);
    case 'ringAdd':
    case 'ringRemove':
      return changeRing(command, env);
    case 'hllAdd':
      return sketches.addToSketch(command, env);
    case 'hllMerge':
      return sketches.mergeSketches(command, env);
    case 'bloomReserve':
      return sketches.reserveBloom(command, env);
    case 'bloomAdd':
      return sketches.addToFilter(command, env);
    case 'bloomMerge':
      return sketches.mergeFilters(command, env);
    default:
      return answer(command, { keys: env.keys, answers: env.answers, time: env.context.time });
  }
}
