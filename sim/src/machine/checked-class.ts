/**
 * A wrapper around a user's class that detects each violation of its contract where it
 * happens. Results of apply and query are frozen, so that changing them later throws at that line;
 * values that cannot be encoded are refused immediately; and a state machine without a digest gets
 * one over its own snapshot, since S20 could not check it otherwise. The wrapper never changes the
 * behaviour of a correct state machine.
 */

import { Hash64, isError } from '../../../packages/codec/src/index.ts';
import {
  type ApplyContext,
  BREACHES,
  isDigest,
  isGenerator,
  isIterator,
  isThenable,
  type MachineOnDisk,
  MemberStopped,
  type StateMachine,
  streamsRestore,
  WRAPPED,
  whySchemasRefused,
} from '../../../packages/replica/src/index.ts';
import { describeThrown, locationOf, UserMistake } from '../engine/stop-reason.ts';
import { HOSTS, onHost } from '../time/host.ts';
import { encodedOr, frozen, isFrozenWrite } from '../values/copy.ts';
import { shown } from '../values/show.ts';
import { exceptionOf } from '../violations/identity.ts';
import { BrokenMachine, type MachineFinding } from '../violations/machine.ts';
import { CLASS_COUNTS } from './class-counts.ts';
import { Directories } from './directories.ts';
import { firstExecution } from './handler-logs.ts';
import type { HostUses } from './host-uses.ts';
import { InterruptedRestores } from './interrupted-restores.ts';
import {
  NO_DIGEST,
  type RunSetting,
  runUserCode,
  type SampledMachine,
  type SpacedMachine,
  type Spacing,
} from './system.ts';

type QueryContext = Parameters<StateMachine['query']>[1];
type Optional = Required<StateMachine>;
type Digest = { readonly hi: number; readonly lo: number };

type Watched = <T>(method: string, action: () => T) => T;

/** The position of a step: its log index, and its ordinal among the steps of that entry. */
interface Position {
  index: number;
  ordinal: number;
}

const hash = new Hash64();

type ClassSetting = Pick<RunSetting, 'sampling' | 'spacing' | 'onApplied'>;

/** What the instances of one run share. */
interface Shared {
  readonly run: ClassSetting;
  /** The latest step that any member has executed. */
  readonly latest: Position;
  readonly directories: Directories;
  readonly interruptions: InterruptedRestores;
  readonly counts: Record<string, number>;
}

interface CheckedClasses {
  create(): SampledMachine;
  /** The schemas of the latest instance. */
  inputSchemas(): StateMachine['inputSchemas'];
  readonly counts: Readonly<Record<string, number>>;
  close(): void;
}

/**
 * Creates wrapped state machines. Throws UserMistake if the factory fails, or returns the same
 * object twice, since members would share one state. Each gets another time zone and locale than
 * the one before, so that members differ if these matter.
 */
export function withContractChecks(
  create: () => StateMachine,
  uses: HostUses,
  run: ClassSetting = {},
): CheckedClasses {
  const given = new WeakSet<StateMachine>();
  const directories = new Directories((thrown) =>
    uses.warn('close', () => `closing the machine threw ${describeThrown(thrown)}`),
  );
  const shared: Shared = {
    run,
    latest: { index: 0, ordinal: 0 },
    directories,
    interruptions: new InterruptedRestores(),
    counts: {},
  };
  let count = 0;
  let inputSchemas: StateMachine['inputSchemas'];
  const createChecked = (): SampledMachine => {
    const host = HOSTS[count % HOSTS.length]!;
    count += 1;
    const watched: Watched = (method, action) => onHost(host, () => uses.during(method, action));
    const machine = runUserCode('machine()', () => watched('machine', create));
    if (typeof machine?.apply !== 'function') {
      throw new UserMistake(
        'machine() must return a state machine: an object with apply, query, snapshot and restore',
      );
    }
    if (given.has(machine)) throw new UserMistake(BREACHES.sameMachine);
    given.add(machine);
    const malformed = whySchemasRefused(machine);
    if (malformed !== null) throw new UserMistake(malformed);
    inputSchemas = machine.inputSchemas;
    return onHost(host, () => new CheckedClass(machine, watched, shared));
  };
  return {
    create: createChecked,
    inputSchemas: () => inputSchemas,
    counts: shared.counts,
    close: () => directories.closeAll(),
  };
}

/** Whether it is a class in the middle of a streamed restore, which must not be asked anything. */
export const isRestoring = (machine: StateMachine): boolean =>
  machine instanceof CheckedClass && machine.isRestoring;

/** Closes a class that owns a directory, when its member has ended or its copy has been checked. */
export function closeMachine(machine: StateMachine | null): void {
  if (machine instanceof CheckedClass) machine.close();
}

class CheckedClass implements SpacedMachine {
  stateBytes = 0;
  readonly machine: StateMachine;
  readonly [WRAPPED]: StateMachine;
  readonly inputSchemas: StateMachine['inputSchemas'];
  // A member behaves differently if a class lacks one of these.
  readonly disk?: MachineOnDisk;
  readonly neverGrows?: Optional['neverGrows'];
  readonly mostBytesOf?: Optional['mostBytesOf'];
  readonly neededBytesOf?: Optional['neededBytesOf'];
  readonly #watched: Watched;
  readonly #shared: Shared;
  /** The latest step that this member has executed. */
  readonly #own: Position = { index: 0, ordinal: 0 };
  #index = 0;
  #commands = 0;
  /** The method that runs, and its command or query. */
  #method = '';
  #request: unknown;
  #digest: Digest | null = null;
  /** During a streamed restore: the digest from before it, since the class must not be asked. */
  #beforeRestore: Digest | null = null;
  /** Whether a restore was abandoned, and no other has ended since. */
  #wasInterrupted = false;
  /** The snapshots and the restore that have not ended. */
  readonly #iterators = new Set<Iterator<unknown>>();

  constructor(machine: StateMachine, watched: Watched, shared: Shared) {
    this.#shared = shared;
    this.#watched = watched;
    this.machine = machine;
    this[WRAPPED] = machine;
    this.inputSchemas = machine.inputSchemas;
    if (machine.disk !== undefined) this.disk = machine.disk;
    if (machine.neverGrows) this.neverGrows = (one) => machine.neverGrows!(one);
    if (machine.mostBytesOf) this.mostBytesOf = (all) => machine.mostBytesOf!(all);
    if (machine.neededBytesOf)
      this.neededBytesOf = (all, room) => machine.neededBytesOf!(all, room);
    shared.directories.open(machine, () => {
      for (const iterator of this.#iterators) iterator.return?.();
    });
  }

  get isRestoring(): boolean {
    return this.#beforeRestore !== null;
  }

  close(): void {
    this.#shared.directories.close(this.machine);
  }

  apply(command: unknown, context: ApplyContext): unknown {
    this.#index = context.index;
    this.#commands += 1;
    this.#digest = null;
    return this.#step((isFirst) => {
      const answer = this.#answer('apply', command, () => this.machine.apply(command, context));
      const { index, time } = context;
      if (isFirst) this.#shared.run.onApplied?.({ index, time, command, answer: answer ?? null });
      return answer;
    });
  }

  query(query: unknown, context: QueryContext): unknown {
    this.#index = 0;
    return firstExecution(() =>
      this.#answer('query', query, () => this.machine.query(query, context)),
    );
  }

  snapshot(): Iterator<unknown> {
    this.#spacing()?.beforeSnapshot(this);
    const chunks = this.#snapshot();
    const commands = this.#commands;
    let count = 0;
    let kind: string = CLASS_COUNTS.oneChunk;
    return {
      next: () => {
        const chunk = this.#chunk(chunks);
        if (chunk.done) this.#count(kind);
        else if (++count > 1) {
          const isLate = count === 2 && this.#commands > commands;
          kind = isLate ? CLASS_COUNTS.lateChunk : CLASS_COUNTS.moreChunks;
        }
        return chunk;
      },
      return: () => this.#end('snapshot', chunks),
    };
  }

  restore(chunks: Iterable<unknown>): Iterator<unknown> | undefined {
    const { run, interruptions } = this.#shared;
    (run.sampling ?? this.#spacing())?.beforeRestore(this);
    const isStreamed = streamsRestore(this.machine);
    if (isStreamed) {
      this.#beforeRestore = this.stateDigest();
      interruptions.interruptIfDue({ restore: (earlier) => this.#restore(earlier) });
    }
    return this.#restore(isStreamed ? interruptions.recording(chunks) : chunks);
  }

  nextDeadline(): number {
    if (this.#beforeRestore !== null) return Infinity;
    // Simulated clocks show whole milliseconds, and would never reach a fraction.
    return Math.ceil(this.machine.nextDeadline?.() ?? Infinity);
  }

  onTime(time: number, index: number): void {
    this.#index = index;
    this.#digest = null;
    const result = this.#step(() => this.#call('onTime', () => this.machine.onTime?.(time, index)));
    if (isGenerator(result)) throw this.#error(BREACHES.generator('onTime'));
  }

  size(): number {
    this.#assertUsable('size');
    return this.machine.size?.() ?? 0;
  }

  heapBytes(): number {
    return this.#beforeRestore === null ? (this.machine.heapBytes?.() ?? 0) : 0;
  }

  heapBytesOfChunk(chunk: unknown): number {
    return this.machine.heapBytesOfChunk?.(chunk) ?? 0;
  }

  digest(): Digest {
    if (this.#shared.run.sampling !== undefined) return NO_DIGEST;
    return this.#spacing()?.digestOf(this) ?? this.stateDigest();
  }

  stateDigest(): Digest {
    if (this.#beforeRestore !== null) return this.#beforeRestore;
    if (this.machine.digest !== undefined) return this.#userDigest();
    this.#digest ??= this.#digestOfSnapshot();
    return this.#digest;
  }

  #spacing(): Spacing | null {
    return this.machine.digest === undefined ? (this.#shared.run.spacing?.() ?? null) : null;
  }

  #snapshot(): Iterator<unknown> {
    this.#index = 0;
    const chunks = this.#call('snapshot', () => this.machine.snapshot());
    if (!isIterator(chunks)) throw this.#error(BREACHES.noIterator);
    this.#iterators.add(chunks);
    return chunks;
  }

  #restore(chunks: Iterable<unknown>): Iterator<unknown> | undefined {
    this.#index = 0;
    this.#digest = null;
    const steps: unknown = this.#call('restore', () => this.machine.restore(chunks));
    if (!isGenerator(steps)) return undefined;
    this.#iterators.add(steps);
    return {
      next: () => {
        const step = this.#call('restore', () => steps.next());
        if (isThenable(step.value)) throw this.#error(BREACHES.promise('restore'));
        if (!step.done) return step;
        this.#iterators.delete(steps);
        this.#beforeRestore = null;
        this.#wasInterrupted = false;
        return step;
      },
      return: () => {
        if (!this.#iterators.has(steps)) return { done: true, value: undefined };
        this.#count(CLASS_COUNTS.interrupted);
        this.#wasInterrupted = true;
        return this.#end('restore', steps);
      },
    };
  }

  #end(method: string, iterator: Iterator<unknown>): IteratorResult<unknown> {
    if (this.#iterators.delete(iterator)) this.#call(method, () => iterator.return?.());
    return { done: true, value: undefined };
  }

  #count(name: string): void {
    const { counts } = this.#shared;
    counts[name] = (counts[name] ?? 0) + 1;
  }

  /** The replica must keep everything else from a class that has half of a state. */
  #assertUsable(method: string): void {
    if (this.#beforeRestore !== null && method !== 'restore')
      throw new Error(`${method} was called on a class while its restore() was still in progress`);
  }

  #step<T>(action: (isFirst: boolean) => T): T {
    const [own, latest] = [this.#own, this.#shared.latest];
    own.ordinal = own.index === this.#index ? own.ordinal + 1 : 0;
    own.index = this.#index;
    if ((own.index - latest.index || own.ordinal - latest.ordinal) <= 0) return action(false);
    Object.assign(latest, own);
    return firstExecution(() => action(true));
  }

  #userDigest(): Digest {
    const digest = this.#call('digest', () => this.machine.digest?.());
    if (isDigest(digest)) return digest;
    throw this.#error(BREACHES.noDigest);
  }

  #digestOfSnapshot(): Digest {
    const chunks = this.#snapshot();
    hash.reset();
    this.stateBytes = 0;
    const add = (bytes: Uint8Array): void => {
      hash.bytes(bytes);
      this.stateBytes += bytes.length;
    };
    while (!this.#chunk(chunks, add).done);
    return hash.digest();
  }

  #chunk(
    chunks: Iterator<unknown>,
    onBytes?: (bytes: Uint8Array) => void,
  ): IteratorResult<unknown> {
    const chunk = this.#call('snapshot', () => chunks.next());
    if (chunk.done) this.#iterators.delete(chunks);
    else {
      const bytes = this.#encoded('a chunk of the snapshot', chunk.value);
      onBytes?.(bytes);
    }
    return chunk;
  }

  #answer(method: 'apply' | 'query', request: unknown, ask: () => unknown): unknown {
    const answer = this.#call(method, ask, request);
    if (answer !== undefined) this.#encoded(`what ${method} returned`, answer);
    return frozen(answer);
  }

  #encoded(what: string, value: unknown): Uint8Array {
    return encodedOr(what, value, (problem) => this.#error(problem));
  }

  #call<T>(method: string, action: () => T, request?: unknown): T {
    this.#assertUsable(method);
    this.#method = method;
    this.#request = request;
    let result: T;
    try {
      result = this.#watched(method, action);
    } catch (thrown) {
      // The rows have failed the class, as they would on a real member.
      if (thrown instanceof MemberStopped) throw thrown;
      const hint = isFrozenWrite(thrown) ? FROZEN_HINT : '';
      const when = this.#wasInterrupted ? INTERRUPTED_HINT : '';
      const threw = `threw ${describeThrown(thrown)}${hint}${when}`;
      const location = isError(thrown) ? locationOf(thrown) : null;
      throw this.#error(`${method} ${threw}`, `${this.#operation()} ${threw}`, {
        ...(location !== null && { location }),
        exception: exceptionOf(thrown),
      });
    }
    if (isThenable(result)) {
      result.then(undefined, () => {});
      throw this.#error(BREACHES.promise(method));
    }
    return result;
  }

  #operation(): string {
    return `${this.#method}(${this.#request === undefined ? '' : shown(this.#request, 100)})`;
  }

  #error(
    message: string,
    problem = `in ${this.#operation()}, ${message}`,
    thrown: Pick<MachineFinding, 'location' | 'exception'> = {},
  ): BrokenMachine {
    const finding = { problem, operation: this.#operation(), ...thrown };
    return new BrokenMachine(
      this.#index,
      `the machine broke its contract: ${message}`,
      finding,
      this.#request,
    );
  }
}

const FROZEN_HINT = `. Results of apply and query are frozen here, since ${BREACHES.changedResult}`;
const INTERRUPTED_HINT =
  '. A newer snapshot had interrupted the previous restore() at a yield: let restore() clean up in a finally block';
