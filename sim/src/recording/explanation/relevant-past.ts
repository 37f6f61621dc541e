/**
 * The relevant part of a violation's causal past, with a reason for each step: the elections and
 * votes in its terms, the life of its entries, its operations, and crashes and faults in between.
 * All causes of a late event would be nearly the whole run.
 *
 * The subject need not be a cause of the violation: a stale read misses a write that another leader
 * committed. So the search starts from the subject as well as from the violation.
 */

import { seconds } from '../../properties/rule.ts';
import { covers } from '../format/log-runs.ts';
import type { EventNumber, RecordedEvent, Recording } from '../format/recording.ts';
import { relevantOperations } from '../subject/operations.ts';
import { causalPast } from './causal-past.ts';
import { contextOf } from './context.ts';
import type { EventReasons } from './event-reasons.ts';
import { ProtocolReasons } from './protocol-reasons.ts';
import { RaftReasons } from './raft-reasons.ts';
import { decisive, minor, type Reason } from './reason.ts';
import { isOfAStep, ownInputOf, scheduledEvents, silentStepsAfter } from './scheduled.ts';
import { StoreReasons } from './store-reasons.ts';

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

/** This many steps of one kind are folded into one. */
const REPEATED = 3;

/** About as many steps as people will read. */
const LIMIT = 40;

const BROKEN = 'here the rule is broken';

/**
 * Returns the relevant steps, or none for a run that broke no rule. Unless there is a `limit`, all
 * steps of a schedule are among them.
 */
export function relevantPast(recording: Recording, limit?: number): RelevantPast {
  const { violation, diagnosis, protocol, rule } = recording.header;
  if (violation === null) return { steps: [], leftOut: 0 };
  const {
    steps = [],
    subject = null,
    event: failing = violation,
    isComplete = false,
  } = diagnosis ?? {};

  const scheduled = new Set(scheduledEvents(recording).map(({ number }) => number));
  const isTraced = !isComplete || scheduled.size > 0;
  const reasons = isTraced
    ? causesOf(recording, violation, scheduled)
    : new Map<EventNumber, Reason>();
  for (const { event, why } of steps) {
    const known = reasons.get(event)?.why;
    // The history of the subject is told apart, and would repeat the event's changes.
    const isToldApart = protocol !== undefined || (!isComplete && scheduled.has(event));
    const isRepeated = known !== undefined && subject !== null && isToldApart;
    const reason = decisive(isRepeated ? known : [known ?? [], why].flat().join('; '));
    // The earliest steps are the first to be left out, and a fault comes before its effects.
    const isFault =
      isComplete &&
      recording.faults.some((fault) => fault.event === event && why.startsWith(`${fault.name}: `));
    reasons.set(event, isFault ? { ...reason, weight: reason.weight + 1 } : reason);
  }

  const deadline = isComplete ? deadlineAfter(recording, failing) : [];
  for (const event of new Set(isComplete ? [failing] : [failing, violation])) {
    const why = [reasons.get(event)?.why ?? [], deadline].flat().join('; ');
    // A history is judged after the run, so its wrong answer is not marked yet.
    const isWrongAnswer = rule === 'LIN' && event === failing && isTraced;
    const marked = isWrongAnswer ? `${BROKEN}: ${why}` : why;
    reasons.set(event, { why: why ? marked : BROKEN, weight: Infinity });
  }
  if (limit !== undefined) return heaviest(reasons, limit);

  const kept = new Map(heaviest(reasons, LIMIT).steps.map((step) => [step.event, step]));
  for (const [event, { why, weight }] of reasons) {
    if (!scheduled.has(event)) continue;
    const silent = silentStepsAfter(recording.events[event]!).map((step) => `"${step}"`);
    const then = silent.length === 0 ? '' : `; then ${silent.join(', ')}`;
    kept.set(event, { event, why: why + then, weight });
  }
  return { steps: [...kept.values()].sort(byEvent), leftOut: reasons.size - kept.size };
}

/** A deadline passes without an event, and may do so long after the last one. */
function deadlineAfter({ header, events }: Recording, failing: EventNumber): string[] {
  const last = events.at(-1);
  if (header.verdict !== 'liveness' || last?.number !== failing) return [];
  const end = seconds(header.simulatedMicros);
  return end === seconds(last.time)
    ? []
    : [`nothing more happens until ${end}, when the rule is broken`];
}

/** Follows the violation back through messages, writes and elections. */
function causesOf(
  recording: Recording,
  violation: EventNumber,
  scheduled: ReadonlySet<EventNumber>,
): Map<EventNumber, Reason> {
  const { isJudgedAtEnd } = recording.header;
  const [events, reasons] = candidatesOf(recording, scheduled);
  const found = new Map<EventNumber, Reason>();
  for (const event of events) {
    const reason = reasons.of(event);
    if (reason !== null) found.set(event.number, reason);
  }

  const last = found.get(violation);
  found.delete(violation);
  const broken = last === undefined ? BROKEN : `${BROKEN}: ${last.why}`;
  const step = scheduled.has(violation)
    ? `${last?.why ?? recording.events[violation]!.what}; `
    : '';
  const end = isJudgedAtEnd ? `${step}the last event; the rule is checked after it` : broken;
  const steps = folded(found, reasons, scheduled).set(violation, decisive(end));
  const others = recording.events
    .filter((event) => scheduled.has(event.number) && isOfAStep(event))
    .map((event) => [event.number, minor(ownInputOf(event) ?? event.what.trimEnd())] as const);
  const context = contextOf(recording, [...steps.keys(), ...scheduled]);
  return new Map([...others, ...context, ...steps]);
}

/** Returns the candidate events for an explanation, and the object that judges their relevance. */
function candidatesOf(
  recording: Recording,
  scheduled: ReadonlySet<EventNumber>,
): [readonly RecordedEvent[], EventReasons] {
  const { protocol, about } = recording.header;
  // For a storage violation, only that member's own disk events matter.
  if (about.store !== undefined)
    return [recording.events, new StoreReasons(recording, about.store)];

  const ofProtocol = protocol === undefined ? null : new ProtocolReasons(recording, scheduled);
  const starts = [...startsOf(recording), ...(ofProtocol?.arrivals ?? [])];
  const past = new Set(causalPast(recording, ...starts));
  const events = recording.events.filter(({ number }) => past.has(number) || scheduled.has(number));
  return [events, ofProtocol ?? new RaftReasons(recording, events)];
}

/** Folds repetitions into their first step, which states their number. */
function folded(
  found: ReadonlyMap<EventNumber, Reason>,
  reasons: EventReasons,
  scheduled: ReadonlySet<EventNumber>,
): Map<EventNumber, Reason> {
  const kinds = new Map<string, EventNumber[]>();
  for (const [event, { why, kind, content = '' }] of found) {
    if (scheduled.has(event)) continue;
    // Only the first reason describes the operation in full.
    const key = kind ?? reasons.shortened(why) + content;
    if (!kinds.has(key)) kinds.set(key, []);
    kinds.get(key)!.push(event);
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

const byEvent = (one: RelevantStep, other: RelevantStep): number => one.event - other.event;

/** Keeps the `limit` most important steps, and of equal ones the latest. */
function heaviest(reasons: ReadonlyMap<EventNumber, Reason>, limit: number): RelevantPast {
  const steps = [...reasons]
    .map(([event, { why, weight }]) => ({ event, why, weight }))
    .sort((one, other) => other.weight - one.weight || other.event - one.event)
    .slice(0, limit)
    .sort(byEvent);
  return { steps, leftOut: reasons.size - steps.length };
}
