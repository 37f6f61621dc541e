/**
 * The operations with which the simulator injects faults into a Raft cluster: it finds leaders,
 * adds and removes members, and loses disks if faults/atlas.ts permits it. When the faults end, it
 * heals a majority of the members, so that the liveness rules can check that they recover.
 * The operations that work on any simulated system are in engine/injector.ts.
 */

import type { MemberChange, MemberId } from '../../../packages/core/src/index.ts';
import type { ClientRequest, MemberMessage, Switch } from '../../../packages/replica/src/index.ts';
import type { Clients } from '../clients/clients.ts';
import type { Evidence, Fault, HandlerFault } from '../engine/fault.ts';
import { Injector } from '../engine/injector.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import { currentVoters } from '../faults/target.ts';
import type { ClientOperation, DiskFault, MemberView } from '../plan/observer.ts';
import { FUTURE_LEVEL, newestLevel } from '../plan/settings.ts';
import { EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import { msg } from '../violations/text.ts';
import type { LivenessHost } from './liveness.ts';
import type { SimMember } from './member.ts';
import { OldCopies } from './old-copies.ts';
import { Operators } from './operators.ts';
import type { HealedLimits } from './timing.ts';
import type { World } from './world.ts';

/** Delay until a member that stopped by itself is restarted. */
const RESTART_DELAY: Micros = 1_000_000;
/** Delay until an operator notices a member that returned without data, or damaged. */
const OPERATOR_DELAY: Micros = 500_000;

export class Nemesis extends Injector<SimMember> implements LivenessHost {
  readonly draw: Draw;
  readonly #world: World;
  readonly #clients: Clients;
  readonly operators: Operators;
  readonly #oldCopies: OldCopies;
  #frozen = false;
  #core: readonly MemberId[] = [];

  constructor(world: World, clients: Clients, faultNamed: (name: string) => Fault | null) {
    super(world, faultNamed);
    this.#world = world;
    this.#clients = clients;
    this.draw = world.randomness.draw('liveness', 0);
    this.operators = new Operators(world, this);
    this.#oldCopies = new OldCopies(world, this);
    world.onStopped = (member) => this.#supervise(member);
  }

  // --- observing members

  isPersisting(id: MemberId): boolean {
    return this.#world.member(id).disk?.pending ?? false;
  }
  permits(id: MemberId): boolean {
    return this.#world.atlas.permits(id);
  }

  get impaired(): readonly MemberId[] {
    return this.#world.atlas.impaired;
  }

  get current(): readonly MemberView[] {
    const world = this.#world;
    const ids = new Set<MemberId>();
    for (const { id } of world.committedConfiguration.members) ids.add(id);
    for (const { replica } of world.members) {
      if (replica === null) continue;
      const { raft } = replica;
      if (raft.configurationIndex <= world.committedConfigurationIndex) continue;
      for (const { id } of raft.configuration.members) ids.add(id);
    }
    return world.members.filter((member) => ids.has(member.id) && member.replica !== null);
  }

  get voters(): readonly MemberView[] {
    return currentVoters(this);
  }

  leader(): MemberView | null {
    let best: SimMember | null = null;
    for (const member of this.#world.members) {
      if (member.replica === null || member.hasAmnesia) continue;
      if (member.replica.raft.role !== 'leader') continue;
      if (best === null || member.replica.raft.currentTerm > (best.raft?.currentTerm ?? 0)) {
        best = member;
      }
    }
    return best;
  }

  // --- process

  crash(id: MemberId, disk: 'kept' | 'dropped' | 'torn' | 'drawn'): void {
    this.#world.roster.crash(this.#world.member(id), disk);
  }

  restart(id: MemberId): void {
    const member = this.#world.member(id);
    if (member.gone || member.replica !== null) return;
    if (!this.#world.roster.boot(member)) {
      this.lose(member);
      this.operators.rejoin(id, OPERATOR_DELAY);
    } else if (newestLevel(this.#world.plan) === FUTURE_LEVEL) this.operators.raiseLevel();
  }

  /** Stops a member gracefully. Returns a function that starts it again, once it has exited. */
  strike(id: MemberId, signal: string): () => void {
    if (signal !== 'SIGTERM')
      throw new UserMistake(
        `own: ${signal}: only a user-defined protocol can declare faults. Name its config with --config, or write own: SIGTERM for a graceful stop`,
      );
    const world = this.#world;
    const member = world.member(id);
    if (!member.isRunning) return () => {};
    const { boots } = member;
    let isWanted = false;
    const exit = (): void => {
      if (member.boots !== boots || !member.isRunning) return;
      world.reportFault('stop', msg`${member} has stopped gracefully`);
      this.crash(id, 'kept');
      for (const other of this.current) this.hears(other.id, id);
      if (isWanted) this.restart(id);
    };
    member.input(EventKind.Stop, id, 0, () => world.schedule(0, EventKind.Later, id, exit));
    return () => {
      isWanted = true;
      if (member.boots === boots && !member.isRunning) this.restart(id);
    };
  }

  wipe(id: MemberId, rejoinAfter: Micros): void {
    const member = this.#world.member(id);
    if (member.gone) return;
    this.lose(member);
    this.operators.rejoin(id, rejoinAfter);
  }

  amnesia(id: MemberId): void {
    const world = this.#world;
    const member = world.member(id);
    if (member.gone || member.hasAmnesia) return;
    world.roster.forget(member);
    world.roster.boot(member);

    // Eventually an operator reads the logs, stops the member, and replaces it correctly.
    world.defer(OPERATOR_DELAY + RESTART_DELAY, EventKind.Later, id, () => {
      world.roster.crash(member, 'dropped');
      member.gone = true;
      member.disk = null;
      this.operators.rejoin(id, 0);
    });
  }

  /** The disk's content is lost permanently, and with it the id. */
  lose(member: SimMember): void {
    this.#world.roster.crash(member, 'dropped');
    member.gone = true;
    member.disk = null;
    this.#world.atlas.impair(member.id);
    for (const observer of this.#world.observers.wipe) observer.onWipe(member);
  }

  #supervise(member: SimMember): void {
    if (member.hasAmnesia || (this.#frozen && !this.#core.includes(member.id))) return;
    this.#world.defer(RESTART_DELAY, EventKind.Later, member.id, () => {
      if (member.status === 'down') this.restart(member.id);
    });
  }

  campaign(id: MemberId): void {
    const member = this.#world.member(id);
    const order = (): void => {
      if (member.replica !== null) member.input(EventKind.Campaign, id, 0, null);
    };
    // Founders ignore an election until they have met.
    const haveMet = (): boolean => this.#world.members.every(({ replica }) => !replica?.bootstrap);
    if (haveMet()) order();
    else this.when(haveMet, this.#world.plan.raft.electionTimeoutMin * 1000, order, order);
  }

  hears(id: MemberId, gone: MemberId): void {
    const member = this.#world.member(id);
    if (member.replica !== null) member.input(EventKind.PeerDown, id, gone, null);
  }

  // --- disk

  disk(id: MemberId, fault: DiskFault): boolean {
    return this.#world.roster.injectDiskFault(this.#world.member(id), fault);
  }
  mislead(id: MemberId, kind: Evidence): (() => void) | null {
    return this.#world.member(id).checks.wrongState.mislead(kind);
  }
  limitState(id: MemberId, of: 'state' | 'heap' | 'disk'): (() => void) | null {
    const member = this.#world.member(id);
    const { machine, replica } = member;
    if (replica === null || member.isDiskLow || member.loweredLimits !== null) return null;
    if (of === 'disk') {
      member.isDiskLow = true;
      return () => {
        member.isDiskLow = false;
      };
    }
    const restartWith = (limits: SimMember['loweredLimits']): void => {
      if (member.loweredLimits === limits) return;
      member.loweredLimits = limits;
      if (member.replica === null) return;
      this.crash(id, 'kept');
      this.restart(id);
    };
    restartWith(
      of === 'state'
        ? { maxStateBytes: replica.stateBytes }
        : { maxHeapBytes: machine!.heapBytes?.() ?? 0 },
    );
    return () => restartWith(null);
  }
  acceptState(id: MemberId): void {
    const member = this.#world.member(id);
    member.hasAcceptOrder = true;
    member.checks.wrongState.onAcceptOrder();
  }
  setBack(id: MemberId, age: Micros): boolean {
    return this.#oldCopies.setBack(this.#world.member(id), age);
  }

  // --- membership, operators

  spawn(): MemberId {
    return this.#world.roster.spawn().id;
  }
  changeMembership(changes: readonly MemberChange[], mode: 'single' | 'joint' | 'explicit'): void {
    this.operators.changeMembership(changes, mode);
  }
  ask(id: MemberId, request: ClientRequest): void {
    this.operators.ask(this.#world.member(id), request);
  }
  askMalformed(id: MemberId, request: ClientRequest): void {
    this.operators.askMalformed(this.#world.member(id), request);
  }
  backUp(id: MemberId, pause: Micros): void {
    this.operators.backUp(this.#world.member(id), pause);
  }
  pauseSwitches(switches: readonly Switch[], onPaused: () => void): () => void {
    return this.operators.pause(switches, onPaused);
  }
  freezeClients(forgetsConnections: boolean): (() => void) | undefined {
    return this.#clients.freeze(forgetsConnections);
  }
  tuneClients(ratePpm: number): () => void {
    return this.#clients.tune(ratePpm);
  }

  // --- liveness

  freezeFaults(): void {
    this.#frozen = true;
    this.dropPendingActions();
    this.#oldCopies.giveUp();
    this.#clients.retire();
  }

  /** Drops all that faults and operators have scheduled, queued at a member, or would retry. */
  dropPendingActions(): void {
    this.stopFaults();
    for (const member of this.#world.members) member.forgetOrders();
  }

  override clockStep(id: MemberId, forward: Micros): void {
    this.#world.roster.wallClocks.skip(forward);
    super.clockStep(id, forward);
  }

  wallClockStep(id: MemberId, by: Micros): void {
    this.#world.roster.wallClocks.step(id, by);
  }

  isChangeHeld(): boolean {
    return this.#world.members.some(({ isRunning, checks }) => isRunning && checks.holdsChange);
  }

  revive(id: MemberId): boolean {
    const member = this.#world.member(id);
    if (member.gone || member.hasAmnesia) return false;
    // Completes an upgrade that was begun, since the cluster may have enabled features that the
    // older version lacks.
    member.isUpgraded = true;
    // Its supervisor does not wait for the end of a graceful stop.
    if (member.stopping !== null) this.crash(id, 'kept');
    if (this.#world.roster.rollout?.install(member)) this.crash(id, 'kept');
    if (member.level < newestLevel(this.#world.plan)) this.crash(id, 'kept');
    if (member.replica === null) {
      if (this.#world.roster.boot(member)) return true;
      this.lose(member);
      return false;
    }

    member.pauses = 0;
    member.resume();
    return true;
  }

  slowHandlers(id: MemberId, fault: HandlerFault): () => void {
    const { handlerFaults } = this.#world.member(id);
    handlerFaults.add(fault);
    return () => void handlerFaults.delete(fault);
  }

  *messagesUnderWay(): Generator<MemberMessage> {
    for (const { message } of this.#world.network.inTransit()) yield message as MemberMessage;
    for (const member of this.#world.members) {
      for (const { message } of member.waitingMessages()) yield message as MemberMessage;
    }
  }

  healCore(core: readonly MemberId[], limits: HealedLimits): Micros {
    for (const observer of this.#world.observers.liveness) observer.onLiveness(core);
    if (this.plan.faults.some(({ fault }) => fault === 'wrong-state'))
      this.#endHopelessDispute(core);
    return this.healMembers(core, limits);
  }

  /**
   * A voter that lacks entries which were compacted before the dispute gets no snapshot from a
   * disputed leader, and so makes no majority. The manual's operator then accepts a state.
   */
  #endHopelessDispute(core: readonly MemberId[]): void {
    this.#world.defer(OPERATOR_DELAY, EventKind.Later, 0, () => {
      const leader = this.#world.members.find(
        ({ id, raft, replica }) => core.includes(id) && raft?.role === 'leader' && replica!.dispute,
      );
      const followers = leader?.raft?.status().followers ?? [];
      const isShutOut = (id: MemberId): boolean =>
        (this.#world.member(id).raft?.commitIndex ?? 0) < leader!.checks.wrongState.compacted;
      if (
        followers.some(
          ({ id, state }) => core.includes(id) && state === 'snapshot' && isShutOut(id),
        )
      )
        this.acceptState(leader!.id);
      this.#endHopelessDispute(core);
    });
  }

  healMembers(core: readonly MemberId[], { latency, drift }: HealedLimits): Micros {
    this.#core = core;
    this.#world.network.heal([...core, 0], latency);
    for (const id of core) {
      const member = this.#world.member(id);
      member.slowness = 0;
      member.handlerFaults.clear();
      member.turn = Math.min(member.turn, latency);
      member.busyUntil = this.now;
      member.time.settle(this.now, drift);
      member.rearm();
      member.resume();
      member.disk?.heal?.(latency);
      this.#world.speedUpDisk(member, latency);
    }
    return this.#world.network.lastArrival;
  }

  submitFresh(core: readonly MemberId[], first: MemberId): ClientOperation {
    return this.#clients.submitFresh(core, first);
  }

  readBack(core: readonly MemberId[], first: MemberId, keys: readonly string[]): () => number {
    return this.#clients.readBack(core, first, keys);
  }

  writtenKeys(): readonly string[] {
    return this.#clients.writtenKeys();
  }

  unanswered(id: MemberId): number {
    return this.#world.member(id).unanswered;
  }
}
