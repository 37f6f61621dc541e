/**
 * Detects a change to an object that a schema returns for many calls, such as a nested part of a
 * default. A replayed machine gets a copy of it only in new entries, and not beside an older member.
 * The change is undone immediately, so that later runs start with the same constant.
 */

import { stepOf } from '../../../../../sim/src/index.ts';
import { isDate, isMap, isRecord, isSet } from '../../../../codec/src/index.ts';

/** Each constant is compared after every handler, and a schema may pick from a large table. */
const MAX_CONSTANTS = 256;

export class ConstantChanged extends Error {
  /** Such as "the schema of add". */
  readonly schema: string;
  /** Where the schema has returned the constant, such as `input.access.roles`. */
  readonly path: string;

  constructor({ schema, path }: Pick<Constant, 'schema' | 'path'>) {
    super(`${path} was changed`);
    this.schema = schema;
    this.path = path;
  }
}

type Entry = readonly [key: unknown, value: unknown];

interface Constant {
  readonly schema: string;
  readonly path: string;
  readonly entries: readonly Entry[];
}

export class SchemaConstants {
  readonly #constants = new Map<object, Constant>();

  /**
   * `first` and `second` come from validating `input` twice. An object that is in both is a constant,
   * unless the schema has only passed it on from `input`.
   */
  note(schema: string, input: unknown, first: unknown, second: unknown): void {
    const repeated = objectsIn(second);
    let given: Map<object, string> | undefined;
    for (const [object, path] of objectsIn(first)) {
      if (!repeated.has(object) || this.#constants.has(object)) continue;
      given ??= objectsIn(input);
      if (!given.has(object) && this.#constants.size < MAX_CONSTANTS)
        this.#constants.set(object, { schema, path, entries: entriesOf(object) });
    }
  }

  /** Undoes what was changed, and then throws ConstantChanged. It runs after every handler. */
  restore(): void {
    let changed: Constant | undefined;
    for (const [object, constant] of this.#constants) {
      if (isSame(entriesOf(object), constant.entries)) continue;
      setEntries(object, constant.entries);
      changed ??= constant;
    }
    if (changed !== undefined) throw new ConstantChanged(changed);
  }
}

/** The objects that a state could hold, each with its first path. */
function objectsIn(root: unknown): Map<object, string> {
  const found = new Map<object, string>();
  const add = (value: unknown, path: () => string): void => {
    if (typeof value !== 'object' || value === null || found.has(value)) return;
    const kinds = [isRecord, Array.isArray, isMap, isSet, isDate, ArrayBuffer.isView];
    if (kinds.some((is) => is(value))) found.set(value, path());
  };
  add(root, () => 'input');
  // The loop also visits what it adds.
  for (const [object, path] of found) {
    if (ArrayBuffer.isView(object)) continue;
    for (const [key, value] of entriesOf(object)) {
      add(key, () => path);
      add(value, () => {
        if (Array.isArray(object)) return `${path}[${key}]`;
        return isRecord(object) ? path + stepOf(key as string) : path;
      });
    }
  }
  return found;
}

function entriesOf(object: object): Entry[] {
  if (isMap(object) || isSet(object)) return [...object.entries()];
  if (isDate(object)) return [['time', object.getTime()]];
  return Object.entries(object);
}

const isSame = (one: readonly Entry[], other: readonly Entry[]): boolean =>
  one.length === other.length &&
  one.every((entry, at) => entry.every((part, side) => Object.is(part, other[at]![side])));

function setEntries(object: object, entries: readonly Entry[]): void {
  if (isDate(object)) object.setTime(entries[0]![1] as number);
  else if (isMap(object)) {
    object.clear();
    for (const [key, value] of entries) object.set(key, value);
  } else if (isSet(object)) {
    object.clear();
    for (const [key] of entries) object.add(key);
  } else {
    if (Array.isArray(object)) Reflect.set(object, 'length', 0);
    for (const key of Object.keys(object)) Reflect.deleteProperty(object, key);
    for (const [key, value] of entries) Reflect.set(object, key as string, value);
  }
}
