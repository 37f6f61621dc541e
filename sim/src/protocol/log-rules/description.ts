/** How a user describes a member to `logRules`, and how such a description is read. */
import { nearest } from '../../../../packages/basics/src/index.ts';
import { isMap, isRecord } from '../../../../packages/codec/src/index.ts';
import { UserMistake } from '../../engine/stop-reason.ts';
import { shown } from '../../values/show.ts';
import type { ProtocolMessage } from '../protocol.ts';

/** A list, a Map by index, or a function that returns undefined where there is no entry. */
export type LogEntries<E> =
  readonly (E | undefined)[] | ReadonlyMap<number, E> | ((index: number) => E | undefined);

/** Names of members. Several lists are a joint configuration, and each needs its own quorum. */
export type LogVoters = Iterable<string> | readonly Iterable<string>[];

export interface LogSnapshot {
  /** The last index that it covers. */
  readonly index: number;
  /** The term of the entry at that index. */
  readonly term?: number | undefined;
  /** The state after that entry. */
  readonly value?: unknown;
}

/** What a member has in memory, or on its disk. */
export interface LogContents<E> {
  /** Its term, ballot, view or epoch. */
  readonly term?: number | undefined;
  /** The entries that it has accepted, whether or not they are committed. */
  readonly log?: LogEntries<E>;
  /** The index at which the log begins. Default: the one after the snapshot, or else 1. */
  readonly first?: number;
  readonly snapshot?: LogSnapshot | null | undefined;
}

/** Every field is optional, and a rule is on if the fields that it needs are given. */
export interface LogMember<E = unknown, M extends ProtocolMessage = ProtocolMessage>
  extends LogContents<E> {
  readonly leads?: boolean;
  /** The last index that it may apply. */
  readonly commit?: number;
  /** Default: all members of its role. */
  readonly voters?: LogVoters;
  /** How many voters must have an entry before it is committed. Default: a majority. */
  readonly quorum?: number | 'majority';
  /** What it would have after a restart from these records. */
  // biome-ignore lint/suspicious/noExplicitAny: only the user knows the type of each record.
  durable?(records: ReadonlyMap<string, any>): LogContents<NoInfer<E>>;
  entryTerm?(entry: E): number | undefined;
  /** The part of an entry on which members must agree. Default: all of it. */
  entryValue?(entry: E): unknown;
  /** The new voters, if the entry changes them as soon as it is appended. */
  entryVoters?(entry: E): LogVoters | null | undefined;
  /** The term to which a message binds its sender. Nothing for a refusal or a pre-vote. */
  messageTerm?(message: M): number | null | undefined;
  /** Whether a message grants its receiver the sender's vote or promise for that term. */
  isVote?(message: M): boolean;
}

type Kind = readonly [fits: (value: unknown) => boolean, expected: string];

const isNumber = (value: unknown): boolean => typeof value === 'number' && !Number.isNaN(value);
const INTEGER: Kind = [Number.isInteger, 'an integer'];
const FUNCTION: Kind = [(value) => typeof value === 'function', 'a function'];

const CONTENTS: Record<keyof LogContents<unknown>, Kind> = {
  term: [isNumber, 'a number'],
  log: [
    (log) => Array.isArray(log) || typeof log === 'function' || isMap(log),
    'a list, a Map by index, or a function of the index',
  ],
  first: INTEGER,
  snapshot: [
    (one) => one === null || one === undefined || Number.isInteger((one as LogSnapshot).index),
    '{ index } with the last index that it covers, or null',
  ],
};

/** A disk has no term before the first write. */
const DURABLE: Record<string, Kind> = {
  ...CONTENTS,
  term: [(term) => term === undefined || isNumber(term), 'a number'],
};

const MEMBER: Record<keyof LogMember, Kind> = {
  ...CONTENTS,
  leads: [(leads) => typeof leads === 'boolean', 'true or false'],
  commit: INTEGER,
  voters: [(voters) => typeof voters === 'object' && Symbol.iterator in Object(voters), 'a list'],
  quorum: [(one) => one === 'majority' || Number.isInteger(one), "an integer, or 'majority'"],
  durable: FUNCTION,
  entryTerm: FUNCTION,
  entryValue: FUNCTION,
  entryVoters: FUNCTION,
  messageTerm: FUNCTION,
  isVote: FUNCTION,
};

/** A misspelt or undefined field would switch its rules off unseen, so it is refused. */
function assertFields(given: unknown, kinds: Record<string, Kind>, source: string): void {
  if (!isRecord(given)) {
    throw new UserMistake(
      `${source} of logRules returned ${shown(given, 100)}. Return an object, such as { term, log }`,
    );
  }
  // biome-ignore lint/suspicious/noForIn: it runs at each step, and allocates nothing.
  for (const key in given) {
    const kind = kinds[key];
    if (kind?.[0](given[key])) continue;
    const known = Object.keys(kinds);
    const meant = nearest(key, known);
    const remedy = meant === null ? `use ${known.join(', ')}` : `did you mean ${meant}?`;
    throw new UserMistake(
      kind === undefined
        ? `${source} of logRules returned the unknown field ${key}; ${remedy}`
        : `${source} of logRules returned ${key}: ${shown(given[key], 100)}, which must be ${kind[1]}`,
    );
  }
}

export function checkedMember(given: unknown): LogMember {
  assertFields(given, MEMBER, 'the function');
  return given as LogMember;
}

export function durableOf(
  member: LogMember,
  records: ReadonlyMap<string, unknown>,
): LogContents<unknown> {
  const contents = member.durable!(records);
  assertFields(contents, DURABLE, 'the function durable');
  return contents;
}

/** The result of `entryTerm` or `messageTerm`. */
export function checkedTerm(term: unknown, source: keyof LogMember): number | undefined {
  if (term === undefined || term === null || isNumber(term)) return (term as number) ?? undefined;
  throw new UserMistake(
    `${source} of logRules returned ${shown(term, 100)}, which must be a number. Make one of a pair, as in round * 100 + id`,
  );
}

export const firstOf = ({ first, snapshot }: LogContents<unknown>): number =>
  first ?? (snapshot?.index ?? 0) + 1;

/** The last index that is compacted, and so counts as present without an entry. */
export const compactedOf = (contents: LogContents<unknown>): number =>
  'snapshot' in contents
    ? (contents.snapshot?.index ?? -Infinity)
    : (contents.first ?? -Infinity) - 1;

export function entryAt(contents: LogContents<unknown>, index: number): unknown {
  const { log } = contents;
  if (typeof log === 'function') return log(index);
  if (Array.isArray(log)) return log[index - firstOf(contents)];
  return (log as ReadonlyMap<number, unknown> | undefined)?.get(index);
}

export const valueOfEntry = (member: LogMember, entry: unknown): unknown =>
  member.entryValue === undefined ? entry : member.entryValue(entry);
