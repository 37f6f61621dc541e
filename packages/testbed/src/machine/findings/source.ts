/** Writes values as JavaScript. */
import { types } from 'node:util';
import { isRecord } from '../../../../../sim/src/index.ts';
import { dateText, isDate } from './dates.ts';

const IDENTIFIER = /^[A-Za-z_$][\w$]*$/;

/** Escapes all but printable ASCII, and `::` and `##`, which CI runners read as commands. */
export function quoted(text: string): string {
  const escaped = (character: string): string =>
    /['\\]/.test(character)
      ? `\\${character}`
      : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return `'${text.replace(/[^ -~]|['\\]|:(?=:)|#(?=#)/g, escaped)}'`;
}

export const member = (name: string): string =>
  IDENTIFIER.test(name) ? `.${name}` : `[${quoted(name)}]`;

/**
 * Returns a value as JavaScript source. `refer` may replace a string or a number with an
 * expression.
 */
export function sourceOf(
  root: unknown,
  refer: (value: string | number) => string | undefined,
): string {
  const list = (items: Iterable<unknown>): string => `[${Array.from(items, source).join(', ')}]`;
  const keyOf = (key: string): string =>
    key === '__proto__' ? "['__proto__']" : IDENTIFIER.test(key) ? key : quoted(key);

  function source(value: unknown): string {
    if (typeof value === 'string') return refer(value) ?? quoted(value);
    if (typeof value === 'number' && isDate(value)) return `Date.parse('${dateText(value)}')`;
    if (typeof value === 'number' && value > 0) return refer(value) ?? String(value);
    if (typeof value === 'bigint') return `${value}n`;
    if (typeof value !== 'object' || value === null)
      return Object.is(value, -0) ? '-0' : String(value);
    if (Array.isArray(value)) return list(value);
    if (types.isDate(value)) return `new Date(${quoted(value.toJSON() ?? '')})`;
    if (Buffer.isBuffer(value)) return `Buffer.from(${list(value)})`;
    if (!isRecord(value))
      return `new ${value.constructor.name}(${list(value as Iterable<unknown>)})`;
    const fields = Object.entries(value).map(([key, one]) => `${keyOf(key)}: ${source(one)}`);
    return fields.length === 0 ? '{}' : `{ ${fields.join(', ')} }`;
  }
  return source(root);
}
