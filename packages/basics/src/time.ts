/** Durations: parsing `250us` or `1.5h` in flags, settings and scenarios, and timer delays. */

/** Microseconds per unit, smallest unit first. */
export const MICROS: Readonly<Record<string, number>> = {
  us: 1,
  ms: 1_000,
  s: 1_000_000,
  m: 60_000_000,
  h: 3_600_000_000,
  d: 86_400_000_000,
};

export const TIME_FORM = /^(\d+(?:\.\d+)?)(us|ms|s|m|h|d)$/;

/**
 * Parses a duration into microseconds. Returns null if it is malformed, has no unit, or exceeds the
 * safe integers.
 */
export function microsOf(text: string): number | null {
  const [, count, unit] = TIME_FORM.exec(text) ?? [];
  const micros = Math.round(Number(count) * (MICROS[unit ?? ''] ?? 0));
  return Number.isSafeInteger(micros) ? micros : null;
}

const MAX_DELAY = 0x7fff_ffff;

/**
 * Clamps a timer's delay, in ms. Node treats a delay that is too long as 1 ms; the clamped one
 * fires after 24 days.
 */
export function timerDelay(milliseconds: number): number {
  return Math.min(Math.max(milliseconds, 0), MAX_DELAY);
}
