/**
 * Selects the waiting commands that share one entry, since an entry with twenty commands costs a
 * cluster little more than an entry with one. No command waits for others to arrive.
 *
 * Invariants: commands are sent in the order of their calls. The commands of a group touch
 * different data (`apart`), so each has the same result as it would alone, and no two versions of
 * the same data get the same index.
 */
import { isBytes, MAX_DEPTH } from '../../../codec/src/index.ts';
import type { Call } from './call.ts';
import type { Fifo } from './fifo.ts';

export interface Batching {
  /** The maximum number of commands in a batch. With 1, every command is sent alone. */
  readonly maxCommands: number;
  /** Approximate limit. A larger command is sent alone. */
  readonly maxBytes: number;
}

/**
 * Takes the calls whose commands go into the next request, if any are waiting. Drops settled calls.
 */
export function nextGroup(waiting: Fifo<Call>, { maxCommands, maxBytes }: Batching): Call[] {
  dropSettled(waiting);
  const first = waiting.shift();
  if (first === undefined) return [];

  const group = [first];
  if (waiting.length === 0 || maxCommands <= 1) return group;
  const firstKeys = keysOf(first);
  if (firstKeys === null) return group;

  const touched = new Set(firstKeys);
  let bytes = sizeOf(first);
  for (dropSettled(waiting); group.length < maxCommands; dropSettled(waiting)) {
    const next = waiting.first();
    if (next === undefined) break;
    const keys = keysOf(next);
    if (keys === null || keys.some((key) => touched.has(key))) break;
    bytes += sizeOf(next);
    if (bytes > maxBytes) break;
    for (const key of keys) touched.add(key);
    group.push(next);
    waiting.shift();
  }
  return group;
}

function dropSettled(waiting: Fifo<Call>): void {
  for (let first = waiting.first(); first?.open === false; first = waiting.first()) waiting.shift();
}

/** The keys of the data that a call touches, or null if the call must be sent alone. */
function keysOf({ ask }: Call): readonly string[] | null {
  if (ask.type !== 'command') return null;
  return typeof ask.apart === 'string' ? [ask.apart] : ask.apart;
}

/**
 * Estimates a command's size. Returns Infinity if it has a cycle or a getter that throws, so that
 * it is sent alone and the codec reports the error.
 */
export function sizeOf({ ask }: Call): number {
  try {
    if (ask.type === 'batch') return roughBytes(ask.commands, 0);
    return ask.type === 'command' ? roughBytes(ask.command, 0) : 0;
  } catch {
    return Infinity;
  }
}

/** Text counts one byte per UTF-16 unit, other simple values eight bytes. */
export function roughBytes(value: unknown, depth = 0): number {
  if (typeof value === 'string') return value.length + 3;
  if (typeof value !== 'object' || value === null) return 8;
  if (depth > MAX_DEPTH) return Infinity;
  if (isBytes(value)) return value.length + 5;
  let bytes = 8;
  for (const part of Array.isArray(value) ? value : Object.values(value)) {
    bytes += roughBytes(part, depth + 1);
    if (bytes === Infinity) break;
  }
  return bytes;
}
