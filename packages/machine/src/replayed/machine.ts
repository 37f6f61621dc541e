/** The StateMachine of a definition without tables. Every member runs each of its commands. */
import type { Digest } from '../../../codec/src/index.ts';
import {
  type ApplyContext,
  type Definition,
  type MachineInfo,
  MemberStopped,
  type StateMachine,
} from '../../../replica/src/index.ts';
import {
  type Answer,
  digestOfAnswers,
  encodeAnswer,
  encodeAnswerOrFailure,
  isRequest,
  type Request,
  unsendable,
} from '../protocol.ts';
import { Rejection, reject } from '../rejection.ts';
import { assertReplayable, infoOf, type Spec } from '../spec.ts';
import { describeStaysDue } from '../stays-due.ts';
import type { TimerSpec } from '../timer-spec.ts';
import type { HandlerContext } from '../types.ts';
import { answerToCheck, type Call, callOf } from '../validation.ts';
import { digestOfState, unorderedDigest } from '../values/digest.ts';
import { MeasuredSize } from './measured-size.ts';
import { chunksOf, heapBytesIn, readSnapshot } from './snapshot.ts';
import { rememberConstants, type Validation, validate, validatedCall } from './validation.ts';

/** Timers that run this often without moving on would hang the member. */
const MAX_RUNS_AT_ONE_TIME = 100_000;

export class DefinedMachine<State extends object = object> implements StateMachine {
  readonly #spec: Spec;
  #state: State;
  /** The timer that is due first. */
  #next: { readonly name: string; readonly timer: TimerSpec; readonly at: number } | null = null;
  #digest: Digest | null = null;
  #size = new MeasuredSize();
  /**
   * Below feature level 3 it behaves as in 0.3.0: a timer gets its deadline as the time even if
   * that has passed, and a snapshot separates typed arrays that overlap.
   */
  #isBelowLevel3 = true;
  /** The version of the last snapshot that was restored. */
  #restoredVersion = 1;

  constructor(spec: Spec, initial: unknown = spec.state()) {
    assertReplayable(spec);
    this.#spec = spec;
    this.#state = stateFrom('state()', initial);
    this.#changed();
    this.onTime(0);
    this.#isBelowLevel3 = false;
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
    return infoOf(this.#spec);
  }

  /** @internal */
  get fieldNames(): readonly string[] {
    return Object.keys(this.#state as object);
  }

  /** @internal */
  get definedMachine(): Definition {
    return {
      setLevel: (level) => {
        this.#isBelowLevel3 = level < 3;
      },
      validate: (command, whoLacks, mayCopy = true) =>
        validate(this.#spec, command, whoLacks, mayCopy),
      apply: (command, context, recorded) => {
        const validation = recorded as Validation | undefined;
        const call = this.callOf(command, context, validation);
        if (!(call instanceof Rejection)) rememberConstants(call, command as Request, validation);
        return this.#apply(command, call, context.time, encodeAnswerOrFailure);
      },
      unsendable,
      digestOfState: () => unorderedDigest(this.#state),
      digestOfResult: digestOfAnswers,
      measure: () => this.#size.want(),
      isUpgraded: () => this.#restoredVersion < this.#spec.version,
      source: () =>
        [...this.#spec.commands, ...this.#spec.timers]
          .map(([name, { run }]) => `${name} ${run}`)
          .join(),
    };
  }

  /**
   * @internal What a committed command asks for. Throws MemberStopped if it was valid when it was
   * proposed, and is not for this code.
   */
  callOf(command: unknown, { index }: ApplyContext, validation?: Validation): Call | Rejection {
    const { commands, version } = this.#spec;
    if (validation === undefined) return callOf(commands, command, false);
    if (typeof validation === 'object') return reject(...validation);

    const call = validatedCall(this.#spec, command as Request, validation);
    if (!(call instanceof Rejection)) return call;
    throw new MemberStopped(
      'ENTRY_UNREADABLE',
      `entry ${index} holds the command ${(command as Request)[0]}, which was valid when it was proposed, and version ${version} of this machine rejects it (${call.code}: ${call.details}). ` +
        'Start this member with code that accepts it, such as that of the other members; its data is unchanged.',
    );
  }

  apply(command: unknown, { time }: HandlerContext): Answer {
    return this.#apply(command, callOf(this.#spec.commands, command), time, encodeAnswer);
  }

  #apply(
    command: unknown,
    call: Call | Rejection,
    time: number,
    encode: typeof encodeAnswer,
  ): Answer {
    // The culprit is removed: sessions store this answer, so it must equal that of earlier
    // releases.
    const plain = call instanceof Rejection ? reject(call.code, call.details) : call;
    const answer = encode(this.#run(plain, { time }));
    this.#size.noteChange(isRequest(command) ? (command[1]?.length ?? 0) : 0);
    this.#changed();
    this.#runTimers(time, time);
    return answer;
  }

  query(query: unknown, context: HandlerContext): Answer {
    const check = answerToCheck(this.#spec, query);
    if (check !== undefined) return check;
    // The member keeps `time` up to date only for the queries that read it.
    const lazy = {
      get time(): number {
        return context.time;
      },
    };
    return encodeAnswer(this.#run(callOf(this.#spec.queries, query), lazy));
  }

  /** Clocks show whole milliseconds, so a member would wait for a fraction without end. */
  nextDeadline(): number {
    return Math.ceil(this.#next?.at ?? Infinity);
  }

  onTime(time: number): void {
    this.#runTimers(-Infinity, time);
  }

  /**
   * Timers run in the order of their deadlines, and see those as the time. So the state does not
   * depend on when the log happens to advance the time. A deadline that had passed when a command
   * (at `since`) or a timer set it counts from then.
   */
  #runTimers(since: number, until: number): void {
    let reached = -Infinity;
    let runs = 0;
    while (this.#next !== null && this.#next.at <= until) {
      const { name, timer, at } = this.#next;
      runs = at > reached ? 1 : runs + 1;
      reached = Math.max(reached, at);
      if (runs > MAX_RUNS_AT_ONE_TIME) {
        throw new Error(describeStaysDue(`the timer ${name}`));
      }

      timer.run(this.#state, { time: this.#isBelowLevel3 ? at : Math.max(since, reached) });
      this.#size.noteChange(0);
      this.#changed();
    }
  }

  snapshot(): Iterator<unknown> {
    return chunksOf(this.#spec, this.#state, this.#size.last.heapBytes, !this.#isBelowLevel3);
  }

  restore(chunks: Iterable<unknown>): void {
    const snapshot = readSnapshot(this.#spec, chunks);
    // The heap may not have room for both states.
    this.#state = {} as State;
    this.#state = stateFrom('migrate', snapshot.state());
    this.#restoredVersion = snapshot.version;
    this.#size = new MeasuredSize();
    this.#changed();
  }

  digest(): Digest {
    this.#digest ??= digestOfState(this.#state);
    return this.#digest;
  }

  size(): number {
    return this.#size.of(this.#state).bytes;
  }

  heapBytes(): number {
    return this.#size.of(this.#state).heapBytes;
  }

  heapBytesOfChunk(chunk: unknown): number {
    return heapBytesIn(chunk);
  }

  /** The replica asks this only while the state is full, which the next change may end. */
  neverGrows(command: unknown): boolean {
    const neverGrows = isRequest(command) && this.#spec.commands.get(command[0])?.neverGrows;
    this.#size.want();
    return neverGrows === true;
  }

  /** Returns what the handler returned. */
  #run(call: Call | Rejection, context: HandlerContext): unknown {
    if (call instanceof Rejection) return call;
    try {
      return call.operation.run(this.#state, call.input, context);
    } catch (thrown) {
      // `throw reject(...)` leaves nested functions; only `return` gives the caller its type.
      if (thrown instanceof Rejection) return thrown;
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
}

function stateFrom<State>(source: string, state: unknown): State {
  if (typeof state === 'object' && state !== null) return state as State;
  throw new TypeError(`${source} must return an object, which commands change in place`);
}
