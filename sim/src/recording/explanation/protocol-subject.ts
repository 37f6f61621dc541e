/**
 * The subject of a protocol's violation. The meaning of a user's fields is unknown, but messages
 * and operations about the same thing share marks such as `tx=2` or `who=guest 1`
 * (format/shown.ts). The subject is the marks of the message or operation that broke the rule,
 * preferably those that the rule mentions. Marks that occur together with the rarest of them are
 * related, such as those of the request that became a transaction.
 */

import { RECOVERS } from '../../protocol/protocol.ts';
import type { EventNumber, RecordedOperation, Recording } from '../format/recording.ts';
import { marksOf } from '../format/shown.ts';
import { relevantOperations } from './named-operations.ts';
import { plain } from './origins.ts';

export interface Subject {
  /** Returns 2 if one of these marks is the subject, 1 if one is related to it, and 0 otherwise. */
  weigh(marks: readonly string[]): number;
  /** Operations about the subject, operations that led to it, and related ones. */
  readonly operations: ReadonlyMap<number, RecordedOperation>;
  /** The same without the related ones. */
  readonly central: ReadonlySet<number>;
  /**
   * Events in which the violation's members learned of the subject. They need not be in its causal
   * past.
   */
  readonly events: readonly EventNumber[];
}

type Counts = ReadonlyMap<string, number>;

export function subjectOf(recording: Recording): Subject {
  const { header, messages, operations } = recording;
  const asked = new Map(operations.map((one) => [one.id, marksOfOperation(one)]));
  const markSets = [...messages.map(({ facts }) => facts.marks ?? []), ...asked.values()];
  const counts = countsOf(markSets);
  const own = rareMarks(namedFirst(seedsOf(recording, asked), recording), counts, markSets.length);
  const related = relatedMarks(own, markSets, counts);
  const weigh = (marks: readonly string[]): number => {
    if (marks.some((mark) => own.has(mark))) return 2;
    return marks.some((mark) => related.has(mark)) ? 1 : 0;
  };

  const central = new Set(relevantOperations(recording).map(({ id }) => id));
  for (const id of askedFor(recording, weigh)) central.add(id);
  const relevant = new Map<number, RecordedOperation>();
  for (const one of operations) {
    const weight = weigh(asked.get(one.id) ?? []);
    if (weight === 2) central.add(one.id);
    if (weight > 0 || central.has(one.id)) relevant.set(one.id, one);
  }

  const events = messages.flatMap(({ to, facts, deliveredAt }) => {
    const isBefore = deliveredAt !== null && deliveredAt <= (header.violation ?? 0);
    const isAboutSubject = header.about.members.includes(to) && weigh(facts.marks ?? []) === 2;
    const isNotified = isAboutSubject || facts.brings !== undefined;
    return isBefore && isNotified ? [deliveredAt] : [];
  });
  return { weigh, operations: relevant, central, events };
}

/** Operations whose requests made a member send a message about the subject. */
function askedFor({ messages }: Recording, weigh: Subject['weigh']): readonly number[] {
  const requests = new Map<EventNumber, number>();
  for (const { type, facts, deliveredAt } of messages) {
    if (type !== 'ClientRequest' || facts.operation === undefined || deliveredAt === null) continue;
    requests.set(deliveredAt, facts.operation);
  }
  const about = messages.filter(({ facts }) => weigh(facts.marks ?? []) === 2);
  return about.flatMap(({ sentBy }) => requests.get(sentBy) ?? []);
}

function marksOfOperation({ input, output, id }: RecordedOperation): readonly string[] {
  return [...marksOf({ operation: id }), ...marksOf(input), ...marksOf(output)];
}

/**
 * Returns the marks of the message or operation that broke the rule, and of the operations that it
 * names.
 */
function seedsOf(
  recording: Recording,
  asked: ReadonlyMap<number, readonly string[]>,
): readonly string[] {
  const { header, messages, events } = recording;
  const named = relevantOperations(recording).flatMap(({ id }) => asked.get(id) ?? []);
  if (header.isJudgedAtEnd) return named;
  const taken = messages.find(({ deliveredAt }) => deliveredAt === header.violation);
  const last = events.find(({ number }) => number === header.violation);
  const ended = (last?.did ?? []).flatMap((action) =>
    action.type === 'complete' || action.type === 'answer' ? [action.operation] : [],
  );
  const concerned = [taken?.facts.operation ?? 0, ...ended];
  const ofOperations = concerned.flatMap((id) => asked.get(id) ?? []);
  return [...named, ...(taken?.facts.marks ?? []), ...ofOperations];
}

/** Returns the marks whose value the violation mentions, or all if it mentions none. */
function namedFirst(marks: readonly string[], { header }: Recording): readonly string[] {
  const members = new Set(header.members.map(({ name }) => name));
  const things = marks.filter((mark) => !members.has(valueIn(mark)));
  // Only the message of a user's rule is searched for values.
  if (header.rule === 'LIN' || header.rule === RECOVERS || header.check !== undefined)
    return things;

  const message = plain(header.sentence ?? '');
  const named = things.filter((mark) => message.includes(plain(valueIn(mark))));
  return named.length > 0 ? named : things;
}

const valueIn = (mark: string): string => mark.slice(mark.indexOf('=') + 1);

function countsOf(markSets: readonly (readonly string[])[]): Counts {
  const counts = new Map<string, number>();
  for (const marks of markSets) {
    for (const mark of marks) counts.set(mark, (counts.get(mark) ?? 0) + 1);
  }
  return counts;
}

/** Keeps the rare marks, or the rarest one if all are common. */
function rareMarks(marks: readonly string[], counts: Counts, all: number): ReadonlySet<string> {
  const count = (mark: string): number => counts.get(mark) ?? 0;
  const most = Math.max(30, all / 20);
  const rare = marks.filter((mark) => count(mark) <= most);
  const [rarest] = [...marks].sort((one, other) => count(one) - count(other));
  return new Set(rare.length > 0 ? rare : rarest === undefined ? [] : [rarest]);
}

/** Marks that occur together with the rarest of them, and about as rarely. */
function relatedMarks(
  own: ReadonlySet<string>,
  markSets: readonly (readonly string[])[],
  counts: Counts,
): ReadonlySet<string> {
  const count = (mark: string): number => counts.get(mark) ?? 0;
  // An operation's number occurs only there.
  const shared = [...own].filter((mark) => count(mark) > 1);
  const [rarest] = shared.sort((one, other) => count(one) - count(other));
  if (rarest === undefined) return new Set();
  const most = 2 * count(rarest) + 10;
  const found = markSets.filter((marks) => marks.includes(rarest)).flat();
  return new Set(found.filter((mark) => !own.has(mark) && count(mark) <= most));
}
