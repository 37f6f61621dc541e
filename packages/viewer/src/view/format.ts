/** Formats times, messages, operations and members. */
import {
  linkWaitText,
  type MemberState,
  type RecordedEvent,
  type RecordedMessage,
  type RecordedOperation,
  type RecordingHeader,
} from '../../../../sim/src/index.ts';
import type { Position, RunModel } from '../model/run-model.ts';

/** Formats a CSS length, since styles do not accept plain numbers. */
export const px = (pixels: number): string => `${pixels}px`;

/** Formats a time in seconds with three decimals, or as a step number in a schedule. */
export function timeText(
  micros: number,
  { isSchedule, protocol }: Pick<RecordingHeader, 'isSchedule' | 'protocol'>,
): string {
  if (isSchedule && !protocol) return `step ${Math.round(micros / 1000)}`;
  return `${(micros / 1e6).toFixed(3)} s`;
}

/** Colours for a protocol's types, in order; they repeat after the last one. */
const USER_HUES = ['append', 'vote', 'snapshot', 'fourth', 'fifth', 'other'] as const;

export const userHue = (index: number): string => USER_HUES[index % USER_HUES.length] as string;

/** Families of messages share a hue. */
export function hueOf(
  { type, facts }: RecordedMessage,
  { protocol }: Pick<RecordingHeader, 'protocol'>,
): string {
  if (type === 'ClientRequest' || type === 'ClientReply') return 'client';
  if (protocol !== undefined) return userHue(Math.max(0, protocol.messages.indexOf(type)));
  if (type.includes('Vote')) return 'vote';
  if (type.startsWith('InstallSnapshot')) return 'snapshot';
  if (type === 'AppendEntries') return (facts.entries?.length ?? 0) > 0 ? 'append' : 'beat';
  if (type === 'AppendEntriesReply') return 'append';
  return 'other';
}

export const isReply = ({ type }: RecordedMessage): boolean => type.endsWith('Reply');

const LOSSES: Readonly<Record<string, string>> = {
  dropped: 'lost on the way',
  blocked: 'lost: the link was blocked',
  evicted: 'lost: the queue was full',
  refused: 'lost: the receiver refused it',
  damaged: 'lost: damaged on the way',
  down: 'lost: the receiver was down',
};

export function fateText({ lost, deliveredAt }: RecordedMessage): string {
  if (deliveredAt !== null) return `delivered at #${deliveredAt}`;
  return lost === null ? 'still in flight at the end' : (LOSSES[lost.reason] ?? lost.reason);
}

export function messageTitle({ from, to, type, ordinal, isCopy }: RecordedMessage): string {
  return `${from} → ${to} ${type}#${ordinal}${isCopy ? ' (a copy)' : ''}`;
}

export const sentText = (message: RecordedMessage): string =>
  `sends ${messageTitle(message)} ${message.detail}${linkWaitText(message.facts)}`;

export const trailTitle = ({ id, client }: RecordedOperation): string =>
  `Operation ${id} of ${client}`;

/** Says what happens to one operation in an event. */
export function trailText({ events, sent, run }: RunModel, position: Position, id: number): string {
  const { time, where, kind, what, did } = events[position]!;
  const ends = did.filter((action) => action.type === 'complete' && action.operation === id);
  const messages = (sent.get(position) ?? []).filter(({ facts }) => facts.operation === id);
  const parts = [...ends.map(({ line }) => line), ...messages.map(messageText)];
  const received = { ClientRequest: 'request', ClientReply: 'reply' }[kind as string];
  const input = received === undefined ? what : `${where} receives the ${received}`;
  return `${timeText(time, run.recording.header)}: ${parts.join('; ') || input}`;
}

function messageText(message: RecordedMessage): string {
  const { type, from, to, facts, detail, deliveredAt } = message;
  const fate = deliveredAt === null ? ` (${fateText(message)})` : '';
  if (type === 'ClientRequest') return `${from} sends attempt ${facts.attempt} to ${to}${fate}`;
  // The detail of a reply repeats the operation before the result.
  return `${from} replies: ${detail.split(`(operation ${facts.operation}): `).at(-1)}${fate}`;
}

export function eventLabel(event: RecordedEvent, header: RecordingHeader): string {
  return `event ${event.number}, ${timeText(event.time, header)}: ${event.what}`;
}

export function roleText({ status, role }: Pick<MemberState, 'status' | 'role'>): string {
  return status === 'up' ? role : status;
}

type Kind = Pick<RecordingHeader, 'protocol' | 'drivers'>;

export const hasTerms = ({ protocol, drivers }: Kind): boolean =>
  protocol === undefined || drivers !== undefined;

/** The names of the members that have a term and a log, which the hosts of clients do not. */
export const raftMembers = ({ members, drivers }: RecordingHeader): string[] =>
  members.map(({ name }) => name).filter((name) => drivers?.includes(name) ?? true);

/** The width in px of a column of names in small type. It cuts very long ones. */
export const namesWidth = (names: readonly string[]): number =>
  Math.min(90, Math.max(30, ...names.map(({ length }) => 8 * length)));

/**
 * `leader T3`, or `L T3` in narrow lanes; followers show only the term. A protocol has no terms.
 */
export function statusLabel(
  { status, role, term }: Pick<MemberState, 'status' | 'role' | 'term'>,
  isNarrow: boolean,
  header: Kind,
): string {
  // The hosts of clients have no core, and so stay in term 0.
  if (!hasTerms(header) || (header.drivers && term === 0))
    return status === 'up' ? (role === 'leader' ? 'leads' : '') : status;
  if (status === 'up' && role === 'follower') return `T${term}`;
  const word = roleText({ status, role });
  return `${isNarrow && status === 'up' ? word.slice(0, 1).toUpperCase() : word} T${term}`;
}

const TERM_HUES = ['grey', 'sky', 'orange', 'green', 'yellow', 'blue', 'vermillion', 'pink'];

/** Terms rotate through eight colours; the members of a protocol all have one. */
export function termHue(term: number, header: Kind = {}): string {
  if (!hasTerms(header)) return 'var(--sky)';
  return `var(--${term === 0 ? 'line' : TERM_HUES[term % TERM_HUES.length]})`;
}

/** Returns the style of text on the colour of its term. */
export const onTerm = (...of: Parameters<typeof termHue>) => ({
  backgroundColor: termHue(...of),
  color: of[0] === 0 ? 'var(--ink)' : 'var(--on-term)',
});
