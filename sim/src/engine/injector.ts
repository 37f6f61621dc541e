/**
 * Runs planned faults, and implements their effects on the network, processes and clocks of any
 * simulation. Subclasses add further effects, and resolve targets such as `leader`: raft/nemesis.ts
 * for a Raft cluster, protocol/nemesis.ts for a user's protocol. Each undo function may be called
 * repeatedly, and has no effect on members that have crashed, restarted or left since.
 */

import type { MemberId } from '../../../packages/core/src/index.ts';
import type { CrashFate, MemberView } from '../plan/observer.ts';
import type { FaultPlan, NetworkKnobs, Plan } from '../plan/plan.ts';
import { EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import type { Text } from '../violations/text.ts';
import type { Engine } from './engine.ts';
import type { Fault, FaultWorld } from './fault.ts';
import { type HeldCopy, once } from './network.ts';
import type { Process } from './process.ts';
import type { MissedFault } from './result.ts';

/** The largest drift of a healed clock, in ppm. */
const HEALED_DRIFT = 1_000;

export abstract class Injector<P extends Process & MemberView> implements FaultWorld {
  readonly plan: Plan;
  /** Number of injected faults by class. */
  readonly counts = new Map<string, number>();
  /** How often each fault took effect, by its name. */
  readonly strikes: Record<string, number> = {};
  readonly #engine: Engine<P>;
  readonly #faultNamed: (name: string) => Fault | null;
  /** The planned faults that have not struck. */
  readonly #missed: Map<FaultPlan, MissedFault['reason']>;
  /** The function that heals each triggered fault in force, with the time at which it struck. */
  readonly #triggered = new Map<() => void, Micros>();
  /** The fault whose code is running, also in an action that it has postponed. */
  #acting: FaultPlan | null = null;

  constructor(engine: Engine<P>, faultNamed: (name: string) => Fault | null) {
    this.#engine = engine;
    this.#faultNamed = faultNamed;
    this.plan = engine.plan;
    this.#missed = new Map(
      this.plan.faults.map((planned) => [planned, planned.trigger ? 'waiting' : 'not due']),
    );
  }

  get missedFaults(): MissedFault[] {
    return Array.from(this.#missed, ([{ id, fault, at }, reason]) => ({ id, fault, at, reason }));
  }

  abstract get current(): readonly MemberView[];
  abstract get voters(): readonly MemberView[];
  abstract get impaired(): readonly MemberId[];
  abstract leader(): MemberView | null;
  abstract crash(id: MemberId, disk: CrashFate): void;
  abstract restart(id: MemberId): void;
  abstract permits(id: MemberId): boolean;

  /** Schedules all planned faults. */
  schedule(): void {
    for (const planned of this.plan.faults) this.scheduleOne(planned, planned.at);
  }

  scheduleOne(planned: FaultPlan, delay: Micros): void {
    this.#engine.defer(delay, EventKind.Inject, planned.id, () => this.inject(planned));
  }

  /** `parameters` replace the planned ones, and `cause` is added to the fault's description. */
  protected inject(planned: FaultPlan, parameters = planned.parameters, cause = ''): void {
    const fault = this.#faultNamed(planned.fault);
    if (fault === null) throw new Error(`no fault is named ${planned.fault}`);
    if (planned.trigger?.heals) {
      for (const [end, since] of this.#triggered) if (since < this.now) end();
    }
    const draw = this.#engine.randomness.draw('fault', planned.id);
    this.#missed.set(planned, 'waiting');
    const injected = this.#actAs(planned, () => fault.inject(this, parameters, draw));
    if (injected === null) {
      this.#missed.set(planned, 'no target');
      this.#engine.note(`no target:${planned.fault}`);
      return;
    }

    const { members = [], isPending = false, heal } = injected;
    const message = injected.sentence + cause;
    const { lasts = fault.window && Infinity } = injected;
    const facts = { id: planned.id, members, isPending, ...(lasts && { lasts }) };
    if (!isPending) this.#struck(planned);
    this.#count(injected.classes ?? [planned.fault]);
    this.#engine.reportFault(planned.fault, message, 'inject', facts);

    if (heal === undefined) return;
    const end = once(() => {
      this.#triggered.delete(end);
      heal();
      this.#engine.reportFault(planned.fault, message, 'heal', facts);
    });
    if (planned.trigger) this.#triggered.set(end, this.now);
    if (planned.duration > 0) this.#engine.defer(planned.duration, EventKind.Heal, planned.id, end);
  }

  postponed<Given>(action: (given: Given) => void): (given: Given) => void {
    const planned = this.#acting;
    return (given) => this.#actAs(planned, () => action(given));
  }

  report(fault: string, message: string | Text, classes: readonly string[]): void {
    const planned = this.#acting?.fault === fault ? this.#acting : this.#latestWaiting(fault);
    if (planned !== undefined && this.#missed.has(planned)) this.#struck(planned);
    this.#count(classes);
    this.#engine.reportFault(fault, message);
  }

  /** For a report from a callback of the system. An earlier fault may have given up waiting. */
  #latestWaiting(fault: string): FaultPlan | undefined {
    return this.plan.faults
      .filter((planned) => planned.fault === fault && this.#missed.get(planned) === 'waiting')
      .sort((one, other) => other.at - one.at)[0];
  }

  #actAs<T>(planned: FaultPlan | null, action: () => T): T {
    const before = this.#acting;
    this.#acting = planned;
    try {
      return action();
    } finally {
      this.#acting = before;
    }
  }

  #struck(planned: FaultPlan): void {
    this.#missed.delete(planned);
    this.strikes[planned.fault] = (this.strikes[planned.fault] ?? 0) + 1;
  }

  #count(classes: readonly string[]): void {
    for (const name of classes) this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }

  // --- observation

  get now(): Micros {
    return this.#engine.now;
  }
  get members(): readonly MemberView[] {
    return this.#engine.members;
  }
  member(id: MemberId): MemberView {
    return this.#engine.member(id);
  }

  /** Ends the safety phase: cancels what faults have scheduled, and lifts the time limit. */
  protected stopFaults(): void {
    this.#engine.faultEpoch += 1;
    this.#engine.timeLimit = Infinity;
    this.#engine.clearWatchers();
  }

  /**
   * Ends all faults for good: every link between `endpoints` works within `latency`, and so does
   * every process. `restore` heals the disk of a process, and boots it if it is down.
   */
  protected healEverything(
    endpoints: readonly number[],
    latency: Micros,
    restore: (process: P) => void,
  ): void {
    this.stopFaults();
    this.#engine.network.heal(endpoints, latency);

    for (const process of this.#engine.members) {
      process.slowness = 0;
      process.pauses = 0;
      process.busyUntil = this.now;
      process.time.settle(this.now, HEALED_DRIFT);
      restore(process);
      process.rearm();
      process.resume();
    }
  }

  // --- network

  block(from: MemberId, to: MemberId, types?: readonly string[]): () => void {
    return this.#engine.network.block(from, to, types);
  }
  tune(from: MemberId | null, to: MemberId | null, knobs: Partial<NetworkKnobs>): () => void {
    return this.#engine.network.tune(from, to, knobs);
  }
  clog(from: MemberId, to: MemberId, types?: readonly string[]): () => void {
    return this.#engine.network.clog(from, to, types);
  }
  copyMessages(id: MemberId, take: (copy: HeldCopy) => void): () => void {
    return this.#engine.network.copyMessages(id, take);
  }

  // --- process

  pause(id: MemberId): () => void {
    const member = this.#engine.member(id);
    const { epoch } = member;
    if (!member.isRunning) return () => {};
    member.pauses += 1;
    return once(() => {
      if (member.epoch !== epoch) return;
      member.pauses -= 1;
      member.resume();
    });
  }

  slow(id: MemberId, delay: Micros): () => void {
    const member = this.#engine.member(id);
    member.slowness += delay;
    return once(() => {
      member.slowness = Math.max(0, member.slowness - delay);
    });
  }

  // --- clocks

  clockStep(id: MemberId, forward: Micros): void {
    const member = this.#engine.member(id);
    member.time.step(this.now, forward);
    member.rearm();
  }

  clockDrift(id: MemberId, ppm: number): () => void {
    const member = this.#engine.member(id);
    const before = member.time.drift;
    member.time.setDrift(this.now, ppm);
    member.rearm();
    return once(() => {
      member.time.setDrift(this.now, before);
      member.rearm();
    });
  }

  clockFreeze(id: MemberId): () => void {
    const member = this.#engine.member(id);
    member.time.freeze(this.now);
    member.rearm();
    return once(() => {
      member.time.unfreeze(this.now);
      member.rearm();
    });
  }

  // --- time

  after(delay: Micros, action: () => void): void {
    const planned = this.#acting;
    this.#engine.defer(delay, EventKind.Later, 0, () => this.#actAs(planned, action));
  }

  when(predicate: () => boolean, within: Micros, action: () => void, otherwise?: () => void): void {
    const planned = this.#acting;
    let over = false;
    this.#engine.watch(() => {
      if (over) return true;
      if (!predicate()) return false;
      over = true;
      this.#actAs(planned, action);
      return true;
    });
    this.after(within, () => {
      if (over) return;
      over = true;
      otherwise?.();
    });
  }
}
