/**
 * Decides which values a state, an input or a result may hold: those that come back equal from
 * their encoding. Any other would make a member that restored a snapshot differ from the rest.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  isBytes,
  isMap,
  isPromise,
  isSet,
  isWellFormed,
  prototypeOf,
  temporalClassOf,
} from '../../../codec/src/index.ts';
import {
  MAX_BIGINT_BYTES,
  MAX_DEPTH,
  MAX_IMPORT_DEPTH,
  propertyStep,
  TYPED_ARRAYS,
  temporalAdvice,
} from './kinds.ts';

/** Leaves room for the levels that a state or a result puts around an input. */
const MAX_INPUT_DEPTH = 256;
const BIGINT_LIMIT = 1n << BigInt(8 * MAX_BIGINT_BYTES);

const TYPED_PROTOTYPES: ReadonlySet<unknown> = new Set(
  Object.values(TYPED_ARRAYS).map(({ prototype }) => prototype),
);
const MAX_SHOWN_PATH = 200;
const BYTE_ORDER_MARK = 0xfeff;

/** A value cannot be stored or sent. */
export class UnstorableError extends TypeError {
  /** Where the value is, as JavaScript would reach it: `state.seats.get(3).guest`. */
  readonly path: string;

  constructor(path: string, reason: string) {
    const shown = path.length > MAX_SHOWN_PATH ? `${path.slice(0, MAX_SHOWN_PATH)}...` : path;
    super(`${shown} cannot be stored: ${reason}`);
    this.name = 'UnstorableError';
    this.path = path;
  }
}

/** What an encoder must know of a value. */
export interface Traits {
  readonly hasNegativeZero: boolean;
  /** It holds a string or a key for which `needsEscape` or `needsEscapeAsKey` is true. */
  readonly needsEscapes: boolean;
  /** Whether the value holds an object of another realm, which cbor-x would not recognise. */
  readonly needsCopy: boolean;
  /** The objects that it holds more than once. */
  readonly shared: ReadonlySet<object>;
  readonly typedArrays: readonly ArrayBufferView[];
  /** The number of its values and of the units of its strings and typed arrays. */
  readonly length: number;
  /** The same if each reference to an object were a copy of it. This can be exponential. */
  readonly expandedLength: number;
}

/** UTF-8 has no half of a surrogate pair, and decoders drop a leading byte order mark. */
export function needsEscape(text: string): boolean {
  return text.charCodeAt(0) === BYTE_ORDER_MARK || !isWellFormed(text);
}

/** cbor-x renames the key `__proto__`. */
export const needsEscapeAsKey = (key: string): boolean => key === '__proto__' || needsEscape(key);

/** The path is collected on the way back, so that valid values cost no strings. */
interface Problem {
  readonly reason: string;
  readonly steps: string[];
}

/**
 * Checks that the value is storable, or throws UnstorableError. The path in the error begins with
 * `shownRoot()` or `root`. The rules for inputs apply unless `root` is `state`, `result`, `details`
 * or `rows`.
 */
export function assertStorable(value: unknown, root: string, shownRoot?: () => string): Traits {
  const walk = new Walk(root);
  const problem = walk.problemIn(value, 0);
  if (problem === null) return walk;
  throw new UnstorableError(
    (shownRoot?.() ?? root) + problem.steps.reverse().join(''),
    problem.reason,
  );
}

const refuse = (reason: string): Problem => ({ reason, steps: [] });

function inside(problem: Problem, step: string): Problem {
  problem.steps.push(step);
  return problem;
}

/** An object's levels and its expanded length are kept in one number, which costs no allocation. */
const LEVELS = 1024;
const MAX_EXPANDED_LENGTH = 2 ** 40;
const BEING_VISITED = -1;
/** Stays empty. */
const NONE = new Set<object>();

/** Visits each object once. */
class Walk implements Traits {
  hasNegativeZero = false;
  needsEscapes = false;
  needsCopy = false;
  shared = NONE;
  readonly typedArrays: ArrayBufferView[] = [];
  length = 0;
  /** What repeated references add to the length. */
  #repeated = 0;
  readonly #maxDepth: number;
  readonly #isState: boolean;
  /** Made at the first object, since many inputs and results have none. */
  #visited: Map<object, number> | null = null;
  /** The deepest level below the object being visited. */
  #deepest = 0;

  constructor(root: string) {
    this.#isState = root === 'state';
    if (this.#isState || root === 'result' || root === 'details') this.#maxDepth = MAX_DEPTH;
    else this.#maxDepth = root === 'rows' ? MAX_IMPORT_DEPTH : MAX_INPUT_DEPTH;
  }

  get expandedLength(): number {
    return this.length + this.#repeated;
  }

  problemIn(value: unknown, depth: number): Problem | null {
    this.length += 1;
    switch (typeof value) {
      case 'string':
        this.length += value.length;
        this.needsEscapes ||= needsEscape(value);
        return null;
      case 'number':
        if (Object.is(value, -0)) this.hasNegativeZero = true;
        return null;
      case 'bigint':
        if (-BIGINT_LIMIT < value && value < BIGINT_LIMIT) return null;
        return refuse(`it has more than ${8 * MAX_BIGINT_BYTES} bits`);
      case 'function':
      case 'symbol':
        return refuse(`it is a ${typeof value}. Store a name for it`);
      case 'object':
        return value === null ? null : this.#visit(value, depth);
      default:
        return null;
    }
  }

  #visit(object: object, depth: number): Problem | null {
    this.#visited ??= new Map();
    const known = this.#visited.get(object);
    if (known === BEING_VISITED) return refuse('it contains itself. Refer to it by an id');
    const reached = depth + (known === undefined ? 1 : known % LEVELS);
    if (reached > this.#maxDepth) {
      return refuse(`it is nested more than ${this.#maxDepth} levels deep`);
    }
    const deepest = Math.max(this.#deepest, reached);
    if (known !== undefined) {
      if (this.shared === NONE) this.shared = new Set();
      this.shared.add(object);
      this.#repeated += Math.floor(known / LEVELS);
      this.#deepest = deepest;
      return null;
    }

    const before = this.length + this.#repeated;
    this.#visited.set(object, BEING_VISITED);
    this.#deepest = reached;
    const problem = this.#problemInObject(object, reached);
    const expanded = Math.min(this.length + this.#repeated - before, MAX_EXPANDED_LENGTH);
    this.#visited.set(object, expanded * LEVELS + this.#deepest - depth);
    this.#deepest = Math.max(this.#deepest, deepest);
    return problem;
  }

  #problemInObject(value: object, depth: number): Problem | null {
    const own: unknown = Object.getPrototypeOf(value);
    const prototype =
      own === Object.prototype || own === Array.prototype ? own : prototypeOf(value);
    if (prototype !== own) this.needsCopy = true;
    if (prototype === Object.prototype) return this.#problemInRecord(value, depth);
    if (prototype === Array.prototype) return this.#problemInArray(value as unknown[], depth);
    if (TYPED_PROTOTYPES.has(prototype)) return this.#problemInTypedArray(value as Uint8Array);

    if (![Map.prototype, Set.prototype, Date.prototype].includes(prototype as never)) {
      return refuse(describeForeign(value));
    }
    if (Reflect.ownKeys(value).length > 0) return refuse('its own properties would be lost');
    if (isMap(value)) return this.#problemInMap(value, depth);
    if (isSet(value)) return this.#problemInSet(value, depth);
    return problemInDate((value as Date).getTime());
  }

  #problemInTypedArray(array: Uint8Array): Problem | null {
    this.length += array.byteLength;
    if (!this.#isState) return null;
    this.typedArrays.push(array);
    // `Object.keys` would make a string of each index.
    const hasProperties = !isDeepStrictEqual(array, array.subarray());
    return hasProperties ? refuse('its properties beside the elements would be lost') : null;
  }

  #problemInRecord(record: object, depth: number): Problem | null {
    // `Reflect.ownKeys` takes twice as long as asking for names and symbols apart.
    for (const key of Object.getOwnPropertyNames(record)) {
      this.length += key.length;
      this.needsEscapes ||= needsEscapeAsKey(key);

      const property = Object.getOwnPropertyDescriptor(record, key)!;
      const problem =
        property.enumerable && 'value' in property
          ? this.problemIn(property.value, depth)
          : refuse('it is an accessor or not enumerable. Use a plain property');
      if (problem !== null) return inside(problem, propertyStep(key));
    }
    const hasSymbols = Object.getOwnPropertySymbols(record).length > 0;
    return hasSymbols ? refuse('one of its keys is a symbol') : null;
  }

  #problemInArray(array: unknown[], depth: number): Problem | null {
    for (let at = 0; at < array.length; at += 1) {
      const problem =
        array[at] === undefined && !(at in array)
          ? refuse('it is a hole in the array. Use fill(), or a Map')
          : this.problemIn(array[at], depth);
      if (problem !== null) return inside(problem, `[${at}]`);
    }
    const hasProperties = Object.keys(array).length !== array.length;
    return hasProperties ? refuse('its properties beside the elements would be lost') : null;
  }

  #problemInMap(map: Map<unknown, unknown>, depth: number): Problem | null {
    let at = 0;
    for (const [key, value] of map) {
      const inKey = this.problemIn(key, depth);
      if (inKey !== null) return inside(inKey, `.keys()[${at}]`);
      const inValue = this.problemIn(value, depth);
      if (inValue !== null) return inside(inValue, entryStep(key, at));
      at += 1;
    }
    return null;
  }

  #problemInSet(set: Set<unknown>, depth: number): Problem | null {
    let at = 0;
    for (const value of set) {
      const problem = this.problemIn(value, depth);
      if (problem !== null) return inside(problem, `.values()[${at}]`);
      at += 1;
    }
    return null;
  }
}

function problemInDate(time: number): Problem | null {
  if (Number.isNaN(time)) return refuse('it is an invalid Date');
  // CBOR holds seconds as a float, which is too coarse some 100,000 years from now.
  const isExact = Math.round((time / 1000) * 1000) === time;
  return isExact ? null : refuse('it is too far away for milliseconds. Store getTime()');
}

function describeForeign(value: object): string {
  if (Object.getPrototypeOf(value) === null) return 'it has no prototype. Use a Map, or {}';
  const temporal = temporalClassOf(value);
  if (temporal !== undefined) return temporalAdvice(temporal);
  // Libraries often ship minified names, but keep the tag.
  const tag = (value as { readonly [Symbol.toStringTag]?: unknown })[Symbol.toStringTag];
  const isTagged = typeof tag === 'string' && !ArrayBuffer.isView(value) && !(tag in globalThis);
  const name = isTagged ? tag : value.constructor?.name || 'a class';
  if (isPromise(value)) return 'it is a promise. Handlers must be synchronous';
  // Members and clients of 0.10.0 would decode it as another value.
  if (name === 'Float16Array') return 'it is a Float16Array. Use Float32Array.from(value)';
  if (isTagged && name.includes('Iterator')) return 'it is an iterator. Use Array.from(value)';
  if (isBytes(value)) return `it is a ${name}. Use new Uint8Array(value)`;
  return `it is an instance of ${name}, and would lose its class. Use a plain object`;
}

/** The step to the value of a Map's entry, whose position is `at`. */
function entryStep(key: unknown, at: number): string {
  if (typeof key === 'object' && key !== null) return `.values()[${at}]`;
  if (typeof key === 'string') return `.get(${JSON.stringify(key)})`;
  return `.get(${String(key)}${typeof key === 'bigint' ? 'n' : ''})`;
}
