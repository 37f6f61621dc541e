/**
 * Type checks that also work for values from another realm. Each `vm` context has its own built-in
 * classes: under Jest, for example, objects from `structuredClone` or `assert` fail `instanceof`.
 */
// biome-ignore-all lint/style/noRestrictedGlobals: the classes are compared, never called.

/** Values from this realm are ruled out by `instanceof Object`, and skip the slower tag check. */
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

/** The class of a value of `Temporal`, such as `Temporal.Instant`, and otherwise undefined. */
export function temporalClassOf(value: object): string | undefined {
  const tag = (value as { readonly [Symbol.toStringTag]?: unknown })[Symbol.toStringTag];
  return typeof tag === 'string' && tag.startsWith('Temporal.') ? tag : undefined;
}

/** Caches the result of `prototypeOf` for each prototype from another realm. */
const counterparts = new WeakMap<object, object>();

/**
 * Returns the value's prototype, mapping a built-in of another realm to this realm's equivalent.
 */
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
  const own = (globalThis as unknown as Record<string, { prototype?: object } | undefined>)[
    type.name
  ];
  return own?.prototype ?? prototype;
}

/** Whether the value is a plain object, from any realm. */
export const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && prototypeOf(value) === Object.prototype;
