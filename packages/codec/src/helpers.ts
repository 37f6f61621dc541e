/** Small functions that several packages need. */

/** Whether the value can have properties. Arrays count, and functions do not. */
export const isObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null;

/** Whether the value is an object and no array, whatever its class. */
export const isFields = (value: unknown): value is Readonly<Record<string, unknown>> =>
  isObject(value) && !Array.isArray(value);

export const messageOf = (thrown: unknown): string =>
  thrown instanceof Error ? thrown.message : String(thrown);

/** Cuts a text off. Lone surrogates, also from the cut, are replaced, since UTF-8 has none. */
export const cutText = (text: string, length: number): string =>
  text.slice(0, length).replace(/\p{Cs}/gu, '?');
