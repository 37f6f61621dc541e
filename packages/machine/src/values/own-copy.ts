/**
 * Copies what a schema has returned. That can include constants, such as the nested parts of a
 * default of zod, and a handler that changes one would change it for every later call.
 */
import { isDate, isMap, isObject, isSet, prototypeOf } from '../../../codec/src/index.ts';

/** A shallow copy of each object in a constant, from before a handler could change it. */
const firstSeen = new WeakMap<object, object>();

/**
 * Instances of classes stay shared, since they cannot be copied. So do lists and plain objects that
 * are frozen throughout, which lets a handler compare them with `===`.
 */
export function ownCopy<T>(value: T): T {
  return isObject(value) ? (copyOf(value, new Map()) as T) : value;
}

/** The objects that two values have in the same place. */
export function sharedParts(one: unknown, other: unknown): object[] {
  const shared: object[] = [];
  const seen = new Set<object>();
  const compare = (left: unknown, right: unknown): void => {
    if (!isObject(left) || !isObject(right)) return;
    if (left === right) shared.push(left);
    else if (!seen.has(left)) {
      seen.add(left);
      const others = partsOf(right);
      for (const [at, part] of partsOf(left).entries()) compare(part, others[at]);
    }
  };
  compare(one, other);
  return shared;
}

/** From now on `ownCopy` copies the constant as it is now, even if it is changed later. */
export function rememberConstant(constant: unknown): void {
  if (!isObject(constant) || firstSeen.has(constant)) return;
  const copy = startCopy(constant);
  if (copy === null) return;
  firstSeen.set(constant, copy);
  finishCopy(copy, constant, (part) => {
    rememberConstant(part);
    return part;
  });
}

function partsOf(value: object): readonly unknown[] {
  const named = namesOf(value).map((name) => Object.getOwnPropertyDescriptor(value, name)!.value);
  if (Array.isArray(value)) return [...value, ...named];
  return isMap(value) || isSet(value) ? [...value.keys(), ...value.values(), ...named] : named;
}

/** The keys of the properties other than elements. */
function namesOf(value: object): readonly PropertyKey[] {
  if (ArrayBuffer.isView(value)) return [];
  if (!Array.isArray(value)) {
    // These two calls are faster than `Reflect.ownKeys`.
    const [names, symbols] = [
      Object.getOwnPropertyNames(value),
      Object.getOwnPropertySymbols(value),
    ];
    return symbols.length === 0 ? names : [...names, ...symbols];
  }
  // Listing the keys makes a string of each index, so it is done only for a list with visible names.
  if (Object.values(value).length === value.length && !value.includes(undefined)) return [];
  const keys = Reflect.ownKeys(value);
  return keys.slice(keys.lastIndexOf('length') + 1);
}

/** `copies` keeps an object that occurs twice, or contains itself, one object. */
function copyOf(value: object, copies: Map<object, object>): object {
  const known = copies.get(value);
  if (known !== undefined) return known;
  const source = firstSeen.get(value) ?? value;
  const copy = startCopy(source);
  if (copy === null) return value;

  copies.set(value, copy);
  let isSame = true;
  finishCopy(copy, source, (part) => {
    const own = copyOf(part, copies);
    isSame &&= own === part;
    return own;
  });
  if (!isSame || !Object.isFrozen(source) || canChangeWhenFrozen(source)) return copy;
  copies.set(value, value);
  return value;
}

const canChangeWhenFrozen = (value: object): boolean =>
  isMap(value) || isSet(value) || isDate(value) || ArrayBuffer.isView(value);

/** Returns null for what cannot be copied. */
function startCopy(value: object): object | null {
  const prototype = prototypeOf(value);
  if (prototype === Object.prototype) return {};
  if (prototype === Array.prototype) return (value as []).slice();
  if (prototype === null) return Object.create(null);

  // The value's own constructor keeps the copy in the realm of the handlers.
  const Type = value.constructor as new (from?: unknown) => object;
  if (prototype === Map.prototype || prototype === Set.prototype) return new Type();
  if (prototype === Date.prototype && isDate(value)) return new Type(value.getTime());
  // The `slice` of a Buffer would not copy.
  const isTyped = ArrayBuffer.isView(value) && prototype !== DataView.prototype;
  return isTyped ? Uint8Array.prototype.slice.call(value) : null;
}

/** Gives `copy` the parts of `source`, each object among them as `replace` returns it. */
function finishCopy(copy: object, source: object, replace: (part: object) => object): void {
  const own = (part: unknown): unknown => (isObject(part) ? replace(part) : part);
  if (Array.isArray(copy)) {
    for (let at = 0; at < copy.length; at += 1)
      if (isObject(copy[at])) copy[at] = replace(copy[at]);
  } else if (isMap(source)) {
    for (const [key, one] of source) (copy as Map<unknown, unknown>).set(own(key), own(one));
  } else if (isSet(source)) {
    for (const one of source) (copy as Set<unknown>).add(own(one));
  }

  for (const name of namesOf(source)) {
    const property = Object.getOwnPropertyDescriptor(source, name)!;
    if (isObject(property.value)) property.value = replace(property.value);
    // Assigning is faster than defining, but would call an inherited setter such as `__proto__`.
    if (property.writable && property.enumerable && property.configurable && !(name in copy))
      (copy as Record<PropertyKey, unknown>)[name] = property.value;
    else Object.defineProperty(copy, name, property);
  }
  if (Object.isFrozen(source)) Object.freeze(copy);
}
