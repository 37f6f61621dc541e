const LONGEST = 0x7fff_ffff;

/**
 * The delay for a timer, in ms. Node treats a delay that is too long as 1 ms; the limited one fires
 * early, after 24 days.
 */
export function timerDelay(milliseconds: number): number {
  return Math.min(Math.max(milliseconds, 0), LONGEST);
}
