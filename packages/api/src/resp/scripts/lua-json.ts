/**
 * JSON for scripts, like Redis's `cjson`. It works on bytes, so that bytes that are not UTF-8 are
 * kept.
 */
import { JSON_NULL, type LuaValue } from './lua-values.ts';

/** An array longer than ten may be at most this many times as long as it has elements. */
const MAX_SPARSE_RATIO = 2;
const MAX_DEPTH = 1000;

export class JsonError extends Error {}

export function jsonOf(value: LuaValue, depth = 0): string {
  if (value === null || value === JSON_NULL) return 'null';
  if (typeof value === 'string') return quoted(value);
  if (typeof value === 'number') return numberOf(value);
  if (typeof value === 'boolean') return String(value);
  if (depth === MAX_DEPTH) {
    throw new JsonError(`Cannot serialise, excessive depth (${MAX_DEPTH + 1})`);
  }

  const table = value as ReadonlyMap<number | string, LuaValue>;
  const length = lengthOf(table);
  if (length > 0) {
    const members = Array.from({ length }, (_, at) => jsonOf(table.get(at + 1) ?? null, depth + 1));
    return `[${members.join(',')}]`;
  }

  const fields = [...table].map(
    ([name, one]) =>
      `${quoted(typeof name === 'number' ? numberOf(name) : name)}:${jsonOf(one, depth + 1)}`,
  );
  return `{${fields.join(',')}}`;
}

/** The length of a table that is an array, or 0 for any other table. */
function lengthOf(table: ReadonlyMap<number | string, LuaValue>): number {
  let length = 0;
  for (const name of table.keys()) {
    if (typeof name !== 'number' || !Number.isSafeInteger(name) || name < 1) return 0;
    length = Math.max(length, name);
  }
  if (length > 10 && length > MAX_SPARSE_RATIO * table.size) {
    throw new JsonError('Cannot serialise table: excessively sparse array');
  }
  return length;
}

/** Formats a number like C's `%.14g`. */
function numberOf(value: number): string {
  if (!Number.isFinite(value))
    throw new JsonError('Cannot serialise number: must not be NaN or Inf');
  const [digits, exponent] = value.toExponential(13).split('e') as [string, string];
  const power = Number(exponent);
  if (power >= -5 && power < 14) return String(Number(value.toPrecision(14)));
  const sign = power < 0 ? '-' : '+';
  const magnitude = String(Math.abs(power)).padStart(2, '0');
  return `${digits.replace(/\.?0+$/, '')}e${sign}${magnitude}`;
}

function quoted(text: string): string {
  return JSON.stringify(text).replace(/\//g, '\\/').replace(/\x7f/g, '\\u007f');
}

export function valueOfJson(text: string): LuaValue {
  try {
    return luaOf(JSON.parse(text.replace(ESCAPED, escapeToUtf8)));
  } catch (thrown) {
    if (thrown instanceof SyntaxError) throw new JsonError(`Cannot parse JSON: ${thrown.message}`);
    throw thrown;
  }
}

/**
 * Matches any escape, so that none is found inside another one; a surrogate pair matches as a
 * whole.
 */
const ESCAPED = /\\u[dD][89abAB][0-9a-fA-F]{2}\\u[dD][c-fC-F][0-9a-fA-F]{2}|\\u[0-9a-fA-F]{4}|\\./g;

function escapeToUtf8(sequence: string): string {
  if (sequence[1] !== 'u') return sequence;
  const units = sequence
    .split('\\u')
    .slice(1)
    .map((hex) => Number.parseInt(hex, 16));
  if (units[0]! < 0x80) return sequence;
  return Buffer.from(String.fromCharCode(...units)).toString('latin1');
}

function luaOf(value: unknown): LuaValue {
  if (value === null) return JSON_NULL;
  if (typeof value !== 'object') return value as boolean | number | string;
  if (Array.isArray(value)) return new Map(value.map((one, at) => [at + 1, luaOf(one)] as const));
  return new Map(Object.entries(value).map(([name, one]) => [name, luaOf(one)] as const));
}
