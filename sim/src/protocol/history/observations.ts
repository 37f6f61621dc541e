/**
 * Guesses from a history alone which outputs show the values of which writes. A write is recognised
 * by a word that no other write has in its input. The guesses only guide a search.
 */

import type { Model, Operation } from '../../../../packages/check/src/index.ts';

/** The first output that shows a write's value, and the value's position in it. */
export interface Observation {
  readonly by: Operation;
  readonly position: number;
}

/** Has an entry for each write that can be recognised, which is null if no output shows it. */
export type Observations = ReadonlyMap<Operation, Observation | null>;

export function observationsIn(operations: readonly Operation[], model: Model): Observations {
  const writers = new Map<string, Operation | null>();
  for (const one of operations) {
    if (model.isReadOnly(one)) continue;
    eachWord(one.input, '', (word) =>
      writers.set(word, writers.has(word) && writers.get(word) !== one ? null : one),
    );
  }

  const completed = operations
    .filter(({ returned }) => returned !== Infinity)
    .sort((one, other) => one.returned - other.returned);
  // A field with numbers that nobody wrote holds lengths or offsets, which may equal values.
  const computed = new Set<string>();
  for (const { f, output } of completed) {
    eachWord(
      output,
      f,
      (word, field) => !writers.has(word) && Number(word) > 0 && computed.add(field),
    );
  }

  const found = new Map<Operation, Observation | null>();
  for (const writer of writers.values()) if (writer !== null) found.set(writer, null);
  for (const by of completed) {
    let position = 0;
    eachWord(by.output, by.f, (word, field) => {
      const writer = writers.get(word);
      if (!writer || found.get(writer) || computed.has(field) || writer.invoked > by.returned)
        return;
      position += 1;
      found.set(writer, { by, position });
    });
  }
  return found;
}

function eachWord(
  value: unknown,
  field: string,
  visit: (word: string, field: string) => unknown,
): void {
  if (typeof value === 'number') visit(String(value), field);
  else if (typeof value === 'string')
    for (const word of value.match(/\w+([-.:]\w+)*/g) ?? []) visit(word, field);
  else if (Array.isArray(value)) for (const one of value) eachWord(one, field, visit);
  else if (typeof value === 'object' && value !== null) {
    for (const [key, one] of Object.entries(value)) eachWord(one, `${field}.${key}`, visit);
  }
}
