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
/** Ends and timeouts are forgotten if their work has not come up for this many ms. */
const MEMORY = 24 * 60 * MINUTE;
const SLOW_SHARE = 0.1;
/** Slow work asks for a turn up to this many ms late, the later the more recently it has had one. */
const MAX_LATENESS = 1000;

const NO_ENDS: readonly Work[] = [];
const HAS_ENDED = 'it is held back, since it was running when the process of this member ended';
const IS_SLOW = 'it is held back, since it has exceeded its time limit';

/** The timeouts of one piece of work since it last returned, and their CPU time in ms. */
export interface Attempts {
  readonly count: number;
  readonly cpuTime: number;
}

interface TimedOut extends Attempts {
  /** The time of the last timeout. */
  readonly at: number;
  /** It is slow if it must wait at all. */
  readonly until: number;
}

const isSlow = ({ at, until }: TimedOut): boolean => until > at;

export class HeldWork {
  readonly #supervisor: () => Supervisor;
  /** When each piece of work that has ended a process first came up in this process. */
  readonly #heldSince = new Map<string, number>();
  readonly #timeouts = new Map<string, TimedOut>();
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
    const { count, heldAs } = endsOf(ends, work);
    if (count > 0) {
      // The hold begins only now. Otherwise those of all members could be over at once, and the
      // work would end one leader after the other again.
      const since = this.#heldSince.getOrInsert(heldAs, now);
      const left = since + HOLDS[Math.min(count, HOLDS.length) - 1]! - now;
      if (left > 0) {
        supervisor.onHeld?.(work, describe(work));
        return new Postponed(HAS_ENDED, Math.min(left, ASK_AGAIN));
      }
    }
    const last = this.#timeouts.get(key);
    if (last === undefined || !isSlow(last)) return null;
    const turn = Math.max(this.#nextTurn, last.until);
    if (turn <= now) return null;
    const lateness = (MAX_LATENESS * MINUTE) / (MINUTE + now - last.at);
    return new Postponed(IS_SLOW, turn - now + lateness);
  }

  attemptsOf(work: Work): Attempts {
    return this.#timeouts.get(keyOf(work)) ?? { count: 0, cpuTime: 0 };
  }

  /** `charged` ms count towards the share of slow work. With none, the work need not wait. */
  onTimeout(work: Work, attempts: Attempts, charged: number, now: number): void {
    const [last, wait] = [this.#timeouts.get(keyOf(work)), charged / SLOW_SHARE];
    // Only a retry has taken a turn. A stream of new slow rows would otherwise leave none.
    if (last !== undefined && isSlow(last)) this.#nextTurn = Math.max(this.#nextTurn, now) + wait;
    this.#timeouts.set(keyOf(work), { ...attempts, at: now, until: now + wait });
  }

  onReturned(work: Work): void {
    const { ends = NO_ENDS } = this.#supervisor();
    if (ends.length + this.#timeouts.size === 0) return;
    const key = keyOf(work);
    this.#timeouts.delete(key);
    this.#heldSince.delete(key);
    this.#keepEnds((end) => keyOf(end) !== key);
  }

  forgetOld(now: number): void {
    this.#sweptAt ??= now;
    if (now - this.#sweptAt < MEMORY) return;
    this.#sweptAt = now;
    for (const [key, { at }] of this.#timeouts) if (now - at >= MEMORY) this.#timeouts.delete(key);
    this.#keepEnds((end) => now - (this.#heldSince.get(keyOf(end)) ?? -Infinity) < MEMORY);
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
function endsOf(ends: readonly Work[], work: Work): { count: number; heldAs: string } {
  const key = keyOf(work);
  const own = ends.filter((end) => keyOf(end) === key).length;
  if (work.kind !== 'query') return { count: own, heldAs: key };
  const request = key.slice(0, key.lastIndexOf(' ') + 1);
  const callers = new Set(ends.map(keyOf).filter((other) => other.startsWith(request))).size;
  return { count: Math.max(own, callers - 1), heldAs: callers > 1 ? request : key };
}
