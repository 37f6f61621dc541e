/**
 * Plays a schedule on an engine. No message arrives, timer fires or write completes until a step
 * says so. After the step `heal`, these happen by themselves, as in any other run. A step that is
 * impossible, or that the system need not tolerate, is skipped.
 *
 * steps/player.ts adds the clocks, disks and clients of Raft, and protocol/schedule/player.ts those
 * of a protocol.
 */

import type { Engine, EventHolder } from '../engine/engine.ts';
import { CLIENT_BASE, type Flight } from '../engine/link.ts';
import type { Process } from '../engine/process.ts';
import type { Wait } from '../engine/system.ts';
import { faultOfStep } from '../faults/index.ts';
import { EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import { Mail } from './mail.ts';
import { formatStep, type ScheduleStep, type StepNamed } from './step.ts';

/** The steps of a schedule, or a function that chooses them one by one through `take`. */
export type StepSource = readonly ScheduleStep[] | (() => void);

/** These steps only keep time and hold writes, as every search does, so they count as no fault. */
const ROUTINE: readonly string[] = ['clock', 'stall'];

export abstract class SchedulePlayer<P extends Process> implements EventHolder<P> {
  /**
   * The steps that were executed, and not skipped. If a step with an id names a message, it is
   * completed with which message that was, and which step had sent it.
   */
  readonly performed: ScheduleStep[] = [];
  /** Names the first step that was skipped, if any was. */
  readonly warnings: string[] = [];
  /** Called for each message that one member sends to another. */
  onSent: ((flight: Flight) => void) | null = null;
  /** True once the schedule's `heal` step has ended all faults. */
  isHealed = false;
  readonly #world: Engine<P>;
  readonly #source: StepSource;
  readonly #mail = new Mail();
  /** The messages that were sent in the current step. */
  readonly #sent: Flight[] = [];
  #whySkipped = '';

  /** The members must not have started yet. */
  constructor(world: Engine<P>, source: StepSource) {
    this.#world = world;
    this.#source = source;
    world.hold(this);
  }

  /** Whether a message is gone after `deliver`. If not, a second `deliver` brings a duplicate. */
  protected abstract readonly usesUpMessages: boolean;
  abstract holdDiskWork(member: P, action: () => void): void;
  protected abstract tolerates(fault: 'duplicate' | 'reorder'): boolean;
  protected abstract permits(step: StepNamed<'drift' | 'jump'>): boolean;
  protected abstract passTime(micros: Micros): void;
  /** Executes a step that depends on the system. Returns true, or the result of `skip`. */
  protected abstract performOwn(step: ScheduleStep): boolean;
  /** Passes a member's answer to its client. */
  protected abstract answer(flight: Flight): void;
  /** Called at `heal`, to pass the work that was held back to the engine. */
  protected abstract release(): void;

  /** How many of the performed steps were faults, by the name of the fault. */
  get faults(): Record<string, number> {
    const counts: Record<string, number> = {};
    for (const { step } of this.performed) {
      const name = ROUTINE.includes(step) ? undefined : faultOfStep(step)?.name;
      if (name !== undefined) counts[name] = (counts[name] ?? 0) + 1;
    }
    return counts;
  }

  holdMessage(flight: Flight): void {
    this.#sent.push(flight);
  }

  /** Returns true if `isMet` has ended the schedule early. */
  play({ isMet }: Wait): boolean {
    this.route(undefined);
    const source = this.#source;
    if (typeof source === 'function') {
      source();
      return false;
    }
    for (const [at, step] of source.entries()) {
      if (!this.take(step) && this.warnings.length === 0)
        this.warnings.push(
          `the step "${formatStep(step)}" was skipped, since ${this.#whySkipped} (step ${at + 1} of the schedule)`,
        );
      if (isMet?.()) return true;
    }
    return false;
  }

  /** Returns false if the step was skipped. */
  take(step: ScheduleStep): boolean {
    const world = this.#world;
    const { events } = world.choices;
    // A step that breaks a rule throws, so it is listed first.
    this.performed.push(step);
    const isPerformed = world.step(() => this.#perform(step));
    if (!isPerformed) this.performed.pop();
    else if (world.choices.events === events)
      for (const observer of world.observers.silentStep) observer.onSilentStep(formatStep(step));
    this.route(step);
    return isPerformed;
  }

  protected skip(reason: string): false {
    this.#whySkipped = reason;
    return false;
  }

  /** Replaces the step that is being executed by one that says exactly what it does. */
  protected specify(step: ScheduleStep): void {
    this.performed[this.performed.length - 1] = step;
  }

  protected named(name: string): P | undefined {
    return this.#world.members.find((member) => member.name === name);
  }

  /** Makes an event of a step that has injected a fault. */
  protected report(member: P, step: ScheduleStep): void {
    this.#world.executed(EventKind.Inject, member.id, 0, 0);
    this.#world.reportFault(step.step, formatStep(step), 'inject', { members: [member.name] });
  }

  #perform(step: ScheduleStep): boolean {
    switch (step.step) {
      case 'deliver':
      case 'duplicate':
      case 'drop':
        return this.#carry(step);
      case 'drift':
      case 'jump':
        return this.#changeClock(step);
      case 'wait':
        this.passTime(step.micros);
        return true;
      case 'heal':
        this.isHealed = true;
        this.#world.hold(null);
        this.release();
        return true;
      default:
        return this.performOwn(step);
    }
  }

  #carry(step: StepNamed<'deliver' | 'duplicate' | 'drop'>): boolean {
    const { network } = this.#world;
    const [from, to] = [this.named(step.from), this.named(step.member)];
    const link = from && to && network.link(from.id, to.id);
    const letter = link && this.#mail.find(link, step);
    if (letter === undefined) return this.skip('no such message is in transit');

    const { flight, id, position } = letter;
    const isLast = step.step === 'drop' || (step.step === 'deliver' && this.usesUpMessages);
    const arrives = step.step !== 'drop' && to!.isRunning;
    const fault = this.#mail.faultOf(letter);
    if (!arrives && !isLast) return this.skip('the member is down');
    if (arrives && fault !== null && !this.tolerates(fault))
      return this.skip(`the option without excludes ${fault}`);

    if (step.id !== undefined)
      this.specify({ ...step, ordinal: flight.ordinal, source: { id, position } });
    letter.isGone = isLast;
    if (arrives) {
      this.#mail.markDelivered(letter);
      this.#deliver(EventKind.Deliver, flight);
    } else network.trace?.onLost(flight, 'dropped');
    return true;
  }

  #changeClock(step: StepNamed<'drift' | 'jump'>): boolean {
    const member = this.named(step.member);
    if (member === undefined) return this.skip('there is no such member');
    if (!this.permits(step)) return this.skip('it exceeds clockDriftBound, or without excludes it');
    if (step.step === 'drift') member.time.setDrift(this.#world.now, step.amount);
    else member.time.step(this.#world.now, step.amount);
    this.report(member, step);
    return true;
  }

  /** Requests and answers arrive at once, and other messages are kept. */
  protected route(cause: ScheduleStep | undefined): void {
    const world = this.#world;
    const sent = this.#sent;
    // The list grows while requests are handled.
    for (const flight of sent) {
      const { from, to } = flight.link!;
      if (from >= CLIENT_BASE) world.step(() => this.#deliver(EventKind.ClientRequest, flight));
      else if (to >= CLIENT_BASE) this.answer(flight);
      else {
        this.#mail.post(flight, world.network.typeOf(flight), cause?.id);
        this.onSent?.(flight);
      }
    }
    while (sent.length > 0) sent.pop();
  }

  #deliver(kind: number, flight: Flight): true {
    const { from, to } = flight.link!;
    this.#world.network.delivered[flight.type]! += 1;
    this.#world.member(to).input(kind, from, flight.key, flight);
    return true;
  }
}
