/**
 * A user's class as a member or a tool runs it. A breach of the rules after which the state could
 * be wrong is a MachineError. Any other that is cheap to see gets one warning, since the class may
 * have worked like that for years. Nothing is frozen.
 */
import { inspect, types } from 'node:util';
import { tryEncode } from '../../../codec/src/index.ts';
import {
  type ApplyContext,
  BREACHES,
  isDigest,
  isGenerator,
  isIterator,
  isThenable,
  MachineError,
  type MachineOnDisk,
  MemberStopped,
  ownsDirectory,
  SnapshotThrew,
  type StateMachine,
  WRAPPED,
} from '../../../replica/src/index.ts';

type Optional = Required<StateMachine>;

/** A check encodes a result, so only this many are checked, for each method. */
const CHECKED_RESULTS = 100;

export class GuardedClass implements StateMachine {
  readonly [WRAPPED]: StateMachine;
  readonly inputSchemas: StateMachine['inputSchemas'];
  // A member behaves differently if a class lacks one of these.
  readonly disk?: MachineOnDisk;
  readonly onTime?: Optional['onTime'];
  readonly digest?: Optional['digest'];
  readonly size?: Optional['size'];
  readonly neverGrows?: Optional['neverGrows'];
  readonly mostBytesOf?: Optional['mostBytesOf'];
  readonly neededBytesOf?: Optional['neededBytesOf'];
  readonly #machine: StateMachine;
  readonly #log: (sentence: string) => void;
  readonly #warned = new Set<string>();
  readonly #checkedResults = { apply: 0, query: 0 };
  /** The status of a member is also read while the class must not be asked. */
  #phase: 'closed' | 'restoring' | 'open';
  #size = 0;
  #heapBytes = 0;

  constructor(machine: StateMachine, log: (sentence: string) => void = () => {}) {
    this[WRAPPED] = machine;
    this.#machine = machine;
    this.inputSchemas = machine.inputSchemas;
    this.#log = log;
    this.#phase = ownsDirectory(machine) ? 'closed' : 'open';
    if (machine.disk !== undefined) this.disk = machine.disk;
    if (machine.onTime) this.onTime = (time, index) => this.#onTime(time, index);
    if (machine.digest) this.digest = () => this.#digest();
    if (machine.size) this.size = () => this.#readSize();
    if (machine.neverGrows) this.neverGrows = (one) => machine.neverGrows!(one);
    if (machine.mostBytesOf) this.mostBytesOf = (all) => machine.mostBytesOf!(all);
    if (machine.neededBytesOf)
      this.neededBytesOf = (all, room) => machine.neededBytesOf!(all, room);
  }

  /** Gives an empty directory to a class that owns one. */
  open(directory: string): void {
    this.#run('ownDirectory.open', 0, () => this.#machine.ownDirectory!.open(directory));
    this.#phase = 'open';
  }

  /** Never rejects. */
  async close(): Promise<void> {
    if (this.#phase === 'closed') return;
    this.#phase = 'closed';
    try {
      await this.#machine.ownDirectory!.close();
    } catch (thrown) {
      this.#warn(`ownDirectory.close threw ${String(thrown)}`);
    }
  }

  apply(command: unknown, context: ApplyContext): unknown {
    return this.#checked('apply', this.#machine.apply(command, context));
  }

  query(query: unknown, context: Parameters<StateMachine['query']>[1]): unknown {
    return this.#checked('query', this.#machine.query(query, context));
  }

  snapshot(): Iterator<unknown> {
    const call = <T>(action: () => T): T =>
      refusePromise('snapshot', blame('snapshot', 0, action, SnapshotThrew));
    const chunks = call(() => this.#machine.snapshot());
    if (!isIterator(chunks)) throw new SnapshotThrew(0, BREACHES.noIterator);
    return {
      next: () => call(() => chunks.next()),
      return: () => call(() => chunks.return?.() ?? { done: true, value: undefined }),
    };
  }

  restore(chunks: Iterable<unknown>): Iterator<unknown> | undefined {
    const steps: unknown = blame('restore', 0, () => this.#machine.restore(chunks));
    if (!isGenerator(steps)) return void this.#assertEnded('restore', 0, steps);
    if (Symbol.asyncIterator in steps) throw new MachineError(0, BREACHES.promise('restore'));

    this.#phase = 'restoring';
    const call = <T>(action: () => T): T => blame('restore', 0, action);
    return {
      next: () => {
        const step = call(() => steps.next());
        // Nothing waits for a yielded promise, as a library for coroutines would.
        this.#assertEnded('restore', 0, step.value);
        if (step.done) this.#phase = 'open';
        return step;
      },
      return: () => call(() => steps.return?.() ?? { done: true, value: undefined }),
    };
  }

  nextDeadline(): number {
    return this.#machine.nextDeadline?.() ?? Infinity;
  }

  heapBytes(): number {
    if (this.#phase === 'open') this.#heapBytes = this.#machine.heapBytes?.() ?? 0;
    return this.#heapBytes;
  }

  heapBytesOfChunk(chunk: unknown): number {
    return this.#machine.heapBytesOfChunk?.(chunk) ?? 0;
  }

  watch(...watch: Parameters<Optional['watch']>): ReturnType<Optional['watch']> {
    return this.#phase === 'closed' ? null : (this.#machine.watch?.(...watch) ?? null);
  }

  #onTime(time: number, index: number): void {
    this.#run('onTime', index, () => this.#machine.onTime!(time, index));
  }

  #readSize(): number {
    if (this.#phase === 'open') this.#size = this.#machine.size!();
    return this.#size;
  }

  #digest(): ReturnType<Optional['digest']> {
    if (this.#phase === 'closed') return { hi: 0, lo: 0 };
    const digest = this.#machine.digest!();
    if (!isDigest(digest)) this.#warn(BREACHES.noDigest);
    return digest;
  }

  #checked(method: 'apply' | 'query', result: unknown): unknown {
    // The replica stops at a promise, whose rejection must not end the whole process.
    if (isThenable(result)) ignore(result);
    else if (result !== undefined && this.#checkedResults[method] < CHECKED_RESULTS) {
      this.#checkedResults[method] += 1;
      const encoded = tryEncode(result);
      const what = `what ${method} returned`;
      if (!encoded.ok) this.#warn(BREACHES.unencodable(what, encoded.code, encoded.reason), what);
    }
    return result;
  }

  #run(method: string, index: number, action: () => unknown): void {
    const result = blame(method, index, action);
    if (isGenerator(result)) throw new MachineError(index, BREACHES.generator(method));
    this.#assertEnded(method, index, result);
  }

  /** An `async` method without `await` has done all its work when it returns. */
  #assertEnded(method: string, index: number, result: unknown): void {
    if (!isThenable(result)) return;
    const breach = BREACHES.promise(method);
    // Only `inspect` tells the state of a promise at once.
    const text = types.isPromise(result) ? inspect(result, BRIEFLY) : '{ <pending>';
    const [, state, reason] = /^[^{]*\{\s*<(pending|rejected)> ?(.*)/.exec(text) ?? [];
    if (state === undefined) {
      this.#warn(breach);
      return;
    }
    ignore(result);
    throw new MachineError(index, state === 'pending' ? breach : `${method} threw ${reason}`);
  }

  #warn(breach: string, kind = breach): void {
    if (this.#warned.has(kind)) return;
    this.#warned.add(kind);
    this.#log(`The state machine broke its contract: ${breach}. The member goes on.`);
  }
}

const BRIEFLY = { depth: 0, customInspect: false, colors: false, maxStringLength: 200 };

function ignore(promise: PromiseLike<unknown>): void {
  if (types.isPromise(promise)) promise.catch(() => {});
}

function refusePromise<T>(method: string, result: T): T {
  if (!isThenable(result)) return result;
  ignore(result);
  throw new MachineError(0, BREACHES.promise(method));
}

function blame<T>(method: string, index: number, action: () => T, Kind = MachineError): T {
  try {
    return action();
  } catch (thrown) {
    if (thrown instanceof MachineError || thrown instanceof MemberStopped) throw thrown;
    throw new Kind(index, `${method} threw ${String(thrown)}`, { cause: thrown });
  }
}
