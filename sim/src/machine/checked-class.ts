/**
 * A wrapper around a user's class that detects each violation of its contract where it
 * happens. Results of apply and query are frozen, so that changing them later throws at that line;
 * values that cannot be encoded are refused immediately; and a state machine without a digest gets
 * one over its own snapshot, since S20 could not check it otherwise. The wrapper never changes the
 * behaviour of a correct state machine.
 */

import { encode, Hash64, isError } from 'seedraft/codec';
import type { ApplyContext, MachineOnDisk, StateMachine } from 'seedraft/replica';
import { describeThrown, locationOf, UserMistake } from '../engine/stop-reason.ts';
import { HOSTS, onHost } from '../time/host.ts';
import { encodedOr, frozen, isFrozenWrite } from '../values/copy.ts';
import { shown } from '../values/show.ts';
import { exceptionOf } from '../violations/identity.ts';
import { BrokenMachine, type MachineFinding } from '../violations/machine.ts';
import { firstExecution } from './handler-logs.ts';
import type { HostUses } from './host-uses.ts';
import {
  NO_DIGEST,
  type RunSetting,
  runUserCode,
  type SampledMachine,
  type Sampling,
} from './system.ts';

type QueryContext = Parameters<StateMachine['query']>[1];
type Digest = { readonly hi: number; readonly lo: number };

type Watched = <T>(method: string, action: () => T) => T;

/** The position of a step: its log index, and its ordinal among the steps of that entry. */
interface Position {
  index: number;
  ordinal: number;
}

const hash = new Hash64();

/**
 * Creates wrapped state machines. Throws UserMistake if the factory fails, or returns the same
 * object twice, since members would share one state. Each gets another time zone and locale than
 * the one before, so that members differ if these matter.
 */
export function withContractChecks(
  create: () => StateMachine,
  sampling: Sampling | undefined,
  uses: HostUses,
  onApplied?: RunSetting['onApplied'],
): () => SampledMachine {
  const given = new WeakSet<StateMachine>();
  const latest: Position = { index: 0, ordinal: 0 };
  let count = 0;
  return () => {
    const host = HOSTS[count % HOSTS.length]!;
    count += 1;
    const watched: Watched = (method, action) => onHost(host, () => uses.during(method, action));
    const machine = runUserCode('machine()', () => watched('machine', create));
    if (typeof machine?.apply !== 'function') {
      throw new UserMistake(
        'machine() must return a state machine: an object with apply, query, snapshot and restore',
      );
    }
    if (given.has(machine)) {
      throw new UserMistake(
        'machine() returned the same machine twice: it must create a new one for each member',
      );
    }
    given.add(machine);
    return new CheckedClass(machine, sampling, watched, latest, onApplied);
  };
}

/** Returns the user's own object. */
export function machineBehind(machine: StateMachine): StateMachine {
  return machine instanceof CheckedClass ? machine.machine : machine;
}

class CheckedClass implements SampledMachine {
  readonly machine: StateMachine;
  readonly disk?: MachineOnDisk;
  readonly #sampling: Sampling | undefined;
  readonly #watched: Watched;
  readonly #onApplied: RunSetting['onApplied'];
  /** The latest step that any member has executed, and the latest that this member has. */
  readonly #latest: Position;
  readonly #own: Position = { index: 0, ordinal: 0 };
  #index = 0;
  /** The method that runs, and its command or query. */
  #method = '';
  #request: unknown;
  #digest: Digest | null = null;

  constructor(
    machine: StateMachine,
    sampling: Sampling | undefined,
    watched: Watched,
    latest: Position,
    onApplied: RunSetting['onApplied'],
  ) {
    this.#onApplied = onApplied;
    this.#latest = latest;
    this.#watched = watched;
    this.machine = machine;
    this.#sampling = sampling;
    if (machine.disk !== undefined) this.disk = machine.disk;
  }

  apply(command: unknown, context: ApplyContext): unknown {
    this.#index = context.index;
    this.#digest = null;
    return this.#step((isFirst) => {
      const answer = this.#answer('apply', command, () => this.machine.apply(command, context));
      const { index, time } = context;
      if (isFirst) this.#onApplied?.({ index, time, command, answer: answer ?? null });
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
    this.#index = 0;
    const chunks = this.#call('snapshot', () => this.machine.snapshot());
    if (typeof chunks?.next !== 'function') {
      throw this.#error('snapshot must return an iterator over its chunks (a generator will do)');
    }
    return { next: () => this.#chunk(chunks) };
  }

  restore(chunks: Iterable<unknown>): void {
    this.#sampling?.beforeRestore(this);
    this.#index = 0;
    this.#digest = null;
    this.#call('restore', () => this.machine.restore(chunks));
  }

  nextDeadline(): number {
    // Simulated clocks show whole milliseconds, and would never reach a fraction.
    return Math.ceil(this.machine.nextDeadline?.() ?? Infinity);
  }

  onTime(time: number, index: number): void {
    this.#index = index;
    this.#digest = null;
    this.#step(() => this.#call('onTime', () => this.machine.onTime?.(time, index)));
  }

  size(): number {
    return this.machine.size?.() ?? 0;
  }

  digest(): Digest {
    return this.#sampling === undefined ? this.stateDigest() : NO_DIGEST;
  }

  stateDigest(): Digest {
    if (this.machine.digest !== undefined) return this.#userDigest();
    this.#digest ??= this.#digestOfSnapshot();
    return this.#digest;
  }

  #step<T>(action: (isFirst: boolean) => T): T {
    const [own, latest] = [this.#own, this.#latest];
    own.ordinal = own.index === this.#index ? own.ordinal + 1 : 0;
    own.index = this.#index;
    if ((own.index - latest.index || own.ordinal - latest.ordinal) <= 0) return action(false);
    Object.assign(latest, own);
    return firstExecution(() => action(true));
  }

  #userDigest(): Digest {
    const digest = this.#call('digest', () => this.machine.digest?.());
    if (isDigest(digest)) return digest;
    throw this.#error('digest must return { hi, lo }, two whole numbers of 32 bits');
  }

  #digestOfSnapshot(): Digest {
    const chunks = this.snapshot();
    hash.reset();
    for (let chunk = chunks.next(); !chunk.done; chunk = chunks.next()) {
      hash.bytes(encode(chunk.value));
    }
    return hash.digest();
  }

  #chunk(chunks: Iterator<unknown>): IteratorResult<unknown> {
    const chunk = this.#call('snapshot', () => chunks.next());
    if (!chunk.done) this.#assertPlain('a chunk of the snapshot', chunk.value);
    return chunk;
  }

  #answer(method: 'apply' | 'query', request: unknown, ask: () => unknown): unknown {
    const answer = this.#call(method, ask, request);
    if (answer !== undefined) this.#assertPlain(`what ${method} returned`, answer);
    return frozen(answer);
  }

  #assertPlain(what: string, value: unknown): void {
    encodedOr(what, value, (problem) => this.#error(problem));
  }

  #call<T>(method: string, action: () => T, request?: unknown): T {
    this.#method = method;
    this.#request = request;
    let result: T;
    try {
      result = this.#watched(method, action);
    } catch (thrown) {
      const hint = isFrozenWrite(thrown) ? FROZEN_HINT : '';
      const threw = `threw ${describeThrown(thrown)}${hint}`;
      const location = isError(thrown) ? locationOf(thrown) : null;
      throw this.#error(`${method} ${threw}`, `${this.#operation()} ${threw}`, {
        ...(location !== null && { location }),
        exception: exceptionOf(thrown),
      });
    }
    if (isPromise(result)) {
      throw this.#error(
        `${method} returned a promise: a state machine must be synchronous, or members could diverge`,
      );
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

const FROZEN_HINT =
  '. Results of apply and query are frozen here, since a later change would reach clients. Return a copy';

function isDigest(digest: Digest | undefined): digest is Digest {
  return Number.isInteger(digest?.hi) && Number.isInteger(digest?.lo);
}

export function isPromise(value: unknown): boolean {
  const then = (value as { then?: unknown } | null | undefined)?.then;
  return typeof then === 'function';
}
