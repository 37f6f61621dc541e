/**
 * Finds the traces of a misspelled property in a migrated row: undefined, NaN, an invalid date, or
 * a string that contains "undefined" or "NaN".
 */
import { isDate, isMap, isSet } from '../../../../codec/src/index.ts';
import { propertyStep } from '../../values/kinds.ts';

/** Returns the findings that are new in `after`, such as `.contacts[].value is undefined`. */
export function lostValues(before: unknown, after: unknown): string[] {
  const found = suspectsIn(after);
  if (found.size === 0) return [];
  const known = suspectsIn(before);
  // Real data can contain these words too, and a migration may move such a string elsewhere.
  const hadWords = [...known].some((one) => one.endsWith(IN_TEXT));
  return [...found].filter((one) => !known.has(one) && !(hadWords && one.endsWith(IN_TEXT)));
}

const IN_TEXT = 'is a text with "undefined" or "NaN"';

function suspectsIn(root: unknown): Set<string> {
  const found = new Set<string>();
  const seen = new Set<object>();
  const visit = (value: unknown, path: string): void => {
    if (value === undefined || Number.isNaN(value)) found.add(`${path} is ${value}`);
    if (typeof value === 'string' && /undefined|NaN/.test(value)) found.add(`${path} ${IN_TEXT}`);
    if (typeof value !== 'object' || value === null || seen.has(value)) return;
    seen.add(value);
    if (isDate(value)) {
      if (Number.isNaN(value.getTime())) found.add(`${path} is an invalid date`);
    } else if (Array.isArray(value) || isSet(value) || isMap(value)) {
      for (const item of value.values()) visit(item, `${path}[]`);
    } else if (!ArrayBuffer.isView(value)) {
      for (const [key, part] of Object.entries(value)) visit(part, path + propertyStep(key));
    }
  };
  visit(root, '');
  return found;
}
