/**
 * Decides which values a state, an input or a result may hold: those that come back equal from
 * their encoding. Any other would make a member that restored a snapshot differ from the rest.
 */
import { isWellFormed } from 'seedraft/codec';

/** Keeps the recursion of every walk far from the limit of the stack, which varies by host. */
export const MAX_DEPTH = 256;
/** cbor-x takes quadratic time for a bigint. */
export const MAX_BIGINT_BYTES = 1024;
const BIGINT_LIMIT = 1n << BigInt(8 * MAX_BIGINT_BYTES);

export const TYPED_ARRAYS = {
  Uint8Array,
  Uint8ClampedArray,
  Int8Array,
  Uint16Array,
  Int16Array,
  Uint32Array,
  Int32Array,
  Float32Array,
  Float64Array,
  BigUint64Array,
  BigInt64Array,
} as const;

const TYPED_PROTOTYPES: ReadonlySet<unknown> = new Set(
  Object.values(TYPED_ARRAYS).map(({ prototype }) => prototype),
);
const BYTE_ORDER_MARK = 0xfeff;

/** A value cannot be stored or sent. */
export class UnstorableError extends TypeError {
  /** Where the value is, as JavaScript would reach it: `state.seats.get(3).guest`. */
  readonly path: string;

  constructor(path: string, reason: string) {
    super(`${path} cannot be stored: ${reason}`);
    this.name = 'UnstorableError';
    this.path = path;
  }
}

/** What an encoder must know of a value. */
export interface Traits {
  hasNegativeZero: boolean;
}

/** The path is collected on the way back, so that valid values cost no strings. */
interface Problem {
  readonly reason: string;
  readonly steps: { readonly owner: object; readonly step: string }[];
}

/** Throws UnstorableError, whose path begins with `root`, unless the value is storable. */
export function assertStorable(value: unknown, root: string): Traits {
  const traits = { hasNegativeZero: false };
  const problem = problemIn(value, 0, traits);
  if (problem === null) return traits;

  const steps = problem.steps.reverse();
  const owners = steps.map(({ owner }) => owner);
  const cycleAt = owners.findIndex((owner, at) => owners.indexOf(owner) < at);
  const shown = cycleAt < 0 ? steps : steps.slice(0, cycleAt);
  const reason = cycleAt < 0 ? problem.reason : 'it contains itself. Refer to it by an id';
  throw new UnstorableError(root + shown.map(({ step }) => step).join(''), reason);
}

const refuse = (reason: string): Problem => ({ reason, steps: [] });

function inside(problem: Problem, owner: object, step: string): Problem {
  problem.steps.push({ owner, step });
  return problem;
}

function problemIn(value: unknown, depth: number, traits: Traits): Problem | null {
  switch (typeof value) {
    case 'string':
      return problemInString(value);
    case 'number':
      if (Object.is(value, -0)) traits.hasNegativeZero = true;
      return null;
    case 'bigint':
      if (-BIGINT_LIMIT < value && value < BIGINT_LIMIT) return null;
      return refuse(`it has more than ${8 * MAX_BIGINT_BYTES} bits`);
    case 'function':
    case 'symbol':
      return refuse(`it is a ${typeof value}. Store a name for it`);
    case 'object':
      if (value === null) return null;
      if (depth >= MAX_DEPTH) return refuse(`it is nested more than ${MAX_DEPTH} levels deep`);
      return problemInObject(value, depth + 1, traits);
    default:
      return null;
  }
}

function problemInString(text: string): Problem | null {
  if (!isWellFormed(text)) {
    return refuse('it holds half of a surrogate pair. Call toWellFormed() on it');
  }
  // cbor-x decodes long strings with a TextDecoder, which drops the mark.
  if (text.charCodeAt(0) === BYTE_ORDER_MARK) {
    return refuse('it begins with a byte order mark. Call trimStart() on it');
  }
  return null;
}

function problemInObject(value: object, depth: number, traits: Traits): Problem | null {
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Object.prototype) return problemInRecord(value, depth, traits);
  if (prototype === Array.prototype) return problemInArray(value as unknown[], depth, traits);
  if (TYPED_PROTOTYPES.has(prototype)) return null;

  if (![Map.prototype, Set.prototype, Date.prototype].includes(prototype as never)) {
    return refuse(describeForeign(value));
  }
  if (Reflect.ownKeys(value).length > 0) return refuse('its own properties would be lost');
  if (value instanceof Map) return problemInMap(value, depth, traits);
  if (value instanceof Set) return problemInSet(value, depth, traits);
  return problemInDate((value as Date).getTime());
}

function problemInDate(time: number): Problem | null {
  if (Number.isNaN(time)) return refuse('it is an invalid Date');
  // CBOR holds seconds as a float, which is too coarse some 100,000 years from now.
  const isExact = Math.round((time / 1000) * 1000) === time;
  return isExact ? null : refuse('it is too far away for milliseconds. Store getTime()');
}

function describeForeign(value: object): string {
  if (Object.getPrototypeOf(value) === null) return 'it has no prototype. Use a Map, or {}';
  // Libraries often ship minified names, but keep the tag.
  const tag = (value as { readonly [Symbol.toStringTag]?: unknown })[Symbol.toStringTag];
  const isTagged = typeof tag === 'string' && !ArrayBuffer.isView(value) && !(tag in globalThis);
  const name = isTagged ? tag : value.constructor?.name || 'a class';
  if (value instanceof Promise) return 'it is a promise. Handlers must be synchronous';
  if (value instanceof Uint8Array) return `it is a ${name}. Use new Uint8Array(value)`;
  return `it is an instance of ${name}, and would lose its class. Use a plain object`;
}

function problemInRecord(record: object, depth: number, traits: Traits): Problem | null {
  for (const key of Reflect.ownKeys(record)) {
    if (typeof key === 'symbol') return refuse('one of its keys is a symbol');
    if (key === '__proto__') return refuse('one of its keys is __proto__. Use a Map');

    const property = Object.getOwnPropertyDescriptor(record, key)!;
    const problem =
      property.enumerable && 'value' in property
        ? (problemInString(key) ?? problemIn(property.value, depth, traits))
        : refuse('it is an accessor or not enumerable. Use a plain property');
    if (problem !== null) return inside(problem, record, propertyStep(key));
  }
  return null;
}

function problemInArray(array: unknown[], depth: number, traits: Traits): Problem | null {
  for (let at = 0; at < array.length; at += 1) {
    const problem =
      array[at] === undefined && !(at in array)
        ? refuse('it is a hole in the array. Use fill(), or a Map')
        : problemIn(array[at], depth, traits);
    if (problem !== null) return inside(problem, array, `[${at}]`);
  }
  const hasProperties = Object.keys(array).length !== array.length;
  return hasProperties ? refuse('its properties beside the elements would be lost') : null;
}

function problemInMap(map: Map<unknown, unknown>, depth: number, traits: Traits): Problem | null {
  let at = 0;
  for (const [key, value] of map) {
    const inKey = problemIn(key, depth, traits);
    if (inKey !== null) return inside(inKey, map, `.keys()[${at}]`);
    const inValue = problemIn(value, depth, traits);
    if (inValue !== null) return inside(inValue, map, entryStep(key, at));
    at += 1;
  }
  return null;
}

function problemInSet(set: Set<unknown>, depth: number, traits: Traits): Problem | null {
  let at = 0;
  for (const value of set) {
    const problem = problemIn(value, depth, traits);
    if (problem !== null) return inside(problem, set, `.values()[${at}]`);
    at += 1;
  }
  return null;
}

export function propertyStep(key: string): string {
  return /^[A-Za-z_$][\w$]*$/.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
}

/** The step to the value of a Map's entry, whose position is `at`. */
export function entryStep(key: unknown, at: number): string {
  if (typeof key === 'object' && key !== null) return `.values()[${at}]`;
  if (typeof key === 'string') return `.get(${JSON.stringify(key)})`;
  return `.get(${String(key)}${typeof key === 'bigint' ? 'n' : ''})`;
}
