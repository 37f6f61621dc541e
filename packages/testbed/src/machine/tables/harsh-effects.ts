/**
 * Draws that a user's definition never meets, and the promises that they put to the test. Each
 * promise holds only in a scenario without unplanned faults, and for a definition that is not
 * overloaded by itself, so seedraft's own tests choose them, with the key `HARSH` in their configs.
 */
import { BrokenRule, msg, ref, type Stream } from '../../../../../sim/src/index.ts';
import {
  type EffectRow,
  type EffectSpec,
  inputOf,
  type Owner,
  type Spec,
  type Task,
} from '../../../../machine/src/index.ts';
import { showEffect } from '../view.ts';
import type { RunPlan } from './endings.ts';

export const HARSH: unique symbol = Symbol.for('seedraft.harsh');

export type HarshDraw =
  | 'planned handovers'
  | 'hanging owner'
  /** The definition states a `concurrency`, and lets one owner have all of it. */
  | 'hanging owner of all slots'
  | 'timer backlog'
  | 'refused results';

interface Effect {
  readonly key: string;
  readonly name: string;
  readonly input: unknown;
  readonly owner: Owner;
  readonly emittedAt: number;
  readonly runs: readonly RunPlan[];
  readonly terms?: { readonly endsAt: number };
}

export const REFUSED_RESULT = 'a result that the simulator has drawn to be refused';

export const hasRefusedResult = ({ call }: Task): boolean =>
  call?.effect !== undefined &&
  (inputOf(call.call) as { result?: unknown }).result === REFUSED_RESULT;

/** An abandonment needs two commits after `maxAge`, which take less than this many ms. */
const END_AFTER_MAX_AGE = 500;
/** While effects wait, at least one outcome is committed for this many runs of timers. */
const TIMERS_PER_OUTCOME = 20;
/** The runs of timers over which that share is counted. */
const WINDOW = 600;

/** It is twice as long, since timers run on until the first runs of effects have ended. */
const firstWindow = (): { timers: number; outcomes: number } => ({ timers: -WINDOW, outcomes: 0 });

export class HarshEffects {
  readonly #draw: HarshDraw;
  #hangingOwner: Owner | undefined;
  #window = firstWindow();

  constructor(draw: HarshDraw) {
    this.#draw = draw;
  }

  /** `grace` is how long a handover waits for effects, in ms. */
  plan(effect: Effect, { timeout }: EffectSpec, grace: number, stream: Stream): RunPlan {
    const delay = stream.below(this.#draw === 'planned handovers' ? grace >> 1 : 20);
    if (this.#draw === 'refused results' && stream.chance(300_000))
      return { ending: 'result', delay, isRefused: true };
    if (!this.#draw.startsWith('hanging owner')) return { ending: 'result', delay };
    this.#hangingOwner ??= effect.owner;
    return effect.owner === this.#hangingOwner
      ? { ending: 'timeout', delay: timeout }
      : { ending: 'result', delay };
  }

  /** Call this before a run is planned. */
  checkStart(effect: Effect): void {
    if (this.#draw === 'planned handovers' && effect.runs.length > 0)
      throw new BrokenRule(
        'S30.handover',
        msg`${showEffect(effect)}, runs again, although its first run needed only ${effect.runs[0]!.delay} ms`,
      );
  }

  /** Call this for each write of an effect's row. */
  checkWrite(effect: Effect, { abandoned }: EffectRow, index: number): void {
    if (this.#draw === 'planned handovers' && abandoned?.reason === 'maxAttempts')
      throw new BrokenRule(
        'S30.handover',
        msg`${showEffect(effect)}, is abandoned at index ${ref.index(index)}, although none of its runs fails`,
      );
  }

  /** Call this for each transaction that is applied. */
  follow(task: Task, pending: ReadonlySet<Effect>, { effects }: Spec, index: number): void {
    if (this.#draw === 'timer backlog') this.#checkShare(task, pending.size, index);
    else if (this.#draw.startsWith('hanging owner'))
      for (const effect of pending) this.#checkWait(effect, effects.get(effect.name)!, task.time);
    else if (this.#draw === 'refused results')
      for (const effect of pending) this.#checkAge(effect, task.time, index);
  }

  #checkWait(effect: Effect, spec: EffectSpec, date: number): void {
    if (effect.runs.length > 0 || effect.owner === this.#hangingOwner) return;
    const timeouts = this.#draw === 'hanging owner of all slots' ? 1.5 : 0.5;
    const waited = date - effect.emittedAt;
    if (waited > timeouts * spec.timeout)
      throw new BrokenRule(
        'S30.wait',
        msg`${showEffect(effect)}, has waited for ${waited} ms beside an owner whose attempts hang`,
      );
  }

  #checkAge(effect: Effect, date: number, index: number): void {
    const overdue = date - (effect.terms?.endsAt ?? Infinity);
    if (overdue > END_AFTER_MAX_AGE)
      throw new BrokenRule(
        'S30.age',
        msg`${showEffect(effect)}, is still pending at index ${ref.index(index)}, ${overdue} ms after its maxAge`,
      );
  }

  #checkShare(task: Task, pending: number, index: number): void {
    if (pending === 0) this.#window = firstWindow();
    else if (task.call?.effect !== undefined) this.#window.outcomes += 1;
    else if (task.kind === 'timer' && ++this.#window.timers === WINDOW) {
      const { outcomes } = this.#window;
      this.#window = { timers: 0, outcomes: 0 };
      if (outcomes * TIMERS_PER_OUTCOME < WINDOW)
        throw new BrokenRule(
          'S30.share',
          msg`only ${outcomes} effects have ended during ${WINDOW} or more runs of timers up to index ${ref.index(index)}, although ${pending} are pending`,
        );
    }
  }
}
