/** The invariants of the tree that take a walk over all pages. Only the simulator asserts them. */
import { crc32c } from '../../../../codec/src/index.ts';
import { Branch } from './branch.ts';
import { assertInvariant } from './invariant.ts';
import { END, nameOfPage } from './layout.ts';
import { type Held, Leaf } from './leaf.ts';

/** Reads the storage without changing any of its caches. */
export type StoredPages = (name: string) => Uint8Array | undefined;

interface Walked {
  /** All rows in order, as the tree would return them. */
  readonly rows: (readonly [name: string, held: Held])[];
  readonly pages: Set<string>;
  readonly leaves: Set<Leaf>;
}

/** Loads no page into the tree. */
export function auditPages(top: Branch, stored: StoredPages): Walked {
  const walked: Walked = { rows: [], pages: new Set(), leaves: new Set() };

  function walk(parent: Branch, end: string): void {
    const { lows, children, checksums } = parent;
    const height = parent.height - 1;
    assertInvariant(!parent.hasStaleNames, 'the cached names of a branch are current');
    for (const [at, low] of lows.entries()) {
      const [name, high, loaded] = [nameOfPage(height, low), lows[at + 1] ?? end, children[at]];
      const bytes = stored(name);
      walked.pages.add(name);
      if (loaded?.isChanged)
        assertInvariant(parent.isChanged || parent === top, 'a changed page has a changed parent');
      else {
        const isSaved = (one?: Uint8Array): boolean => !!one && (crc32c(one) | 0) === checksums[at];
        const isCurrent = isSaved(bytes) && (!loaded || isSaved(loaded.encode()));
        assertInvariant(isCurrent, 'an unchanged page equals the stored one');
      }
      const page = loaded ?? (height === 0 ? new Leaf(low, bytes) : Branch.decode(height, bytes!));
      assertInvariant(page.low === low && low < high, 'the pages are in order');
      if (page instanceof Branch) walk(page, high);
      else addRows(page, high);
    }
  }

  function addRows(leaf: Leaf, high: string): void {
    walked.leaves.add(leaf);
    for (const row of leaf.rows()) {
      const [name] = row;
      const follows = name > (walked.rows.at(-1)?.[0] ?? '');
      assertInvariant(follows && leaf.low <= name && name < high, 'the rows are in order');
      walked.rows.push(row);
    }
  }

  walk(top, END);
  return walked;
}
