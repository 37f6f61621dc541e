/**
 * Checks the rows that a snapshot leaves out (disk-table.ts) against the entries: the index by hash,
 * and each namespace's number and count. It compares sums of hashes, so it needs no memory. A stray
 * row of a deadline does no harm, and is not looked for.
 */
import { decodeOrThrow, Hash64 } from '../../../codec/src/index.ts';
import type { Row } from '../../../replica/src/index.ts';
import { endOfNumber, textAt } from './row-keys.ts';

const hash = new Hash64();

export class IndexChecker {
  /** What the entries require, less what the other rows hold. */
  #difference = 0;
  /** The namespace whose rows follow. */
  #namespace: { readonly name: string; readonly number: string; count: number } | null = null;

  take(page: readonly Row[]): void {
    for (const { key: row, value } of page) {
      if (row.startsWith('n')) {
        const [number, count] = decodeOrThrow(value) as [string, number];
        this.#add(-1, number, textAt(row, 1), count);
      } else if (row.startsWith('s')) this.#takeOwned(row, value);
    }
  }

  end(): boolean {
    this.#endNamespace();
    return this.#difference === 0;
  }

  #takeOwned(row: string, value: Uint8Array): void {
    const at = endOfNumber(row, 1);
    const number = row.slice(1, at);
    if (at === row.length) {
      this.#endNamespace();
      this.#namespace = { name: decodeOrThrow(value) as string, number, count: 0 };
    }
    // No command reaches the rows of a namespace that is gone.
    if (this.#namespace?.number !== number) return;
    if (row[at] === 'h')
      for (const key of decodeOrThrow(value) as string[]) this.#add(-1, number, key);
    if (row[at] !== 'k') return;
    this.#namespace.count += 1;
    this.#add(1, number, textAt(row, at + 1));
  }

  #endNamespace(): void {
    const { name = '', number = '', count = 0 } = this.#namespace ?? {};
    if (count > 0) this.#add(1, number, name, count);
  }

  #add(sign: 1 | -1, number: string, text: string, count = 0): void {
    const { lo } = hash.reset().text(number).text(text).number(count);
    this.#difference = (this.#difference + sign * lo) | 0;
  }
}
