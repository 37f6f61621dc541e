/**
 * A counter. Its operations, as input -> output:
 * - read: ignored -> the value
 * - add: a number -> ignored
 * - increment, decrement: a number, or null for 1 -> the new value, or null if not recorded
 */
import type { Model } from '../history.ts';
import { type Box, defineModel, type OperationRule } from './define.ts';

function step(sign: 1 | -1): OperationRule<number> {
  return {
    apply: (before, by: number | null) => {
      const state = before + sign * (by ?? 1);
      return { state, output: state };
    },
    matches: (observed, answered) => observed === null || observed === answered,
    refuses: (by) => (by === null ? null : validateNumber(by)),
  };
}

/** A counter: read, add, increment, decrement. */
export function counter(initial = 0): Model<Box<number>> {
  return defineModel<number>({
    name: 'counter',
    initial,
    operations: {
      read: { readOnly: true, apply: (state) => ({ state, output: state }), show: () => '' },
      add: { ...step(1), silent: true, refuses: validateNumber },
      increment: step(1),
      decrement: step(-1),
    },
  });
}

function validateNumber(by: unknown): string | null {
  return Number.isFinite(by) ? null : 'the input must be a finite number that fits a 64-bit float';
}
