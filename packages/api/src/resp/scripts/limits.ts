/** The limits of one run of a script. A script that exceeds one of them writes nothing. */

/** This many steps block the member for some tenths of a second. */
export const MAX_STEPS = 5_000_000;
/** A step of a search tries one item of a pattern at one position. These take about as long. */
export const MAX_SEARCH_STEPS = 20_000_000;
export const MAX_MEMORY = 16 * 1024 * 1024;

const SPLIT = 'nothing was changed. Split the work over several calls.';
export const TOO_LONG = `ERR the script exceeded its limit of ${MAX_STEPS} steps: ${SPLIT}`;
export const TOO_LARGE = `ERR the script exceeded its limit of ${MAX_MEMORY} bytes of memory: ${SPLIT}`;
export const REPLY_TOO_LARGE = `ERR a command of the script exceeded the limit of 8 MiB for a reply: ${SPLIT}`;
export const SEARCH_TOO_LONG = `ERR the patterns of the script exceeded their limit of ${MAX_SEARCH_STEPS} steps: nothing was changed. Search or replace in less text per call. If a pattern has .* or .-, use a narrower class such as [^,]*.`;

/** Ends a script, which cannot catch it. The message is the reply. */
export class LimitExceeded extends Error {}

/** Counts the steps of one script. Its searches have a counter and a limit of their own. */
export class Steps {
  used = 0;
  readonly #limit: number;
  readonly #reply: string;

  constructor(limit: number, reply: string) {
    this.#limit = limit;
    this.#reply = reply;
  }

  spend(steps: number): void {
    this.used += steps;
    if (this.used > this.#limit) throw new LimitExceeded(this.#reply);
  }

  /** Reading or writing four bytes counts as a step. */
  scan(bytes: number): void {
    this.spend(bytes >> 2);
  }
}
