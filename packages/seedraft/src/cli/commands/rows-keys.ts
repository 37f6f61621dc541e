/** Reads one namespace of the key-value store from the chunks of a state, for `rows export`. */
import { decodeOrThrow } from '../../../../codec/src/index.ts';
import { keysInChunk } from '../../../../kv/src/index.ts';
import { SnapshotError, toJson } from '../../../../machine/src/index.ts';

const MAX_NAMED = 20;

export class KeyReader {
  /** The keys of rings, HyperLogLogs and Bloom filters, which `rows import` could not recreate. */
  readonly leftOut: string[] = [];
  readonly #namespace: string;
  readonly #clusterTime: number;
  readonly #namespaces = new Set<string>();

  constructor(namespace: string, clusterTime: number) {
    this.#namespace = namespace;
    this.#clusterTime = clusterTime;
  }

  /**
   * Returns an output line for each of the namespace's keys in a chunk, with its remaining `ttl`.
   */
  take(chunk: unknown): object[] {
    return keysInChunk(chunk).flatMap(({ namespace, key, bytes, expires, type }) => {
      this.#namespaces.add(namespace);
      if (namespace !== this.#namespace) return [];
      if (type !== 'value') {
        this.leftOut.push(key);
        return [];
      }
      const ttl = expires > 0 && { ttl: Math.max(1, Math.ceil(expires - this.#clusterTime)) };
      return { key, value: toJson(decodeOrThrow(bytes)), ...ttl };
    });
  }

  end(): void {
    if (this.#namespaces.has(this.#namespace)) return;
    const known = [...this.#namespaces].sort();
    const others = known.length > 0 ? `; it has ${known.slice(0, MAX_NAMED).join(', ')}` : '';
    throw new SnapshotError(
      `the state has no tables, and no namespace ${this.#namespace}${others}`,
    );
  }
}
