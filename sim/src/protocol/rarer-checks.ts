/**
 * Spaces out a costly check for as long as it finds nothing new. Of n occasions, about 4√n are then
 * used, so the checks cannot make a run quadratic.
 */

const CHECKS_PER_SKIP = 8;

export class RarerChecks {
  #inVain = 0;
  #skipped = 0;

  /** Call it at each occasion. If it returns true, make the check. */
  isDue(): boolean {
    if (this.#skipped++ < Math.floor(this.#inVain / CHECKS_PER_SKIP)) return false;
    this.#skipped = 0;
    this.#inVain += 1;
    return true;
  }

  /** Call it if the check has found something new. */
  reset(): void {
    this.#inVain = 0;
  }
}
