/** Applies a member's time limit to the user code that the offline tools run. */
import type { Supervisor } from '../../../../replica/src/index.ts';
import { SnapshotError } from '../../snapshot.ts';

export type TimeLimit = Pick<Supervisor, 'timeout' | 'inTime' | 'now' | 'cpuTime'>;

/** Setting a timeout costs more than converting a row, so this many share one. */
const ITEMS_PER_TIMEOUT = 20;

/** Maps items under a time limit. A timeout throws SnapshotError and may leave work half done. */
export function mapInTime<Item, Result>(
  { timeout, inTime }: TimeLimit,
  items: readonly Item[],
  run: (item: Item) => Result,
  describe: (item: Item) => string,
): Result[] {
  const results: Result[] = [];
  for (let from = 0; from < items.length; from += ITEMS_PER_TIMEOUT) {
    let current: Item = items[from]!;
    const isInTime = inTime(() => {
      for (current of items.slice(from, from + ITEMS_PER_TIMEOUT)) results.push(run(current));
    });
    if (!isInTime)
      throw new SnapshotError(`${describe(current)}: it has not returned within ${timeout} ms`);
  }
  return results;
}
