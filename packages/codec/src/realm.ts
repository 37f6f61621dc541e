/**
 * Tests of users' values that also hold for those of another realm. Each `vm` context has built-in
 * classes of its own: under Jest, what `structuredClone` or `assert` makes fails every
 * `instanceof`.
 */
/* eslint-disable no-restricted-globals -- the classes are only compared with; nothing is called. */

/** The values of this realm end at `instanceof Object`, and never pay for the tag. */
const isForeign = (value: unknown, tag: string): boolean =>
  typeof value === 'object' &&
  !(value instanceof Object) &&
  Object.prototype.toString.call(value) === tag;

export const isBytes = (value: unknown): value is Uint8Array =>
  value instanceof Uint8Array || isForeign(value, '[object Uint8Array]');

export const isDate = (value: unknown): value is Date =>
  value instanceof Date || isForeign(value, '[object Date]');

export const isError = (value: unknown): value is Error =>
  value instanceof Error || isForeign(value, '[object Error]');

export const isMap = (value: unknown): value is Map<unknown, unknown> =>
  value instanceof Map || isForeign(value, '[object Map]');

export const isPromise = (value: unknown): value is Promise<unknown> =>
  value instanceof Promise || isForeign(value, '[object Promise]');

export const isSet = (value: unknown): value is Set<unknown> =>
  value instanceof Set || isForeign(value, '[object Set]');

/** For each prototype of another realm that was met, the answer of `prototypeOf`. */
const counterparts = new WeakMap<object, object>();

/** Returns the prototype, or this realm's counterpart if it is built into another realm. */
export function prototypeOf(value: object): object | null {
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === Object.prototype || prototype === null || prototype instanceof Object)
    return prototype;
  if (!counterparts.has(prototype)) counterparts.set(prototype, counterpartOf(prototype));
  return counterparts.get(prototype)!;
}

function counterpartOf(prototype: object): object {
  const type: unknown = Object.getOwnPropertyDescriptor(prototype, 'constructor')?.value;
  if (typeof type !== 'function' || type.prototype !== prototype) return prototype;
  // A user's class may have the name of a built-in one.
  if (!/\[native code\]\s*\}$/.test(Function.prototype.toString.call(type))) return prototype;
  const own = (globalThis as Record<string, { prototype?: object } | undefined>)[type.name];
  return own?.prototype ?? prototype;
}

/** Whether the value is an object as `{}` makes it, in any realm. */
export const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && prototypeOf(value) === Object.prototype;
