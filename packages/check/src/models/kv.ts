/**
 * A key-value store, one partition per key. Null means absent, and is never a stored value.
 * Operations, as input -> output:
 * - get: {key} -> the value, or null
 * - put: {key, value} -> ignored
 * - append: {key, value} -> ignored; see append.ts
 * - delete: {key} -> whether the key existed
 * - cas: {key, expected, value} -> whether it swapped. A null `expected` requires an absent key.
 * - transact: like cas; a transaction with one guard and one write on the same key
 * - increment: {key, by} -> the sum, a safe integer. An absent key counts as 0.
 *
 * With namespaces every input also carries `namespace`, which is part of the key. For keys that
 * expire, see expiry.ts.
 */
import { canonical, equal } from '../canonical.ts';
import type { Model } from '../history.ts';
import { append } from './append.ts';
import { type Box, defineModel, type OperationRule } from './define.ts';
import { mergingUnread } from './unread.ts';

interface KeyInput {
  readonly namespace?: unknown;
  readonly key: unknown;
}
interface PutInput extends KeyInput {
  readonly value: unknown;
}
interface IncrementInput extends KeyInput {
  readonly by: number;
}
interface CasInput extends PutInput {
  readonly expected: unknown;
}

const RULES: Readonly<Record<string, OperationRule<unknown>>> = {
  get: {
    readOnly: true,
    apply: (state) => ({ state, output: state }),
    show: showKey,
  },
  put: {
    overwrites: true,
    silent: true,
    apply: (_state, { value }: PutInput) => ({ state: value, output: null }),
    refuses: (input) => requireFields(input, ['value']),
    show: (input: PutInput) => `${showKey(input)}=${canonical(input.value)}`,
  },
  append: {
    ...append(({ value }: PutInput) => value),
    refuses: (input) => requireFields(input, ['value']),
    show: (input: PutInput) => `${showKey(input)}+${canonical(input.value)}`,
  },
  delete: {
    readOnly: (output) => output === false,
    overwrites: true,
    apply: (state) => ({ state: null, output: state !== null }),
    refuses: (_input, output) => validateBoolean(output),
    show: showKey,
  },
  cas: swap(),
  transact: swap(),
  increment: {
    apply: (state, { by }: IncrementInput) => {
      const sum = Number(state ?? 0) + by;
      return { state: sum, output: sum };
    },
    refuses: (input) => requireFields(input, ['by']),
    show: (input: IncrementInput) => `${showKey(input)} by ${input.by}`,
  },
};

function swap(): OperationRule<unknown> {
  return {
    readOnly: (output) => output === false,
    apply: (state, { expected, value }: CasInput) => {
      const swapped = equal(state, expected);
      return { state: swapped ? value : state, output: swapped };
    },
    refuses: (input, output) =>
      requireFields(input, ['expected', 'value']) ?? validateBoolean(output),
    show: (input: CasInput) =>
      `${showKey(input)}=${canonical(input.expected)} -> ${canonical(input.value)}`,
  };
}

/**
 * A key-value store: get, put, append, delete, cas, transact, increment. Each key begins as
 * `initial`.
 */
export function kv(initial: unknown = null): Model<Box<unknown>> {
  return store('kv', initial, ['key'], ({ key }) => canonical(key));
}

/** A key-value store with namespaces: the same operations. */
export function namespacedKv(): Model<Box<unknown>> {
  return store(
    'kv with namespaces',
    null,
    ['namespace', 'key'],
    ({ namespace, key }) => `${canonical(namespace)}/${canonical(key)}`,
  );
}

function store(
  name: string,
  initial: unknown,
  fields: readonly string[],
  partition: (input: KeyInput) => string,
): Model<Box<unknown>> {
  const addressed = (rule: OperationRule<unknown>): OperationRule<unknown> => ({
    ...rule,
    refuses: (input, output) =>
      requireFields(input, fields) ?? rule.refuses?.(input, output) ?? null,
  });
  const rules = Object.entries(RULES).map(([f, rule]) => [f, addressed(rule)] as const);
  return mergingUnread(
    defineModel({ name, initial, operations: Object.fromEntries(rules), partition }),
    ({ input }) => (input as PutInput).value,
    ({ f, input, output }) => (f === 'get' ? output : (input as CasInput).expected),
  );
}

function showKey({ namespace, key }: KeyInput): string {
  return namespace === undefined ? canonical(key) : `${canonical(namespace)}/${canonical(key)}`;
}

/** Checks that every field is present. Only `expected` may be null. */
function requireFields(input: unknown, fields: readonly string[]): string | null {
  const given = (typeof input === 'object' ? input : null) as Record<string, unknown> | null;
  for (const field of fields) {
    const value = given !== null && Object.hasOwn(given, field) ? given[field] : undefined;
    if (value === undefined) return `the input lacks the field ${field}`;
    if (value === null && field !== 'expected')
      return `the input's field ${field} must not be null`;
  }
  return null;
}

function validateBoolean(output: unknown): string | null {
  if (output === undefined || typeof output === 'boolean') return null;
  return `the output must be true or false, not ${canonical(output)}`;
}
