/**
 * Records what a script has learned about a whole namespace from KEYS, SCAN and DBSIZE, and turns
 * that into guards. A guard names only the keys that the pattern's prefix selects, so a script is
 * not rerun when other keys come and go.
 */
import {
  type KvGuard,
  type KvQuery,
  type KvResult,
  keysGuard,
  MAX_SCAN_LIMIT,
} from '../../../../kv/src/index.ts';

/** Pages of keys that follow each other. */
interface Pages {
  readonly namespace: string;
  readonly prefix: string;
  readonly from: number;
  /** Where the last page ended; 0 at the end of the namespace. */
  cursor: number;
  readonly keys: string[];
}

export class NamespaceReads {
  readonly #recorded = new Set<string>();
  readonly #counts: KvGuard[] = [];
  readonly #pages: Pages[] = [];

  record(query: KvQuery, prefix: string, result: KvResult): void {
    const id = JSON.stringify([query, prefix]);
    if (this.#recorded.has(id)) return;
    this.#recorded.add(id);

    const namespace = query[1];
    if (result.status === 'counted') this.#counts.push([namespace, '', ['count', result.count]]);
    if (query[0] !== 'keys' || result.status !== 'keys') return;
    const from = query[2];
    const last = this.#pages.at(-1);
    const continuesLast =
      last?.namespace === namespace &&
      last.prefix === prefix &&
      last.cursor === from &&
      from !== 0 &&
      last.keys.length + result.keys.length <= MAX_SCAN_LIMIT;
    if (continuesLast) {
      last.cursor = result.cursor;
      last.keys.push(...result.keys);
    } else {
      this.#pages.push({ namespace, prefix, from, cursor: result.cursor, keys: [...result.keys] });
    }
  }

  guards(): KvGuard[] {
    const ofPages = this.#pages.map(({ namespace, prefix, from, cursor, keys }) =>
      keysGuard(namespace, prefix, from, cursor, keys),
    );
    return [...this.#counts, ...ofPages];
  }
}
