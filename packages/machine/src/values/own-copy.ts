/**
 * Copies what a schema has returned. That can include constants, such as the nested parts of a
 * default of zod, and a handler that changes one would change it for every later call.
 */
import { isDate, isMap, isSet, prototypeOf } from 'seedraft/codec';

type Bag = Record<string, unknown>;

/**
 * Instances of classes stay shared, since they cannot be copied. So do lists and plain objects that
 * are frozen throughout, which lets a handler compare them with `===`.
 */
export function ownCopy<T>(value: T): T {
  return typeof value === 'object' && value !== null ? (copyOf(value, new Map()) as T) : value;
}

/** Whether two values have, in the same place, the same object that `ownCopy` would replace. */
export function sharesChangeable(one: unknown, other: unknown, seen = new Set<object>()): boolean {
  if (typeof one !== 'object' || typeof other !== 'object' || !one || !other) return false;
  if (one === other) return ownCopy(one) !== one;
  if (seen.has(one)) return false;
  seen.add(one);
  const others = partsOf(other);
  return partsOf(one).some((part, at) => sharesChangeable(part, others[at], seen));
}

function partsOf(value: object): readonly unknown[] {
  if (Array.isArray(value)) return value;
  if (isMap(value) || isSet(value)) return [...value.keys(), ...value.values()];
  return ArrayBuffer.isView(value) ? [] : Object.values(value);
}

/** `copies` keeps an object that occurs twice, or contains itself, one object. */
function copyOf(value: unknown, copies: Map<object, object>): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const known = copies.get(value);
  if (known !== undefined) return known;

  const prototype = prototypeOf(value);
  if (prototype === Object.prototype) return withCopies(value, { ...value }, copies);
  if (prototype === Array.prototype) return withCopies(value, (value as []).slice(), copies);
  if (prototype === null)
    return withCopies(value, Object.assign(Object.create(null), value), copies);

  const copy = emptyOrWhole(value, prototype);
  copies.set(value, copy);
  if (prototype === Map.prototype) {
    for (const [key, one] of value as Map<unknown, unknown>)
      (copy as Map<unknown, unknown>).set(copyOf(key, copies), copyOf(one, copies));
  } else if (prototype === Set.prototype) {
    for (const one of value as Set<unknown>) (copy as Set<unknown>).add(copyOf(one, copies));
  }
  return copy;
}

/** The value's own constructor keeps the copy in the realm of the handlers. */
function emptyOrWhole(value: object, prototype: object): object {
  const Type = value.constructor as new (from?: unknown) => object;
  if (prototype === Map.prototype || prototype === Set.prototype) return new Type();
  if (prototype === Date.prototype && isDate(value)) return new Type(value.getTime());
  // The `slice` of a Buffer would not copy.
  const isTyped = ArrayBuffer.isView(value) && prototype !== DataView.prototype;
  return isTyped ? Uint8Array.prototype.slice.call(value) : value;
}

function withCopies(original: object, shallow: object, copies: Map<object, object>): object {
  const copy = shallow as Bag;
  copies.set(original, copy);
  let isSame = true;
  const keys = Array.isArray(shallow) ? null : Object.keys(shallow);
  const { length } = keys ?? (shallow as unknown[]);
  for (let at = 0; at < length; at += 1) {
    const key = keys === null ? at : keys[at]!;
    const part = copy[key];
    if (typeof part !== 'object' || part === null) continue;
    copy[key] = copyOf(part, copies);
    isSame &&= copy[key] === part;
  }
  if (!Object.isFrozen(original)) return copy;
  if (!isSame) return Object.freeze(copy);
  copies.set(original, original);
  return original;
}
