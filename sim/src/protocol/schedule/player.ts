/**
 * Plays the schedule of a protocol. All clocks follow one time, and writes are durable at once
 * unless a step has stalled them. A step that would exceed the protocol's assumptions is skipped,
 * so whatever fails here can fail in a timed run too.
 */

import type { Flight } from '../../engine/link.ts';
import { UserMistake } from '../../engine/stop-reason.ts';
import type { Wait } from '../../engine/system.ts';
import { SchedulePlayer, type StepSource } from '../../schedule/player.ts';
import { formatStep, membersIn, type ScheduleStep, type StepNamed } from '../../schedule/step.ts';
import { EventKind } from '../../time/choices.ts';
import type { Micros } from '../../time/clock.ts';
import { maxDriftOf } from '../assumptions.ts';
import type { ProtocolClients } from '../clients.ts';
import type { Answered, SimProtocolMember } from '../member.ts';
import type { ProtocolNemesis } from '../nemesis.ts';
import type { ProtocolWorld } from '../world.ts';
import { ScheduledClients } from './clients.ts';

/** The classes of faults that stop a member. */
const STOPPING = /^(crash|amnesia|disk-full|disk-error|fsync-failure)/;

interface Parts {
  readonly world: ProtocolWorld;
  readonly nemesis: ProtocolNemesis;
  readonly clients: ProtocolClients;
  /** The classes of faults that the protocol tolerates. */
  readonly classes: ReadonlySet<string>;
}

export class ProtocolPlayer extends SchedulePlayer<SimProtocolMember> {
  protected readonly usesUpMessages = false;
  readonly #world: ProtocolWorld;
  readonly #nemesis: ProtocolNemesis;
  readonly #classes: ReadonlySet<string>;
  readonly #clients: ScheduledClients;
  readonly #mayStop: boolean;
  /** The members whose writes wait for `persisted`. */
  readonly #stalled = new Set<SimProtocolMember>();
  /** By member: the action that ends its disk's current sync. */
  readonly #syncs = new Map<SimProtocolMember, () => void>();
  #previous: ScheduleStep | undefined;

  constructor({ world, nemesis, clients, classes }: Parts, source: StepSource) {
    super(world, source);
    const steps = typeof source === 'function' ? [] : source;
    for (const step of steps) assertKnown(world, step);
    this.#world = world;
    this.#nemesis = nemesis;
    this.#classes = classes;
    const requests = steps.filter((one) => one.step === 'request');
    this.#clients = new ScheduledClients(world, clients, requests);
    this.#mayStop = [...classes].some((name) => STOPPING.test(name));
  }

  override play(wait: Wait): boolean {
    const isStopped = super.play(wait);
    if (!isStopped && !this.isHealed) this.#completeWrites();
    return isStopped;
  }

  override take(step: ScheduleStep): boolean {
    // A `stall` that follows a start holds back the writes of that start.
    if (step.step !== 'stall' || !isStart(this.#previous)) this.#completeWrites();
    this.#previous = step;
    return super.take(step);
  }

  holdDiskWork(member: SimProtocolMember, endSync: () => void): void {
    this.#syncs.set(member, endSync);
  }

  protected release(): void {
    this.#clients.giveUpAll();
    for (const [member, endSync] of this.#syncs)
      if (member.disk.pending) this.#world.scheduleDisk(member, 0, endSync);
  }

  protected tolerates(fault: string): boolean {
    return this.#classes.has(fault);
  }

  protected permits({ step, amount }: StepNamed<'drift' | 'jump'>): boolean {
    if (step === 'jump') return this.tolerates('clock-step');
    return Math.abs(amount) <= maxDriftOf(this.#world.protocol);
  }

  protected passTime(micros: Micros): void {
    this.#world.now += micros;
  }

  protected answer(flight: Flight): void {
    const answered = flight.message as Answered;
    if (this.#clients.isLost(answered)) {
      this.#world.network.trace?.onLost(flight, 'dropped');
      return;
    }
    this.#world.executed(EventKind.ClientReply, flight.link!.from, flight.link!.to, flight.key);
    this.#clients.answered(answered);
  }

  protected performOwn(step: ScheduleStep): boolean {
    if (step.step === 'lose') {
      if (!this.tolerates('drop')) return this.skip('the option without excludes drop');
      this.#clients.loseAnswer(step.operation);
      return true;
    }
    if (!('member' in step)) return false;
    const member = this.named(step.member)!;
    switch (step.step) {
      case 'restart':
        if (member.isRunning) return this.skip('the member is running');
        this.#world.boot(member);
        return true;
      case 'wipe':
      case 'bit-rot':
        return this.#damage(member, step);
      case 'begin':
      case 'end':
        member.struck.set(step.fault, Number(step.step === 'begin'));
        this.report(member, step);
        return true;
      default:
        if (!member.isRunning) return this.skip('the member is down');
        return this.#performAtRunning(member, step);
    }
  }

  #performAtRunning(member: SimProtocolMember, step: ScheduleStep): boolean {
    switch (step.step) {
      case 'request':
        if (this.#clients.send(step, member.id)) return true;
        return this.skip('no client repeats such an operation without retry or readOnly');
      case 'tick':
        return this.#tick(member);
      case 'stall':
        if (this.#stalled.has(member)) return this.skip('the disk is stalled already');
        this.#stalled.add(member);
        return true;
      case 'persisted':
        return this.#completeWrite(member) || this.skip('no write is pending');
      case 'crash':
        return this.#crash(member, step);
      default:
        return false;
    }
  }

  #tick(member: SimProtocolMember): boolean {
    const world = this.#world;
    const due = member.time.reaches(world.now, member.deadline);
    if (due > world.now + world.timeLimit) return this.skip('the member has no near deadline');
    world.now = due;
    member.input(EventKind.Tick, member.id, member.clock() | 0, null);
    return true;
  }

  #crash(member: SimProtocolMember, step: StepNamed<'crash'>): boolean {
    const world = this.#world;
    const { without = [] } = world.protocol;
    if (!this.#mayStop) return this.skip('the option without excludes crashes');
    if (!world.mayGoDown(member)) return this.skip('it exceeds mayBeDown');
    const mayTear = !without.includes('crash:torn');
    const mayLose = mayTear || !without.includes('crash:dropped');
    world.executed(EventKind.Crash, member.id, 0, 0);
    this.#stalled.delete(member);
    const { written } = member.disk;
    member.disk.keepRecords(mayLose ? step.kept : Infinity, mayTear);
    this.specify({ ...step, kept: member.disk.written - written });
    world.crash(member, 'dropped');
    return true;
  }

  #damage(member: SimProtocolMember, step: ScheduleStep): boolean {
    const { id, isRunning } = member;
    if (step.step === 'wipe' && isRunning) return this.skip('the member must crash first');
    if (!this.#nemesis.permits(id)) return this.skip('it exceeds mayLose or mayBeDown');
    if (step.step === 'wipe') this.#nemesis.wipe(id);
    else if (!this.#nemesis.disk(id, { kind: 'bit-rot' })) return this.skip('the disk is empty');
    this.report(member, step);
    return true;
  }

  #completeWrites(): void {
    const { members } = this.#world;
    if (this.#stalled.size === members.length) return;
    for (const member of members) {
      while (!this.#stalled.has(member) && this.#completeWrite(member)) this.route(this.#previous);
    }
  }

  #completeWrite(member: SimProtocolMember): boolean {
    const write = member.disk.completeOldest();
    if (write !== undefined) member.input(EventKind.Persisted, member.id, 0, write.tag);
    return write !== undefined;
  }
}

const isStart = (step: ScheduleStep | undefined): boolean =>
  step === undefined || step.step === 'restart' || step.step === 'stall';

function assertKnown({ names, protocol }: ProtocolWorld, step: ScheduleStep): void {
  const check = (name: string, known: readonly string[]): void => {
    if (known.includes(name)) return;
    throw new UserMistake(
      `the step "${formatStep(step)}" names ${name}, which the protocol does not have; use one of ${known.join(', ') || 'the faults of the protocol'}`,
    );
  };
  for (const name of membersIn(step)) check(name, names);
  if ('type' in step) check(step.type, protocol.messages);
  else if ('fault' in step) check(step.fault, protocol.faults ?? []);
}
