/**
 * Writes to the disk. If the disk is full, neither the failed write nor any later one has been
 * written. The core keeps waiting for them, so they are issued again, in order and at intervals,
 * until there is free space. Any other failure stops the member (loop.ts), because only NO_SPACE
 * guarantees that nothing was written.
 */
import type { Persist } from '../../core/src/index.ts';
import type { Store } from './contract/ports.ts';

export class Writes {
  readonly #store: Store;
  /** Milliseconds between two attempts on a full disk. */
  readonly #retryInterval: number;
  /** Unfinished writes, by seq. */
  readonly #outstanding: Persist[] = [];
  /** When to retry, on the local clock; Infinity unless the disk is known to be full. */
  #retryAt = Infinity;

  constructor(store: Store, retryInterval: number) {
    this.#store = store;
    this.#retryInterval = retryInterval;
  }

  get dueAt(): number {
    return this.#retryAt;
  }

  issue(write: Persist): void {
    this.#outstanding.push(write);
    // While the disk is full, a later write must not overtake those that wait.
    if (this.#retryAt === Infinity) this.#store.persist(write);
  }

  done(seq: number): void {
    const outstanding = this.#outstanding;
    while (outstanding.length > 0 && outstanding[0]!.seq <= seq) outstanding.shift();
  }

  /**
   * Notes that the disk is full. Writes issued together may each report it; the first report
   * counts.
   */
  failed(at: number): void {
    if (this.#retryAt === Infinity) this.#retryAt = at + this.#retryInterval;
  }

  retry(): void {
    this.#retryAt = Infinity;
    for (const write of this.#outstanding) this.#store.persist(write);
  }
}
