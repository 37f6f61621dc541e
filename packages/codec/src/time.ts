/**
 * Times as people write them, `250us` or `1.5h`: the one grammar of flags, settings and scenarios.
 */

/** By unit, from the smallest on. */
export const MICROS: Readonly<Record<string, number>> = {
  us: 1,
  ms: 1_000,
  s: 1_000_000,
  m: 60_000_000,
  h: 3_600_000_000,
  d: 86_400_000_000,
};

export const TIME_FORM = /^(\d+(?:\.\d+)?)(us|ms|s|m|h|d)$/;

/** Microseconds; null when the text is no time with its unit, or of centuries. */
export function microsOf(text: string): number | null {
  const [, count, unit] = TIME_FORM.exec(text) ?? [];
  const micros = Math.round(Number(count) * (MICROS[unit ?? ''] ?? 0));
  return Number.isSafeInteger(micros) ? micros : null;
}
