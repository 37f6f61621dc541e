/**
 * Builds peer messages whose fields are well-typed but contradict each other. The production
 * decoder must refuse them.
 */
import { PEER_TYPES } from '../../../packages/wire/src/index.ts';

type Type = (typeof PEER_TYPES)[number];
/** The fields of a message, as packages/wire/PROTOCOL.md lists them. */
type Fields = readonly unknown[];
/** Returns contradictory fields, or null if this message offers no such change. */
type Change = (fields: Fields) => Fields | null;

const TERM = 3;
const number = (fields: Fields, at: number) => fields[at] as number;
const list = (fields: Fields, at: number) => fields[at] as readonly Fields[];

const late: Change = (m) => m.with(5, number(m, TERM) + 1).with(4, 1);
const nowhere: Change = (m) => m.with(4, 0).with(5, number(m, TERM));
const termless: Change = (m) => m.with(TERM, 1);
const unknownCode =
  (at: number): Change =>
  (m) =>
    m.with(at, 'UNHEARD_OF');

/** Changes the first entry. */
const entry =
  (change: Change): Change =>
  (m) => {
    const [first, ...others] = list(m, 8);
    const changed = first === undefined ? null : change([...first, m[TERM], m[5]]);
    return changed && m.with(8, [changed.slice(0, 4), ...others]);
  };
const lateEntry = entry((e) => e.with(0, number(e, 4) + 1));
const earlyEntry = entry((e) => (number(e, 5) > 1 ? e.with(0, number(e, 5) - 1) : null));
const boundNoop = entry((e) => (e[1] === 1 ? e.with(3, new Uint8Array(1)) : null));
const duplicateMember = entry((e) =>
  e[1] === 2 ? e.with(3, withDuplicateMember(e[3] as Fields)) : null,
);

/** Lists one member twice. */
const withDuplicateMember = (configuration: Fields): Fields => {
  const members = list(configuration, 0);
  return configuration.with(0, [...members, members[0] ?? []]);
};

const snapshot =
  (change: Change): Change =>
  (m) => {
    const changed = change([...(m[4] as Fields), number(m, 5) + (m[7] as Uint8Array).length]);
    return changed && m.with(4, changed.slice(0, 7));
  };
const shortSnapshot = snapshot((s) => (number(s, 7) > 0 ? s.with(5, number(s, 7) - 1) : null));
const lateMembers = snapshot((s) => s.with(4, number(s, 1) + 1));
const duplicateInSnapshot = snapshot((s) => s.with(3, withDuplicateMember(s[3] as Fields)));
const longChunk: Change = (m) => {
  const { length } = m[7] as Uint8Array;
  return length > 0 ? m.with(6, length - 1) : null;
};

const CHANGES: Partial<Readonly<Record<Type, readonly Change[]>>> = {
  RequestVote: [late, nowhere],
  PreVote: [late, nowhere],
  AppendEntries: [late, nowhere, lateEntry, earlyEntry, boundNoop, duplicateMember],
  InstallSnapshot: [shortSnapshot, lateMembers, duplicateInSnapshot, longChunk],
  TimeoutNowReply: [unknownCode(4)],
  ReadIndexReply: [unknownCode(6)],
  ForwardProposal: [(m) => m.with(6, 0x1_0000_0000)],
  Meet: [termless],
  About: [termless],
  StateDigest: [termless],
  FetchSnapshot: [termless],
};

/** Makes a message contradict itself; `word` chooses how. Returns null if it cannot. */
export function contradictory(message: Fields, word: number): Fields | null {
  const changes = CHANGES[PEER_TYPES[number(message, 0) - 1]!] ?? [];
  const change = changes[word % Math.max(1, changes.length)];
  return change?.(message) ?? null;
}
