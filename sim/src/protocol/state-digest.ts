/** Hashes the state that a member of a protocol reports. */

import {
  type Digest,
  hash64,
  isMap,
  isSet,
  MAX_DEPTH,
  temporalClassOf,
  tryEncode,
} from '../../../packages/codec/src/index.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import { runUserCode } from '../machine/system.ts';
import { clipped, shown } from '../values/show.ts';
import type { ProtocolMember } from './protocol.ts';

/** `bytes` is the size of the state. */
export type StateDigest = Digest & { readonly bytes: number };

/** Throws UserMistake, with the member's `name` and the field, if the state is not plain data. */
export function digestOf(member: Pick<ProtocolMember, 'state'>, name = 'a member'): StateDigest {
  const state = runUserCode('state()', () => member.state());
  const encoded = tryEncodeState(state, []);
  if (encoded.ok) return { ...hash64(encoded.bytes), bytes: encoded.bytes.length };
  throw new UserMistake(
    `what state() returned cannot be hashed, at state()${clipped(pathOfRefused(state, []), 200)} of ${name}: ${encoded.reason}. Return plain data, maps and sets`,
  );
}

const isContainer = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !ArrayBuffer.isView(value);

class TooDeep extends Error {}

function tryEncodeState(
  state: unknown,
  above: readonly object[],
): { ok: true; bytes: Uint8Array } | { ok: false; reason: string } {
  try {
    return tryEncode(flattened(state, [...above]));
  } catch (thrown) {
    if (!(thrown instanceof TooDeep)) throw thrown;
    return { ok: false, reason: `it is cyclic, or nested deeper than ${MAX_DEPTH} levels` };
  }
}

/**
 * Converts maps and sets to arrays in iteration order, and drops undefined values. A sparse array
 * becomes an object keyed by index. `above` lists the containers that enclose the value.
 */
function flattened(value: unknown, above: object[]): unknown {
  if (!isContainer(value)) return value;
  if (above.length > MAX_DEPTH || above.includes(value)) throw new TooDeep();
  const isPlain = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
  // It has no fields, so that all would be equal. The encoder refuses it.
  if (!isPlain && temporalClassOf(value) !== undefined) return value;
  above.push(value);
  const parts = !isPlain && (isMap(value) || isSet(value)) ? [...value] : value;
  const flat =
    Array.isArray(parts) && !parts.includes(undefined)
      ? parts.map((one) => flattened(one, above))
      : flattenedFields(parts as Record<string, unknown>, above);
  above.pop();
  return flat;
}

function flattenedFields(fields: Record<string, unknown>, above: object[]): object {
  const flat: Record<string, unknown> = {};
  for (const key of Object.keys(fields)) {
    const value = flattened(fields[key], above);
    if (value === undefined) continue;
    if (key === '__proto__') Object.defineProperty(flat, key, { value, enumerable: true });
    else flat[key] = value;
  }
  return flat;
}

/** Returns the path to the innermost value that cannot be encoded, such as `.log[2].done`. */
function pathOfRefused(value: unknown, above: readonly object[]): string {
  if (!isContainer(value) || above.length > MAX_DEPTH || above.includes(value)) return '';
  const around = [...above, value];
  const refused = partsOf(value).find(
    ([, part]) => part !== undefined && !tryEncodeState(part, around).ok,
  );
  return refused === undefined ? '' : refused[0] + pathOfRefused(refused[1], around);
}

function partsOf(value: object): (readonly [accessor: string, part: unknown])[] {
  if (isMap(value)) return Array.from(value, ([key, part]) => [`.get(${shown(key, 40)})`, part]);
  return Object.entries(isSet(value) ? [...value] : value).map(([key, part]) => [
    /^\d+$/.test(key) ? `[${key}]` : `.${key}`,
    part,
  ]);
}
