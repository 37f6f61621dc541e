/**
 * Records a timed run as steps that bring its members the same inputs. An event that no step can
 * express is left out, so the schedule must be played to see whether it fails. raft-recorder.ts and
 * protocol-recorder.ts add the clocks, disks and clients of their systems.
 */

import type { Engine } from '../engine/engine.ts';
import type { Process } from '../engine/process.ts';
import type { ScheduleStep } from '../schedule/step.ts';
import { EventKind } from '../time/choices.ts';

export abstract class StepRecorder<P extends Process> {
  readonly #world: Engine<P>;
  readonly #steps: ScheduleStep[];

  /** Appends to `steps`. Of a run that follows a schedule, it records only what follows `heal`. */
  constructor(world: Engine<P>, steps: ScheduleStep[]) {
    this.#world = world;
    this.#steps = steps;
    world.onEvent = (kind, a, b, ordinal) => this.onEvent(kind, a, b, ordinal);
  }

  /** Adds the steps that let a member's clock show what it does now. */
  protected abstract followClock(member: P): void;

  protected onEvent(kind: number, a: number, b: number, key: number): void {
    const world = this.#world;
    // A message to oneself arrives within the step that sent it.
    if (kind === EventKind.Deliver && a !== b) {
      const [from, to] = [world.member(a), world.member(b)];
      const type = world.network.typeOf({ type: key >>> 25 });
      const ordinal = key & 0xff_ffff;
      this.addInput(to, { step: 'deliver', from: from.name, member: to.name, type, ordinal });
    } else if (kind === EventKind.Tick) {
      // The deadline may have moved while the tick waited behind other inputs.
      const member = world.member(b);
      if (member.deadline <= member.clock()) this.addAt(member, 'tick');
    } else if (kind === EventKind.Persisted) this.addAt(world.member(b), 'persisted');
    else if (kind === EventKind.Boot && key > 0) this.addAt(world.member(a), 'restart');
  }

  protected addAt(member: P, step: 'tick' | 'persisted' | 'restart' | 'stall' | 'campaign'): void {
    this.addInput(member, { step, member: member.name });
  }

  protected addInput(member: P, step: ScheduleStep): void {
    this.followClock(member);
    this.add(step);
  }

  protected add(step: ScheduleStep): void {
    if (!this.#world.isHeld && this.#steps.at(-1)?.step !== 'heal') this.#steps.push(step);
  }
}
