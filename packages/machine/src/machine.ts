/** The StateMachine of a definition. */
import type { Digest } from 'seedraft/codec';
import type { MachineInfo, StateMachine } from 'seedraft/replica';
import {
  type Answer,
  checkedBy,
  encodeAnswer,
  inputOf,
  isRequest,
  type Request,
} from './protocol.ts';
import { Rejection, reject } from './rejection.ts';
import { invalid, type Parsed, parseInput } from './schema.ts';
import { chunksOf, readSnapshot } from './snapshot.ts';
import type { Operation, Spec } from './spec.ts';
import type { HandlerContext, Timer } from './types.ts';
import { encodeState } from './values/cbor.ts';
import { digestOfState } from './values/digest.ts';

/** Timers that run this often without moving on would hang the member. */
const MAX_RUNS_AT_ONE_TIME = 100_000;
/** What a command is assumed to add to the state, beside its input. */
const BYTES_PER_COMMAND = 16;
const MIN_UNMEASURED_BYTES = 64 * 1024;

export class DefinedMachine<State extends object = object> implements StateMachine {
  readonly #spec: Spec;
  #state: State;
  /** The timer that is due first. */
  #next: { readonly name: string; readonly timer: Timer<object>; readonly at: number } | null =
    null;
  #digest: Digest | null = null;
  /** Size of the state's encoding when it was last measured. */
  #size = 0;
  /** Estimate of how much the state has changed since then, in bytes. */
  #unmeasured = 0;
  /** The state was reported as full, so the next command may end that. */
  #isFull = false;

  constructor(spec: Spec) {
    this.#spec = spec;
    this.#state = stateFrom('state()', spec.state());
    this.#changed();
    this.onTime(0);
  }

  /** The state on this member. It must not be changed. */
  get state(): State {
    return this.#state;
  }

  /** @internal */
  get spec(): Spec {
    return this.#spec;
  }

  /** @internal */
  get machineInfo(): MachineInfo {
    const { name, version, commands, queries } = this.#spec;
    return { name, version, commands: [...commands.keys()], queries: [...queries.keys()] };
  }

  apply(command: unknown, { time }: HandlerContext): Answer {
    const answer = this.#run(this.#spec.commands, command, time);

    const input = isRequest(command) ? (command[1]?.length ?? 0) : 0;
    this.#unmeasured += this.#isFull ? Infinity : BYTES_PER_COMMAND + input;
    this.#isFull = false;
    this.#changed();
    this.onTime(time);
    return answer;
  }

  query(query: unknown, { time }: HandlerContext): Answer {
    const checked = checkedBy(query);
    const command = checked && this.#spec.commands.get(checked[0]);
    if (checked === undefined || command === undefined) {
      return this.#run(this.#spec.queries, query, time);
    }
    const parsed = parseRequest(command, checked);
    return encodeAnswer(parsed.ok ? undefined : reject('INVALID_INPUT', parsed.message));
  }

  /** Clocks show whole milliseconds, so a member would wait for a fraction without end. */
  nextDeadline(): number {
    return Math.ceil(this.#next?.at ?? Infinity);
  }

  /**
   * Timers run in the order of their deadlines, and see those as the time. So the state does not
   * depend on when the log happens to advance the time.
   */
  onTime(time: number): void {
    let reached = -Infinity;
    let runs = 0;
    while (this.#next !== null && this.#next.at <= time) {
      const { name, timer, at } = this.#next;
      runs = at > reached ? 1 : runs + 1;
      reached = Math.max(reached, at);
      if (runs > MAX_RUNS_AT_ONE_TIME) {
        throw new Error(`the timer ${name} stays due: its run must change what its at returns`);
      }

      timer.run(this.#state, { time: at });
      this.#unmeasured += BYTES_PER_COMMAND;
      this.#changed();
    }
  }

  snapshot(): Iterator<unknown> {
    return chunksOf(this.#spec, this.#encode());
  }

  restore(chunks: Iterable<unknown>): void {
    const { state, size } = readSnapshot(this.#spec, chunks);
    this.#state = stateFrom('migrate', state);
    this.#size = size;
    this.#unmeasured = 0;
    this.#changed();
  }

  digest(): Digest {
    this.#digest ??= digestOfState(this.#state);
    return this.#digest;
  }

  /** Measures again once commands may have added a quarter, so the cost per command is constant. */
  size(): number {
    if (this.#unmeasured > Math.max(MIN_UNMEASURED_BYTES, this.#size / 4)) this.#encode();
    return this.#size;
  }

  /** The replica asks this only while the state is full. */
  neverGrows(command: unknown): boolean {
    this.#isFull = true;
    return isRequest(command) && this.#spec.commands.get(command[0])?.neverGrows === true;
  }

  #run(operations: ReadonlyMap<string, Operation>, request: unknown, time: number): Answer {
    const operation = isRequest(request) ? operations.get(request[0]) : undefined;
    if (operation === undefined) {
      const known = [...operations.keys()].join(', ') || 'none';
      return encodeAnswer(reject('UNKNOWN_OPERATION', `the machine has: ${known}`));
    }

    const parsed = parseRequest(operation, request as Request);
    if (!parsed.ok) return encodeAnswer(reject('INVALID_INPUT', parsed.message));

    try {
      return encodeAnswer(operation.run(this.#state, parsed.value, { time }));
    } catch (thrown) {
      // `throw reject(...)` leaves nested functions; only `return` gives the caller its type.
      if (thrown instanceof Rejection) return encodeAnswer(thrown);
      throw thrown;
    }
  }

  #changed(): void {
    this.#digest = null;
    this.#next = null;
    for (const [name, timer] of this.#spec.timers) {
      const at = timer.at(this.#state) ?? Infinity;
      if (typeof at !== 'number' || Number.isNaN(at)) {
        throw new TypeError(`timers.${name}.at must return milliseconds or undefined, not ${at}`);
      }
      if (at < (this.#next?.at ?? Infinity)) this.#next = { name, timer, at };
    }
  }

  #encode(): Uint8Array {
    const bytes = encodeState(this.#state);
    this.#size = bytes.length;
    this.#unmeasured = 0;
    return bytes;
  }
}

function parseRequest({ input: schema }: Operation, request: Request): Parsed {
  try {
    return parseInput(schema, inputOf(request));
  } catch (thrown) {
    return invalid((thrown as Error).message);
  }
}

function stateFrom<State>(source: string, state: unknown): State {
  if (typeof state === 'object' && state !== null) return state as State;
  throw new TypeError(`${source} must return an object, which commands change in place`);
}
