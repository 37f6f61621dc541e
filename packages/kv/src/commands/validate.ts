/**
 * Validates commands, queries and watches against the forms in contract/command.ts. Validation is
 * part of the deterministic state machine: a malformed command is committed like any other, so
 * every member must give the same answer and never throw. The messages are replicated too; see
 * values/refusal.ts before rewording one.
 *
 * A tuple is a name followed by its fields. A Field validates one value and returns an error
 * message, or null.
 */
import { isBytes, isWellFormed } from '../../../codec/src/index.ts';
import {
  END_OF_HASHES,
  type KvWatch,
  MAX_BLOOM_CAPACITY,
  MAX_KEY_LENGTH,
  MAX_LIST_LENGTH,
  MAX_RING_SIZE,
  MAX_SCAN_LIMIT,
} from '../contract/command.ts';
import type { KvRefused } from '../contract/result.ts';
import { isInteger64 } from '../values/integer.ts';
import { MAX_GUARDED_KEYS } from './guards.ts';

type Field = (value: unknown) => string | null;
interface Shape {
  readonly fields: readonly Field[];
  /** Number of fields that are not optional. */
  readonly required: number;
}

/**
 * Validates a command and returns its refusal, or null if it is a KvCommand. Values are checked
 * later, when they are encoded. `isIsolated` admits the guards of feature level 6.
 */
export function validateCommand(command: unknown, isIsolated: boolean): KvRefused | null {
  return refusalOf(validateTuple(command, [isIsolated ? ISOLATED_COMMANDS : COMMANDS, QUERIES]));
}

/** Like `validateCommand`, for queries. */
export function validateQuery(query: unknown): KvRefused | null {
  return refusalOf(validateTuple(query, [QUERIES, ONLY_QUERIES]));
}

export function isWatch(query: unknown): query is KvWatch {
  return validateTuple(query, [WATCHES]) === null;
}

function refusalOf(error: string | null): KvRefused | null {
  return error === null ? null : { status: 'refused', code: 'BAD_COMMAND', reason: error };
}

function validateTuple(
  tuple: unknown,
  known: readonly ReadonlyMap<unknown, Shape>[],
): string | null {
  if (!Array.isArray(tuple)) return 'a command is a tuple';
  const name = tuple[0] as unknown;
  let shape: Shape | undefined;
  for (const shapes of known) shape ??= shapes.get(name);
  if (shape === undefined) return `no such word here; known are ${namesOf(known)}`;

  const { fields, required } = shape;
  if (tuple.length <= required || tuple.length > fields.length + 1) {
    const max = fields.length + 1;
    const lengths = max === required + 1 ? String(max) : `${required + 1} to ${max}`;
    return `${String(name)} is a tuple of ${lengths}`;
  }

  for (let i = 1; i < tuple.length; i += 1) {
    const error = fields[i - 1]!(tuple[i]);
    if (error !== null) return `${String(name)}: ${error}`;
  }
  return null;
}

function namesOf(known: readonly ReadonlyMap<unknown, Shape>[]): string {
  return known.flatMap((shapes) => [...shapes.keys()]).join(', ');
}

// --- fields

function field(error: string, is: (value: unknown) => boolean): Field {
  return (value) => (is(value) ? null : error);
}

function isKey(value: unknown): boolean {
  return typeof value === 'string' && value.length <= MAX_KEY_LENGTH && isWellFormed(value);
}

function isElement(value: unknown): boolean {
  return isBytes(value) || (typeof value === 'string' && isWellFormed(value));
}

function integer(error: string, min: number, max: number): Field {
  const isInRange = (value: unknown): boolean =>
    Number.isSafeInteger(value) && (value as number) >= min && (value as number) <= max;
  return field(error, isInRange);
}

function listOf(what: string, is: (value: unknown) => boolean, maxLength = MAX_LIST_LENGTH): Field {
  return field(
    `a list of at most ${MAX_LIST_LENGTH} ${what} belongs here`,
    (value) => Array.isArray(value) && value.length <= maxLength && value.every(is),
  );
}

function oneOf(...words: readonly string[]): Field {
  return field(`one of ${words.join(', ')} belongs here`, (value) =>
    words.includes(value as string),
  );
}

const KEY = field(`names are well-formed texts of at most ${MAX_KEY_LENGTH} units`, isKey);
const KEYS = listOf('names', isKey);
const ELEMENTS = listOf('elements, which are texts or bytes,', isElement);
/** Values are checked when they are encoded. */
const VALUE: Field = () => null;
const TTL = integer('ttl is an integer number of milliseconds > 0', 1, Number.MAX_SAFE_INTEGER);
const FLAG = field('this option is a boolean', (value) => typeof value === 'boolean');
const LIMIT = integer(`a limit is an integer in 1..${MAX_SCAN_LIMIT}`, 1, MAX_SCAN_LIMIT);
const CURSOR = integer('a cursor is 0, or what the page before gave', 0, END_OF_HASHES);
const AFTER = field('after is a key or null', (value) => value === null || isKey(value));
const RING_SIZE = integer(`a ring has 1 to ${MAX_RING_SIZE} vnodes`, 1, MAX_RING_SIZE);
const BY = field('by is a safe integer, or the decimal text of 64 bits', isInteger64);
const EXPECTED = field(
  "what is expected is ['absent'], ['value', v] or ['revision', n]",
  (expected) => {
    if (!Array.isArray(expected)) return false;
    const [kind, operand] = expected as unknown[];
    if (kind === 'absent') return expected.length === 1;
    if (expected.length !== 2) return false;
    return kind === 'value' || (kind === 'revision' && Number.isSafeInteger(operand));
  },
);

/**
 * Refuses unknown options: if one version ignored an option that another one knows, members would
 * differ.
 */
function options(
  known: Readonly<Record<string, Field>>,
  validateAll: (given: Readonly<Record<string, unknown>>) => string | null = () => null,
): Field {
  const fields = new Map(Object.entries(known));
  return (given) => {
    if (given === null || typeof given !== 'object' || Array.isArray(given)) {
      return 'options are an object';
    }
    const values = given as Readonly<Record<string, unknown>>;
    for (const name of Object.keys(values)) {
      const check = fields.get(name);
      if (check === undefined) return `the option ${name} is not known`;
      const error = check(values[name]);
      if (error !== null) return `${name}: ${error}`;
    }
    return validateAll(values);
  };
}

const PUT_OPTIONS = options(
  { ttl: TTL, keepTtl: FLAG, ifAbsent: FLAG, ifPresent: FLAG, previous: FLAG, anyType: FLAG },
  ({ ttl, keepTtl, ifAbsent, ifPresent }) => {
    if (ttl !== undefined && keepTtl === true) return 'either ttl or keepTtl';
    return ifAbsent === true && ifPresent === true ? 'either ifAbsent or ifPresent' : null;
  },
);
const BLOOM_OPTIONS = options(
  {
    capacity: integer(`an integer in 1..${MAX_BLOOM_CAPACITY} belongs here`, 1, MAX_BLOOM_CAPACITY),
    error: field(
      'a share from 1e-9 to 0.5 belongs here',
      (value) => typeof value === 'number' && value >= 1e-9 && value <= 0.5,
    ),
    fixed: FLAG,
  },
  ({ capacity, error }) =>
    capacity === undefined || error === undefined ? 'capacity and error must be given' : null,
);

function guards(maxLength: number, isExpected: (expected: unknown) => boolean): Field {
  const isGuard = (guard: unknown): boolean =>
    Array.isArray(guard) &&
    guard.length === 3 &&
    isKey(guard[0]) &&
    isKey(guard[1]) &&
    (EXPECTED(guard[2]) === null || isExpected(guard[2]));
  return listOf('guards [namespace, key, expected]', isGuard, maxLength);
}

/** The largest operands of the guards that feature level 6 adds. */
const GUARD_OPERANDS: ReadonlyMap<unknown, readonly number[]> = new Map([
  ['absentSince', [Infinity]],
  ['count', [Infinity]],
  ['keys', [END_OF_HASHES, END_OF_HASHES, MAX_GUARDED_KEYS, Infinity]],
]);

const GUARDS = guards(MAX_LIST_LENGTH, () => false);
/** One more guard is allowed, so that the mark of an atomic transaction does not count. */
const ISOLATED_GUARDS = guards(MAX_LIST_LENGTH + 1, (expected) => {
  if (!Array.isArray(expected)) return false;
  const [kind, ...operands] = expected as number[];
  const largest = GUARD_OPERANDS.get(kind);
  const isInRange = (operand: number, at: number): boolean =>
    Number.isSafeInteger(operand) && operand >= 0 && operand <= largest![at]!;
  return operands.length === largest?.length && operands.every(isInRange);
});
/** Transactions cannot be nested. */
const STEPS: Field = (steps) => {
  if (!Array.isArray(steps) || steps.length > MAX_LIST_LENGTH) {
    return `a list of at most ${MAX_LIST_LENGTH} commands belongs here`;
  }
  for (const step of steps) {
    if (Array.isArray(step) && step[0] === 'transact') return 'transactions do not nest';
    const error = validateTuple(step, [COMMANDS, QUERIES]);
    if (error !== null) return error;
  }
  return null;
};

// --- tuples

function shape(required: readonly Field[], optional: readonly Field[] = []): Shape {
  return { fields: [...required, ...optional], required: required.length };
}

const COMMANDS: ReadonlyMap<unknown, Shape> = new Map([
  ['put', shape([KEY, KEY, VALUE], [PUT_OPTIONS])],
  ['cas', shape([KEY, KEY, EXPECTED, VALUE], [options({ ttl: TTL })])],
  ['delete', shape([KEY, KEY], [options({ valueOnly: FLAG })])],
  ['deleteMany', shape([KEY, KEYS])],
  ['flush', shape([KEY])],
  ['increment', shape([KEY, KEY, BY])],
  ['append', shape([KEY, KEY, field('the tail is a text or bytes', isElement)])],
  ['expire', shape([KEY, KEY, TTL], [oneOf('unset', 'set', 'later', 'earlier')])],
  ['persist', shape([KEY, KEY])],
  ['transact', shape([GUARDS, (steps) => STEPS(steps)])],
  ['ringSize', shape([KEY, KEY, RING_SIZE], [oneOf('continuous', 'minimal')])],
  ['ringAdd', shape([KEY, KEY, KEY])],
  ['ringRemove', shape([KEY, KEY, KEY])],
  ['hllAdd', shape([KEY, KEY, ELEMENTS])],
  ['hllMerge', shape([KEY, KEY, KEYS])],
  ['bloomReserve', shape([KEY, KEY, BLOOM_OPTIONS])],
  ['bloomAdd', shape([KEY, KEY, ELEMENTS])],
  ['bloomMerge', shape([KEY, KEY, KEYS])],
]);

const ISOLATED_COMMANDS: ReadonlyMap<unknown, Shape> = new Map([
  ...COMMANDS,
  ['transact', shape([ISOLATED_GUARDS, STEPS])],
]);

const QUERIES: ReadonlyMap<unknown, Shape> = new Map([
  ['get', shape([KEY, KEY])],
  ['getMany', shape([KEY, KEYS])],
  ['exists', shape([KEY, KEYS])],
  ['describe', shape([KEY, KEY])],
  ['scan', shape([KEY, KEY, LIMIT, AFTER])],
  ['keys', shape([KEY, CURSOR, LIMIT])],
  ['count', shape([KEY])],
  ['ring', shape([KEY, KEY])],
  ['hllCount', shape([KEY, KEYS])],
  ['bloomHas', shape([KEY, KEY, ELEMENTS])],
  ['bloomInfo', shape([KEY, KEY])],
]);

/** `each` bounds its answer by the items in it, which the answers of these queries can far exceed. */
const NOT_IN_EACH: readonly unknown[] = ['scan', 'keys', 'ring', 'meets', 'each'];

/** Whether `each` takes the query. The query itself is validated when it is answered. */
export function fitsEach(query: unknown): boolean {
  return Array.isArray(query) && !NOT_IN_EACH.includes(query[0]);
}

/** Queries that cannot be sent as commands. */
const ONLY_QUERIES: ReadonlyMap<unknown, Shape> = new Map([
  ['meets', shape([ISOLATED_GUARDS])],
  ['textLength', shape([KEY, KEY])],
  ['each', shape([listOf('queries about named keys', fitsEach)])],
]);

const WATCHES: ReadonlyMap<unknown, Shape> = new Map([
  ['watch', shape([KEY, KEY], [options({ previous: FLAG, conflicts: FLAG })])],
]);
