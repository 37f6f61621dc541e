/** Reads a range of rows from the disk, page by page, and merges in the writes that it lacks. */
import type { Row, RowRange } from '../contract/rows.ts';
import { RowArea } from './row-area.ts';
import { MACHINE_ROWS } from './row-names.ts';
import type { RowReads } from './row-reads.ts';
import { firstOf, type RowWrites } from './row-writes.ts';

interface AreaSource {
  readonly reads: RowReads;
  /** The newest first. A read may miss these, even if they reach the disk before it completes. */
  readonly writes: readonly RowWrites[];
  isDropped(name: string): boolean;
  onPage(): void;
  onLoaded(area: RowArea): void;
}

export function loadArea(range: RowRange, source: AreaSource): void {
  const area = new RowArea(range);
  const before = MACHINE_ROWS + range.before;
  let next = MACHINE_ROWS + range.from;

  const add = (name: string, row: Row | null): void => {
    next = `${name}\0`;
    if (row === null || source.isDropped(name)) return;
    area.add({ ...row, key: name.slice(MACHINE_ROWS.length) });
  };
  const addWritesBefore = (end: string): void => {
    while (!area.isFull) {
      const pending = firstOf(source.writes, next);
      if (pending === undefined || pending[0] >= end) return;
      add(...pending);
    }
  };

  const take = (page: readonly Row[], isLast: boolean): void => {
    source.onPage();
    for (const row of page) {
      addWritesBefore(`${row.key}\0`);
      if (area.isFull) break;
      if (row.key >= next) add(row.key, row);
    }
    if (isLast) addWritesBefore(before);
    if (isLast || area.isFull) source.onLoaded(area);
    else source.reads.read(0, next, before, take);
  };

  if (range.from >= range.before || area.isFull) source.onLoaded(area);
  else source.reads.read(0, next, before, take);
}
