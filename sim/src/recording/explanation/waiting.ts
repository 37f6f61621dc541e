/**
 * The state of each member at a liveness failure, and the operations that clients still wait for.
 */
import { lastIn } from '../format/log-runs.ts';
import type {
  EventNumber,
  MemberState,
  RecordedOperation,
  Recording,
} from '../format/recording.ts';
import { BEFORE_BOOT, stateAt } from '../format/state-at.ts';

export interface Waiting {
  /** A member or a client. */
  readonly who: string;
  readonly what: string;
  /** The event since which it waits, or null if `what` is its state at the end. */
  readonly event: EventNumber | null;
}

/** Empty for a Raft cluster that did not reach its liveness phase. */
export function whoWaits(recording: Recording): readonly Waiting[] {
  const { liveness, members, protocol } = recording.header;
  if (liveness === null && protocol === undefined) return [];
  const states = stateAt(recording, Infinity);
  const standing = members.map(({ name }): Waiting => {
    const state = states.get(name) ?? BEFORE_BOOT;
    const what = protocol
      ? userStateText(state)
      : raftStateText(state, liveness!.core.includes(name));
    return { who: name, what, event: null };
  });

  const unanswered = waitingOperations(recording).map(({ id, client, f, member, events }) => {
    const asked = member === '' ? '' : `, last sent to ${member}`;
    const what = `waits for operation ${id} (${f})${asked}`;
    return { who: client, what, event: events[0] ?? null };
  });
  return [...standing, ...unanswered];
}

/** An operation of a program stays open when its process ends, but then nobody waits for it. */
export function waitingOperations({ events, operations }: Recording): RecordedOperation[] {
  const lastDown = new Map<string | null, EventNumber>();
  for (const { number, did } of events)
    for (const { type, member } of did) if (type === 'down') lastDown.set(member, number);
  return operations.filter(
    ({ outcome, client, events: [began = Infinity] }) =>
      outcome === 'open' && began > (lastDown.get(client) ?? -1),
  );
}

function raftStateText(state: MemberState, isCore: boolean): string {
  const { status, role, term, leader, commitIndex, lastApplied, log } = state;
  if (status === 'down' || status === 'gone') return status;
  const last = lastIn(log);
  const follows = role === 'leader' ? '' : `, follows ${leader ?? 'nobody'}`;
  const text = `${role} in term ${term}${follows}, log to ${last.index}@${last.term}, commit ${commitIndex}, applied ${lastApplied}`;
  return isCore ? text : `outside the healed majority: ${text}`;
}

/** The lines that a program printed do not fit into a table. */
function userStateText({ status, own }: MemberState): string {
  const fields = Object.entries(own?.fields ?? {}).filter(([field]) => !/^log \d+$/.test(field));
  return [status, ...fields.map((field) => field.join(' '))].join(', ');
}
