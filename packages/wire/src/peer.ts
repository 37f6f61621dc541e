/**
 * The peer protocol: the fifteen messages of the core, and the replica's Meet, About,
 * StateDigest and FetchSnapshot, as tuples [type, from, to, term, ...fields]. Each is one frame of kind `peer`, after
 * the handshake (handshake.ts). packages/wire/PROTOCOL.md lists all fields. Tuples take half the
 * bytes of maps, and two versions that disagree about one fail loudly.
 *
 * Whatever the bytes, a decoded message is well-typed and possible: safe integers, ids > 0, entries
 * contiguous from prevLogIndex + 1, terms that never decrease, valid configurations. Whether a
 * *correct* peer would send it to this member now is for the core to decide.
 */
import { encodeBy, putFlag, putList, putNumber, putValue } from '../../codec/src/index.ts';
import {
  type AppendEntries,
  type AppendEntriesReply,
  type Entry,
  type InstallSnapshot,
  InvariantError,
} from '../../core/src/index.ts';
import type { About, MemberMessage, ResultReport } from '../../replica/src/index.ts';
import * as field from './field.ts';
import {
  FRAME_KIND,
  type Frame,
  HEADER_BYTES,
  kindOf,
  MAX_PAYLOAD_BYTES,
  sealFrame,
  validateFrame,
} from './frame.ts';
import { buildText, readBuild } from './releases.ts';
import * as shape from './shapes.ts';
import { type FrameError, frameError } from './validation.ts';

/** The position in this list + 1 is the number of the type in frames: only ever append. */
export const PEER_TYPES = [
  'RequestVote',
  'RequestVoteReply',
  'PreVote',
  'PreVoteReply',
  'AppendEntries',
  'AppendEntriesReply',
  'InstallSnapshot',
  'InstallSnapshotReply',
  'TimeoutNow',
  'TimeoutNowReply',
  'ReadIndex',
  'ReadIndexReply',
  'ForwardProposal',
  'ForwardProposalReply',
  'Meet',
  'About',
  'StateDigest',
  'Receipt',
  'FetchSnapshot',
] as const satisfies readonly MemberMessage['type'][];

const CHECKS = ['unchecked', 'passed', 'failed'] as const;

const NUMBER = Object.fromEntries(PEER_TYPES.map((type, i) => [type, i + 1])) as Readonly<
  Record<MemberMessage['type'], number>
>;

/**
 * Ids below this take one byte. The receiver's id, third in the tuple, then has this offset in the
 * frame: header, list, type, from, to.
 */
export const ONE_BYTE_IDS = 24;
export const TO_OFFSET = HEADER_BYTES + 3;

export type PeerDecoded = { readonly ok: true; readonly message: MemberMessage } | FrameError;

/** Encodes a message as a whole frame. An InstallSnapshot must already contain its bytes. */
export function encodePeer(message: MemberMessage): Uint8Array {
  return sealFrame(FRAME_KIND.peer, encodeBy(HEADER_BYTES, putPeer, message));
}

/** Decodes exactly one frame. Never throws: damaged or malformed input returns an error. */
export function decodePeer(bytes: Uint8Array, maxPayload = MAX_PAYLOAD_BYTES): PeerDecoded {
  const bad = validateFrame(bytes, maxPayload);
  if (bad !== null) return bad;
  if (kindOf(bytes) !== FRAME_KIND.peer) return wrongKind(kindOf(bytes));
  return field.readMessage(bytes, readPeer, HEADER_BYTES);
}

/**
 * Decodes a frame from a FrameDecoder. The bytes of entries are views of the payload, since they
 * are released together anyway.
 */
export function readPeerFrame({ kind, payload }: Frame): PeerDecoded {
  if (kind !== FRAME_KIND.peer) return wrongKind(kind);
  return field.readShared(payload, readPeer);
}

function wrongKind(kind: number): FrameError {
  return frameError('WRONG_KIND', `kind ${kind} is not a peer message`);
}

// --- writing

/** Frequent messages are written field by field for speed. */
function putPeer(m: MemberMessage): void {
  if (m.type === 'AppendEntries') putAppend(m);
  else if (m.type === 'AppendEntriesReply') putAppendReply(m);
  else putValue(peerTuple(m));
}

type Frequent = AppendEntries | AppendEntriesReply;

function putCommonFields(length: number, { type, from, to, term }: Frequent): void {
  putList(length);
  putNumber(type === 'AppendEntries' ? NUMBER.AppendEntries : NUMBER.AppendEntriesReply);
  putNumber(from);
  putNumber(to);
  putNumber(term);
}

function putAppend(m: AppendEntries): void {
  const { prevLogIndex, entries, repairUntil } = m;
  putCommonFields(repairUntil === undefined ? 9 : 10, m);
  putNumber(prevLogIndex);
  putNumber(m.prevLogTerm);
  putNumber(m.leaderCommit);
  putNumber(m.round);
  putList(entries.length);
  for (let i = 0; i < entries.length; i += 1) {
    const entry = entries[i]!;
    const { index } = entry;
    // Indexes are not sent, so entries with a gap would arrive as different ones.
    if (index !== prevLogIndex + 1 + i) {
      throw new InvariantError('local', `entry ${i} after ${prevLogIndex} has index ${index}`);
    }
    shape.putEntry(entry);
  }
  if (repairUntil !== undefined) putNumber(repairUntil);
}

function putAppendReply(m: AppendEntriesReply): void {
  putCommonFields(12, m);
  putFlag(m.success);
  putNumber(m.matchIndex);
  putNumber(m.rejectedIndex);
  putNumber(m.conflictIndex);
  putNumber(m.conflictTerm);
  putNumber(m.round);
  putNumber(m.lastIndex);
  putNumber(m.promise);
}

function peerTuple(m: Exclude<MemberMessage, Frequent>): unknown[] {
  const n = NUMBER[m.type];
  const { from, to, term } = m;
  switch (m.type) {
    case 'RequestVote':
      return [n, from, to, term, m.lastLogIndex, m.lastLogTerm, m.transfer];
    case 'PreVote':
      return [n, from, to, term, m.lastLogIndex, m.lastLogTerm];
    case 'RequestVoteReply':
    case 'PreVoteReply':
      return [n, from, to, term, m.voteGranted];
    case 'InstallSnapshot':
      return installTuple(m);
    case 'InstallSnapshotReply':
      return [n, from, to, term, m.snapshotId, m.offset, m.installed, m.matchIndex, m.round];
    case 'TimeoutNow':
      return [n, from, to, term];
    case 'TimeoutNowReply':
      return [n, from, to, term, m.reason];
    case 'ReadIndex':
      return [n, from, to, term, m.id];
    case 'ReadIndexReply':
      return [n, from, to, term, m.id, m.index, m.refusal];
    case 'ForwardProposal':
      return [n, from, to, term, m.id, m.data, m.checksum, m.hops];
    case 'ForwardProposalReply':
      return [n, from, to, term, m.id, shape.outcomeTuple(m.outcome)];
    case 'Meet':
      return [n, from, to, term, m.held, m.asks];
    case 'About':
      return aboutTuple(m);
    case 'StateDigest': {
      const tuple = [n, from, to, term, m.index, m.version, m.digest];
      const check = m.check === undefined ? null : CHECKS.indexOf(m.check);
      if (m.results !== undefined) {
        const { since, hash, differedAt, differsFrom, isDoubted, isOutvoted, pause } = m.results;
        const results = [since, hash, differedAt, differsFrom, isDoubted, isOutvoted, pause];
        return [...tuple, null, m.isAccepted === true, results];
      }
      if (m.isAccepted) return [...tuple, check, true];
      return check === null ? tuple : [...tuple, check];
    }
    case 'FetchSnapshot':
      return [n, from, to, term, m.index, m.snapshot && shape.snapshotTuple(m.snapshot), m.offset];
    case 'Receipt':
      return [n, from, to, term, m.rate];
  }
}

/** An About lists tables and unique indexes among a machine's commands, behind this prefix. */
const DECLARED = '\0';
/** The prefix of an index whose function was edited. */
const EDITED = '\0\0edited ';
const CONFLICT = '\0\0conflict';

function aboutTuple(m: About): unknown[] {
  const { from, to, term, level, process, name, peerAddress, clientAddress } = m;
  const tuple = [
    NUMBER.About,
    from,
    to,
    term,
    level,
    process,
    buildText(m),
    name,
    peerAddress,
    clientAddress,
  ];
  const { limit, machine } = m;
  if (limit === undefined && machine === undefined) return tuple;
  const limited = [...tuple, limit ? [limit.bytes, limit.heapBytes, limit.isFull === true] : null];
  if (machine === undefined) return limited;
  const { tables } = machine;
  const names = [
    ...machine.commands,
    ...(tables?.declared ?? []).map((name) => DECLARED + name),
    ...(tables?.edited ?? []).map((name) => EDITED + name),
    ...(tables?.hasConflict ? [CONFLICT] : []),
  ];
  return [...limited, [machine.version, names, ...(tables ? [tables.date, tables.isReady] : [])]];
}

function installTuple(m: InstallSnapshot): unknown[] {
  if (m.data === null) {
    throw new InvariantError(
      'local',
      'an InstallSnapshot cannot be sent until its data is filled in',
    );
  }
  const snapshot = shape.snapshotTuple(m.snapshot);
  const n = NUMBER.InstallSnapshot;
  const tuple = [n, m.from, m.to, m.term, snapshot, m.offset, m.length, m.data, m.round];
  return m.repairUntil === undefined ? tuple : [...tuple, m.repairUntil];
}

// --- reading

/** Length of the tuple for each type, without its optional fields. */
const LENGTHS: readonly number[] = [7, 5, 6, 5, 9, 12, 9, 9, 4, 5, 5, 7, 8, 6, 6, 10, 7, 5, 7];
const OPTIONAL_FIELDS: Partial<Record<MemberMessage['type'], number>> = {
  AppendEntries: 1,
  InstallSnapshot: 1,
  About: 2,
  StateDigest: 3,
};
const NO_ENTRIES: readonly Entry[] = Object.freeze([]);

function readPeer(value: unknown): MemberMessage {
  const all = field.list(value, 'message');
  const number = field.identity(all[0], 'message type');
  const type = field.choice(number - 1, PEER_TYPES, 'message type');
  const length = LENGTHS[number - 1]!;

  const extra = all.length - length;
  const isLonger = extra > 0 && extra <= (OPTIONAL_FIELDS[type] ?? 0);
  const t = isLonger ? all : field.tuple(value, length, type);

  const from = field.identity(t[1], 'from');
  const to = field.identity(t[2], 'to');
  const term = field.natural(t[3], 'term');
  switch (type) {
    case 'RequestVote': {
      const { index, logTerm } = position(t[4], t[5], term);
      const transfer = field.flag(t[6], 'transfer');
      return { type, from, to, term, lastLogIndex: index, lastLogTerm: logTerm, transfer };
    }
    case 'PreVote': {
      const { index, logTerm } = position(t[4], t[5], term);
      return { type, from, to, term, lastLogIndex: index, lastLogTerm: logTerm };
    }
    case 'RequestVoteReply':
    case 'PreVoteReply':
      return { type, from, to, term, voteGranted: field.flag(t[4], 'voteGranted') };
    case 'AppendEntries':
      return readAppend(t, from, to, term);
    case 'AppendEntriesReply':
      return readAppendReply(t, from, to, term);
    case 'InstallSnapshot':
      return readInstall(t, from, to, term);
    case 'InstallSnapshotReply':
      return {
        type,
        from,
        to,
        term,
        snapshotId: field.text(t[4], 'snapshotId'),
        offset: field.natural(t[5], 'offset'),
        installed: field.flag(t[6], 'installed'),
        matchIndex: field.natural(t[7], 'matchIndex'),
        round: field.natural(t[8], 'round'),
      };
    case 'TimeoutNow':
      return { type, from, to, term };
    case 'TimeoutNowReply':
      return { type, from, to, term, reason: shape.readRefusal(t[4]) };
    case 'ReadIndex':
      return { type, from, to, term, id: field.natural(t[4], 'id') };
    case 'ReadIndexReply': {
      const refusal = t[6] === null ? null : shape.readRefusal(t[6]);
      const index = field.natural(t[5], 'index');
      return { type, from, to, term, id: field.natural(t[4], 'id'), index, refusal };
    }
    case 'ForwardProposal':
      return {
        type,
        from,
        to,
        term,
        id: field.natural(t[4], 'id'),
        data: field.bytes(t[5], 'data'),
        checksum: field.uint32(t[6], 'checksum'),
        hops: field.natural(t[7], 'hops'),
      };
    case 'ForwardProposalReply': {
      const outcome = shape.readOutcome(t[5]);
      return { type, from, to, term, id: field.natural(t[4], 'id'), outcome };
    }
    case 'Meet': {
      if (term !== 0) field.refuse('the term of a Meet message must be 0');
      const held = shape.readIncarnation(t[4]);
      return { type, from, to, term: 0, held, asks: field.flag(t[5], 'asks') };
    }
    case 'About':
      return readAbout(t, from, to, term);
    case 'StateDigest':
      return readDigest(t, from, to, term);
    case 'Receipt':
      return { type, from, to, term, rate: field.identity(t[4], 'rate') };
    case 'FetchSnapshot': {
      if (term !== 0) field.refuse('the term of a FetchSnapshot message must be 0');
      const [index, offset] = [field.natural(t[4], 'index'), field.natural(t[6], 'offset')];
      const snapshot = t[5] === null ? null : shape.readSnapshot(t[5]);
      return { type, from, to, term: 0, index, snapshot, offset };
    }
  }
}

function readDigest(t: readonly unknown[], from: number, to: number, term: number): MemberMessage {
  if (term !== 0) field.refuse('the term of a StateDigest message must be 0');
  const index = field.natural(t[4], 'index');
  const version = field.uint32(t[5], 'version');
  const digest = field.text(t[6], 'digest');
  if (!/^([0-9a-f]{16})?$/.test(digest)) field.refuse('a digest is not 16 hex digits');
  const message = { type: 'StateDigest', from, to, term: 0, index, version, digest } as const;
  if (t.length === 7) return message;
  if (t.length === 8) return { ...message, check: field.choice(t[7], CHECKS, 'check') };
  if (t.length === 10) {
    if (t[7] !== null) field.refuse('a report of results has a check of rows');
    const isAccepted = field.flag(t[8], 'isAccepted');
    return { ...message, ...(isAccepted && { isAccepted }), results: readResults(t[9]) };
  }
  if (t[8] !== true) field.refuse('isAccepted is not true');
  const accepted = { ...message, isAccepted: true } as const;
  return t[7] === null ? accepted : { ...accepted, check: field.choice(t[7], CHECKS, 'check') };
}

function readResults(value: unknown): ResultReport {
  const [since, hash, differedAt, differsFrom, isDoubted, isOutvoted, pause] = field.tuple(
    value,
    7,
    'results',
  );
  return {
    since: field.natural(since, 'since'),
    hash: hash === null ? null : field.uint32(hash, 'hash'),
    differedAt: field.natural(differedAt, 'differedAt'),
    differsFrom: field.list(differsFrom, 'differsFrom').map((id) => field.identity(id, 'a member')),
    isDoubted: field.flag(isDoubted, 'isDoubted'),
    isOutvoted: field.flag(isOutvoted, 'isOutvoted'),
    pause: field.natural(pause, 'pause'),
  };
}

function readAbout(t: readonly unknown[], from: number, to: number, term: number): About {
  if (term !== 0) field.refuse('the term of an About message must be 0');
  const process = shape.readIncarnation(t[5]);
  if (process === '') field.refuse("an About message lacks the id of the sender's process");
  return {
    type: 'About',
    from,
    to,
    term: 0,
    level: field.identity(t[4], 'level'),
    process,
    ...readBuild(field.text(t[6], 'version')),
    name: field.text(t[7], 'name'),
    peerAddress: field.text(t[8], 'peerAddress'),
    clientAddress: field.text(t[9], 'clientAddress'),
    ...((t.length === 11 || t[10] != null) && { limit: readLimit(t[10]) }),
    ...(t.length > 11 && { machine: readMachine(t[11]) }),
  };
}

function readMachine(value: unknown): NonNullable<About['machine']> {
  const hasTables = field.list(value, 'machine').length > 2;
  const [version, commands, date, isReady] = field.tuple(value, hasTables ? 4 : 2, 'machine');
  const names = field.list(commands, 'commands').map((name) => field.text(name, 'a command'));
  const isDeclared = (name: string): boolean => hasTables && name.startsWith(DECLARED);
  const isEdited = (name: string): boolean => name.startsWith(EDITED);
  const declared = names
    .filter((name) => isDeclared(name) && !isEdited(name) && name !== CONFLICT)
    .map((name) => name.slice(DECLARED.length));
  const edited = names.filter(isEdited).map((name) => name.slice(EDITED.length));
  return {
    version: field.identity(version, 'machine'),
    commands: names.filter((name) => !isDeclared(name)),
    ...(hasTables && {
      tables: {
        date: field.natural(date, 'date'),
        isReady: field.flag(isReady, 'isReady'),
        ...(declared.length > 0 && { declared }),
        ...(edited.length > 0 && { edited }),
        ...(names.includes(CONFLICT) && { hasConflict: true as const }),
      },
    }),
  };
}

function readLimit(value: unknown): NonNullable<About['limit']> {
  const [bytes, heapBytes, isFull] = field.tuple(value, 3, 'limit');
  return {
    bytes: field.natural(bytes, 'limit'),
    heapBytes: field.natural(heapBytes, 'limit'),
    ...(field.flag(isFull, 'limit') && { isFull: true }),
  };
}

/** A position in a log: only index 0 has term 0, and no term exceeds that of the message. */
function position(index: unknown, logTerm: unknown, term: number) {
  const result = {
    index: field.natural(index, 'log index'),
    logTerm: field.natural(logTerm, 'log term'),
  };
  if ((result.index === 0) !== (result.logTerm === 0))
    field.refuse('the index and the term of a log position must both be 0, or both be above 0');
  if (result.logTerm > term)
    field.refuse('the term of a log position is higher than the term of its message');
  return result;
}

function readAppend(t: readonly unknown[], from: number, to: number, term: number): AppendEntries {
  const { index: prevLogIndex, logTerm: prevLogTerm } = position(t[4], t[5], term);
  const tuples = field.list(t[8], 'entries');
  const message: AppendEntries = {
    type: 'AppendEntries',
    from,
    to,
    term,
    prevLogIndex,
    prevLogTerm,
    entries:
      tuples.length === 0 ? NO_ENTRIES : readEntries(tuples, prevLogIndex, prevLogTerm, term),
    leaderCommit: field.natural(t[6], 'leaderCommit'),
    round: field.natural(t[7], 'round'),
  };
  return withRepair(message, t);
}

/** Adds `repairUntil`, the optional last field of AppendEntries and InstallSnapshot. */
function withRepair<M extends AppendEntries | InstallSnapshot>(
  message: M,
  t: readonly unknown[],
): M {
  return t.length === 9
    ? message
    : Object.assign(message, { repairUntil: field.identity(t[9], 'repairUntil') });
}

function readEntries(
  tuples: readonly unknown[],
  prevLogIndex: number,
  prevLogTerm: number,
  term: number,
): Entry[] {
  if (!Number.isSafeInteger(prevLogIndex + tuples.length))
    field.refuse('the indexes of the entries exceed 2^53 - 1');
  let previous = prevLogTerm;
  return field.each(tuples, (value, i) => {
    const entry = shape.readEntry(value, prevLogIndex + 1 + i);
    if (entry.term < previous) field.refuse('the terms of entries decrease');
    if (entry.term > term)
      field.refuse('the term of an entry is higher than the term of its message');
    previous = entry.term;
    return entry;
  });
}

function readAppendReply(
  t: readonly unknown[],
  from: number,
  to: number,
  term: number,
): MemberMessage {
  return {
    type: 'AppendEntriesReply',
    from,
    to,
    term,
    success: field.flag(t[4], 'success'),
    matchIndex: field.natural(t[5], 'matchIndex'),
    rejectedIndex: field.natural(t[6], 'rejectedIndex'),
    conflictIndex: field.natural(t[7], 'conflictIndex'),
    conflictTerm: field.natural(t[8], 'conflictTerm'),
    round: field.natural(t[9], 'round'),
    lastIndex: field.natural(t[10], 'lastIndex'),
    promise: field.natural(t[11], 'promise'),
  };
}

function readInstall(
  t: readonly unknown[],
  from: number,
  to: number,
  term: number,
): InstallSnapshot {
  const snapshot = shape.readSnapshot(t[4]);
  const offset = field.natural(t[5], 'offset');
  const length = field.natural(t[6], 'length');
  const data = field.bytes(t[7], 'snapshot bytes');
  if (data.length > length) field.refuse('the message has more snapshot bytes than it announces');
  if (offset + data.length > snapshot.size)
    field.refuse('the chunk reaches beyond the end of the snapshot');
  const round = field.natural(t[8], 'round');
  return withRepair(
    { type: 'InstallSnapshot', from, to, term, snapshot, offset, length, data, round },
    t,
  );
}
