/**
 * Checks whether real clocks could have caused a stale lease read. In a schedule clocks move
 * freely, but leases assume a limit of their drift: if a lease read is stale because one clock ran
 * twice as fast as another, that is not a bug. This compares the clock values that members read, in
 * the order of the steps, with true time: there must be times for the steps, in their order, at
 * which clocks within the limit show these milliseconds. These are difference constraints (Bellman
 * and Ford): between two readings of one member that are r milliseconds apart, true time advances
 * by more than (r - 1) / (1 + bound) and less than (r + 1) / (1 - bound), since clocks show whole
 * milliseconds.
 */

import type { Message } from 'seedraft/core';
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
  get countsOnLeases(): boolean {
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
 * More than any possible schedule has needed. A schedule that needs more counts as impossible,
 * which is the safe choice.
 */
const PASSES = 100;

/**
 * Computes the earliest times: raises them by lower limits in a forward pass and by upper limits in
 * a backward pass, until none is violated.
 */
function hasTimes(readings: readonly Reading[], bound: number): boolean {
  const times = new Float64Array(readings.length);
  const own = placesOf(readings);
  const shownBetween = (sooner: number, later: number): number =>
    (readings[later]!.shown - readings[sooner]!.shown) * 1_000;
  // All pairs of a member's readings: with neighbours alone, their rounding errors would add up.
  const forward = (): void => {
    for (let later = 1; later < times.length; later += 1) {
      let time = Math.max(times[later]!, times[later - 1]!);
      for (const sooner of own[later]!) {
        if (sooner >= later) break;
        const least = Math.ceil((shownBetween(sooner, later) - ROUNDING) / (1 + bound));
        time = Math.max(time, times[sooner]! + least);
      }
      times[later] = time;
    }
  };
  const backward = (): boolean => {
    let changed = false;
    for (let later = times.length - 1; later > 0; later -= 1) {
      for (const sooner of own[later]!) {
        if (sooner >= later) break;
        const most = Math.floor((shownBetween(sooner, later) + ROUNDING) / (1 - bound));
        if (times[sooner]! >= times[later]! - most) continue;
        times[sooner] = times[later]! - most;
        changed = true;
      }
    }
    return changed;
  };
  for (let pass = 0; pass < PASSES; pass += 1) {
    forward();
    if (!backward()) return true;
  }
  return false;
}

/** For each position, all positions of the same member, in order. */
function placesOf(readings: readonly Reading[]): readonly (readonly number[])[] {
  const own = new Map<number, number[]>();
  return readings.map(({ member }, place) => {
    const places = own.get(member) ?? [];
    own.set(member, places);
    places.push(place);
    return places;
  });
}
