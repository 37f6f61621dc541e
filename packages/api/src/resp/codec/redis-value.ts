/**
 * Converts stored values to bytes for Redis clients: strings and bytes unchanged, numbers in
 * decimal, all other values as JSON.
 */
import type { KvItem, KvValue } from '../../../../kv/src/index.ts';
import { jsonOf } from '../../json-out.ts';

export function bytesOfValue(value: KvValue): Uint8Array {
  if (value instanceof Uint8Array) return value;
  if (typeof value === 'string') return Buffer.from(value);
  return Buffer.from(JSON.stringify(jsonOf(value)));
}

export function bytesOfItem(item: KvItem | null): Uint8Array | null {
  return item === null ? null : bytesOfValue(item.value);
}
