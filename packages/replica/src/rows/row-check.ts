/**
 * Checks the rows of a frozen view against the digest that was saved with them. That digest is a
 * running sum, and a row's checksum covers only the row, so neither notices an old row that the
 * database has brought back.
 */
import type { SavedState } from '../contract/ports.ts';
import type { MachineOnDisk, Row } from '../contract/rows.ts';
import { HEADER, type Piece } from '../contract/snapshot-stream.ts';
import { SnapshotDigest } from './snapshot-digest.ts';

export class RowCheck {
  /** Null until all rows have been read. */
  hasPassed: boolean | null = null;
  /** See `ComputedDigest`. */
  firstChunk: unknown;
  /** Whether it has deleted a row from the present state, which may pass once that is saved. */
  hasDeletedStrays = false;
  /** Null unless the rows that snapshots leave out are checked too. */
  readonly indexes: ReturnType<Required<MachineOnDisk>['indexChecker']> | null;
  readonly #machine: MachineOnDisk;
  readonly #saved: SavedState;
  readonly #isThorough: boolean;
  readonly #digest: SnapshotDigest;
  readonly #onFailed: () => void;

  /** With `isThorough`, it also checks the indexes, and deletes stray rows. */
  constructor(
    machine: MachineOnDisk,
    saved: SavedState,
    isThorough: boolean,
    onFailed: () => void,
  ) {
    this.#machine = machine;
    this.#saved = saved;
    this.#isThorough = isThorough;
    this.#onFailed = onFailed;
    this.indexes = (isThorough && machine.indexChecker?.()) || null;
    this.#digest = new SnapshotDigest(machine.digester!());
    this.take({ kind: HEADER, value: [saved.level, saved.clusterTime] });
  }

  takeRows(page: readonly Row[]): void {
    if (!this.#isThorough) return;
    this.indexes?.take(page);
    for (const { key } of page) if (this.#machine.deleteStray?.(key)) this.hasDeletedStrays = true;
  }

  take(piece: Piece): void {
    this.#digest.take(piece);
  }

  end(): void {
    const { digest, firstChunk } = this.#digest.end();
    const { hi, lo } = this.#saved.digest;
    const isEqual = digest.hi === hi && digest.lo === lo && firstChunk === undefined;
    this.firstChunk = firstChunk;
    this.hasPassed = isEqual && this.indexes?.end() !== false;
    if (!this.hasPassed) this.#onFailed();
  }
}
