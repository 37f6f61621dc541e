/**
 * JSON forms of storable values, for the command line, HTTP, browsers and histories. A value that
 * JSON lacks is an object with one key that begins with `$`: `{"$date":
 * "2030-01-01T00:00:00.000Z"}`.
 */
import { isBytes, isDate, isMap, isSet, temporalClassOf } from '../../../codec/src/index.ts';
import {
  MAX_BIGINT_BYTES,
  MAX_DEPTH,
  propertyStep,
  TYPED_ARRAYS,
  temporalAdvice,
} from './kinds.ts';

export type Json = null | boolean | number | string | readonly Json[] | { [key: string]: Json };

/** The value must be storable. One of `Temporal`, which would become `{}`, throws TypeError. */
export function toJson(value: unknown): Json {
  if (value === undefined) return { $undefined: true };
  if (typeof value === 'bigint') return { $bigint: String(value) };
  if (Object.is(value, -0)) return { $number: '-0' };
  if (typeof value === 'number' && !Number.isFinite(value)) return { $number: String(value) };
  if (typeof value !== 'object' || value === null) return value as Json;

  if (Array.isArray(value)) return value.map(toJson);
  if (isDate(value)) return { $date: value.toISOString() };
  if (isMap(value)) return { $map: Array.from(value, toJson) };
  if (isSet(value)) return { $set: Array.from(value, toJson) };
  if (isBytes(value)) return { $bytes: toBase64(value) };
  if (ArrayBuffer.isView(value)) {
    return { [`$${value.constructor.name}`]: Array.from(value as Int8Array, toJson) };
  }

  const temporal = temporalClassOf(value);
  if (temporal !== undefined)
    throw new TypeError(`a value cannot be sent: ${temporalAdvice(temporal)}`);
  const record = mapValues(value, toJson);
  return tagOf(record) === null ? record : { $object: record };
}

/**
 * Decodes seedraft's JSON encoding. A malformed or inexact form throws TypeError, with its path
 * from `root`.
 */
export function fromJson(json: unknown, root: string, depth = 0): unknown {
  if (typeof json !== 'object' || json === null) return json;
  // An entry of a Map takes three levels.
  if (depth > 3 * MAX_DEPTH) throw new TypeError(`the JSON is nested too deeply`);
  if (Array.isArray(json)) return json.map((one, at) => fromJson(one, `${root}[${at}]`, depth + 1));

  const tag = tagOf(json);
  if (tag === null) return recordFrom(json, root, depth);
  const content: unknown = Object.values(json)[0];
  if (tag === '$object' && isRecord(content)) return recordFrom(content, root, depth);

  const form = FORMS.get(tag);
  if (form === undefined) {
    throw new TypeError(`${root}: ${tag} is no JSON form. For a key, write {"$object": {...}}`);
  }
  const value = form.read(fromJson(content, `${root}.${tag}`, depth + 1));
  if (value instanceof Inexact) throw new TypeError(`${root}: ${value.reason}`);
  if (value === MALFORMED) throw new TypeError(`${root}: write {"${tag}": ${form.example}}`);
  return value;
}

/**
 * This uses a loop because `mapValues` adds stack frames at each level of nesting. With those
 * frames, deep JSON could overflow the stack before `fromJson` rejects it as too deep.
 */
function recordFrom(json: object, root: string, depth: number): object {
  const copy: Record<string, unknown> = { ...json };
  const keys = Object.keys(copy);
  for (let at = 0; at < keys.length; at += 1) {
    const key = keys[at]!;
    copy[key] = fromJson(copy[key], root + propertyStep(key), depth + 1);
  }
  return copy;
}

/** The copy has each key as its own first, so `__proto__` is assigned like any other. */
function mapValues<T>(record: object, map: (value: unknown, key: string) => T): Record<string, T> {
  const copy: Record<string, T> = { ...record };
  for (const key of Object.keys(copy)) copy[key] = map(copy[key], key);
  return copy;
}

function tagOf(record: object): string | null {
  const keys = Object.keys(record);
  return keys.length === 1 && keys[0]!.startsWith('$') ? keys[0]! : null;
}

function isRecord(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

const MALFORMED = Symbol('malformed');

/** A well-formed content that the value would not keep as it was written. */
class Inexact {
  readonly reason: string;

  constructor(reason: string) {
    this.reason = reason;
  }
}

interface Form {
  readonly example: string;
  readonly read: (content: unknown) => unknown;
}

function fromText(example: string, pattern: RegExp, read: (text: string) => unknown): Form {
  return {
    example: `"${example}"`,
    read: (text) => (typeof text === 'string' && pattern.test(text) ? read(text) : MALFORMED),
  };
}

function fromList(example: string, read: (list: unknown[]) => unknown): Form {
  return { example, read: (list) => (Array.isArray(list) ? read(list) : MALFORMED) };
}

function readDate(text: string): unknown {
  const date = new Date(text);
  if (Number.isNaN(date.getTime())) return MALFORMED;
  // `Date` carries surplus days over into the next month.
  const [day = ''] = text.split('T');
  if (new Date(day).getUTCDate() !== Number(day.slice(-2))) {
    return new Inexact(`${day} is not a day of the calendar`);
  }
  const isFiner = /\.\d{3}0*[1-9]/.test(text);
  return isFiner ? new Inexact('a date holds whole milliseconds: write 3 decimals at most') : date;
}

/** Browsers have no `Buffer`. */
function toBase64(bytes: Uint8Array): string {
  let text = '';
  for (let at = 0; at < bytes.length; at += 8192)
    text += String.fromCharCode.apply(null, bytes.subarray(at, at + 8192) as never);
  return btoa(text);
}

/** `atob` drops the bits that do not fill a byte. Padding is optional. */
function readBytes(text: string): unknown {
  const damaged = new Inexact('the base64 text is cut off or damaged');
  const bare = text.replace(/={1,2}$/, '');
  if (bare.length % 4 === 1) return damaged;
  const characters = atob(bare);
  const padded = btoa(characters);
  if (text !== padded && text !== padded.replace(/={1,2}$/, '')) return damaged;
  return new Uint8Array(characters.length).map((_, at) => characters.charCodeAt(at));
}

function validateKeys(keys: readonly unknown[]): Inexact | null {
  const seen = new Set<unknown>();
  for (const [at, key] of keys.entries()) {
    if (Object.is(key, -0)) return new Inexact(`item ${at} would be stored as 0: write 0`);
    if (seen.has(key)) return new Inexact(`item ${at} repeats an earlier one: write each key once`);
    seen.add(key);
  }
  return null;
}

function readMap(entries: unknown[]): unknown {
  const arePairs = entries.every((entry) => Array.isArray(entry) && entry.length === 2);
  if (!arePairs) return MALFORMED;
  const pairs = entries as [unknown, unknown][];
  return validateKeys(pairs.map(([key]) => key)) ?? new Map(pairs);
}

/** A float may round a fraction, as JSON does, but not a whole number, nor to 0 or Infinity. */
function isRounded(written: number, stored: number): boolean {
  return !Number.isSafeInteger(written) && Number.isFinite(stored) && stored !== 0;
}

function typedArrayForm([name, type]: [string, unknown]): [string, Form] {
  const elementType = name.startsWith('Big') ? 'bigint' : 'number';
  const example = elementType === 'bigint' ? '[{"$bigint": "1"}]' : '[1, 2]';
  const read = (list: unknown[]): unknown => {
    if (!list.every((element) => typeof element === elementType)) return MALFORMED;
    const array = (type as Int8ArrayConstructor).from(list as number[]);
    const isFloat = name.startsWith('Float');
    const at = (list as number[]).findIndex(
      (one, at) => !Object.is(one, array[at]) && !(isFloat && isRounded(one, array[at]!)),
    );
    return at === -1 ? array : new Inexact(`item ${at} does not fit into the type ${name}`);
  };
  return [`$${name}`, fromList(example, read)];
}

/** Without a time zone, the date would depend on the host. */
const DATE =
  /^(\d{4}|\+\d{6}|-(?!0{6})\d{6})-\d\d-\d\d(T\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d))?$/;
const BIGINT = new RegExp(`^-?\\d{1,${3 * MAX_BIGINT_BYTES}}$`);
const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;

const FORMS: ReadonlyMap<string, Form> = new Map([
  ['$undefined', { example: 'true', read: (is) => (is === true ? undefined : MALFORMED) }],
  ['$number', fromText('NaN', /^(NaN|-?Infinity|-0)$/, Number)],
  ['$bigint', fromText('123', BIGINT, BigInt)],
  ['$date', fromText('2030-01-01T00:00:00.000Z', DATE, readDate)],
  ['$bytes', fromText('AQID', BASE64, readBytes)],
  ['$map', fromList('[["key", "value"]]', readMap)],
  ['$set', fromList('[1, 2]', (list) => validateKeys(list) ?? new Set(list))],
  ['$object', { example: '{"$key": 1}', read: () => MALFORMED }],
  ...Object.entries(TYPED_ARRAYS).map(typedArrayForm),
]);
