/**
 * The drawn run, without a layout: lanes, bands of role and term, interesting events, and the
 * violation's causal past.
 */
import {
  type Action,
  causalPast,
  type EventNumber,
  type MemberState,
  type RecordedEvent,
  type RecordedMessage,
} from '../../../../sim/src/index.ts';
import type { ReportedRun } from '../report.ts';
import { type Connections, connectionsOf } from './connections.ts';
import { countWhile } from './count-while.ts';
import { type PlacedFault, placedFaults } from './faults.ts';
import { type Milestone, milestonesOf } from './milestones.ts';
import { type PlacedOperation, placedOperations } from './operations.ts';
import { StateTimeline } from './state-timeline.ts';

/** A position in `RunModel.events`, which is also the number of the event there. */
export type Position = EventNumber;

export interface Lane {
  readonly name: string;
  readonly kind: 'member' | 'client' | 'connection';
}

/** A member's role and term in the events [from, to). */
export interface Band {
  readonly from: Position;
  readonly to: Position;
  readonly term: number;
  readonly role: MemberState['role'];
  readonly status: MemberState['status'];
}

export interface RunModel {
  readonly run: ReportedRun;
  readonly events: readonly RecordedEvent[];
  readonly lanes: readonly Lane[];
  readonly connections: Connections;
  readonly bands: ReadonlyMap<string, readonly Band[]>;
  readonly timeline: StateTimeline;
  readonly faults: readonly PlacedFault[];
  readonly operations: readonly PlacedOperation[];
  readonly milestones: readonly Milestone[];
  /** Messages, by the event that sent them. */
  readonly sent: ReadonlyMap<EventNumber, readonly RecordedMessage[]>;
  /**
   * The failing step: the event that broke the rule, or that a check at the end blames. Null if no
   * rule was broken.
   */
  readonly violation: Position | null;
  /** The violation and its causal past. */
  readonly past: ReadonlySet<Position>;
  /** Reasons of the relevant steps, by position. */
  readonly steps: ReadonlyMap<Position, string>;
  /** Changes of roles, terms, members and faults, and removed log entries. */
  readonly interesting: ReadonlySet<Position>;
  /**
   * Returns the position of the first event at or after this time, or else the number of events.
   */
  positionAt(micros: number): Position;
}

export function modelOf(run: ReportedRun): RunModel {
  const { header, events, messages } = run.recording;
  const positionAt = (micros: number): Position => countWhile(events, ({ time }) => time < micros);

  const steps = new Map(run.steps.map(({ event, why }) => [event, why]));
  const failing = header.diagnosis?.event ?? header.violation;
  const violation = failing !== null && failing in events ? failing : null;
  const starts = run.steps.map(({ event }) => event);
  if (header.violation !== null && !header.isJudgedAtEnd) starts.push(header.violation);
  const past = new Set(causalPast(run.recording, ...starts));

  const milestones = milestonesOf(run.recording);
  const interesting = [
    ...events.flatMap(({ did }, n) => (did.some(isInteresting) ? [n] : [])),
    ...milestones.map(({ position }) => position),
  ];
  const connections = connectionsOf(messages);
  return {
    run,
    events,
    lanes: lanesOf(run, connections),
    connections,
    bands: bandsOf(run),
    faults: placedFaults(run.recording, positionAt),
    operations: placedOperations(run.recording),
    milestones,
    timeline: new StateTimeline(run.recording),
    sent: bySender(messages),
    violation,
    past,
    steps,
    interesting: new Set(violation === null ? interesting : [...interesting, violation]),
    positionAt,
  };
}

function bySender(messages: readonly RecordedMessage[]): RunModel['sent'] {
  const sent = new Map<EventNumber, RecordedMessage[]>();
  for (const message of messages) {
    const own = sent.get(message.sentBy);
    if (own === undefined) sent.set(message.sentBy, [message]);
    else own.push(message);
  }
  return sent;
}

/** Members by id, each with the connections to it, then clients by number. */
function lanesOf({ recording }: ReportedRun, { servers }: Connections): Lane[] {
  const { header, events, messages, operations } = recording;
  const known = new Set(header.members.map(({ name }) => name));
  const clients = new Set<string>();
  const addName = (name: string): void => {
    if (name !== 'world' && !known.has(name)) clients.add(name);
  };
  for (const { where } of events) addName(where);
  for (const { client } of operations) addName(client);
  for (const { from, to } of messages) {
    addName(from);
    addName(to);
  }

  const connectionsTo = (member: string): Lane[] =>
    [...servers].flatMap(([name, server]) =>
      server === member ? [{ name, kind: 'connection' }] : [],
    );
  const numberOf = (name: string): number => Number(name.slice(1)) || 0;
  const ordered = [...clients].sort((one, other) => numberOf(one) - numberOf(other));
  return [
    ...header.members.flatMap(({ name }): Lane[] => [
      { name, kind: 'member' },
      ...connectionsTo(name),
    ]),
    ...ordered.map((name): Lane => ({ name, kind: 'client' })),
  ];
}

function bandsOf({ recording }: ReportedRun): ReadonlyMap<string, readonly Band[]> {
  const bands = new Map<string, Band[]>();
  const now = new Map<string, Pick<MemberState, 'term' | 'role' | 'status'>>();
  for (const { event: from, member, set } of recording.states) {
    const before = now.get(member);
    const { term = before?.term ?? 0, role = before?.role ?? 'follower' } = set;
    const { status = before?.status ?? 'down' } = set;
    const isSame = before?.term === term && before.role === role && before.status === status;
    now.set(member, { term, role, status });

    const own = bands.get(member) ?? [];
    bands.set(member, own);
    const last = own.at(-1);
    if (isSame) continue;

    if (last !== undefined && last.from === from) own.pop();
    else if (last !== undefined) own[own.length - 1] = { ...last, to: from };
    own.push({ from, to: recording.events.length, term, role, status });
  }
  return bands;
}

function isInteresting(action: Action): boolean {
  switch (action.type) {
    case 'role':
    case 'term':
    case 'boot':
    case 'start':
    case 'down':
    case 'wiped':
    case 'effect':
    case 'fault':
    case 'restore':
    case 'configuration':
      return true;
    case 'persist':
      return action.truncateFrom > 0;
    case 'write':
      return action.fate === 'undone' || action.fate === 'torn';
    default:
      return false;
  }
}
