/** Shows the values and operations of users on one line. */
import { isDate, isMap, isRecord, isSet } from '../../../packages/codec/src/index.ts';

/** The default maximum length of a value, in characters. */
const FIELD = 300;
/** States grow and are shown at every step, so only the ends of a long collection are read. */
const KEPT_ITEMS = { first: 20, last: 40 } as const;

const tables = new WeakSet<object>();

/** Marks a Map that holds the rows of a table, so that it is shown as one. */
export function asTable<Rows extends ReadonlyMap<unknown, unknown>>(rows: Rows): Rows {
  tables.add(rows);
  return rows;
}

export const isTable = (rows: object): boolean => tables.has(rows);

/**
 * Like JSON, with `Map {1 => "a"}`, `Set {1}`, `Date("…")` and `1n`. Never throws. With the limit
 * Infinity, two storable values have the same text only if they are equal.
 */
export function shown(value: unknown, limit: number = FIELD): string {
  try {
    return clipped(literalOf(value, limit), limit);
  } catch {
    return clipped(String(value), limit);
  }
}

/**
 * Returns a copy that survives JSON, and that `shown` prints like the original. Each part that JSON
 * lacks is replaced with `{ $shown: text }`.
 */
export function showableJson(value: unknown, above: readonly unknown[] = []): unknown {
  if (value === null || ['undefined', 'string', 'boolean'].includes(typeof value)) return value;
  if (Number.isFinite(value) && !Object.is(value, -0)) return value;
  if (!above.includes(value)) {
    const path = [...above, value];
    if (Array.isArray(value)) return value.map((item) => showableJson(item, path));
    if (
      Object.prototype.toString.call(value) === '[object Object]' &&
      !('toJSON' in (value as object))
    ) {
      const fields = Object.entries(value as object);
      return Object.fromEntries(fields.map(([key, field]) => [key, showableJson(field, path)]));
    }
  }
  return { $shown: shown(value, MAX_SHOWN_PART) };
}

/** Returns the value unchanged, unless `JSON.stringify` throws on it, as on a BigInt or a cycle. */
export function acceptedByJson(value: unknown): unknown {
  try {
    JSON.stringify(value);
    return value;
  } catch {
    return showableJson(value);
  }
}

const MAX_SHOWN_PART = 1_000;

function literalOf(root: unknown, limit: number): string {
  const isWhole = limit === Infinity;
  const above: object[] = [];
  const { first, last } = KEPT_ITEMS;
  const leftOut = (length: number): number => (isWhole ? 0 : length - first - last);

  const list = <T>(all: readonly T[], one: (item: T) => string): string[] => {
    const count = leftOut(all.length);
    if (count <= 1) return all.map(one);
    // Items beyond the limit are not formatted, since `clipped` removes them.
    const leading = (items: readonly T[]): string[] => {
      const texts: string[] = [];
      for (
        let length = 0;
        texts.length < items.length && length <= limit;
        length += texts.at(-1)!.length
      )
        texts.push(one(items[texts.length] as T));
      return texts;
    };
    return [
      ...leading(all.slice(0, first)),
      `… ${count} more …`,
      ...leading(all.slice(-last).reverse()).reverse(),
    ];
  };
  const entry = ([key, value]: [unknown, unknown]): string => `${show(key)} => ${show(value)}`;

  const show = (value: unknown): string => {
    if (typeof value === 'string') return JSON.stringify(value);
    if (typeof value === 'bigint') return `${value}n`;
    if (typeof value !== 'object' || value === null)
      return Object.is(value, -0) ? '-0' : String(value);
    if (above.includes(value)) throw new TypeError('the value holds itself');

    above.push(value);
    const text = showObject(value);
    above.pop();
    return text;
  };

  const showObject = (value: object): string => {
    if (Array.isArray(value)) return `[${list(value, show).join()}]`;
    if (isDate(value)) return `Date(${show(value.toJSON())})`;
    if (isSet(value)) return `Set {${list([...value], show).join(', ')}}`;
    if (isMap(value))
      return `${isTable(value) ? 'Table' : 'Map'} {${list([...value], entry).join(', ')}}`;
    if (ArrayBuffer.isView(value)) {
      const items = value as Uint8Array;
      if (leftOut(items.length) > 1) return `${items.byteLength} bytes`;
      return `${value.constructor.name} ${show([...items])}`;
    }
    if (!isWhole && '$shown' in value) return String(value.$shown);
    if ('toJSON' in value && typeof value.toJSON === 'function') return show(value.toJSON());
    const fields = Object.entries(value).filter(([, field]) => typeof field !== 'function');
    return `{${fields.map(([key, field]) => `${show(key)}:${show(field)}`).join()}}`;
  };

  return show(root);
}

/** Shortens a text in the middle, since both ends of a growing value are informative. */
export function clipped(text: string, limit: number): string {
  if (text.length <= limit) return text;
  const head = Math.floor(limit / 3);
  const ends = `${text.slice(0, head)} … ${text.slice(text.length - (limit - head - 3))}`;
  // A cut may leave half of a surrogate pair.
  return ends.replace(/\p{Cs}/gu, '');
}

/**
 * Formats an operation as `take({"queue":"k0"})`. An input that repeats the name, in a field or as
 * its first item, is shown without it.
 */
export function callText(f: string, input: unknown, limit = 120): string {
  if (input === null || input === undefined) return `${f}()`;
  if (Array.isArray(input) && input[0] === f) {
    const given = input.slice(1).map((one) => shown(one));
    return `${f}(${clipped(given.join(', '), limit)})`;
  }
  if (!isRecord(input)) return `${f}(${shown(input, limit)})`;

  const fields = Object.entries(input).filter(([, value], at) => at > 0 || value !== f);
  return `${f}(${fields.length === 0 ? '' : shown(Object.fromEntries(fields), limit)})`;
}
