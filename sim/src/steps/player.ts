/**
 * Plays the schedule of a Raft cluster. Every write waits for `persisted`. Each member's clock
 * stands still until a step moves it, so one member may time out while no time passes for another.
 */

import type { MemberChange } from '../../../packages/core/src/index.ts';
import type { ClientRequest } from '../../../packages/replica/src/index.ts';
import type { Submitted } from '../clients/connection.ts';
import { describeDiskFault } from '../disk/disk.ts';
import { CLIENT_BASE, type Flight } from '../engine/link.ts';
import type { Wait } from '../engine/system.ts';
import type { CrashFate } from '../plan/observer.ts';
import { memberEntry } from '../raft/bootstrap.ts';
import type { Order, SimMember } from '../raft/member.ts';
import type { World } from '../raft/world.ts';
import { parseSchedule } from '../schedule/parse.ts';
import { SchedulePlayer, type StepSource } from '../schedule/player.ts';
import {
  type DISK_STEPS,
  membersIn,
  type ScheduledChange,
  type ScheduleStep,
  type StepNamed,
} from '../schedule/step.ts';
import { EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import type { ScheduleClients } from './clients.ts';

/** Each step takes this much of the world's own time, so that reports show the steps in order. */
const STEP: Micros = 1_000;

/** The most disk actions in one step, since background work could continue for ever. */
const MAX_DISK_ACTIONS = 16;

export class RaftPlayer extends SchedulePlayer<SimMember> {
  protected readonly usesUpMessages = true;
  readonly #world: World;
  readonly #clients: ScheduleClients;
  readonly #isWritten: boolean;
  /** By member: the actions of its disk that wait for `persisted`, and the epoch of those. */
  readonly #diskWork = new Map<SimMember, { epoch: number; actions: (() => void)[] }>();

  /** Without a `source`, it plays the plan's schedule. */
  constructor(world: World, clients: ScheduleClients, source?: StepSource) {
    super(world, source ?? parseSchedule(world.plan.schedule!, 'raft'));
    this.#world = world;
    this.#clients = clients;
    this.#isWritten = source === undefined;
    world.timeLimit = Infinity;
  }

  override play(wait: Wait): boolean {
    for (const member of this.#world.members) this.#stopClock(member);
    return super.play(wait);
  }

  override take(step: ScheduleStep): boolean {
    this.#world.now += STEP;
    const isPerformed = super.take(step);
    // The search and the shrinker do not write a skipped step down, so it must leave no trace.
    if (!isPerformed && !this.#isWritten) this.#world.now -= STEP;
    return isPerformed;
  }

  holdDiskWork(member: SimMember, action: () => void): void {
    this.diskWorkOf(member).push(action);
  }

  /** The actions that the member's disk has begun since its last crash, and not ended. */
  diskWorkOf(member: SimMember): (() => void)[] {
    const held = this.#diskWork.get(member);
    if (held?.epoch === member.epoch) return held.actions;
    const actions: (() => void)[] = [];
    this.#diskWork.set(member, { epoch: member.epoch, actions });
    return actions;
  }

  protected release(): void {
    const world = this.#world;
    for (const member of world.members) {
      for (const action of this.diskWorkOf(member)) world.scheduleDisk(member, 0, action);
      member.time.unfreeze(world.now);
      member.rearm();
    }
  }

  protected tolerates(): boolean {
    return true;
  }

  protected permits(): boolean {
    return true;
  }

  protected passTime(micros: Micros): void {
    const world = this.#world;
    world.now += micros;
    for (const { time } of world.members) time.step(world.now, micros * (1 + time.drift / 1e6));
  }

  protected answer({ link, key, message }: Flight): void {
    this.#world.executed(EventKind.ClientReply, link!.from, link!.to, key);
    this.#clients.answered(link!.to - CLIENT_BASE, message as Submitted);
  }

  protected performOwn(step: ScheduleStep): boolean {
    if (step.step === 'spawn') return this.#spawn(step.member);
    const isKnown = membersIn(step).every((name) => this.named(name) !== undefined);
    if (!('member' in step) || !isKnown) return this.skip('there is no such member');
    const member = this.named(step.member)!;
    switch (step.step) {
      case 'clock':
        this.#moveClock(member, step.shows);
        return true;
      case 'persisted':
        return this.#persist(member);
      case 'restart':
        if (member.isRunning) return this.skip('the member is running');
        this.#world.roster.boot(member);
        return true;
      case 'wipe':
        return this.#wipe(member);
      case 'bit-rot':
      case 'record-rot':
      case 'state-rot':
      case 'memory-rot':
      case 'misdirected-write':
      case 'stale-read':
      case 'short-read':
      case 'read-error':
      case 'write-error':
      case 'fsync-failure':
        return this.#spoil(member, step.step);
      default:
        if (!member.isRunning) return this.skip('the member is down');
        return this.#performAtRunning(member, step);
    }
  }

  #performAtRunning(member: SimMember, step: ScheduleStep): boolean {
    switch (step.step) {
      case 'tick':
        return this.#tick(member);
      case 'crash':
        this.#crash(member, step.kept > 0 ? 'kept' : 'dropped');
        break;
      case 'tear':
        this.#crash(member, 'torn');
        break;
      case 'propose':
        this.#clients.propose(member);
        break;
      case 'session':
        this.#clients.openSession(step, member);
        break;
      case 'put':
      case 'get':
      case 'lease-get':
        this.#clients.operate(step, member);
        break;
      case 'add':
      case 'remove':
        this.#change(member, [{ change: step.step, subject: step.subject }], 'single');
        break;
      case 'change':
        this.#change(member, step.changes, step.mode);
        break;
      case 'transfer':
        this.#order(member, { type: 'TransferLeadership', target: this.named(step.subject)!.id });
        break;
      case 'snapshot':
        this.#order(member, { type: 'Snapshot' });
        break;
      case 'campaign':
        member.input(EventKind.Campaign, member.id, 0, null);
        break;
      case 'peer-down':
        member.input(EventKind.PeerDown, member.id, this.named(step.subject)!.id, null);
        break;
      default:
        return false;
    }
    return true;
  }

  // --- clocks

  #stopClock(member: SimMember): void {
    member.time.freeze(this.#world.now);
    member.turn = 0;
  }

  /** Moves the member's clock forward, never back. */
  #moveClock({ time }: SimMember, millis: number): void {
    const { now } = this.#world;
    time.step(now, millis * 1000 - time.micros(now));
  }

  #tick(member: SimMember): boolean {
    const { deadline } = member;
    if (deadline === Infinity) return this.skip('the member has no deadline');
    this.#moveClock(member, deadline);
    member.input(EventKind.Tick, member.id, member.clock() | 0, null);
    return true;
  }

  // --- disks

  /** Ends the oldest action of the disk, and further ones until the member is told of something. */
  #persist(member: SimMember): boolean {
    const actions = this.diskWorkOf(member);
    if (actions.length === 0) return this.skip('no write is pending');
    for (let left = MAX_DISK_ACTIONS; left > 0 && actions.length > 0; left -= 1) {
      if (this.#world.runDisk(member, actions.shift()!)) break;
    }
    return true;
  }

  #crash(member: SimMember, fate: CrashFate): void {
    this.#world.executed(EventKind.Crash, member.id, 0, 0);
    this.#world.roster.crash(member, fate);
  }

  #wipe(member: SimMember): boolean {
    const world = this.#world;
    const initialVoters = world.plan.members.filter(({ learner }) => !learner);
    const isOnly = initialVoters.length === 1 && initialVoters[0]?.name === member.name;
    if (member.hasAmnesia) return this.skip('the disk is lost already');
    if (isOnly || !world.atlas.permits(member.id))
      return this.skip('no cluster could survive that loss');
    world.executed(EventKind.Crash, member.id, 0, 0);
    world.roster.forget(member);
    return true;
  }

  #spoil(member: SimMember, kind: (typeof DISK_STEPS)[number]): boolean {
    const world = this.#world;
    if (!world.roster.injectDiskFault(member, { kind }))
      return this.skip('the disk has nothing to damage, or no cluster could survive the damage');
    world.executed(EventKind.Inject, member.id, 0, 0);
    world.reportFault(kind, describeDiskFault(kind, member));
    return true;
  }

  // --- operators

  #spawn(name: string): boolean {
    if (name !== `n${this.#world.members.length + 1}`) return this.skip('that is not the next id');
    this.#stopClock(this.#world.roster.spawn());
    return true;
  }

  #change(
    member: SimMember,
    changes: readonly ScheduledChange[],
    mode: StepNamed<'change'>['mode'],
  ): void {
    this.#order(member, {
      type: 'ChangeMembership',
      changes: changes.map((change) => this.#changeOf(change)),
      mode,
      // A step takes effect at once, and does not wait for the voters' answers.
      force: true,
    });
  }

  #changeOf({ change, subject }: ScheduledChange): MemberChange {
    const { id, name, incarnation } = this.named(subject)!;
    if (change === 'promote' || change === 'demote' || change === 'remove')
      return { type: change, id };
    const role = change === 'add' ? 'voter' : 'learner';
    return { type: 'add', member: memberEntry(id, name, incarnation, role) };
  }

  /** Sends an operator's request, and ignores the answer. */
  #order(member: SimMember, request: ClientRequest): void {
    const order: Order = { request, answer: () => {} };
    member.input(EventKind.Operator, 0, 0, order);
  }
}

/**
 * Turns each delivery of a message into `duplicate`, except the last one. A search or a recording
 * does not know in advance whether a message will arrive again.
 */
export function withDuplicates(steps: readonly ScheduleStep[]): ScheduleStep[] {
  const later = new Set<string>();
  const marked = steps.toReversed().map((one): ScheduleStep => {
    if (one.step !== 'deliver' && one.step !== 'duplicate') return one;
    const message = `${one.from} ${one.member} ${one.type} ${one.ordinal}`;
    const step = later.has(message) ? 'duplicate' : 'deliver';
    later.add(message);
    return { ...one, step };
  });
  return marked.reverse();
}
