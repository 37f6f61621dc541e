/**
 * Gives each plain value one canonical text, so that inputs, outputs and states can be compared as
 * strings. Plain values are null, undefined, booleans, numbers, bigints, strings, dates, values of
 * Temporal, typed arrays, arrays, ElementSets, Sets and Maps (whose order does not count), and
 * objects (keys in code-unit order, undefined members left out). -0 is 0, as in JSON.
 */

/** An unordered list. It equals an ElementSet with the same elements, and never an array. */
export class ElementSet extends Array<unknown> {
  /** Makes `map` and `filter` return plain arrays. */
  static override get [Symbol.species]() {
    return Array;
  }
}

/**
 * The canonical text of a plain value. Two values are equal exactly when their texts are. Throws a
 * TypeError for a value that is not plain.
 */
export function canonical(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return JSON.stringify(value);
    case 'number':
      return String(value);
    case 'boolean':
      return value ? 'true' : 'false';
    case 'undefined':
      return 'undefined';
    case 'bigint':
      return `${value}n`;
    case 'object':
      return value === null ? 'null' : structure(value);
    default:
      throw new TypeError(`a ${typeof value} is not allowed in a history`);
  }
}

/** Whether two plain values are equal, as their canonical texts are. */
export function equal(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a === 'object' && typeof b === 'object' && a !== null && b !== null) {
    return canonical(a) === canonical(b);
  }
  return Number.isNaN(a) && Number.isNaN(b);
}

function structure(value: object): string {
  if (value instanceof ElementSet) return `#{${value.map(canonical).sort().join(',')}}`;
  if (Array.isArray(value)) return `[${value.map(canonical).join(',')}]`;
  // `instanceof` fails for values from another realm (`vm` context), which would make all Maps from
  // there compare equal.
  const tag = Object.prototype.toString.call(value);
  if (tag.startsWith('[object Temporal.')) return `${tag.slice(8, -1)}(${String(value)})`;
  switch (tag) {
    case '[object Uint8Array]':
      return `bytes(${(value as Uint8Array).join(' ')})`;
    case '[object Date]':
      return `date(${(value as { toJSON(): string }).toJSON()})`;
    case '[object Set]':
      return `set(${Array.from(value as Set<unknown>, canonical)
        .sort()
        .join(',')})`;
    case '[object Map]':
      return `map(${Array.from(value as Map<unknown, unknown>, canonical)
        .sort()
        .join(',')})`;
  }
  const members: string[] = [];
  for (const [name, member] of Object.entries(value).sort(byName)) {
    if (member !== undefined) members.push(`${JSON.stringify(name)}:${canonical(member)}`);
  }
  return `{${members.join(',')}}`;
}

function byName([a]: [string, unknown], [b]: [string, unknown]): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
