/** Measures the service that clients got during a run. For every measure, larger is worse. */
import type { SeenOperation } from 'seedraft/programs';
import { LOAD_BEGINS, RUN_ENDS, timeoutOf } from './setting.ts';

export interface Measure {
  readonly name: string;
  readonly unit: string;
  /** A regression is reported only if the means of the two releases differ by more than this. */
  readonly margin: number;
  /** Computes the measure for one kind of operation in one run, such as all its reads. */
  of(operations: readonly SeenOperation[]): number;
}

const hasSucceeded = ({ name, outcome, began, ended }: SeenOperation): boolean =>
  outcome === 'ok' && ended! - began <= timeoutOf(name);

export const MEASURES: readonly Measure[] = [
  {
    name: 'failures',
    unit: '%',
    margin: 3,
    of: (operations) =>
      100 - (100 * operations.filter(hasSucceeded).length) / Math.max(1, operations.length),
  },
  {
    name: 'longest outage',
    unit: 's',
    margin: 0.5,
    // An outage lasts from the start of an operation until any operation succeeds.
    of(operations) {
      const successes = operations.filter(hasSucceeded).map(({ ended }) => ended!);
      const starts = operations.length === 0 ? [LOAD_BEGINS] : operations.map(({ began }) => began);
      const outageFrom = (start: number): number =>
        Math.min(RUN_ENDS, ...successes.filter((time) => time > start)) - start;
      return Math.max(...starts.map(outageFrom)) / 1000;
    },
  },
];
