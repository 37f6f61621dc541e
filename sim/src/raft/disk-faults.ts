/**
 * What is wrong with a member's disk at this moment. Rules excuse a member only for that, so each
 * excuse ends with its reason (docs/faults-and-rules.md, Exceptions).
 */
import type { MemberView } from '../plan/observer.ts';

export class DiskFaults {
  /** Stored bytes are wrong or missing, and no recovery has seen them yet. */
  #isDamaged = false;
  /** The member has heard of a failure other than a full disk. */
  #hasFailed = false;
  /** What a full disk has refused, and not accepted since. */
  readonly #refused = new Set<'log' | 'rows'>();

  get current(): MemberView['diskFaults'] {
    if (this.#hasFailed || this.#refused.size > 0) return 'hindered';
    return this.#isDamaged ? 'damaged' : 'none';
  }

  /** A full disk is no reason to stop. */
  get excusesStop(): boolean {
    return this.#isDamaged || this.#hasFailed;
  }

  damaged(): void {
    this.#isDamaged = true;
  }

  /** The member hears that an operation has failed. `what`: it will repeat this write. */
  failed(code: string, what?: 'log' | 'rows'): void {
    if (code !== 'NO_SPACE') this.#hasFailed = true;
    else if (what !== undefined) this.#refused.add(what);
  }

  written(what: 'log' | 'rows'): void {
    if (this.#refused.size > 0) this.#refused.delete(what);
  }

  /** Recovery has found all damage, and the new process has heard of no failure. */
  recovered(): void {
    this.#isDamaged = false;
    this.#hasFailed = false;
    this.#refused.clear();
  }
}
