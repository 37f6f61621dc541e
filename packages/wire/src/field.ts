/**
 * Readers for tuples with fixed positions and untrusted contents. Each returns a value of its type
 * or throws BadField, which `readMessage` converts to a FrameError. Throwing keeps the readers of
 * messages simple.
 */
import { type Decoded, decode, decodeShared } from '../../codec/src/index.ts';
import { type FrameError, frameError } from './validation.ts';

class BadField extends Error {}

/** Stops reading the message, with a reason. */
export function refuse(reason: string): never {
  // The constructor would capture a stack, which costs more than decoding ten messages.
  const error = Object.create(BadField.prototype) as BadField;
  error.message = reason;
  throw error;
}

/**
 * Reads the message in a payload, beginning at `from`, or returns an error. Never throws for
 * invalid bytes, and copies byte strings.
 */
export function readMessage<M>(
  payload: Uint8Array,
  read: (value: unknown) => M,
  from = 0,
): { readonly ok: true; readonly message: M } | FrameError {
  return readDecoded(decode(payload, from), read);
}

/**
 * Like `readMessage`, but byte strings in the message are views of the payload, which must not be
 * written to again.
 */
export function readShared<M>(
  payload: Uint8Array,
  read: (value: unknown) => M,
): { readonly ok: true; readonly message: M } | FrameError {
  return readDecoded(decodeShared(payload), read);
}

function readDecoded<M>(
  decoded: Decoded,
  read: (value: unknown) => M,
): { readonly ok: true; readonly message: M } | FrameError {
  if (!decoded.ok) return frameError('BAD_PAYLOAD', `${decoded.code}: ${decoded.reason}`);
  return tryRead(read, decoded.value);
}

/** Reads a value that is already decoded, or returns an error. */
export function readValue<M>(
  read: () => M,
): { readonly ok: true; readonly message: M } | FrameError {
  return tryRead(read, undefined);
}

function tryRead<M>(
  read: (value: unknown) => M,
  value: unknown,
): { readonly ok: true; readonly message: M } | FrameError {
  try {
    return { ok: true, message: read(value) };
  } catch (thrown) {
    if (thrown instanceof BadField) return frameError('BAD_MESSAGE', thrown.message);
    throw thrown;
  }
}

/** Like readValue, but returns null instead of the error. */
export function readOrNull<M>(read: () => M): M | null {
  const found = readValue(read);
  return found.ok ? found.message : null;
}

/** A tuple with exactly this length. */
export function tuple(value: unknown, length: number, name = 'a value'): readonly unknown[] {
  if (!Array.isArray(value) || value.length !== length) refuse(`${name} is not a ${length}-tuple`);
  return value;
}

export function list(value: unknown, name = 'a value'): readonly unknown[] {
  if (!Array.isArray(value)) refuse(`${name} is not a list`);
  return value;
}

/**
 * @internal Like `map`, which returns another kind of array once V8 has optimised it. All code that
 * reads the result would then be compiled again.
 */
export function each<T>(values: readonly unknown[], read: (value: unknown, at: number) => T): T[] {
  const all = values.slice();
  for (let at = 0; at < all.length; at += 1) all[at] = read(all[at], at);
  return all as T[];
}

/** A safe integer >= `min`. */
export function integer(value: unknown, min: number, name = 'a value'): number {
  if (!Number.isSafeInteger(value) || (value as number) < min) {
    refuse(`${name} is not an integer >= ${min}`);
  }
  return value as number;
}

/** A safe integer >= 0: an index, a term, a round, an offset. */
export function natural(value: unknown, name = 'a value'): number {
  return integer(value, 0, name);
}

/** The id of a member or request: > 0. */
export function identity(value: unknown, name = 'a value'): number {
  return integer(value, 1, name);
}

export function uint32(value: unknown, name = 'a value'): number {
  if (natural(value, name) > 0xffff_ffff) refuse(`${name} exceeds 32 bits`);
  return value as number;
}

export function flag(value: unknown, name = 'a value'): boolean {
  if (typeof value !== 'boolean') refuse(`${name} is not a boolean`);
  return value;
}

export function text(value: unknown, name = 'a value'): string {
  if (typeof value !== 'string') refuse(`${name} is not a text`);
  return value;
}

export function bytes(value: unknown, name = 'a value'): Uint8Array {
  if (!(value instanceof Uint8Array)) refuse(`${name} is not a byte string`);
  return value;
}

/** One of `names`, sent as its position in the list. */
export function choice<T extends string>(value: unknown, names: readonly T[], name = 'a value'): T {
  const chosen = typeof value === 'number' ? names[value] : undefined;
  if (chosen === undefined) refuse(`${name} is not in 0..${names.length - 1}`);
  return chosen;
}
