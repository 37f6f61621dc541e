/** Reads the rows of a table on disk (disk-table.ts), so that an audit can compare its indexes. */
import { decodeOrThrow } from '../../../codec/src/index.ts';
import type { Row } from '../../../replica/src/index.ts';
import { decodeEntry, type StoredEntry } from './disk-entry.ts';
import { endOfNumber, textAt } from './row-keys.ts';

interface StoredNamespace {
  name: string;
  readonly entries: Map<string, StoredEntry>;
  /** The keys in its index by hash. */
  readonly hashed: string[];
}

/** Returns the namespaces by their encoded numbers. */
export function namespacesIn(rows: ReadonlyMap<string, Row>): Map<string, StoredNamespace> {
  const all = new Map<string, StoredNamespace>();
  for (const [row, { value, content }] of rows) {
    if (!row.startsWith('s')) continue;
    const end = endOfNumber(row, 1);
    const number = row.slice(1, end);
    if (!all.has(number)) all.set(number, { name: '', entries: new Map(), hashed: [] });
    const namespace = all.get(number)!;
    if (end === row.length) namespace.name = decodeOrThrow(value) as string;
    else if (row[end] === 'h') namespace.hashed.push(...(decodeOrThrow(value) as string[]));
    else if (row[end] === 'k')
      namespace.entries.set(textAt(row, end + 1), decodeEntry(value, content));
  }
  return all;
}
