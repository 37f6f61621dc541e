/** Records the timed run of a protocol as steps. */

import type { Observer } from '../plan/observer.ts';
import type { Plan } from '../plan/plan.ts';
import { shortClientName } from '../protocol/client-numbers.ts';
import type { ProtocolClients } from '../protocol/clients.ts';
import type { Invocation, ProtocolObserver } from '../protocol/early-observer.ts';
import type { SimProtocolMember } from '../protocol/member.ts';
import type {
  Protocol,
  ProtocolEffects,
  ProtocolEvent,
  ProtocolInput,
} from '../protocol/protocol.ts';
import type { ProtocolWorld } from '../protocol/world.ts';
import { run } from '../run/run.ts';
import { parseSchedule } from '../schedule/parse.ts';
import type { RequestStep, ScheduleStep } from '../schedule/step.ts';
import { Clock } from '../time/clock.ts';
import { StepRecorder } from './step-recorder.ts';

/** A frozen clock is written as the slowest one. */
const FROZEN = -999_999;

/**
 * Returns the steps of a plan's run. With `keepsHeal`, a single `heal` step stands for the final
 * fault-free phase; otherwise that phase is recorded step by step. An existing schedule's steps are
 * kept.
 */
export function protocolStepsOf(
  plan: Plan,
  own: Protocol,
  keepsHeal: boolean,
): readonly ScheduleStep[] {
  const written = plan.schedule && parseSchedule(plan.schedule, 'protocol');
  if (written && (keepsHeal || written.at(-1)?.step !== 'heal')) return written;

  const steps = written?.slice(0, -1) ?? [];
  run(plan, {
    own,
    earlyObservers: (world) => [
      new ProtocolRecorder(world as ProtocolWorld, steps, keepsHeal).observer,
    ],
  });
  return steps;
}

/** What the steps so far have made of a member. */
interface Replayed {
  readonly clock: Clock;
  readonly faults: Set<string>;
  /** The number of records in each write that has not been reported as durable. */
  readonly writes: number[];
  /** The number of records in all other writes. */
  reported: number;
}

class ProtocolRecorder extends StepRecorder<SimProtocolMember> implements ProtocolObserver {
  readonly observer: Observer = {
    onFault: () => {
      for (const member of this.#world.members) this.followClock(member);
    },
  };
  readonly #world: ProtocolWorld;
  readonly #members = new Map<string, Replayed>();
  readonly #modes = new Map<number, RequestStep['mode']>();
  readonly #keepsHeal: boolean;
  #now = 0;

  constructor(world: ProtocolWorld, steps: ScheduleStep[], keepsHeal: boolean) {
    super(world, steps);
    this.#keepsHeal = keepsHeal;
    this.#world = world;
    world.earlyObserver = this;
    for (const member of world.members) {
      const clock = new Clock(member.time.micros(0), member.time.drift);
      this.#members.set(member.name, { clock, faults: new Set(), writes: [], reported: 0 });
    }
  }

  onInvoke({ id, readOnly, retry }: Invocation): void {
    this.#modes.set(id, readOnly ? 'readOnly' : retry ? 'retry' : undefined);
  }
  onComplete(): void {}

  onInput(member: string, input: ProtocolInput): void {
    if (input.type === 'Start') this.addAt(this.#named(member), 'stall');
    else if (input.type === 'Persisted') {
      const replayed = this.#members.get(member)!;
      replayed.reported += replayed.writes.shift()!;
    } else if (input.type === 'Request') {
      const { client, operation, f, input: given } = input.request;
      this.addInput(this.#named(member), {
        step: 'request',
        member,
        client: Number(shortClientName(client).slice(1)),
        operation,
        f,
        input: given,
        mode: this.#modes.get(operation),
      });
    }
  }

  onStep(member: string, _input: ProtocolInput, { persist }: ProtocolEffects): void {
    if (persist !== undefined)
      this.#members.get(member)!.writes.push(Object.keys(persist.records).length);
  }

  onLoss(member: string, step: 'wipe' | 'bit-rot'): void {
    this.add({ step, member });
  }

  onChecked(event: ProtocolEvent): void {
    if (event.type !== 'crash') return;
    const replayed = this.#members.get(event.member)!;
    const { written } = this.#named(event.member).disk;
    this.add({ step: 'crash', member: event.member, kept: written - replayed.reported });
    replayed.reported = written;
    replayed.writes.length = 0;
  }

  #named(name: string): SimProtocolMember {
    return this.#world.members[this.#world.names.indexOf(name)]!;
  }

  /** Also follows the protocol's own faults. */
  protected followClock({ name: member, time, struck }: SimProtocolMember): void {
    const { clock, faults } = this.#members.get(member)!;
    const { now, protocol } = this.#world;
    const drift = time.frozen ? FROZEN : time.drift;
    if (drift !== clock.drift) {
      clock.setDrift(now, drift);
      this.add({ step: 'drift', member, amount: drift });
    }
    const ahead = time.micros(now) - clock.micros(now);
    if (ahead >= 1000) {
      clock.step(now, ahead);
      this.add({ step: 'jump', member, amount: ahead });
    }
    for (const fault of protocol.faults ?? []) {
      const isActive = (struck.get(fault) ?? 0) > 0;
      if (isActive === faults.has(fault)) continue;
      if (!faults.delete(fault)) faults.add(fault);
      this.add({ step: isActive ? 'begin' : 'end', member, fault });
    }
  }

  protected override add(step: ScheduleStep): void {
    const { now, faultEpoch, clients, protocol } = this.#world;
    if (faultEpoch > 0 && this.#keepsHeal) {
      const { areReplaceable } = clients as ProtocolClients;
      if (areReplaceable || protocol.recovers === undefined) super.add({ step: 'heal' });
      return;
    }
    if (now > this.#now) super.add({ step: 'wait', micros: now - this.#now });
    this.#now = now;
    super.add(step);
  }
}
