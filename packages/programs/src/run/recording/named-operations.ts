/**
 * The operations that a broken rule is about. A user's rule gives only a message, so they are the
 * operation after which it broke, and those whose values the message mentions.
 */
import type { RecordedOperation, RecordingHeader } from 'seedraft/sim';
import type { SeenOperation } from '../../define.ts';

const MAX_OPERATIONS = 5;
const MAX_VALUE_LENGTH = 200;

/** Words between single blanks, so that `1-2` is not found in `1-23`. */
export const wordsOf = (text: string): string =>
  ` ${text.replace(/[^\p{L}\p{N}_-]+/gu, ' ').trim()} `;

/** The numbers and strings in a value, at any depth, as words. */
export function valuesOf(value: unknown, depth = 0): string[] {
  if (typeof value === 'number' || typeof value === 'string') {
    const words = wordsOf(String(value));
    return words.trim() === '' || words.length > MAX_VALUE_LENGTH ? [] : [words];
  }
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return [];
  return depth > 4 ? [] : Object.values(value).flatMap((inner) => valuesOf(inner, depth + 1));
}

/** Small numbers occur in any message by chance. */
const isSmallNumber = (words: string): boolean => /^ \d{1,2} $/.test(words);

/** The values of an operation's input that a rule's message mentions. */
export function mentionedIn(sentence: string, input: unknown): string[] {
  return valuesOf(input).filter((one) => !isSmallNumber(one) && wordsOf(sentence).includes(one));
}

/** `hasSubject` is true for built-in rules, which name their operations as fields. */
export function namedOperations(
  { about, violation, isJudgedAtEnd, sentence }: RecordingHeader,
  hasSubject: boolean,
  operations: readonly SeenOperation[],
  recorded: readonly RecordedOperation[],
): SeenOperation[] {
  if (hasSubject) {
    return operations.filter(({ id }) => about.operations.includes(id)).slice(-MAX_OPERATIONS);
  }

  const ended = operations.filter(({ outcome }) => outcome !== 'open');
  const last = isJudgedAtEnd
    ? ended.at(-1)
    : ended.findLast(({ id }) => recorded[id - 1]!.events.at(-1) === violation);
  const message = wordsOf(sentence ?? '');
  const own = valuesOf(last?.input);
  const isMentioned = (words: string): boolean =>
    message.includes(words) && (!isSmallNumber(words) || own.includes(words));
  const mentioned = operations.map(({ id, input, output }) => {
    // The result of a check at the end is repeated many times, and only the last one counts.
    const values = valuesOf(isJudgedAtEnd ? input : [input, output]).filter(isMentioned);
    return new Set(message.includes(` operation ${id} `) ? [...values, `#${id}`] : values);
  });

  // The rarer a value is, the more it tells.
  const counts = new Map<string, number>();
  for (const values of mentioned) {
    for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  }
  const scores = mentioned.map((values) =>
    [...values].reduce((sum, value) => sum + 1 / counts.get(value)!, 0),
  );
  const scoreOf = ({ id }: SeenOperation): number => scores[id - 1]!;
  const ranked = operations
    .filter((one) => one !== last && scoreOf(one) > 0)
    .sort((one, other) => scoreOf(other) - scoreOf(one) || other.id - one.id);
  const others = ranked.filter((one) => 4 * scoreOf(one) >= scoreOf(ranked[0]!));
  const named = [...(last === undefined ? [] : [last]), ...others].slice(0, MAX_OPERATIONS);
  return named.sort((one, other) => one.id - other.id);
}
