/**
 * Reads the saved rows only to check them (row-check.ts). A slow scan reads a page for each step of
 * the store's verifier. A fast one reads as fast as the disk answers.
 */
import type { FrozenRows } from './frozen-rows.ts';
import type { RowCheck } from './row-check.ts';
import type { StateOnDisk } from './state-on-disk.ts';

export class RowScan {
  readonly isFast: boolean;
  /** Null until the rows have been frozen. */
  #rows: FrozenRows | null = null;
  readonly #disk: StateOnDisk;
  /** The number of the batch that must be saved first. */
  readonly #batch: number;
  #frozenAt = 0;

  /** With `savesFirst`, the scan includes all changes so far. */
  constructor(disk: StateOnDisk, isFast: boolean, savesFirst = false) {
    this.#batch = savesFirst ? disk.batches + 1 : 0;
    this.#disk = disk;
    this.isFast = isFast;
  }

  /** The finished check, or null. */
  get result(): RowCheck | null {
    const check = this.#rows?.check ?? null;
    return check?.hasPassed === null ? null : check;
  }

  /** Freezes the rows, unless that is done. While a write is in progress, call it after that. */
  begin(): void {
    const disk = this.#disk;
    if (disk.batches < this.#batch) {
      if (!disk.isRefused) disk.hurry();
      return;
    }
    // A write that a full disk has refused has changed nothing.
    if (this.#rows !== null || (disk.isWriting && !disk.isRefused)) return;
    this.#rows = disk.freezeForCheck();
    this.#frozenAt = disk.batchedBytes;
    if (this.isFast) this.#readOn(this.#rows);
  }

  #readOn(rows: FrozenRows): void {
    rows.onMore = () => {
      while (this.#disk.saved !== null && rows.next().value);
    };
    rows.onMore();
  }

  step(): void {
    this.begin();
    if (this.#rows !== null && this.#disk.isViewCostly(this.#frozenAt)) this.#readOn(this.#rows);
    else this.#rows?.next();
  }

  end(): void {
    this.#rows?.return();
  }
}
