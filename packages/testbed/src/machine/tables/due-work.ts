/**
 * Computes from the committed rows when a leader's effects, timers and migrations are due, for the
 * check S23.wake-up. The dates that the member has noted must not be later.
 */

import { BrokenRule, msg, ref } from '../../../../../sim/src/index.ts';
import {
  deadlineTask,
  type EntryWithSteps,
  nextExpiry,
  retryDelayOf,
} from '../../../../machine/src/index.ts';
import type { Evaluation } from '../../../../replica/src/index.ts';
import type { Effects, Place } from './effects.ts';
import { type Head, MAX_TIMER_RETRY } from './reference.ts';
import { NO_CONDITIONS, type Version } from './version.ts';

type Due = readonly [work: string, date: number];

export class DueWork {
  readonly #evaluation: Evaluation;
  readonly #effects: Effects;
  /** The keys of the effects that this member has started, until their outcomes are answered. */
  readonly active = new Set<string>();
  /** Whether the member holds its effects back for a handover. */
  isHeld = false;
  /** The keys of the effects whose expiries this member has proposed, until they are committed. */
  readonly #expiring = new Set<string>();
  /** Until this date, a task that has failed may wait for its retry. */
  #retriesUntil = -Infinity;
  #known: { readonly head: Head; readonly due: Due } | null = null;

  constructor(evaluation: Evaluation, effects: Effects) {
    this.#evaluation = evaluation;
    this.#effects = effects;
  }

  started(key: string): void {
    this.active.add(key);
  }

  /** An outcome may be delivered without a run, and an attempt may first need a grant. */
  proposed(command: unknown): void {
    this.#keysFor(command).add((command as { effect: string }).effect);
  }

  answered(command: unknown, answer: unknown): void {
    const isOver =
      answer === undefined ? 'giveBack' in (command as object) : retryDelayOf(answer) === undefined;
    if (isOver) this.#keysFor(command).delete((command as { effect: string }).effect);
  }

  #keysFor(command: unknown): Set<string> {
    return 'expire' in (command as object) ? this.#expiring : this.active;
  }

  evaluated({ steps }: EntryWithSteps): void {
    for (const { task, outcome } of steps) {
      if (task.kind !== 'command' && outcome!.failure !== null)
        this.#retriesUntil = task.time + MAX_TIMER_RETRY;
    }
  }

  /** Names work that is due by the date of the last entry, or returns null. */
  runnable(place: Place, head: Head, mayTick: boolean): string | null {
    const check = ([work, date]: Due, noted: number): string | null => {
      if (noted <= Math.max(date, head.date)) return noted <= head.date ? work : null;
      throw new BrokenRule(
        'S23.wake-up',
        msg`${place.host} has no timer for ${work}, which is due ${Math.max(0, date - head.date)} ms after index ${ref.index(head.index)}`,
      );
    };
    const effectAt = this.#effects.firstDueAt(place, this.active, {
      isExpiring: this.#expiring.size > 0,
      isHeld: this.isHeld,
    });
    const effect = check(['an effect', effectAt], this.#evaluation.effects.dueAt());
    if (effect !== null || !mayTick || place.host.paused?.includes('timers')) return effect;

    if (this.#known?.head !== head) this.#known = { head, due: firstDue(place.version, head) };
    const [work, date] = this.#known.due;
    return check([work, Math.max(date, this.#retriesUntil)], this.#evaluation.dueAt());
  }
}

function firstDue(version: Version, { rows, date }: Head): Due {
  const { executor, spec } = version;
  for (const { name, migration } of executor.catalogOf(rows).tables) {
    if (migration !== null && executor.declarations.tables.some((one) => one.name === name))
      return [`the migration of ${name}`, date];
  }
  let first: Due = ['the bookkeeping of tables', nextExpiry(rows)];
  for (const [name, timer] of spec.timers) {
    const { failure, returned } = version.run(deadlineTask(name, timer, date), rows, NO_CONDITIONS);
    if (failure === null && (returned as number) < first[1])
      first = [`the timer ${name}`, returned as number];
  }
  return first;
}
