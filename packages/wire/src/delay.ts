const MAX_DELAY = 0x7fff_ffff;

/**
 * Clamps a timer's delay, in ms. Node treats a delay that is too long as 1 ms; the clamped one
 * fires after 24 days.
 */
export function timerDelay(milliseconds: number): number {
  return Math.min(Math.max(milliseconds, 0), MAX_DELAY);
}
