/**
 * Limits log lines about events that anyone with access to a port can cause, so that they cannot
 * fill the disk. A few lines of each kind are written per period, and the next one states how many
 * were left out. Metrics count all events.
 */
const WINDOW_MS = 10_000;
const PER_WINDOW = 10;

interface Window {
  begins: number;
  written: number;
  withheld: number;
}

export class LogThrottle {
  readonly #windows = new Map<string, Window>();

  /**
   * Returns null if the line must be suppressed, and otherwise the number of lines of this kind
   * that were suppressed before it. `kind` must come from a small set, and `now` is in ms.
   */
  admit(kind: string, now: number, perWindow = PER_WINDOW): number | null {
    const window = this.#windows.get(kind);
    if (window === undefined || now - window.begins >= WINDOW_MS) {
      this.#windows.set(kind, { begins: now, written: 1, withheld: 0 });
      return window?.withheld ?? 0;
    }
    if (window.written === perWindow) {
      window.withheld += 1;
      return null;
    }
    window.written += 1;
    return 0;
  }
}
