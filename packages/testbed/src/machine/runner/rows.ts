/** Tells what a runner reads of its rows. */
import type { RowView } from '../../../../machine/src/index.ts';

/** Gets a name that is read or the start of a range, and the name that was found there, if any. */
export type OnRead = (name: string, found: string | undefined) => void;

export class WatchedRows implements RowView {
  readonly #rows: RowView;
  readonly #onRead: OnRead;

  constructor(rows: RowView, onRead: OnRead) {
    this.#rows = rows;
    this.#onRead = onRead;
  }

  get(name: string): Uint8Array | undefined {
    const bytes = this.#rows.get(name);
    this.#onRead(name, bytes && name);
    return bytes;
  }

  seek(from: string, before: string, isReverse: boolean): string | undefined {
    const found = this.#rows.seek(from, before, isReverse);
    this.#onRead(from, found);
    return found;
  }
}
