/**
 * Tracks what is wrong with a member's disk right now. Rules are suspended for a member only while
 * the cause lasts (sim/CHECKS.md, Exceptions).
 */
import type { MemberView } from '../plan/observer.ts';

export class DiskFaults {
  /** Stored bytes are wrong or missing, and no recovery has seen them yet. */
  #isDamaged = false;
  /** True once the member was notified of a failure other than a full disk. */
  #hasFailed = false;
  /** The writes that a full disk has refused, and not accepted since. */
  readonly #refused = new Set<'log' | 'rows'>();

  get current(): MemberView['diskFaults'] {
    if (this.#hasFailed || this.#refused.size > 0) return 'hindered';
    return this.#isDamaged ? 'damaged' : 'none';
  }

  /** Whether the member may stop. A full disk is no reason to. */
  get allowsStop(): boolean {
    return this.#isDamaged || this.#hasFailed;
  }

  damaged(): void {
    this.#isDamaged = true;
  }

  /** Records a failure that the member is notified of. `what` is the write that it will retry. */
  failed(code: string, what?: 'log' | 'rows'): void {
    if (code !== 'NO_SPACE') this.#hasFailed = true;
    else if (what !== undefined) this.#refused.add(what);
  }

  written(what: 'log' | 'rows'): void {
    if (this.#refused.size > 0) this.#refused.delete(what);
  }

  /** Clears all faults: recovery has found all damage, and the new process has seen no failure. */
  recovered(): void {
    this.#isDamaged = false;
    this.#hasFailed = false;
    this.#refused.clear();
  }
}
