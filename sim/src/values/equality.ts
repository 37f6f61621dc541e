/** Deep comparisons of plain data. Rules call them for most events, so they allocate nothing. */
import { isBytes } from '../../../packages/codec/src/index.ts';

type Fields = Readonly<Record<string, unknown>>;

/** Whether two results are equal, as `assert.deepStrictEqual` sees plain data. */
export function isEqual(one: unknown, other: unknown): boolean {
  return compare(one, other, true);
}

/** Whether two values would be encoded alike: undefined fields count as missing, and -0 as 0. */
export function isSame(one: unknown, other: unknown): boolean {
  return compare(one, other, false);
}

function compare(one: unknown, other: unknown, isStrict: boolean): boolean {
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) {
    return isStrict ? Object.is(one, other) : one === other;
  }
  if (one === other) return true;
  if (Array.isArray(one)) return Array.isArray(other) && compareLists(one, other, isStrict);
  if (isBytes(one)) return isBytes(other) && hasSameBytes(one, other);
  if (Array.isArray(other) || isBytes(other)) return false;
  return compareFields(one as Fields, other as Fields, isStrict);
}

function compareLists(one: unknown[], other: unknown[], isStrict: boolean): boolean {
  if (one.length !== other.length) return false;
  for (let i = 0; i < one.length; i += 1) if (!compare(one[i], other[i], isStrict)) return false;
  return true;
}

export function hasSameBytes(one: Uint8Array, other: Uint8Array): boolean {
  if (one.length !== other.length) return false;
  for (let i = 0; i < one.length; i += 1) if (one[i] !== other[i]) return false;
  return true;
}

function compareFields(one: Fields, other: Fields, isStrict: boolean): boolean {
  let unmatched = 0;
  // biome-ignore lint/suspicious/noForIn: the result does not depend on the order of fields.
  for (const name in one) {
    const value = one[name];
    if (value === undefined) {
      if (!isStrict) continue;
      if (!(name in other)) return false;
    }
    if (!compare(value, other[name], isStrict)) return false;
    unmatched += 1;
  }
  // biome-ignore lint/suspicious/noForIn: the result does not depend on the order of fields.
  for (const name in other) if (isStrict || other[name] !== undefined) unmatched -= 1;
  return unmatched === 0;
}
