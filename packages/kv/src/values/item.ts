/** Converts an entry to the item that answers and watches contain. */
import type { KvItem } from '../contract/result.ts';
import type { Entry } from '../storage/table.ts';
import { ringOf } from './ring.ts';
import { plainValue } from './value.ts';

/**
 * Keys are in the codec's order, so that they need no sorting when the result is encoded for the
 * session.
 */
export function itemOf(entry: Entry): KvItem {
  const { key, type, revision } = entry;
  const expires = entry.expires === Infinity ? null : entry.expires;
  switch (type) {
    case 'value':
      return { key, value: plainValue(entry), expires, revision };
    case 'ring':
      return { key, type, value: ringOf(entry), expires, revision };
    default:
      return { key, type, value: null, expires, revision };
  }
}
