/**
 * Checks whether real clocks could have caused a stale lease read. Clocks move freely in a
 * schedule, but leases assume bounded drift: a read that is stale because one clock ran twice as
 * fast as another is not a bug.
 *
 * The readings are possible if the steps can be given true times, in order, at which clocks within
 * the bound show those values. This is a system of difference constraints, solved by Bellman-Ford.
 * Clocks show whole milliseconds, so between two readings of one member that are r ms apart, true
 * time advances by more than (r - 1) / (1 + bound) and less than (r + 1) / (1 - bound).
 */

import type { Message } from '../../../packages/core/src/index.ts';
import type { MemberView, Observer } from '../plan/observer.ts';
import type { Micros } from '../time/clock.ts';

interface Reading {
  readonly member: number;
  /** Milliseconds. */
  readonly shown: number;
}

export class ClockReadings implements Observer {
  readonly #readings: Reading[] = [];
  #leaseReads = 0;

  /** Whether a read was answered under a lease. */
  get hasLeaseReads(): boolean {
    return this.#leaseReads > 0;
  }

  onStep({ id: member }: MemberView, { at: shown }: Message): void {
    const last = this.#readings.at(-1);
    if (last?.member !== member || last.shown !== shown) this.#readings.push({ member, shown });
  }

  onRead(_member: MemberView, _operation: unknown, mode: string): void {
    if (mode === 'lease') this.#leaseReads += 1;
  }

  /** Whether clocks with a rate error of at most `bound` could show these readings. */
  isPossible(bound: number): boolean {
    return hasTimes(this.#readings, bound);
  }
}

/** Maximum rounding error of a reading: just below a millisecond. */
const ROUNDING: Micros = 999;

/**
 * Bounds the passes, above what feasible schedules need. A schedule that needs more counts as
 * impossible, which makes the run inconclusive instead of a false alarm.
 */
const MAX_PASSES = 100;

/**
 * Whether true times exist for the readings. Computes the earliest ones: a forward pass enforces
 * the lower bounds and a backward pass the upper bounds, until none is violated.
 */
function hasTimes(readings: readonly Reading[], bound: number): boolean {
  const times = new Float64Array(readings.length);
  const own = positionsByMember(readings);
  const shownBetween = (earlier: number, later: number): number =>
    (readings[later]!.shown - readings[earlier]!.shown) * 1_000;

  // Compare all pairs of a member's readings: between neighbours only, rounding errors would add
  // up.
  const forward = (): void => {
    for (let later = 1; later < times.length; later += 1) {
      let time = Math.max(times[later]!, times[later - 1]!);
      for (const earlier of own[later]!) {
        if (earlier >= later) break;
        const least = Math.ceil((shownBetween(earlier, later) - ROUNDING) / (1 + bound));
        time = Math.max(time, times[earlier]! + least);
      }
      times[later] = time;
    }
  };

  const backward = (): boolean => {
    let changed = false;
    for (let later = times.length - 1; later > 0; later -= 1) {
      for (const earlier of own[later]!) {
        if (earlier >= later) break;
        const most = Math.floor((shownBetween(earlier, later) + ROUNDING) / (1 - bound));
        if (times[earlier]! >= times[later]! - most) continue;
        times[earlier] = times[later]! - most;
        changed = true;
      }
    }
    return changed;
  };

  for (let pass = 0; pass < MAX_PASSES; pass += 1) {
    forward();
    if (!backward()) return true;
  }
  return false;
}

/** For each position, all positions of the same member, in order. */
function positionsByMember(readings: readonly Reading[]): readonly (readonly number[])[] {
  const own = new Map<number, number[]>();
  return readings.map(({ member }, position) => {
    const positions = own.get(member) ?? [];
    own.set(member, positions);
    positions.push(position);
    return positions;
  });
}
