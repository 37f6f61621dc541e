/** Formats the values and operations of users for messages. */

/** The default maximum length of a value, in characters. */
const FIELD = 300;

/** Formats a value as one line of JSON, with maps as objects and sets as lists. Never throws. */
export function shown(value: unknown, limit: number = FIELD): string {
  return clipped(textOf(value), limit);
}

function textOf(value: unknown): string {
  try {
    return JSON.stringify(value, plain) ?? 'nothing';
  } catch {
    return String(value);
  }
}

function plain(_key: string, value: unknown): unknown {
  if (value instanceof Set) return endsOf([...value], leftOut);
  if (Array.isArray(value)) return endsOf(value, leftOut);
  if (typeof value === 'bigint') return `${value}n`;
  if (ArrayBuffer.isView(value)) return `${value.byteLength} bytes`;
  if (!(value instanceof Map)) return value;
  const entries = endsOf([...value], (count): [unknown, unknown] => ['…', leftOut(count)]);
  const isNamed = entries.every(([key]) => typeof key === 'string' || typeof key === 'number');
  return isNamed ? Object.fromEntries(entries) : entries;
}

const KEPT_ITEMS = { first: 20, last: 40 } as const;

const leftOut = (count: number): string => `… ${count} more …`;

/**
 * Keeps both ends of a long list. States grow and are formatted at every step, so this saves time.
 */
function endsOf<T>(all: readonly T[], between: (count: number) => T): readonly T[] {
  const { first, last } = KEPT_ITEMS;
  const count = all.length - first - last;
  return count <= 1 ? all : [...all.slice(0, first), between(count), ...all.slice(-last)];
}

/** Shortens a text in the middle, since both ends of a growing value are informative. */
export function clipped(text: string, limit: number): string {
  if (text.length <= limit) return text;
  const head = Math.floor(limit / 3);
  return `${text.slice(0, head)} … ${text.slice(text.length - (limit - head - 3))}`;
}

/**
 * Formats an operation as `take({"queue":"k0"})`. An input that repeats the name, in a field or as
 * its first item, is shown without it.
 */
export function callText(f: string, input: unknown, limit = 120): string {
  if (input === null || input === undefined) return `${f}()`;
  if (Array.isArray(input) && input[0] === f) {
    return `${f}(${clipped(input.slice(1).map(textOf).join(', '), limit)})`;
  }
  if (Object.getPrototypeOf(input) !== Object.prototype) return `${f}(${shown(input, limit)})`;

  const fields = Object.entries(input).filter(([, value], at) => at > 0 || value !== f);
  return `${f}(${fields.length === 0 ? '' : shown(Object.fromEntries(fields), limit)})`;
}
