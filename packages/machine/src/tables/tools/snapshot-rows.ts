/**
 * A view of a snapshot that may not fit in memory. Only one chunk is held at a time, so the view
 * suits forward scans: going back to an earlier chunk rereads the snapshot from the start.
 */
import { firstFrom } from '../../../../basics/src/index.ts';
import type { Head } from '../rows/applied-rows.ts';
import { ownerOf, type RowView } from '../rows/layout.ts';
import { headIn, rowsInChunk } from '../rows/snapshot.ts';

export class SnapshotRows implements RowView {
  readonly head: Head;
  readonly #open: () => Iterator<unknown>;
  /** The catalog, the fields and the row counts stay in memory, since they are read constantly. */
  readonly #unowned = new Map<string, Uint8Array>();
  #chunks!: Iterator<unknown>;
  #chunk = new Map<string, Uint8Array>();
  #names: readonly string[] = [];
  /** The last name before this chunk. */
  #passed = '';

  /** Each call of `open` begins with the first chunk. */
  constructor(open: () => Iterator<unknown>) {
    this.#open = open;
    this.head = this.rewind();
    while (this.#advance()) {
      for (const [name, value] of this.#chunk) {
        if (ownerOf(name) !== '') return;
        this.#unowned.set(name, value);
      }
    }
  }

  get(name: string): Uint8Array | undefined {
    if (ownerOf(name) === '') return this.#unowned.get(name);
    this.#reach(name);
    return this.#chunk.get(name);
  }

  seek(from: string, before: string, isReverse: boolean): string | undefined {
    if (isReverse) throw new TypeError('a snapshot is read forwards');
    this.#reach(from);
    const names = this.#names;
    const name = names[firstFrom(names.length, (at) => names[at]! < from)];
    return name !== undefined && name < before ? name : undefined;
  }

  /** Moves to the chunk with the first name that is not less than this one. */
  #reach(name: string): void {
    if (name <= this.#passed) this.rewind();
    while ((this.#names.at(-1) ?? '') < name && this.#advance());
  }

  rewind(): Head {
    this.#chunks = this.#open();
    [this.#chunk, this.#names, this.#passed] = [new Map(), [], ''];
    return headIn(this.#chunks.next().value);
  }

  #advance(): boolean {
    const next = this.#chunks.next();
    if (next.done) return false;
    this.#passed = this.#names.at(-1) ?? '';
    this.#chunk = new Map(rowsInChunk(next.value));
    this.#names = [...this.#chunk.keys()];
    return true;
  }
}
