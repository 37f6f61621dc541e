/**
 * The subject of a violation: the members, terms, indexes and operations that it is about. Built-in
 * rules give it as data (violations/text.ts). A user's rule gives only a sentence, in which the
 * names and values of the run are looked for.
 */
import type { RunResult } from '../../engine/result.ts';
import type { OperationRef, ViolationSubject } from '../../violations/text.ts';
import type { About, RecordedOperation, Recording } from '../format/recording.ts';
import { identifiersOf } from './identifiers.ts';
import {
  bestMatches,
  type Field,
  fieldsIn,
  fieldValue,
  mentionedFields,
  numbersAfter,
  wordsOf,
} from './matcher.ts';
import { failingMessage, failingOperations } from './operations.ts';

/** Of the operations with one value, the first and the latest ones are named. */
const OPERATIONS_PER_VALUE = 3;
const MAX_OPERATIONS = 5;

/** Fills in `about` and `identifiers` of the header, if a rule was broken. */
export function withSubject(recording: Recording, { subject }: RunResult): Recording {
  const { header } = recording;
  if (header.violation === null) return recording;

  const mentioned = subject || !header.protocol ? [] : fieldsOfSentence(recording);
  const about = subject ? aboutBuiltIn(subject, recording) : aboutSentence(recording, mentioned);
  const identifiers = header.protocol && identifiersOf(recording, about, mentioned);
  return { ...recording, header: { ...header, about, ...(identifiers && { identifiers }) } };
}

function aboutBuiltIn(subject: ViolationSubject, { operations }: Recording): About {
  const named = operations.filter((one) => subject.operations.some((ref) => refersTo(ref, one)));
  return { ...subject, operations: named.map(({ id }) => id) };
}

function refersTo(ref: OperationRef, operation: RecordedOperation): boolean {
  if ('id' in ref) return ref.id === operation.id;
  if ('invoked' in ref) return ref.invoked === operation.invoked;
  return ref.sessionId === operation.sessionId && ref.sequence === operation.sequence;
}

/** The fields of inputs, of messages and of the failing step that the sentence mentions. */
function fieldsOfSentence(recording: Recording): Field[] {
  const { header, operations, messages } = recording;
  const failing = [
    ...(failingMessage(recording)?.facts.marks ?? []),
    ...failingOperations(recording).flatMap((one) => [...inputFields(one), ...outputFields(one)]),
  ];
  const all = [
    ...failing,
    ...operations.flatMap(inputFields),
    ...messages.flatMap(({ facts }) => facts.marks ?? []),
  ];
  const members = new Set(header.members.map(({ name }) => name));
  const fields = all.filter((field) => !members.has(fieldValue(field)));
  return mentionedFields(header.sentence!, fields, failing);
}

const inputFields = ({ input }: RecordedOperation): Field[] => fieldsIn(input, 'input');
const outputFields = ({ output }: RecordedOperation): Field[] => fieldsIn(output, 'output');

function aboutSentence(recording: Recording, mentioned: readonly Field[]): About {
  const { header, operations } = recording;
  const sentence = header.sentence!;
  const names = new Set(header.members.map(({ name }) => name));
  // In a user's protocol, `term 3` and `index 7` are not Raft's.
  const ofRaft = (label: string): number[] =>
    header.protocol ? [] : numbersAfter(sentence, label).filter((number) => number > 0);

  const writers = operationsByField(operations, mentioned, inputFields);
  const holders =
    writers.size > 0 ? writers : operationsByField(operations, mentioned, outputFields);
  const ids = [
    ...numbersAfter(sentence, 'operation'),
    ...(header.protocol ? failingOperations(recording).map(({ id }) => id) : []),
    ...[...holders.values()].flatMap((all) => [all[0]!, ...all.slice(1 - OPERATIONS_PER_VALUE)]),
  ];
  const named = [...new Set(ids)].slice(0, MAX_OPERATIONS);
  const values = [...writers]
    .filter(([, all]) => all.length <= OPERATIONS_PER_VALUE)
    .map(([field]) => fieldValue(field));
  return {
    members: [...new Set(wordsOf(sentence))].filter((word) => names.has(word)),
    terms: ofRaft('term'),
    indexes: [...new Set([...ofRaft('index'), ...ofRaft('entry')])],
    operations: operations.map(({ id }) => id).filter((id) => named.includes(id)),
    ...(values.length > 0 && { values: [...new Set(values)] }),
  };
}

/**
 * For each mentioned field, the rarest first: the ids of the operations that have it, and most of
 * the others. For `k3 is v6`, that is `set(k3, v6)` and not every operation on k3.
 */
function operationsByField(
  operations: readonly RecordedOperation[],
  mentioned: readonly Field[],
  fieldsOf: (operation: RecordedOperation) => Field[],
): Map<Field, number[]> {
  const matches = operations.map((operation) => ({
    id: operation.id,
    fields: fieldsOf(operation).filter((field) => mentioned.includes(field)),
  }));
  const found = mentioned.map((field): [Field, number[]] => {
    const holders = matches.filter(({ fields }) => fields.includes(field));
    return [field, bestMatches(holders, ({ fields }) => fields.length).map(({ id }) => id)];
  });
  return new Map(
    found.filter(([, ids]) => ids.length > 0).sort(([, a], [, b]) => a.length - b.length),
  );
}
