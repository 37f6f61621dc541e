/**
 * Cuts a long recording to a range of events and the relevant steps before it. The header counts
 * what is left out, a missing cause is replaced by its nearest causes that are kept, and state
 * changes move to the next event that is kept, so `stateAt` stays exact there.
 */

import type {
  EventNumber,
  LeftOut,
  MemberState,
  RecordedEvent,
  Recording,
  StateChange,
} from '../format/recording.ts';
import { stateAt } from '../format/state-at.ts';
import { thinned } from '../format/thinned.ts';
import { userPatch } from '../format/user-state.ts';
import { relevantPast } from './relevant-past.ts';

export type Range =
  | { readonly from: EventNumber; readonly to: EventNumber }
  /** The last `last` events. */
  | { readonly last: number };

/** Cuts a whole recording to a range. Returns it unchanged if the range covers it. */
export function cutRecording(recording: Recording, range: Range): Recording {
  const { events, messages, operations, header } = recording;
  if (header.leftOut !== null) throw new Error('this recording has been cut already');
  const [from, to] =
    'last' in range
      ? [Math.max(0, events.length - range.last), events.length]
      : [Math.max(0, range.from), Math.min(events.length, range.to)];
  if (from === 0 && to === events.length) return recording;

  const past = relevantPast(recording).steps.map(({ event }) => event);
  const outside = new Set(past.filter((event) => event < from || event >= to));
  const isKept = (event: EventNumber): boolean =>
    (event >= from && event < to) || outside.has(event);
  const keptMessages = messages.filter(
    ({ sentBy, deliveredAt }) => isKept(sentBy) || (deliveredAt !== null && isKept(deliveredAt)),
  );
  const keptOperations = operations.filter(({ events: own }) => own.some(isKept));
  const keptEvents = thinned(events, isKept);
  const leftOut: LeftOut = {
    from,
    to,
    kept: outside.size,
    events: events.length - keptEvents.length,
    messages: messages.length - keptMessages.length,
    operations: operations.length - keptOperations.length,
  };
  return {
    header: { ...header, leftOut },
    events: keptEvents,
    messages: keptMessages,
    states: folded(recording.states, keptEvents),
    faults: recording.faults,
    operations: keptOperations,
  };
}

/** Moves each change to the next kept event, and drops changes after the last one. */
function folded(
  states: readonly StateChange[],
  kept: readonly RecordedEvent[],
): readonly StateChange[] {
  const result: StateChange[] = [];
  // `known` has the states after the first `applied` changes of the result.
  let known: ReadonlyMap<string, MemberState> = new Map();
  let applied = 0;
  let at = 0;
  const takeUpTo = (event: EventNumber): readonly StateChange[] => {
    const from = at;
    while ((states[at]?.event ?? Infinity) <= event) at += 1;
    return states.slice(from, at);
  };

  for (const { number: event } of kept) {
    const skipped = takeUpTo(event - 1);
    if (skipped.length > 0) {
      const written = stateAt({ states: result.slice(applied) }, event, known);
      known = stateAt({ states: skipped }, event, written);
      for (const member of new Set(skipped.map((change) => change.member))) {
        const { log, own, ...fields } = known.get(member)!;
        const patch = userPatch(written.get(member)?.own, own);
        const set = { ...fields, log: { from: 0, runs: log }, ...(patch && { own: patch }) };
        result.push({ event, member, set });
      }
      applied = result.length;
    }
    result.push(...takeUpTo(event));
  }
  return result;
}
