/** Shows and compares the values of a machine. */
import { entryStep, propertyStep } from '#machine';

const BRIEF = 200;

/** Like JSON, with `Map {1 => "a"}`, `Set {1}`, `Date("...")` and `1n`. */
export function show(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value !== 'object' || value === null)
    return Object.is(value, -0) ? '-0' : String(value);

  if (Array.isArray(value)) return `[${value.map(show)}]`;
  if (value instanceof Date) return `Date(${show(value.toJSON())})`;
  if (value instanceof Set) return `Set {${Array.from(value, show).join(', ')}}`;
  if (value instanceof Map) {
    return `Map {${Array.from(value, (entry) => entry.map(show).join(' => ')).join(', ')}}`;
  }
  if (ArrayBuffer.isView(value))
    return `${value.constructor.name} ${show([...(value as Int8Array)])}`;
  return `{${Object.entries(value).map(([key, one]) => `${show(key)}:${show(one)}`)}}`;
}

/** Like `show`, without the middle of a long text: the end of a collection is its newest part. */
export function brief(value: unknown): string {
  const characters = [...show(value)];
  if (characters.length > BRIEF) characters.splice(BRIEF / 2, characters.length - BRIEF, ' … ');
  return characters.join('');
}

/** A copy with the keys of objects in order, and if asked also the entries of Maps and Sets. */
export function sorted(value: unknown, what: 'keys' | 'everything'): unknown {
  const inner = (one: unknown): unknown => sorted(one, what);
  const entries = (all: Iterable<unknown>): unknown[] =>
    what === 'keys' ? Array.from(all, inner) : byText(Array.from(all, inner), show);

  if (Array.isArray(value)) return value.map(inner);
  if (value instanceof Set) return new Set(entries(value));
  if (value instanceof Map) return new Map(entries(value) as [unknown, unknown][]);
  if (!isRecord(value)) return value;
  const keys = Object.keys(value).sort();
  return Object.fromEntries(keys.map((key) => [key, inner(value[key])]));
}

function byText<T>(all: readonly T[], textOf: (one: T) => string): T[] {
  return all
    .map((one) => ({ one, text: textOf(one) }))
    .sort((a, b) => Number(a.text > b.text) - Number(a.text < b.text))
    .map(({ one }) => one);
}

export interface Difference {
  /** As JavaScript would reach it: `state.seats.get(3)`. */
  readonly path: string;
  readonly expected: string;
  readonly actual: string;
}

/**
 * The first place at which two values differ, or the values themselves if only their order does.
 */
export function differenceOf(expected: unknown, actual: unknown, path: string): Difference {
  const [left, right] = [partsOf(expected), partsOf(actual)];
  if (left !== null && right !== null && expected!.constructor === actual!.constructor) {
    const textOf = (parts: typeof left, step: string): string =>
      parts.has(step) ? brief(parts.get(step)) : 'absent';

    for (const step of new Set([...left.keys(), ...right.keys()])) {
      if (!left.has(step) || !right.has(step)) {
        return { path: path + step, expected: textOf(left, step), actual: textOf(right, step) };
      }
      const [one, other] = [left.get(step), right.get(step)];
      if (show(one) !== show(other)) return differenceOf(one, other, path + step);
    }
  }
  return { path, expected: brief(expected), actual: brief(actual) };
}

/** The parts of a value, by the step that leads to each. */
function partsOf(value: unknown): ReadonlyMap<string, unknown> | null {
  if (Array.isArray(value)) return new Map(value.map((one, at) => [`[${at}]`, one]));
  if (value instanceof Map) {
    return new Map(Array.from(value, ([key, one], at) => [entryStep(key, at), one]));
  }
  if (!isRecord(value)) return null;
  return new Map(Object.entries(value).map(([key, one]) => [propertyStep(key), one]));
}

export function isRecord(value: unknown): value is Record<string, unknown> {
  return (
    typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype
  );
}
