/**
 * Finds the values of a run in the message of a user's rule. Texts are compared word by word, so
 * `v6` is not found in `v61`, nor `1-2` in `1-23`.
 */

/** A number or a string with the name of its field: `tx=2`, `who=guest 1`. */
export type Field = string;

const WORD = /[\p{L}\p{N}]+(?:[-_][\p{L}\p{N}]+)*/gu;
const MAX_DEPTH = 4;
const MAX_FIELD_LENGTH = 100;

export function wordsOf(text: string): string[] {
  return text.match(WORD) ?? [];
}

const spaced = (text: string): string => ` ${wordsOf(text).join(' ')} `;

/** Whether the text has the words of the phrase, one after the other. */
export function mentions(text: string, phrase: string): boolean {
  const [first] = wordsOf(phrase);
  // Few phrases of a run pass the plain search, which saves splitting the text for the others.
  return first !== undefined && text.includes(first) && spaced(text).includes(spaced(phrase));
}

/**
 * Like `mentions`, but the punctuation must match too: `position 1` does not have the value `1;`.
 */
export const hasValue = (text: string, value: string): boolean =>
  text.includes(value) && mentions(text, value);

/** The numbers that follow a word: 12 in `operation 12`. */
export function numbersAfter(text: string, label: string): number[] {
  const numbers = wordsOf(text).filter((word, at, all) => all[at - 1] === label && isNumber(word));
  return [...new Set(numbers.map(Number))];
}

/** The first `limit` fields of a value, at any depth. Items of a collection have its name. */
export function fieldsIn(value: unknown, name: string, limit = Infinity, depth = 0): Field[] {
  if (typeof value === 'number' || typeof value === 'string') {
    const field = `${name}=${value}`;
    return field.length > MAX_FIELD_LENGTH ? [] : [field];
  }
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return [];
  if (depth === MAX_DEPTH) return [];

  const isCollection = Array.isArray(value) || value instanceof Set || value instanceof Map;
  const parts = isCollection ? [...value].entries() : Object.entries(value);
  const fields = new Set<Field>();
  for (const [key, part] of parts) {
    if (fields.size >= limit) break;
    for (const field of fieldsIn(part, isCollection ? name : String(key), limit, depth + 1))
      fields.add(field);
  }
  return [...fields].slice(0, limit);
}

export const fieldValue = (field: Field): string => field.slice(field.indexOf('=') + 1);

/**
 * The fields whose values the sentence mentions.
 *
 * A number is ambiguous: in `n3 has version 210`, it is not the 210 that a client wrote. So it
 * counts if the sentence names its field too, or if the field is one of `failing`, those of the
 * step that broke the rule. Other numbers count only if nothing else is mentioned.
 */
export function mentionedFields(
  sentence: string,
  fields: readonly Field[],
  failing: readonly Field[],
): Field[] {
  const found = [...new Set(fields)].filter((field) => hasValue(sentence, fieldValue(field)));
  const certain = found.filter(
    (field) => !isNumber(fieldValue(field)) || mentions(sentence, field) || failing.includes(field),
  );
  return certain.length > 0 ? certain : found;
}

/** The candidates that have the most of what a sentence mentions. None if all have nothing. */
export function bestMatches<T>(candidates: readonly T[], count: (candidate: T) => number): T[] {
  const counts = candidates.map(count);
  const most = counts.reduce((one, other) => Math.max(one, other), 1);
  return candidates.filter((_, at) => counts[at] === most);
}

const isNumber = (value: string): boolean => /^-?\d+$/.test(value);
