/**
 * A simulated process: an inbox, a clock with one pending tick, and delays (paused, slow, or
 * collecting inputs for a turn). It decides when an input is handled, and subclasses handle it:
 * raft/member.ts for a Raft replica, protocol/member.ts for a user's protocol.
 *
 * Inputs are handled in the order of arrival, unless a turn orders them (turn.ts). Volatile state
 * belongs to one epoch, from boot to crash, and everything that an older epoch scheduled is
 * ignored.
 */

import { EventKind } from '../time/choices.ts';
import type { Clock, Micros } from '../time/clock.ts';
import type { Randomness, Stream } from '../time/random.ts';
import { msg } from '../violations/text.ts';
import { violated } from '../violations/violation.ts';
import { endpointRef, type Flight } from './link.ts';
import type { Network } from './network.ts';
import { groupFrom, isRequest, sortForTurn, type Waiting } from './turn.ts';

/** The functions of the engine that a process needs. */
export interface ProcessWorld {
  readonly now: Micros;
  /** The process whose code is running. */
  acting: Process | null;
  readonly plan: { readonly turn: Micros; readonly limits: { readonly livelock: number } };
  readonly randomness: Randomness;
  readonly network: Pick<Network, 'recycle' | 'undeliverable'>;
  /** Called at the start of an event. */
  executed(kind: number, a: number, b: number, ordinal: number): void;
  /** Called after a step of the process. */
  stepped(): void;
  scheduleTick(process: Process, at: Micros): void;
  scheduleDrain(process: Process, at: Micros): void;
}

export abstract class Process {
  readonly id: number;
  readonly name: string;
  readonly time: Clock;
  /** Incremented at each crash. */
  epoch = 0;
  pauses = 0;
  /** Each step takes this much longer. */
  slowness: Micros = 0;
  busyUntil: Micros = 0;
  /** See Plan.turn. */
  turn: Micros;

  // The pending tick: its true time, its deadline, and the number of the queued event that belongs
  // to it.
  tickAt: Micros = Infinity;
  tickFor = Infinity;
  tickGeneration = 0;

  /** The most waiting inputs that are handled in one event of the queue. */
  protected readonly inputsPerDrain: number = Infinity;
  readonly #world: ProcessWorld;
  #drainAt: Micros = Infinity;
  /** Random durations of turns, created when first needed. */
  #turns: Stream | null = null;
  /** Turns in a row after whose tick the next one was already due. */
  #turnsWithoutRest = 0;
  /**
   * Inputs that wait because the process is paused, busy, or collecting for a turn. A handled input
   * is replaced by null.
   */
  #inbox: (Waiting | null)[] = [];

  constructor(world: ProcessWorld, id: number, name: string, time: Clock) {
    this.#world = world;
    this.id = id;
    this.name = name;
    this.time = time;
    this.turn = world.plan.turn;
  }

  /** True from boot to crash. */
  abstract get isRunning(): boolean;
  /**
   * When the process needs its next tick, in ms of its own clock, or Infinity. Read only while it
   * runs.
   */
  abstract get deadline(): number;
  /** Handles one input, including a due tick. Called only while the process runs. */
  protected abstract take(kind: number, a: number, ordinal: number, item: unknown): void;
  /** Handles the requests or the messages of a turn together, and counts each as an event. */
  protected abstract takeTogether(inputs: readonly Waiting[]): void;

  /** Whether a turn passes inputs of this kind to `takeTogether`. */
  protected takesTogether(kind: number): boolean {
    return isRequest(kind);
  }

  /** Number of requests that wait. */
  protected get waitingRequests(): number {
    let waiting = 0;
    for (const input of this.#inbox) if (input !== null && isRequest(input.kind)) waiting += 1;
    return waiting;
  }

  /** Messages that have arrived and wait. */
  *waitingMessages(): Generator<Flight> {
    for (const input of this.#inbox) {
      if (input?.kind === EventKind.Deliver) yield input.item as Flight;
    }
  }

  clock(): number {
    return this.time.millis(this.#world.now);
  }

  /** Drops the volatile state after a crash. */
  stopped(): void {
    this.epoch += 1;
    this.pauses = 0;
    this.#drainAt = Infinity;
    this.tickAt = Infinity;
    this.tickFor = Infinity;
    this.tickGeneration += 1;

    const inbox = this.#inbox;
    this.#inbox = [];
    for (const waiting of inbox) {
      if (waiting === null) continue;
      if (waiting.kind === EventKind.Deliver || waiting.kind === EventKind.ClientRequest) {
        this.#world.network.undeliverable(waiting.item as Flight);
      }
    }
  }

  // --- inputs

  /** Handles an input now, or queues it behind those that wait. */
  input(kind: number, a: number, ordinal: number, item: unknown): void {
    const isFree = this.pauses === 0 && this.busyUntil <= this.#world.now && this.turn === 0;
    if (!isFree || this.#inbox.length > 0) {
      this.#inbox.push({ kind, a, ordinal, item });
      this.#scheduleDrain();
      return;
    }
    this.#perform(kind, a, ordinal, item);
  }

  /** Handles waiting inputs, as far as the process is able to. */
  drain(): void {
    this.#drainAt = Infinity;
    if (this.turn > 0) this.#takeTurn();
    else this.#drainOneByOne();
  }

  #drainOneByOne(): void {
    const world = this.#world;
    let done = 0;
    const epoch = this.epoch;
    const inbox = this.#inbox;
    while (done < inbox.length && this.pauses === 0 && this.busyUntil <= world.now) {
      const { kind, a, ordinal, item } = inbox[done]!;
      inbox[done] = null;
      done += 1;
      if (done === inbox.length) this.#inbox = [];
      this.#perform(kind, a, ordinal, item);
      if (this.epoch !== epoch) return;
      if (done === this.inputsPerDrain) break;
    }
    if (done < inbox.length) this.#inbox = inbox.slice(done);
    this.#scheduleDrain();
  }

  /**
   * Handles all waiting inputs in the order of a turn (turn.ts). Inputs that arrive meanwhile
   * belong to the next turn.
   */
  #takeTurn(): void {
    const world = this.#world;
    const { epoch } = this;
    const inbox = this.#inbox;
    const isFree = this.pauses === 0 && this.busyUntil <= world.now;
    const count = isFree ? inbox.length : 0;
    if (count > 1) sortForTurn(inbox as Waiting[]);
    let done = 0;
    while (done < count && this.pauses === 0) {
      const { kind, a, ordinal, item } = inbox[done]!;
      const group = this.takesTogether(kind) ? groupFrom(inbox as Waiting[], done, count) : null;
      for (let left = group?.length ?? 1; left > 0; left -= 1) inbox[done++] = null;
      if (done === inbox.length) this.#inbox = [];
      if (group !== null) this.#performTogether(group);
      else if (kind !== EventKind.Tick) this.#perform(kind, a, ordinal, item);
      if (this.epoch !== epoch) return;
    }

    if (done < inbox.length) this.#inbox = inbox.slice(done);
    if (isFree && this.pauses === 0) this.#tickIfDue();
    this.#scheduleDrain();
  }

  #tickIfDue(): void {
    const shown = this.time.millis(this.#world.now);
    if (this.deadline > shown) {
      this.#turnsWithoutRest = 0;
      this.arm();
      return;
    }
    this.#perform(EventKind.Tick, this.id, shown | 0, null);
    if (this.isRunning && this.deadline <= shown) this.#countTurnWithoutRest();
    else this.#turnsWithoutRest = 0;
  }

  /** Turns take time, so the engine's count of events at one instant misses a busy loop. */
  #countTurnWithoutRest(): void {
    const { livelock } = this.#world.plan.limits;
    this.#turnsWithoutRest += 1;
    if (this.#turnsWithoutRest <= livelock) return;
    throw violated(
      'S22.livelock',
      msg`livelock: ${endpointRef(this.id)} has asked for another tick at once ${livelock} times in a row`,
    );
  }

  /** Drops waiting inputs of this kind. */
  protected forget(kind: number): void {
    this.#inbox = this.#inbox.filter((waiting) => waiting?.kind !== kind);
  }

  /** Called when the process is no longer paused or slow. */
  resume(): void {
    this.#drainAt = Infinity;
    this.#scheduleDrain();
  }

  #scheduleDrain(): void {
    if (this.pauses > 0 || this.#inbox.length === 0) return;
    // A turn that has begun keeps its planned end.
    if (this.turn > 0 && this.#drainAt !== Infinity) return;
    const at = Math.max(this.busyUntil, this.#world.now + this.#turnDuration());
    if (this.#drainAt <= at) return;
    this.#drainAt = at;
    this.#world.scheduleDrain(this, at);
  }

  /** Random duration of the next turn. */
  #turnDuration(): Micros {
    if (this.turn === 0) return 0;
    this.#turns ??= this.#world.randomness.stream('member.turn', this.id);
    return this.#turns.between(0, this.turn);
  }

  #perform(kind: number, a: number, ordinal: number, item: unknown): void {
    const world = this.#world;
    world.executed(kind, a, this.id, ordinal);
    world.acting = this;
    this.take(kind, a, ordinal, item);
    this.#performed();
  }

  /** Handles several inputs of a turn as one step, in which each is an event. */
  #performTogether(inputs: readonly Waiting[]): void {
    this.takeTogether(inputs);
    this.#performed();
  }

  /** Ends a step. A slow process is delayed for each step of a turn. */
  #performed(): void {
    const world = this.#world;
    world.acting = null;
    if (this.slowness > 0) {
      this.busyUntil = Math.max(this.busyUntil, world.now) + this.slowness;
    }
    this.arm();
    world.stepped();
  }

  // --- ticks

  /**
   * Schedules a tick for the deadline, after each step. Deadlines move with every heartbeat, and
   * moving the event each time would be costly, so a pending tick stays and checks again when it
   * fires.
   */
  arm(): void {
    if (!this.isRunning) return;
    const { deadline } = this;
    if (deadline >= this.tickFor) return;
    const at = this.time.reaches(this.#world.now, deadline);
    if (at === Infinity) return;
    this.tickFor = deadline;
    if (at >= this.tickAt) return;
    this.tickAt = at;
    this.tickGeneration += 1;
    this.#world.scheduleTick(this, at);
  }

  /** Schedules the tick again after the clock was changed. */
  rearm(): void {
    this.tickAt = Infinity;
    this.tickFor = Infinity;
    this.tickGeneration += 1;
    this.arm();
  }

  /** Handles a pending tick that is due. */
  tick(generation: number): void {
    if (generation !== this.tickGeneration || !this.isRunning) return;
    this.tickAt = Infinity;
    this.tickFor = Infinity;
    const shown = this.time.millis(this.#world.now);
    if (shown < this.deadline) this.arm();
    else if (!this.#hasWaitingTick()) this.input(EventKind.Tick, this.id, shown | 0, null);
  }

  /**
   * A real process has one timer, so it slows down its heartbeats when it falls behind. With more
   * ticks in the inbox, a slow leader would cause more replies than it can handle.
   */
  #hasWaitingTick(): boolean {
    return this.#inbox.some((waiting) => waiting?.kind === EventKind.Tick);
  }
}
