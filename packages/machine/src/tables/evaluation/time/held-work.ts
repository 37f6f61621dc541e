/**
 * Timers, migrations, effects, their results and live queries begin without anybody asking again.
 * So one bad row would come back for ever, on each leader in turn. A member holds such work back,
 * one row, effect or query at a time, and goes on with all the rest:
 *
 * - Work in which its process has ended waits for minutes. It is then tried again, since a power
 *   cut looks the same.
 * - Slow work takes turns, which are so far apart that all of it together gets a share of the time.
 */
import type { Supervisor, Work } from '../../../../../replica/src/index.ts';
import { Postponed } from '../failure.ts';

const MINUTE = 60_000;
/** The ms for which work waits after it has ended the process once, twice, and so on. */
const HOLDS = [1, 4, 16, 64].map((minutes) => minutes * MINUTE);
/** Held work asks again after this many ms, which tells the member that it still exists. */
const ASK_AGAIN = 5000;
/** An end is forgotten if its work has not come up for this many ms. */
const END_MEMORY = 24 * 60 * MINUTE;
const SLOW_SHARE = 0.1;
/** Timeouts are forgotten this many ms after the turn of their work. */
const TIMEOUT_MEMORY = 10 * MINUTE;

const NO_ENDS: readonly Work[] = [];
const HAS_ENDED = 'it is held back, since it was running when the process of this member ended';
const IS_SLOW = 'it is held back, since it has exceeded its time limit';

/** The timeouts of one piece of work since it last returned, and their CPU time in ms. */
export interface Attempts {
  readonly count: number;
  readonly cpuTime: number;
  /** The time before which it is not tried again. */
  readonly until: number;
}

export class HeldWork {
  readonly #supervisor: () => Supervisor;
  /** When each piece of work that has ended a process first came up in this process. */
  readonly #heldSince = new Map<string, number>();
  readonly #timeouts = new Map<string, Attempts>();
  #nextTurn = -Infinity;
  #sweptAt: number | undefined;

  constructor(supervisor: () => Supervisor) {
    this.#supervisor = supervisor;
  }

  /** Returns null if the work may begin. `describe` returns its key for an operator. */
  whyHeld<Given extends Work>(
    work: Given,
    now: number,
    describe: (work: Given) => string,
  ): Postponed | null {
    const supervisor = this.#supervisor();
    const { ends = NO_ENDS } = supervisor;
    if (ends.length + this.#timeouts.size === 0) return null;

    const key = keyOf(work);
    const count = countEnds(ends, work);
    if (count > 0) {
      // The hold begins only now. Otherwise those of all members could be over at once, and the
      // work would end one leader after the other again.
      const since = this.#heldSince.getOrInsert(key, now);
      const left = since + HOLDS[Math.min(count, HOLDS.length) - 1]! - now;
      if (left > 0) {
        supervisor.onHeld?.(work, describe(work));
        return new Postponed(HAS_ENDED, Math.min(left, ASK_AGAIN));
      }
    }
    const wait = (this.#timeouts.get(key)?.until ?? now) - now;
    return wait > 0 ? new Postponed(IS_SLOW, wait) : null;
  }

  attemptsOf(work: Work): Attempts {
    return this.#timeouts.get(keyOf(work)) ?? { count: 0, cpuTime: 0, until: -Infinity };
  }

  /** `charged` ms count towards the share of slow work. With none, the work need not wait. */
  onTimeout(work: Work, attempts: Omit<Attempts, 'until'>, charged: number, now: number): void {
    const until = charged > 0 ? Math.max(now, this.#nextTurn) : now;
    if (charged > 0) this.#nextTurn = until + charged / SLOW_SHARE;
    this.#timeouts.set(keyOf(work), { ...attempts, until });
  }

  onReturned(work: Work): void {
    const { ends = NO_ENDS } = this.#supervisor();
    if (ends.length + this.#timeouts.size === 0) return;
    const key = keyOf(work);
    this.#timeouts.delete(key);
    if (this.#heldSince.delete(key)) this.#keepEnds((end) => keyOf(end) !== key);
  }

  forgetOld(now: number): void {
    for (const [key, { until }] of this.#timeouts)
      if (until + TIMEOUT_MEMORY <= now) this.#timeouts.delete(key);
    this.#sweptAt ??= now;
    if (now - this.#sweptAt < END_MEMORY) return;
    this.#sweptAt = now;
    this.#keepEnds((end) => now - (this.#heldSince.get(keyOf(end)) ?? -Infinity) < END_MEMORY);
  }

  #keepEnds(isKept: (end: Work) => boolean): void {
    const supervisor = this.#supervisor();
    if (supervisor.ends?.every(isKept) === false)
      supervisor.setEnds?.(supervisor.ends.filter(isKept));
  }
}

/** The result of an effect is lost with the process. So the effect waits, and not its command. */
const keyOf = ({ kind, name, item }: Work): string =>
  kind === 'effect' || kind === 'command' ? `effect ${item}` : `${kind} ${name} ${item}`;

/** A live query waits for the caller for whom it has ended the process, and after two, for all. */
function countEnds(ends: readonly Work[], work: Work): number {
  const key = keyOf(work);
  const own = ends.filter((end) => keyOf(end) === key).length;
  if (own > 0 || work.kind !== 'query') return own;
  const request = key.slice(0, key.lastIndexOf(' ') + 1);
  const keys = new Set(ends.map(keyOf).filter((other) => other.startsWith(request)));
  return Math.max(0, keys.size - 1);
}
