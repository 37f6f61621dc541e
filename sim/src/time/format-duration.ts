/** Kept separate from units.ts, so that printing a duration does not load zod. */
import { MICROS } from '../../../packages/basics/src/index.ts';

/** Formats microseconds as s or ms if that is exact: 1500000 -> 1500ms, 2000000 -> 2s. */
export function formatDuration(micros: number): string {
  if (micros === 0) return '0s';
  for (const unit of ['s', 'ms'] as const) {
    const size = MICROS[unit] ?? 1;
    if (micros % size === 0) return `${micros / size}${unit}`;
  }
  return `${micros}us`;
}
