/**
 * The engine of a simulation: virtual time, the event queue, processes, and the network between
 * them. It knows no protocol. Subclasses define the processes, the state that is hashed, and the
 * reaction to errors: raft/world.ts for a Raft cluster, protocol/world.ts for a user's protocol.
 *
 * The engine is single-threaded and synchronous: an event ends before the next one begins. All
 * random draws are keyed (time/random.ts), so a plan determines its run. An event is an input that
 * a process, a client or a fault executes; cancelled ones do not count.
 */

import type { FaultFacts, Observer } from '../plan/observer.ts';
import { Observers } from '../plan/observers.ts';
import type { Plan } from '../plan/plan.ts';
import { ChoiceLog, EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import { EventQueue } from '../time/queue.ts';
import { Randomness } from '../time/random.ts';
import type { Text } from '../violations/text.ts';
import { join, msg } from '../violations/text.ts';
import { Violation, violated } from '../violations/violation.ts';
import { CLIENT_BASE, endpointRef, type Flight, type Part } from './link.ts';
import { Network } from './network.ts';
import type { Process, ProcessWorld } from './process.ts';
import type { DigestRange } from './result.ts';
import type { Wait } from './system.ts';
import type { NetworkHost } from './topology.ts';
import type { Wire } from './wire.ts';

/** Kinds of queue items. Unlike EventKind, not all of them become events. */
const FLIGHT = 1;
const TICK = 2;
const DISK = 3;
const COMPLETION = 4;
const CLIENT = 5;
const LATER = 6;
const DRAIN = 7;

/** Many events share a step, because removing and setting the traps between steps is costly. */
const EVENTS_PER_STEP = 4_096;

/** Ends a run without a finding: a limit of the plan was reached. */
export class LimitReached extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'LimitReached';
  }
}

/** The functions of clients that the engine calls. */
export interface ClientHandlers {
  /** A client's timer has expired; one with an outdated token is ignored. */
  wake(client: number, token: number): void;
  /** A reply of a process has arrived. */
  answered(client: number, reply: unknown): void;
  /** A part of a reply has arrived. */
  arriving?(client: number, part: Part): void;
}

/** Keeps messages and the work of disks until the steps of a schedule ask for them. */
export interface EventHolder<P> {
  holdMessage(flight: Flight): void;
  holdDiskWork(member: P, action: () => void): void;
}

export interface EngineOptions {
  readonly plan: Plan;
  readonly wire: Wire;
  readonly keepChoices: boolean;
  /**
   * After each event in [from, to), records the digest of every process, to find where two runs
   * differ.
   */
  readonly digests?: DigestRange | undefined;
}

interface Completion {
  readonly kind: number;
  readonly ordinal: number;
  readonly item: unknown;
}

/** Marks an action that outlasts the safety phase. */
const LASTING = 1;

/** A postponed action, with its event kind. */
interface Deferred {
  readonly kind: number;
  readonly id: number;
  readonly action: () => void;
  /** The event that scheduled it, or -1 before the first event. */
  readonly by: number;
}

export abstract class Engine<P extends Process> implements NetworkHost, ProcessWorld {
  now: Micros = 0;
  readonly plan: Plan;
  readonly randomness: Randomness;
  readonly network: Network;
  readonly choices: ChoiceLog;
  observers = new Observers([]);
  clients: ClientHandlers | null = null;
  /** Called at the start of each event, with the arguments of `executed`. */
  onEvent: ((kind: number, a: number, b: number, ordinal: number) => void) | null = null;
  /** The process whose code is running. Errors are attributed to it. */
  acting: P | null = null;
  /**
   * Above 0 while simulator code runs within a process's step; errors are then attributed to the
   * simulator.
   */
  hosting = 0;
  /**
   * The run ends here as inconclusive. Lifted after the safety phase, since each liveness rule has
   * its own limit.
   */
  timeLimit: Micros;
  /** Incremented after the safety phase, which cancels all actions that faults have postponed. */
  faultEpoch = 0;
  /** Counts of notable events, by name. */
  readonly notes = new Map<string, number>();
  /** See EngineOptions.digests. */
  readonly digests: string[] = [];

  /** The maximum of events in one call of `advance`. */
  protected readonly eventsPerStep: number = EVENTS_PER_STEP;
  readonly #limits: Plan['limits'];
  readonly #digestRange: EngineOptions['digests'];
  readonly #queue = new EventQueue();
  #holder: EventHolder<P> | null = null;
  #watchers: (() => boolean)[] = [];
  #instant: Micros = -1;
  #atInstant = 0;
  #inDisk = false;
  #completions: Completion[] = [];

  constructor({ plan, wire, keepChoices, digests }: EngineOptions) {
    this.plan = plan;
    this.#limits = plan.limits;
    this.#digestRange = digests;
    this.timeLimit = plan.limits.maxSimulatedTime;
    this.randomness = new Randomness(plan.root);
    this.choices = new ChoiceLog(keepChoices);
    const { clients } = plan.workload;
    this.network = new Network(this, this.randomness, plan.network, clients, plan.bytes, wire);
  }

  /** All members in order of id. */
  abstract get members(): readonly P[];
  abstract member(id: number): P;
  /** Adds the state of all processes to the hash. `final` is true at the end of the run. */
  protected abstract mixState(final: boolean): void;
  /** The state of a process as text; null if it has none. */
  protected abstract digestOf(process: P): string | null;
  /**
   * A process threw an error that is not the simulator's. Throws a Violation, or stops the process.
   */
  protected abstract processFailed(process: P, thrown: unknown): void;

  protected attach(observers: readonly Observer[]): void {
    this.observers = new Observers(observers);
  }

  // --- scheduling

  /**
   * While there is a holder, nothing happens by itself: it gets all messages and the work of disks,
   * and ticks and deferred actions are dropped. So the members need `rearm` afterwards.
   */
  hold(holder: EventHolder<P> | null): void {
    this.#holder = holder;
    this.network.isBypassed = holder !== null;
  }
  get isHeld(): boolean {
    return this.#holder !== null;
  }

  launch(flight: Flight, at: Micros): void {
    if (this.#holder === null) this.#queue.push(at, FLIGHT, 0, 0, flight);
    else this.#holder.holdMessage(flight);
  }
  scheduleTick(member: P, at: Micros): void {
    if (this.#holder === null) this.#queue.push(at, TICK, member.id, member.tickGeneration, null);
  }
  scheduleDrain(member: P, at: Micros): void {
    this.#queue.push(at, DRAIN, member.id, member.epoch, null);
  }
  scheduleDisk(member: P, delay: Micros, action: () => void): void {
    if (this.#holder !== null) this.#holder.holdDiskWork(member, action);
    else this.#queue.push(this.now + Math.max(0, delay), DISK, member.id, member.epoch, action);
  }
  /**
   * Ends all operations of the member's disk within `latency`, since a healed disk must not have
   * slow ones left.
   */
  speedUpDisk(member: P, latency: Micros): void {
    this.#queue.hasten(DISK, member.id, this.now + latency);
  }
  scheduleClient(client: number, at: Micros, token: number): void {
    this.#queue.push(at, CLIENT, client, token, null);
  }
  /** Runs `action` as an event after `delay`; cancelled when the safety phase ends. */
  defer(delay: Micros, kind: number, id: number, action: () => void): void {
    if (this.#holder !== null) return;
    const deferred: Deferred = { kind, id, action, by: this.choices.events - 1 };
    this.#queue.push(this.now + Math.max(0, delay), LATER, 0, this.faultEpoch, deferred);
  }
  /** Like `defer`, but nothing cancels it. */
  schedule(delay: Micros, kind: number, id: number, action: () => void): void {
    const deferred: Deferred = { kind, id, action, by: this.choices.events - 1 };
    this.#queue.push(this.now + delay, LATER, LASTING, 0, deferred);
  }

  /**
   * A disk operation has completed. Within an action of the disk, the replica is told when that
   * action has ended; if the disk answered within a step, in a new event at the same time.
   */
  completed(member: P, kind: number, ordinal: number, item: unknown): void {
    const completion: Completion = { kind, ordinal, item };
    if (this.#inDisk) this.#completions.push(completion);
    else this.#queue.push(this.now, COMPLETION, member.id, member.epoch, completion);
  }

  /** Calls `watcher` after each step of any process, until it returns true. */
  watch(watcher: () => boolean): void {
    this.#watchers.push(watcher);
  }

  clearWatchers(): void {
    this.#watchers = [];
  }

  // --- the loop

  /**
   * Runs events until the wait is over, and returns whether its condition was met. Returns null if
   * one step's share of events is done first. Throws Violation, LimitReached, or errors of the
   * simulator.
   */
  advance(wait: Wait): boolean | null {
    for (;;) {
      try {
        return this.#advance(wait);
      } catch (thrown) {
        this.memberFailed(thrown);
      }
    }
  }

  /**
   * Executes a step of a schedule, and the events that follow from it at once. Returns the result
   * of `action`, or true if a process has stopped in it.
   */
  step(action: () => boolean): boolean {
    let isPerformed = true;
    try {
      isPerformed = action();
    } catch (thrown) {
      this.memberFailed(thrown);
    }
    while (this.#holder !== null && this.#queue.nextTime <= this.now)
      this.advance({ until: this.now, isMet: null });
    return isPerformed;
  }

  #advance({ until, isMet }: Wait): boolean | null {
    const queue = this.#queue;
    const limit = Math.min(until, this.timeLimit);
    if (isMet?.() === true) return true;
    for (let done = 1; queue.nextTime <= limit; done += 1) {
      queue.pop();
      this.now = queue.time;
      this.#dispatch(queue.kind, queue.a, queue.b, queue.item);
      if (isMet?.()) return true;
      if (done === this.eventsPerStep) return null;
    }

    if (limit < until)
      throw new LimitReached(`the run reached its limit of ${limit / 1e6} simulated seconds`);
    this.now = until;
    return false;
  }

  #dispatch(kind: number, a: number, b: number, item: unknown): void {
    switch (kind) {
      case FLIGHT:
        this.#arrive(item as Flight);
        return;
      case TICK:
        this.member(a).tick(b);
        return;
      case DISK: {
        const member = this.member(a);
        if (member.epoch === b) this.runDisk(member, item as () => void);
        return;
      }
      case COMPLETION: {
        const member = this.member(a);
        if (member.epoch !== b) return;
        const completion = item as Completion;
        member.input(completion.kind, a, completion.ordinal, completion.item);
        return;
      }
      case CLIENT:
        this.clients?.wake(a, b);
        return;
      case LATER: {
        if (b !== this.faultEpoch && a !== LASTING) return;
        const deferred = item as Deferred;
        this.executed(deferred.kind, deferred.id, 0, 0);
        for (const observer of this.observers.followUp) observer.onFollowUp(deferred.by);
        deferred.action();
        return;
      }
      default: {
        const member = this.member(a);
        if (member.epoch === b) member.drain();
      }
    }
  }

  #arrive(flight: Flight): void {
    if (!this.network.arrive(flight)) return;
    const link = flight.link!;
    const { to } = link;
    if (flight.part > 0) {
      this.#arrivePart(flight, link.from, to);
      return;
    }
    if (to >= CLIENT_BASE) {
      const reply = flight.message;
      this.executed(EventKind.ClientReply, link.from, to, flight.key);
      this.network.recycle(flight);
      this.clients?.answered(to - CLIENT_BASE, reply);
      return;
    }

    const member = this.member(to);
    if (!member.isRunning) {
      this.network.undeliverable(flight);
      return;
    }
    const kind = link.isClient ? EventKind.ClientRequest : EventKind.Deliver;
    member.input(kind, link.from, flight.key, flight);
  }

  #arrivePart(flight: Flight, from: number, to: number): void {
    const { message, incarnation, part: bytes } = flight;
    const part: Part = { message, incarnation, bytes };
    this.network.recycle(flight);
    if (to >= CLIENT_BASE) this.clients?.arriving?.(to - CLIENT_BASE, part);
    else if (this.member(to).isRunning)
      this.member(to).input(EventKind.Arriving, from, bytes, part);
  }

  /** Runs an action of a member's disk. Returns whether that has completed an operation. */
  runDisk(member: P, action: () => void): boolean {
    const { epoch } = member;
    this.acting = member;
    this.#inDisk = true;
    action();
    this.#inDisk = false;
    this.acting = null;
    if (this.#completions.length === 0) return false;

    // In a schedule the last one is reported first. Saved schedules rely on that order.
    const completions = this.#holder === null ? this.#completions : this.#completions.reverse();
    this.#completions = [];
    for (let n = 0; n < completions.length; n += 1) {
      const { kind, ordinal, item } = completions[n]!;
      // The first input may have caused a crash.
      if (member.epoch !== epoch || !member.isRunning) break;
      member.input(kind, member.id, ordinal, item);
    }
    return true;
  }

  /** Handles errors of processes, and passes on those of the simulator. */
  protected memberFailed(thrown: unknown): void {
    const member = this.acting;
    const ours = this.hosting > 0 || member === null || thrown instanceof Violation;
    this.hosting = 0;
    this.acting = null;
    this.#inDisk = false;
    this.#completions = [];
    if (ours || thrown instanceof LimitReached) throw thrown;
    this.processFailed(member, thrown);
    this.stepped();
  }

  // --- bookkeeping

  /** Called at the start of each event. */
  executed(kind: number, a: number, b: number, ordinal: number): void {
    if (this.choices.add(kind, this.now, a, b, ordinal)) this.#checkpoint();
    if (this.#digestRange !== undefined) this.#noteDigest(this.#digestRange);
    this.onEvent?.(kind, a, b, ordinal);
    const { maxEvents, livelock } = this.#limits;
    if (this.now !== this.#instant) {
      this.#instant = this.now;
      this.#atInstant = 0;
    }

    this.#atInstant += 1;
    if (this.#atInstant > livelock) {
      const where = join([a, b].map(endpointRef), ' -> ');
      throw violated(
        'S22.livelock',
        msg`livelock: ${livelock} events at ${this.now / 1e6} s without any time passing, most recently ${where}`,
      );
    }
    if (this.choices.events > maxEvents) {
      throw new LimitReached(`the run reached its limit of ${maxEvents} events`);
    }
  }

  /** Called after each step of a process. */
  stepped(): void {
    const watchers = this.#watchers;
    let due: (() => boolean)[] | null = null;
    // Watchers that are added meanwhile are called from the next step on.
    for (let n = 0, count = watchers.length; n < count; n += 1) {
      const watcher = watchers[n] as () => boolean;
      if (!watcher()) continue;
      due ??= [];
      due.push(watcher);
    }

    if (due === null) return;
    const done = due;
    this.#watchers = this.#watchers.filter((watcher) => !done.includes(watcher));
  }

  note(name: string): void {
    this.notes.set(name, (this.notes.get(name) ?? 0) + 1);
  }

  /** Reports a fault to the observers. */
  reportFault(
    fault: string,
    message: string | Text,
    phase: 'inject' | 'heal' = 'inject',
    facts: FaultFacts = {},
  ): void {
    this.observers.reportFault(fault, phase, message, facts);
  }

  /**
   * Adds the state of processes to the hash, to notice differences that never appeared in a
   * message.
   */
  #checkpoint(): void {
    try {
      this.mixState(false);
    } finally {
      this.choices.checkpoint();
    }
  }

  /**
   * Ends the run: adds the final state to the hash, with a checkpoint. Throws a Violation if a
   * member cannot provide its state.
   */
  finish(): void {
    for (const [name, count] of Object.entries(this.network.counts)) {
      this.notes.set(`network:${name}`, count);
    }
    this.mixState(true);
    this.#checkpoint();
  }

  #noteDigest([from, to, every = 1]: DigestRange): void {
    const event = this.choices.events - 1;
    if (event < from || event >= to || (event - from) % every !== 0) return;
    const parts: string[] = [];
    for (const process of this.members) {
      const digest = this.digestOf(process);
      if (digest !== null) parts.push(`${process.name} ${digest}`);
    }
    this.digests.push(parts.join(' '));
  }
}
