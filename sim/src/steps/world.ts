/**
 * A world without time: the same members, replicas, rules and object-level disks, but nothing
 * happens by itself. Messages and writes remain in progress, and clocks stand still, until a step
 * changes that. Steps are the only events. Each advances the world's own time by a millisecond, so
 * that traces and reports show them in order.
 */

import type { Entry, MemberId } from '../../../packages/core/src/index.ts';
import type {
  ClientReply,
  MemberMessage,
  StateMachine,
} from '../../../packages/replica/src/index.ts';
import type { Submission, Submitted } from '../clients/connection.ts';
import { createByteDisk } from '../disk/byte.ts';
import { describeDiskFault } from '../disk/disk.ts';
import { createObjectDisk } from '../disk/object.ts';
import { CLIENT_BASE, Flight, typeNumber } from '../engine/link.ts';
import type { Mail } from '../engine/network.ts';
import { Atlas } from '../faults/atlas.ts';
import type { CrashFate, Observer, WorldView } from '../plan/observer.ts';
import { Observers } from '../plan/observers.ts';
import type { Plan } from '../plan/plan.ts';
import { unhandledError } from '../properties/s22-bounds.ts';
import type { Order, SimMember } from '../raft/member.ts';
import { Roster, type RosterWorld } from '../raft/roster.ts';
import { ChoiceLog, EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import { Randomness } from '../time/random.ts';
import type { Text } from '../violations/text.ts';
import { msg } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import type { DiskStep } from './step.ts';

/** World time per step. */
export const STEP: Micros = 1_000;

/** The most disk actions in one step, since background work could continue for ever. */
const MAX_DISK_ACTIONS = 16;

interface Sent {
  readonly message: MemberMessage;
  readonly incarnation: string;
  /** True once the message was delivered or dropped. */
  gone: boolean;
}

interface DiskAction {
  readonly epoch: number;
  readonly action: () => void;
}

export interface ScheduleWorldOptions {
  readonly plan: Plan;
  readonly machine: () => StateMachine;
  readonly keepChoices: boolean;
  /** Called when a client's request has its answer. */
  readonly answered: (submitted: Submitted) => void;
}

export class ScheduleWorld implements WorldView, RosterWorld {
  now: Micros = 0;
  readonly plan: Plan;
  readonly randomness: Randomness;
  readonly choices: ChoiceLog;
  readonly roster: Roster;
  readonly atlas = new Atlas(this);
  readonly notes = new Map<string, number>();
  readonly digests: readonly string[] = [];
  /** Number of delivered messages by type. */
  readonly delivered: Record<string, number> = {};
  readonly network;
  observers = new Observers([]);
  acting: SimMember | null = null;
  hosting = 0;
  mail: Mail | null = null;
  readonly #sent = new Map<string, Sent[]>();
  readonly #diskActions = new Map<MemberId, DiskAction[]>();
  readonly #answered: (submitted: Submitted) => void;
  /** Consequences of a step that must follow it immediately. */
  #next: (() => void)[] = [];
  #inDisk = false;
  #requestId = 0;

  constructor({ plan, machine, keepChoices, answered }: ScheduleWorldOptions) {
    this.plan = plan;
    this.#answered = answered;
    this.randomness = new Randomness(plan.root);
    this.choices = new ChoiceLog(keepChoices);
    this.network = {
      addMember: () => {},
      recycle: () => {},
      // No member is busy or paused here, so no input is waiting when a member dies.
      undeliverable: () => {},
      sendPeer: (_from: MemberId, incarnation: string, message: MemberMessage) =>
        this.#send(incarnation, message),
      sendReply: (_from: MemberId, _client: number, submitted: unknown) =>
        this.#next.push(() => this.#answered(submitted as Submitted)),
    };
    this.roster = new Roster(this, machine, plan.bytes ? createByteDisk : createObjectDisk);
  }

  start(observers: readonly Observer[]): void {
    this.observers = new Observers(observers);
    this.roster.start();
    for (const member of this.members) {
      member.time.freeze(0);
      member.turn = 0;
    }
  }

  get members(): readonly SimMember[] {
    return this.roster.members;
  }
  member(id: MemberId): SimMember {
    return this.roster.member(id);
  }

  // --- steps

  /** Executes one step and its immediate consequences. Returns false if it had no effect. */
  step(action: () => boolean): boolean {
    this.now += STEP;
    try {
      if (!action()) return false;
      while (this.#next.length > 0) (this.#next.shift() as () => void)();
      return true;
    } catch (thrown) {
      const member = this.acting;
      if (thrown instanceof Violation || this.hosting > 0 || member === null) throw thrown;
      this.#handleMemberError(member, thrown);
      return true;
    }
  }

  /** Stops a member that threw. Only an error caused by a disk fault is not a violation. */
  #handleMemberError(member: SimMember, thrown: unknown): void {
    if (!this.roster.mayStop(member, thrown)) throw unhandledError(member.name, thrown);
    this.#next = [];
    this.#inDisk = false;
    this.acting = null;
    this.note(`stopped:${thrown.code}`);
    this.reportFault('stop', msg`${member} stops: ${thrown.message}`);
    this.roster.stoppedItself(member);
  }

  /** Delivers a copy; the message remains in flight only if `stays`. */
  deliver(from: MemberId, to: MemberId, type: string, ordinal: number, stays: boolean): boolean {
    const sent = this.#sentOn(from, to, type)[ordinal];
    if (sent === undefined || sent.gone) return false;
    sent.gone = !stays;

    const member = this.member(to);
    if (member.replica === null) {
      if (!stays) this.mail?.onDropped(sent.message, ordinal);
      return false;
    }

    const flight = new Flight();
    flight.type = typeNumber(type);
    flight.ordinal = ordinal;
    flight.message = sent.message;
    flight.incarnation = sent.incarnation;
    this.delivered[type] = (this.delivered[type] ?? 0) + 1;
    member.input(EventKind.Deliver, from, flight.key, flight);
    return true;
  }

  drop(from: MemberId, to: MemberId, type: string, ordinal: number): boolean {
    const sent = this.#sentOn(from, to, type)[ordinal];
    if (sent === undefined || sent.gone) return false;
    sent.gone = true;
    this.mail?.onDropped(sent.message, ordinal);
    return true;
  }

  /** Volatile state is lost; of the writes in progress the disk keeps the oldest `kept`. */
  crash(member: SimMember, fate: CrashFate, kept: number): boolean {
    if (member.replica === null) return false;
    this.executed(EventKind.Crash, member.id, 0, kept);
    this.roster.crash(member, fate);
    return true;
  }

  /**
   * The disk is lost, and a restart runs the member with an empty one. Refused if recovery would
   * become impossible, since no cluster survives that loss.
   */
  wipe(member: SimMember): boolean {
    const initialVoters = this.plan.members.filter(({ learner }) => !learner);
    const isOnly = initialVoters.length === 1 && initialVoters[0]?.name === member.name;
    if (member.hasAmnesia || isOnly || !this.atlas.permits(member.id)) return false;
    this.executed(EventKind.Crash, member.id, 0, 0);
    this.roster.forget(member);
    return true;
  }

  /** Injects a disk fault. Returns false if the atlas forbids it or there is nothing to damage. */
  spoil(member: SimMember, kind: DiskStep): boolean {
    if (!this.roster.injectDiskFault(member, { kind })) return false;
    this.executed(EventKind.Inject, member.id, 0, 0);
    this.reportFault(kind, describeDiskFault(kind, member));
    return true;
  }

  /** Starts a member with the next free id. Returns false if the name does not match that id. */
  spawn(name: string): boolean {
    if (name !== `n${this.members.length + 1}`) return false;
    const member = this.roster.spawn();
    member.time.freeze(this.now);
    member.turn = 0;
    return true;
  }

  campaign(member: SimMember): boolean {
    if (member.replica === null) return false;
    member.input(EventKind.Campaign, member.id, 0, null);
    return true;
  }

  peerDown(member: SimMember, gone: SimMember): boolean {
    if (member.replica === null) return false;
    member.input(EventKind.PeerDown, member.id, gone.id, null);
    return true;
  }

  /** Moves the member's clock forward, never back. */
  moveClock(member: SimMember, millis: number): void {
    const forward = millis * 1000 - member.time.micros(this.now);
    if (forward > 0) member.time.step(this.now, forward);
  }

  tick(member: SimMember): boolean {
    const deadline = member.replica?.deadline ?? Infinity;
    if (deadline === Infinity) return false;
    this.moveClock(member, deadline);
    member.input(EventKind.Tick, member.id, member.clock() | 0, null);
    return true;
  }

  /**
   * Completes the oldest operation of the disk, and on byte-level disks further ones until the
   * member is notified of something.
   */
  persisted(member: SimMember): boolean {
    const waiting = this.#diskActions.get(member.id) ?? [];
    let isDone = false;
    for (let action = 0; action < MAX_DISK_ACTIONS && this.#next.length === 0;) {
      const first = waiting.shift();
      if (first === undefined) break;
      if (first.epoch !== member.epoch) continue;
      action += 1;
      this.acting = member;
      this.#inDisk = true;
      first.action();
      this.#inDisk = false;
      this.acting = null;
      isDone = true;
    }
    return isDone;
  }

  /** Whether the member has a pending disk operation for a `persisted` step to complete. */
  hasDiskWork({ id, epoch }: SimMember): boolean {
    return this.#diskActions.get(id)?.at(-1)?.epoch === epoch;
  }

  request(member: SimMember, submission: Submission | Order): boolean {
    if (member.replica === null) return false;
    if (!('client' in submission)) {
      member.input(EventKind.Operator, 0, 0, submission);
      return true;
    }
    const flight = new Flight();
    flight.type = typeNumber('ClientRequest');
    flight.message = submission;
    member.input(EventKind.ClientRequest, CLIENT_BASE + submission.client, flight.key, flight);
    return true;
  }

  #send(incarnation: string, message: MemberMessage): void {
    const { from, to, type } = message;
    const sent = this.#sentOn(from, to, type);
    this.mail?.onPosted(message, sent.length);
    sent.push({ message, incarnation, gone: false });
  }

  #sentOn(from: MemberId, to: MemberId, type: string): Sent[] {
    const key = `${from} ${to} ${type}`;
    const sent = this.#sent.get(key) ?? [];
    this.#sent.set(key, sent);
    return sent;
  }

  // --- calls by members

  executed(kind: number, a: number, b: number, ordinal: number): void {
    if (this.choices.add(kind, this.now, a, b, ordinal)) this.choices.checkpoint();
  }

  scheduleTick(): void {}

  /** No member is slow or paused here, so inputs never wait. */
  scheduleDrain(member: SimMember): void {
    this.#next.push(() => member.drain());
  }

  scheduleDisk(member: SimMember, _delay: Micros, action: () => void): void {
    const waiting = this.#diskActions.get(member.id) ?? [];
    waiting.push({ epoch: member.epoch, action });
    this.#diskActions.set(member.id, waiting);
  }

  completed(member: SimMember, kind: number, ordinal: number, item: unknown): void {
    const { epoch } = member;
    const enter = (): void => {
      if (member.epoch === epoch && member.replica !== null) {
        member.input(kind, member.id, ordinal, item);
      }
    };
    // Notifications from the disk during a step, or during its own action, are processed
    // afterwards.
    if (this.#inDisk) this.#next.unshift(enter);
    else this.#next.push(enter);
  }

  stepped(): void {}
  committed(_entries: readonly Entry[]): void {}

  nextRequestId(): number {
    this.#requestId += 1;
    return this.#requestId;
  }

  answered(order: Order, reply: ClientReply): void {
    order.answer(reply);
  }

  note(name: string): void {
    this.notes.set(name, (this.notes.get(name) ?? 0) + 1);
  }

  reportFault(fault: string, message: string | Text): void {
    this.observers.reportFault(fault, 'inject', message);
  }

  /** Adds the final state to the hash. */
  finish(): void {
    for (const { replica } of this.members) {
      if (replica === null) continue;
      const core = replica.raft.digest();
      this.choices.mix(core.hi);
      this.choices.mix(core.lo);
    }
    this.choices.checkpoint();
  }
}
