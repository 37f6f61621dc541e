/**
 * The members, terms, indexes and operations that a violation is about. Built-in rules give them as
 * fields. A user's rule gives only a message, so that is searched for `n1`, `term 3`, `index 7`,
 * `7@3`, `operation 12` and, in a protocol, for values that operations wrote.
 */

import type { RunResult } from '../../engine/result.ts';
import type { OperationRef } from '../../violations/text.ts';
import type { About, RecordedOperation } from '../format/recording.ts';
import { originsOf } from './origins.ts';

/** `operations` are all those of the run. In a protocol, `term 3` and `index 7` are not Raft's. */
export function aboutViolation(
  { subject, sentence: message }: Pick<RunResult, 'subject' | 'sentence'>,
  operations: readonly RecordedOperation[],
  isProtocol: boolean,
): About {
  if (subject === undefined) return aboutUserMessage(message ?? '', operations, isProtocol);

  const named = operations.filter((one) => subject.operations.some((ref) => matches(ref, one)));
  return { ...subject, operations: named.map(({ id }) => id) };
}

function matches(ref: OperationRef, operation: RecordedOperation): boolean {
  if ('id' in ref) return ref.id === operation.id;
  if ('invoked' in ref) return ref.invoked === operation.invoked;
  return ref.sessionId === operation.sessionId && ref.sequence === operation.sequence;
}

const TERM = /\bterm ([0-9]+)\b|\b[0-9]+@([0-9]+)\b/g;
const INDEX = /\b(?:index|entry) ([0-9]+)\b|\b([0-9]+)@[0-9]+\b/g;

function aboutUserMessage(
  text: string,
  operations: readonly RecordedOperation[],
  isProtocol: boolean,
): About {
  const origins = originsOf(text, isProtocol ? operations : []);
  const ids = new Set([...numbers(text, /\boperation ([0-9]+)/g), ...[...origins.values()].flat()]);
  return {
    members: numbers(text, /\bn([1-9][0-9]*)\b/g).map((id) => `n${id}`),
    terms: isProtocol ? [] : numbers(text, TERM).filter((term) => term > 0),
    indexes: isProtocol ? [] : numbers(text, INDEX).filter((index) => index > 0),
    operations: operations.map(({ id }) => id).filter((id) => ids.has(id)),
    ...(origins.size > 0 && { values: [...origins.keys()] }),
  };
}

/** The captured numbers without duplicates, in the order of first mention. */
function numbers(text: string, pattern: RegExp): number[] {
  const found = new Set<number>();
  for (const groups of text.matchAll(pattern)) {
    const captured = groups.slice(1).find((group) => group !== undefined);
    if (captured !== undefined) found.add(Number(captured));
  }
  return [...found];
}
