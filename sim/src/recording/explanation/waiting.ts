/**
 * The state of each member at a liveness failure, and the requests that members received since
 * their last start and never answered.
 */
import { lastIn } from '../format/log-runs.ts';
import type { EventNumber, Recording } from '../format/recording.ts';
import { BEFORE_BOOT, stateAt } from '../format/state-at.ts';
import { type Unanswered, unansweredRequests } from '../subject/operations.ts';

export interface Waiting {
  /** A member or a client. */
  readonly who: string;
  readonly what: string;
  /** The event since which it waits, or null if `what` is its state at the end. */
  readonly event: EventNumber | null;
}

/**
 * Returns the final state of each member and its unanswered requests. Empty unless the run reached
 * its liveness phase.
 */
export function whoWaits(recording: Recording): readonly Waiting[] {
  const { liveness, members, protocol } = recording.header;
  if (protocol !== undefined) return whoWaitsInUserSystem(recording);
  if (liveness === null) return [];
  const states = stateAt(recording, Infinity);
  const standing = members.map(({ name }): Waiting => {
    const state = states.get(name);
    const isCore = liveness.core.includes(name);
    if (state === undefined || state.status === 'down' || state.status === 'gone') {
      return { who: name, what: state?.status ?? 'down', event: null };
    }
    const { role, term, leader, commitIndex, lastApplied, log } = state;
    const last = lastIn(log);
    const follows = role === 'leader' ? '' : `, follows ${leader ?? 'nobody'}`;
    const what = `${role} in term ${term}${follows}, log to ${last.index}@${last.term}, commit ${commitIndex}, applied ${lastApplied}`;
    return { who: name, what: isCore ? what : `outside of the core: ${what}`, event: null };
  });

  const unanswered = new Map<string, { readonly first: Unanswered; count: number }>();
  for (const one of unansweredRequests(recording)) {
    const key = `${one.member} ${one.operation.id}`;
    const known = unanswered.get(key) ?? { first: one, count: 0 };
    known.count += 1;
    unanswered.set(key, known);
  }

  const waiting = [...unanswered.values()].map(({ first, count }): Waiting => {
    const { id, client, f } = first.operation;
    const often = count === 1 ? '' : `, asked ${count} times`;
    const what = `has not answered operation ${id} (${f}) of ${client}${often}`;
    return { who: first.member, what, event: first.event };
  });
  return [...standing, ...waiting];
}

const LOG = /^log \d+$/;

/** For protocols: each member's state at the end, and the operations that were still open. */
function whoWaitsInUserSystem({
  header,
  states: changes,
  operations,
}: Recording): readonly Waiting[] {
  const states = stateAt({ states: changes }, Infinity);
  const standing = header.members.map(({ name }): Waiting => {
    const { status, own } = states.get(name) ?? BEFORE_BOOT;
    const all = Object.entries(own?.fields ?? {});
    // Of a program's printed lines, only the start of the last one fits into a table.
    const last = all.findLast(([field]) => LOG.test(field));
    const fields = all.filter(([field]) => !LOG.test(field)).map((field) => field.join(' '));
    if (last !== undefined) fields.push(`last printed: ${last[1].split('\n')[0]!.slice(0, 100)}`);
    return { who: name, what: [status, ...fields].join(', '), event: null };
  });

  const open = operations.filter(({ outcome }) => outcome === 'open');
  const unanswered = open.map(({ id, client, f, member, events }): Waiting => {
    const asked = member === '' ? '' : `, last asked of ${member}`;
    const what = `waits for operation ${id} (${f})${asked}`;
    return { who: client, what, event: events[0] ?? null };
  });
  return [...standing, ...unanswered];
}
