/**
 * Executes the steps of a protocol's schedule. A step that is impossible, or that would exceed the
 * protocol's assumptions, is skipped: whatever fails here can fail in a timed run too.
 */

import { CLIENT_BASE, type Flight } from '../../engine/link.ts';
import { countIfFault } from '../../engine/scheduled-faults.ts';
import { UserMistake } from '../../engine/stop-reason.ts';
import type { Wait } from '../../engine/system.ts';
import { EventKind } from '../../time/choices.ts';
import { maxDriftOf } from '../assumptions.ts';
import type { ProtocolClients } from '../clients.ts';
import type { Answered, SimProtocolMember } from '../member.ts';
import type { ProtocolNemesis } from '../nemesis.ts';
import { ScheduledClients } from './clients.ts';
import { Mail } from './mail.ts';
import { formatProtocolStep, type ProtocolStep } from './step.ts';
import type { ScheduledWorld } from './world.ts';

type MemberStep = Extract<ProtocolStep, { member: string }>;

/** The classes of faults that stop a member. */
const STOPPING = /^(crash|amnesia|disk-full|disk-error|fsync-failure)/;

/** The steps of a schedule, or a function that chooses them one by one through `take`. */
export type StepSource = readonly ProtocolStep[] | ((player: SchedulePlayer) => void);

export class SchedulePlayer {
  /**
   * The steps that were executed, and not skipped. A `deliver` step that has an id is completed
   * with which message it delivered, and which step had sent that message.
   */
  readonly performed: ProtocolStep[] = [];
  /** How many of the performed steps were faults, by the name of the fault. */
  readonly faults: Record<string, number> = {};
  /** Called for each message that one member sends to another. */
  onSent: ((flight: Flight) => void) | null = null;
  /** True once the schedule's `heal` step has ended all faults. */
  isHealed = false;
  readonly #world: ScheduledWorld;
  readonly #nemesis: ProtocolNemesis;
  readonly #classes: ReadonlySet<string>;
  readonly #source: StepSource;
  readonly #clients: ScheduledClients;
  readonly #mail: Mail;
  readonly #mayStop: boolean;
  /** The members whose writes wait for `persisted`. */
  readonly #stalled = new Set<SimProtocolMember>();
  #previous: ProtocolStep | undefined;

  constructor(
    {
      world,
      nemesis,
      clients,
    }: { world: ScheduledWorld; nemesis: ProtocolNemesis; clients: ProtocolClients },
    classes: ReadonlySet<string>,
    source: StepSource,
  ) {
    const steps = typeof source === 'function' ? [] : source;
    for (const step of steps) assertKnown(world, step);
    this.#world = world;
    this.#nemesis = nemesis;
    this.#classes = classes;
    this.#source = source;
    this.#clients = new ScheduledClients(
      world,
      clients,
      steps.filter((one) => one.step === 'request'),
    );
    this.#mail = new Mail(world, classes);
    this.#mayStop = [...classes].some((name) => STOPPING.test(name));
  }

  /** Returns true if `isMet` has ended the schedule early. */
  play({ isMet }: Wait): boolean {
    const source = this.#source;
    if (typeof source === 'function') source(this);
    else {
      for (const step of source) {
        if (!this.take(step)) this.#warnOfSkipped(step);
        if (isMet?.()) return true;
      }
    }
    this.#route(undefined);
    if (!this.isHealed) this.#completeWrites(this.#previous);
    return false;
  }

  /** Returns false if the step was skipped. */
  take(step: ProtocolStep): boolean {
    const previous = this.#previous;
    if (previous === undefined) this.#route(undefined);
    // A `stall` that follows a start holds back the writes of that start.
    if (step.step !== 'stall' || !isStart(previous)) this.#completeWrites(previous);
    this.#previous = step;
    // A step that breaks a rule throws, so it is listed first.
    this.performed.push(step);
    const { choices, observers } = this.#world;
    const { events } = choices;
    const isPerformed = this.#perform(step);
    if (!isPerformed) this.performed.pop();
    else if (choices.events === events)
      for (const observer of observers.silentStep) observer.onSilentStep(formatProtocolStep(step));
    this.#route(step);
    return isPerformed;
  }

  #warnOfSkipped(step: ProtocolStep): void {
    this.#world.uses.warn(
      'skipped',
      () =>
        `the step "${formatProtocolStep(step)}" was skipped: it is impossible at that point of the schedule, or exceeds the protocol's assumptions`,
    );
  }

  #perform(step: ProtocolStep): boolean {
    switch (step.step) {
      case 'wait':
        this.#world.now += step.micros;
        return true;
      case 'lose':
        if (this.#classes.has('drop')) this.#clients.loseAnswer(step.operation);
        return this.#classes.has('drop');
      case 'heal':
        this.isHealed = true;
        this.#clients.giveUpAll();
        this.#world.startTime();
        return true;
      default:
        return this.#performAtMember(step);
    }
  }

  #performAtMember(step: MemberStep): boolean {
    const world = this.#world;
    const member = world.members[world.names.indexOf(step.member)]!;
    const { isRunning } = member;
    switch (step.step) {
      case 'deliver': {
        const letter = isRunning ? this.#mail.take(step, member.id) : undefined;
        if (letter === undefined) return false;
        const { flight, id, position } = letter;
        if (step.id !== undefined)
          this.performed[this.performed.length - 1] = {
            ...step,
            ordinal: flight.ordinal,
            source: { id, position },
          };
        this.#deliver(EventKind.Deliver, flight);
        return true;
      }
      case 'request':
        return isRunning && this.#clients.send(step, member.id);
      case 'tick': {
        const due = member.time.reaches(world.now, member.deadline);
        if (due > world.now + world.timeLimit) return false;
        world.now = due;
        member.input(EventKind.Tick, member.id, member.clock() | 0, null);
        return true;
      }
      case 'stall':
        return isRunning && !this.#stalled.has(member) && Boolean(this.#stalled.add(member));
      case 'persisted':
        return this.#completeWrite(member);
      case 'crash':
        return isRunning && this.#crash(member, step.amount, step.id);
      case 'restart':
        world.boot(member);
        return !isRunning;
      default:
        return this.#inject(member, step);
    }
  }

  #crash(member: SimProtocolMember, kept: number, id: number | undefined): boolean {
    const world = this.#world;
    const { without = [] } = world.protocol;
    if (!this.#mayStop || !world.mayGoDown(member)) return false;
    const mayTear = !without.includes('crash:torn');
    const mayLose = mayTear || !without.includes('crash:dropped');
    world.executed(EventKind.Crash, member.id, 0, 0);
    countIfFault(this.faults, 'crash');
    this.#stalled.delete(member);
    const { written } = member.disk;
    member.disk.keepRecords(mayLose ? kept : Infinity, mayTear);
    this.performed.splice(-1, 1, {
      step: 'crash',
      member: member.name,
      amount: member.disk.written - written,
      id,
    });
    world.crash(member, 'dropped');
    return true;
  }

  #inject(member: SimProtocolMember, step: MemberStep): boolean {
    const world = this.#world;
    const { id, time, struck } = member;
    if (step.step === 'begin' || step.step === 'end')
      struck.set(step.fault, Number(step.step === 'begin'));
    else if (step.step === 'drift' && Math.abs(step.amount) <= maxDriftOf(world.protocol))
      time.setDrift(world.now, step.amount);
    else if (step.step === 'jump' && this.#classes.has('clock-step'))
      time.step(world.now, step.amount);
    else if (step.step === 'wipe' && !member.isRunning && this.#nemesis.permits(id))
      this.#nemesis.wipe(id);
    else if (step.step !== 'bit-rot' || !this.#nemesis.disk(id, { kind: 'bit-rot' })) return false;

    world.executed(EventKind.Inject, id, 0, 0);
    countIfFault(this.faults, step.step);
    world.reportFault(step.step, formatProtocolStep(step), 'inject', { members: [member.name] });
    return true;
  }

  #completeWrites(cause: ProtocolStep | undefined): void {
    const { members } = this.#world;
    if (this.#stalled.size === members.length) return;
    for (const member of members) {
      while (!this.#stalled.has(member) && this.#completeWrite(member)) this.#route(cause);
    }
  }

  #completeWrite(member: SimProtocolMember): boolean {
    const write = member.disk.completeOldest();
    if (write !== undefined) member.input(EventKind.Persisted, member.id, 0, write.tag);
    return write !== undefined;
  }

  /** Requests and answers arrive at once, and other messages are kept. */
  #route(cause: ProtocolStep | undefined): void {
    const world = this.#world;
    if (world.sent.length === 0) return;
    // The list grows while requests are handled.
    for (const flight of world.sent) {
      const { from, to } = flight.link!;
      if (from >= CLIENT_BASE) this.#deliver(EventKind.ClientRequest, flight);
      else if (to < CLIENT_BASE) {
        this.#mail.post(flight, cause?.id);
        this.onSent?.(flight);
      } else if (this.#clients.isLost(flight.message as Answered)) {
        world.network.trace?.onLost(flight, 'dropped');
      } else {
        world.executed(EventKind.ClientReply, from, to, flight.key);
        this.#clients.answered(flight.message as Answered);
      }
    }
    while (world.sent.length > 0) world.sent.pop();
  }

  #deliver(kind: number, flight: Flight): void {
    const { from, to } = flight.link!;
    this.#world.network.delivered[flight.type]! += 1;
    this.#world.member(to).input(kind, from, flight.key, flight);
  }
}

const isStart = (step: ProtocolStep | undefined): boolean =>
  step === undefined || step.step === 'restart' || step.step === 'stall';

function assertKnown({ names, protocol }: ScheduledWorld, step: ProtocolStep): void {
  const check = (name: string, known: readonly string[]): void => {
    if (known.includes(name)) return;
    throw new UserMistake(
      `the step "${formatProtocolStep(step)}" names ${name}, which the protocol does not have; use one of ${known.join(', ') || 'the faults of the protocol'}`,
    );
  };
  if ('member' in step) check(step.member, names);
  if (step.step === 'deliver') {
    check(step.from, names);
    check(step.type, protocol.messages);
  } else if ('fault' in step) check(step.fault, protocol.faults ?? []);
}
