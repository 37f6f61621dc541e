/**
 * Reduces the keys of Bull and BullMQ to their jobs. The events, markers and locks of a queue
 * depend on when its workers wake up, and say nothing about the service.
 */
import type { Row, RowChange } from './changes.ts';

/** A queue with a prefix of its own is recognised by its key `meta`, which `read` looks up. */
export function isBullKey(key: string, read: (key: string) => unknown): boolean {
  const isQueue = ({ index }: RegExpMatchArray): boolean =>
    String(read(`${key.slice(0, index)}:meta`)).includes('opts.maxLenEvents');
  return key.startsWith('bull:') || [...key.matchAll(/:/g)].some(isQueue);
}

function job(row: Row | null): Row | null {
  const { name, data, failedReason = null } = (row?.[''] ?? {}) as Row;
  return name === undefined || data === undefined ? null : { '': { name, data, failedReason } };
}

/** Returns no change for a hash that is not a job. */
export function jobChanges(change: RowChange): RowChange[] {
  const [before, after] = [job(change.before), job(change.after)];
  return before === null && after === null ? [] : [{ ...change, before, after }];
}
