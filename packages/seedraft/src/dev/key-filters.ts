/**
 * Turns what the user has typed into the filters of a table into a range of keys. Tables do not
 * declare the types of their keys, and a bound of another type sorts before or after all of them.
 * So the stored keys decide whether `7` means the number, the string, or the start of a tuple.
 */
import { encodeKey, isKey, type Key, type Range } from '../../../machine/src/index.ts';
import type { RowsRequest } from '../../../viewer/src/index.ts';

/** Whether the table or index has a key in this range. */
export type HasKeys = (range: Range) => boolean;

type KeyPart = string | number;
type Type = 'number' | 'string';

export class FilterError extends Error {
  constructor(filter: string, text: string, reason: string) {
    super(`The filter "${filter}" cannot be ${text}, because ${reason}.`);
  }
}

/** Throws FilterError if no stored key has the type of a filter. */
export function rangeOf(bounds: RowsRequest['bounds'], hasKeys: HasKeys): Range {
  const keysOf = (...names: (keyof typeof bounds)[]): Key[] =>
    names.flatMap((name) => {
      const given = bounds[name];
      const text = trimmed(given, { from: given, to: given } as Range, hasKeys);
      return text === '' ? [] : [keyOf(name, text, hasKeys)];
    });
  const lower = keysOf('key', 'from').toSorted((one, other) =>
    encodeKey(one) < encodeKey(other) ? -1 : 1,
  );
  // As an upper bound, the start of a tuple includes the longer tuples, and so sorts after them.
  const upper = keysOf('key', 'to').toSorted((one, other) => (endOf(one) < endOf(other) ? -1 : 1));
  const start = trimmed(bounds.prefix, { prefix: bounds.prefix } as Range, hasKeys);
  return { from: lower.at(-1), to: upper[0], prefix: prefixOf(start, hasKeys) } as Range;
}

/** Spaces around a filter count only if it finds one of `strings` with them, or a tuple. */
function trimmed(text: string, strings: Range, hasKeys: HasKeys): string {
  const isStored = (): boolean => hasKeys(strings) || hasKeys({ prefix: [text] } as Range);
  return text === text.trim() || isStored() ? text : text.trim();
}

const endOf = (key: Key): string =>
  typeof key === 'object' ? `${encodeKey(key).slice(0, -1)}\uffff` : encodeKey(key);

function keyOf(filter: string, text: string, hasKeys: HasKeys): Key {
  const typed = parseKey(text);
  if (!hasKeys({})) return typed;
  const hasTuples = hasKeys({ prefix: [] } as Range);
  const refuse = (reason: string): never => {
    throw new FilterError(filter, text, reason);
  };

  if (typeof typed !== 'object') {
    const part = asStored(typed, text, storedTypes(null, hasKeys));
    if (part !== undefined) return part;
    if (!hasTuples) return refuse('the keys are numbers');
    if (text.startsWith('[')) return refuse('a tuple must be a JSON list such as ["ada", 7]');
  } else if (!hasTuples) return refuse('the keys are not tuples');

  const tuple: KeyPart[] = [];
  const texts = typeof typed === 'object' ? partsAsTyped(text) : [text];
  for (const part of typeof typed === 'object' ? typed : [typed]) {
    const types = storedTypes(tuple, hasKeys);
    const stored = types.length === 0 ? part : asStored(part, texts[tuple.length]!, types);
    tuple.push(stored ?? refuse(`part ${tuple.length + 1} of the keys is a number`));
  }
  return tuple;
}

/** The parts of a JSON list as strings, in which `1.0` stays "1.0". */
const partsAsTyped = (list: string): string[] =>
  JSON.parse(list, (_, value, context?: { readonly source?: string }) =>
    typeof value === 'number' ? context!.source : value,
  );

/** Digits stand for a string where no key is a number. Returns undefined if no type fits. */
function asStored(part: KeyPart, text: string, types: readonly Type[]): KeyPart | undefined {
  if (types.includes(typeof part as Type)) return part;
  return types.includes('string') ? text : undefined;
}

/** The types that follow `start` in the stored tuples, or with null, the types of plain keys. */
function storedTypes(start: readonly KeyPart[] | null, hasKeys: HasKeys): Type[] {
  const bound = (part: KeyPart): Key => (start === null ? part : [...start, part]);
  const ranges: Record<Type, Range> = {
    number: { from: bound(-Infinity), to: bound(Infinity) },
    string: (start === null ? { prefix: '' } : { from: bound(''), to: start }) as Range,
  };
  return (['number', 'string'] as const).filter((type) => hasKeys(ranges[type]));
}

/** A word may begin a string, or be the first part of a tuple. */
function prefixOf(text: string, hasKeys: HasKeys): Key | undefined {
  if (text === '') return undefined;
  const key = parseKey(text);
  if (typeof key === 'object') return keyOf('prefix', text, hasKeys);
  const prefixes: Key[] = typeof key === 'string' ? [key, [key]] : [text, [key], [text]];
  const found = prefixes.find((prefix) => hasKeys({ prefix } as Range));
  if (found !== undefined) return found;

  if (!hasKeys({}) || hasKeys({ prefix: '' } as Range)) return prefixes[0];
  if (!hasKeys({ prefix: [] } as Range))
    throw new FilterError('prefix', text, 'the keys are numbers. Use "from" and "to"');
  return [keyOf('prefix', text, hasKeys)].flat();
}

/** Text that is no key in JSON is a string. */
function parseKey(text: string): Key {
  try {
    const value: unknown = JSON.parse(text);
    return isKey(value) ? value : text;
  } catch {
    return text;
  }
}
