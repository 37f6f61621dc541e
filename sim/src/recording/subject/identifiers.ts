/**
 * The fields by which the messages about a violation are recognised. What a user's fields mean is
 * unknown, but messages about one thing share an identifier, as Prepare and Commit share `tx=2`.
 */
import type { About, Recording } from '../format/recording.ts';
import { type Field, fieldsIn } from './matcher.ts';
import { failingMessage, failingOperations } from './operations.ts';

/**
 * A field in more messages than both of these is a constant or is gossiped, and identifies none.
 */
const COMMON = { messages: 30, share: 0.05 } as const;

/**
 * Returns the fields that the rule mentions, or else the rarest field of the failing message and of
 * each operation concerned.
 */
export function identifiersOf(
  recording: Recording,
  about: About,
  mentioned: readonly Field[],
): Field[] {
  const messages = recording.messages.map(({ facts }) => facts.marks ?? []);
  const counts = new Map<Field, number>();
  for (const field of messages.flat()) counts.set(field, (counts.get(field) ?? 0) + 1);
  const count = (field: Field): number => counts.get(field) ?? 0;
  const limit = Math.max(COMMON.messages, COMMON.share * messages.length);
  const isRare = (field: Field): boolean => count(field) <= limit;
  const rarest = (fields: readonly Field[]): Field[] =>
    fields
      .filter((field) => count(field) > 0)
      .sort((one, other) => count(one) - count(other))
      .slice(0, 1);

  const named = recording.operations.filter(({ id }) => about.operations.includes(id));
  const concerned = [
    failingMessage(recording)?.facts.marks ?? [],
    ...[...named, ...failingOperations(recording)].map(({ id, input }) => [
      `operation=${id}`,
      ...fieldsIn(input, 'input'),
    ]),
  ];
  const found = mentioned.some(isRare) ? mentioned.filter(isRare) : concerned.flatMap(rarest);
  const companions = found.flatMap((field) => introducedWith(field, messages)).filter(isRare);
  return [...new Set([...found, ...companions])];
}

/** The fields that first occur in the same message as this one, as `tx=2` with `who=guest 2`. */
function introducedWith(field: Field, messages: readonly (readonly Field[])[]): Field[] {
  const first = messages.findIndex((fields) => fields.includes(field));
  const earlier = new Set(messages.slice(0, first).flat());
  return (messages[first] ?? []).filter((one) => !earlier.has(one));
}
