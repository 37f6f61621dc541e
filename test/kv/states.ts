/** Reads, snapshots and restores the state of a KvMachine. */

import { decodeOrThrow, encode } from 'seedraft/codec';
import { KvMachine, put, ring } from '../../packages/kv/src/index.ts';
import { show } from '../../sim/src/properties/kv-model.ts';

export const at = (index: number, time = 0) => ({ index, time, sessionId: 0 });

/** Returns the machine's state as text, in the same format as the reference model's `state()`. */
export function stateOf(machine: KvMachine): string {
  const rows: string[] = [];
  for (const chunk of drain(machine.snapshot()).slice(1)) {
    for (const [namespace, key, bytes, revision, expires, type = 'value'] of chunk as [
      string,
      string,
      Uint8Array,
      number,
      number,
      string?,
    ][]) {
      const seen = type === 'ring' ? machine.query(ring(namespace, key)) : null;
      const value = seen?.status === 'ring' ? seen.ring : decodeOrThrow(bytes);
      rows.push(show({ namespace, key, type, value, revision, expires: expires || null }));
    }
  }
  return show(rows.sort());
}

export function drain(chunks: Iterator<unknown>): unknown[] {
  const all: unknown[] = [];
  for (let next = chunks.next(); !next.done; next = chunks.next()) all.push(next.value);
  return all;
}

/** A machine restored from chunks that went over the wire. */
export function restored(chunks: readonly unknown[]): KvMachine {
  const machine = new KvMachine({ chunkBytes: 1 });
  machine.apply(put('old', 'state', 'must go', { ttl: 1 }), at(1));
  machine.restore(chunks.map((chunk) => decodeOrThrow(encode(chunk))));
  return machine;
}

export const digestText = (m: KvMachine) => JSON.stringify(m.digest());
