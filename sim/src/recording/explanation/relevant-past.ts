/**
 * The relevant part of a violation's causal past, with a reason for each step: the elections and
 * votes in its terms, the life of its entries, its operations, and crashes and faults in between.
 * All causes of a late event would be nearly the whole run.
 *
 * The subject need not be a cause of the violation: a stale read misses a write that another leader
 * committed. So the search starts from the subject as well as from the violation.
 */

import type { Diagnosis, EventNumber, RecordedEvent, Recording } from '../format/recording.ts';
import { causalPast, numbered } from './causal-past.ts';
import { contextOf } from './context.ts';
import type { EventReasons } from './event-reasons.ts';
import { relevantOperations } from './named-operations.ts';
import { ProtocolReasons } from './protocol-reasons.ts';
import { subjectOf } from './protocol-subject.ts';
import { covers, RaftReasons } from './raft-reasons.ts';

export interface RelevantStep {
  readonly event: EventNumber;
  /** Why it mattered, as a complete phrase. */
  readonly why: string;
  /** Its importance. The violation has Infinity. */
  readonly weight: number;
}

export interface RelevantPast {
  /** Ascending by event; the failing step is among them. */
  readonly steps: readonly RelevantStep[];
  /** The number of steps that were left out because of `limit`. */
  readonly leftOut: number;
}

/** A reason with its weight, before it is attached to an event. */
export interface Weighed extends Omit<RelevantStep, 'event'> {
  /** Steps of one kind count as repetitions. Without a kind, steps with the same text do. */
  readonly kind?: string;
  /** What must be equal too in a repetition, beside the text. */
  readonly content?: string;
}

/** This many steps of one kind are folded into one. */
const REPEATED = 3;

/** About as many steps as people will read. */
const LIMIT = 40;

/** Returns at most `limit` relevant steps, or none for a run that broke no rule. */
export function relevantPast(recording: Recording, limit: number = LIMIT): RelevantPast {
  const { violation, diagnosis } = recording.header;
  if (violation === null) return { steps: [], leftOut: 0 };
  const weighed = diagnosis?.isComplete
    ? new Map<EventNumber, Weighed>()
    : causesOf(recording, violation);

  for (const [event, why] of diagnosedSteps(diagnosis)) {
    const known = weighed.get(event);
    const weight = event === diagnosis!.event ? Infinity : Math.max(DIAGNOSED, known?.weight ?? 0);
    weighed.set(event, { why: known === undefined ? why : `${known.why}; ${why}`, weight });
  }
  if (diagnosis?.isComplete && !weighed.has(diagnosis.event)) {
    weighed.set(diagnosis.event, { why: BROKEN, weight: Infinity });
  }
  return heaviest(weighed, limit);
}

/** The weight of a step that the diagnosis names. */
const DIAGNOSED = 7;
const BROKEN = 'here the rule is broken';

/** Joins the steps of one event. */
function diagnosedSteps(diagnosis: Diagnosis | undefined): ReadonlyMap<EventNumber, string> {
  const whys = new Map<EventNumber, string>();
  for (const { event, why } of diagnosis?.steps ?? []) {
    whys.set(event, whys.has(event) ? `${whys.get(event)}; ${why}` : why);
  }
  return whys;
}

/** Follows the violation back through messages, writes and elections. */
function causesOf(recording: Recording, violation: EventNumber): Map<EventNumber, Weighed> {
  const isRaft = recording.header.protocol === undefined;
  const subject = isRaft ? null : subjectOf(recording);
  const starts = [...startsOf(recording), ...(subject?.events ?? [])];
  const past = new Set(causalPast(recording, ...starts));
  const events = recording.events.filter(({ number }) => past.has(number));
  const reasons =
    subject === null ? new RaftReasons(recording, events) : new ProtocolReasons(recording, subject);
  const found = new Map<EventNumber, Weighed>();
  for (const event of events) {
    const reason = reasons.of(event);
    if (reason !== null) found.set(event.number, reason);
  }

  const final = found.get(violation);
  found.delete(violation);
  const weighed = folded(found, reasons);
  const last = numbered(recording.events).get(violation);
  if (last !== undefined) weighed.set(violation, lastStep(recording, last, final));
  for (const [event, found] of contextOf(recording, [...weighed.keys()])) {
    const known = weighed.get(event);
    if (known === undefined) weighed.set(event, found);
  }
  return weighed;
}

/** Folds repetitions into their first step, which states their number. */
function folded(
  found: ReadonlyMap<EventNumber, Weighed>,
  reasons: EventReasons,
): Map<EventNumber, Weighed> {
  const kinds = new Map<string, EventNumber[]>();
  for (const [event, { why, kind, content = '' }] of found) {
    // Only the first reason describes the operation in full.
    const key = kind ?? reasons.shortened(why) + content;
    kinds.set(key, [...(kinds.get(key) ?? []), event]);
  }

  const result = new Map(found);
  for (const [first, ...others] of kinds.values()) {
    if (first === undefined || others.length + 1 < REPEATED) continue;
    for (const event of others) result.delete(event);
    const { why, weight } = found.get(first)!;
    const more = `${others.length} times more, the last in event #${others.at(-1)}`;
    result.set(first, { why: `${why} (${more})`, weight });
  }
  return result;
}

function lastStep(
  { header }: Recording,
  event: RecordedEvent,
  known: Weighed | undefined,
): Weighed {
  const text = header.isJudgedAtEnd ? 'the last event; the rule is checked after it' : BROKEN;
  const also = known === undefined || header.isJudgedAtEnd ? '' : `: ${known.why}`;
  return { why: event.number === header.violation ? `${text}${also}` : text, weight: Infinity };
}

/** Returns the events at which the search starts: the violation, and those of its subject. */
function startsOf(recording: Recording): readonly EventNumber[] {
  const { header, events } = recording;
  const { about, violation, isJudgedAtEnd } = header;
  const starts = new Set(relevantOperations(recording).flatMap(({ events: own }) => own));
  if (violation !== null && !isJudgedAtEnd) starts.add(violation);

  const committed = new Set<number>();
  for (const { number, did } of events) {
    for (const action of did) {
      const isElection = action.type === 'role' && action.role === 'leader';
      if (isElection && about.terms.includes(action.term)) starts.add(number);
      if (action.type !== 'commit') continue;
      const fresh = about.indexes.filter(
        (one) => !committed.has(one) && covers(action.entries, one),
      );
      for (const index of fresh) committed.add(index);
      if (fresh.length > 0) starts.add(number);
    }
  }
  return starts.size > 0 ? [...starts] : lastOfEach(events);
}

/** Returns the last event of every endpoint, for a violation without a particular subject. */
function lastOfEach(events: readonly RecordedEvent[]): readonly EventNumber[] {
  const last = new Map<string, EventNumber>();
  for (const { number, where } of events) if (where !== 'world') last.set(where, number);
  return [...last.values()];
}

/** Keeps the `limit` most important steps, and of equal ones the latest. */
function heaviest(weighed: ReadonlyMap<EventNumber, Weighed>, limit: number): RelevantPast {
  const ordered = [...weighed].sort(
    ([one, { weight: left }], [other, { weight: right }]) =>
      (left === right ? 0 : right - left) || other - one,
  );
  const kept = ordered.slice(0, limit).sort(([one], [other]) => one - other);
  const steps = kept.map(([event, { why, weight }]) => ({ event, why, weight }));
  return { steps, leftOut: ordered.length - kept.length };
}
