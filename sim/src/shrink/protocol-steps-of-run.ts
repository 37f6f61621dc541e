/** Records the timed run of a protocol as steps that bring its members the same inputs. */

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
import {
  type ProtocolStep,
  parseProtocolStep,
  type RequestStep,
} from '../protocol/schedule/step.ts';
import type { ProtocolWorld } from '../protocol/world.ts';
import { run } from '../run/run.ts';
import { Clock } from '../time/clock.ts';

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
): readonly ProtocolStep[] {
  const written = plan.schedule?.map((text) => parseProtocolStep(text)!);
  const numbered = (all: readonly ProtocolStep[]): ProtocolStep[] =>
    all.map((step, id) => ({ ...step, id }));
  if (written && (keepsHeal || written.at(-1)?.step !== 'heal')) return numbered(written);

  const steps = written?.slice(0, -1) ?? [];
  run(plan, {
    own,
    earlyObservers: (world) => [
      new StepRecorder(world as ProtocolWorld, steps, keepsHeal).observer,
    ],
  });
  return numbered(steps);
}

/** What the steps so far have made of a member. */
interface Replayed {
  readonly member: SimProtocolMember;
  readonly clock: Clock;
  readonly faults: Set<string>;
  /** The number of records in each write that has not been reported as durable. */
  readonly writes: number[];
  /** The number of records in all other writes. */
  reported: number;
}

class StepRecorder implements ProtocolObserver {
  readonly observer: Observer = {
    onFault: () => {
      for (const replayed of this.#members.values()) this.#followFaults(replayed);
    },
  };
  readonly #world: ProtocolWorld;
  readonly #steps: ProtocolStep[];
  readonly #members = new Map<string, Replayed>();
  readonly #modes = new Map<number, RequestStep['mode']>();
  readonly #keepsHeal: boolean;
  #now = 0;

  constructor(world: ProtocolWorld, steps: ProtocolStep[], keepsHeal: boolean) {
    this.#keepsHeal = keepsHeal;
    this.#world = world;
    this.#steps = steps;
    world.earlyObserver = this;
    for (const member of world.members) {
      const clock = new Clock(member.time.micros(0), member.time.drift);
      this.#members.set(member.name, { member, clock, faults: new Set(), writes: [], reported: 0 });
    }
  }

  onInvoke({ id, readOnly, retry }: Invocation): void {
    this.#modes.set(id, readOnly ? 'readOnly' : retry ? 'retry' : undefined);
  }
  onComplete(): void {}

  onInput(member: string, input: ProtocolInput, ordinal: number): void {
    const replayed = this.#members.get(member)!;
    this.#followFaults(replayed);
    if (input.type === 'Start') {
      if (replayed.member.boots > 1) this.#add({ step: 'restart', member });
      this.#add({ step: 'stall', member });
    } else if (input.type === 'Receive') {
      // A message to oneself arrives within the step that sent it.
      if (input.from === member) return;
      this.#add({ step: 'deliver', from: input.from, member, type: input.message.type, ordinal });
    } else if (input.type === 'Request') {
      const { client, operation, f, input: given } = input.request;
      const mode = this.#modes.get(operation);
      this.#add({
        step: 'request',
        member,
        client: Number(shortClientName(client).slice(1)),
        operation,
        f,
        input: given,
        mode,
      });
    } else if (input.type === 'Tick') this.#add({ step: 'tick', member });
    else {
      replayed.reported += replayed.writes.shift()!;
      this.#add({ step: 'persisted', member });
    }
  }

  onStep(member: string, _input: ProtocolInput, { persist }: ProtocolEffects): void {
    if (persist !== undefined)
      this.#members.get(member)!.writes.push(Object.keys(persist.records).length);
  }

  onLoss(member: string, step: 'wipe' | 'bit-rot'): void {
    this.#add({ step, member });
  }

  onChecked(event: ProtocolEvent): void {
    if (event.type !== 'crash') return;
    const replayed = this.#members.get(event.member)!;
    const { written } = replayed.member.disk;
    this.#add({ step: 'crash', member: event.member, amount: written - replayed.reported });
    replayed.reported = written;
    replayed.writes.length = 0;
  }

  #followFaults({ member: { name: member, time, struck }, clock, faults }: Replayed): void {
    const { now, protocol } = this.#world;
    const drift = time.frozen ? FROZEN : time.drift;
    if (drift !== clock.drift) {
      clock.setDrift(now, drift);
      this.#add({ step: 'drift', member, amount: drift });
    }
    const ahead = time.micros(now) - clock.micros(now);
    if (ahead >= 1000) {
      clock.step(now, ahead);
      this.#add({ step: 'jump', member, amount: ahead });
    }
    for (const fault of protocol.faults ?? []) {
      const isActive = (struck.get(fault) ?? 0) > 0;
      if (isActive === faults.has(fault)) continue;
      if (!faults.delete(fault)) faults.add(fault);
      this.#add({ step: isActive ? 'begin' : 'end', member, fault });
    }
  }

  #add(step: ProtocolStep): void {
    const { now, faultEpoch, clients, protocol, plan } = this.#world;
    if (plan.schedule !== undefined && faultEpoch === 0) {
      this.#now = now;
      return;
    }
    if (this.#steps.at(-1)?.step === 'heal') return;
    if (faultEpoch > 0 && this.#keepsHeal) {
      const { areReplaceable } = clients as ProtocolClients;
      if (areReplaceable || protocol.recovers === undefined) this.#steps.push({ step: 'heal' });
      return;
    }
    if (now > this.#now) this.#steps.push({ step: 'wait', micros: now - this.#now });
    this.#now = now;
    this.#steps.push(step);
  }
}
