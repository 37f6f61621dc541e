/**
 * The log file of a user's own driver of the core. It holds our store's group records, each inside
 * a frame of the wire protocol, which gives it a length.
 */
import type { Entry, Persist, Stored } from 'seedraft/core';
import { decodeFrame, encodeFrame, HEADER_BYTES, MAGIC } from 'seedraft/wire';
import { decodeGroup, encodeGroup, type Group, type Step } from './group.ts';
import { groupKey } from './keys.ts';
import { openRecord } from './record.ts';

/** No connection carries this kind of frame. */
const KIND = 64;
const [KIND_OFFSET, LENGTH_OFFSET] = [2, 4];
/** These fields chain the records of our store, whereas a file keeps them in order by itself. */
const UNCHAINED = { seq: 0, previous: { hi: 0, lo: 0 }, incarnation: '', lastIndex: 0 };

/** Encodes the writes of one sync as one record, which a crash leaves either whole or absent. */
export function encodeWrites(writes: readonly Omit<Persist, 'seq'>[]): Uint8Array {
  if (!(writes?.length > 0)) throw new TypeError('Give a list of writes: encodeWrites([persist])');
  const steps = writes.flatMap(({ snapshot, truncateFrom, entries }): Step[] => [
    ...(snapshot ? [{ kind: 'install', snapshot } as const] : []),
    { kind: 'append', truncateFrom, entries },
  ]);
  const { hardState } = writes.at(-1)!;
  const repairUntil = writes.findLast((one) => one.repairUntil)?.repairUntil ?? 0;
  return encodeFrame(KIND, encodeGroup({ ...UNCHAINED, hardState, repairUntil, steps }).value);
}

/**
 * Returns the sum of the records in `bytes`, for `Raft.create`. A last record that a crash has torn
 * is left out, and begins at `length`.
 * @throws TypeError if a record before the last is damaged, or if a later version has written one.
 */
export function decodeWrites(bytes: Uint8Array): {
  readonly stored: Required<Stored>;
  readonly length: number;
} {
  if (!ArrayBuffer.isView(bytes))
    throw new TypeError('Give decodeWrites the bytes of the file, not text or a promise.');
  const stored: Sum = {
    hardState: { term: 0, votedFor: 0 },
    entries: [],
    snapshot: null,
    repairUntil: 0,
  };
  let length = 0;
  for (let record = recordAt(bytes, 0); record !== null; record = recordAt(bytes, length)) {
    add(stored, groupOf(record, length));
    length += HEADER_BYTES + record.length;
  }
  assertTornTail(bytes, length);
  return { stored, length };
}

type Sum = { -readonly [Key in keyof Stored]-?: Stored[Key] } & { entries: Entry[] };

function add(sum: Sum, { hardState, repairUntil, steps }: Group): void {
  const { entries } = sum;
  for (const step of steps) {
    if (step.kind === 'append') {
      while (step.truncateFrom > 0 && (entries.at(-1)?.index ?? 0) >= step.truncateFrom)
        entries.pop();
      for (const entry of step.entries) entries.push(entry);
    } else {
      sum.snapshot = step.snapshot;
      entries.length = 0;
    }
  }
  sum.hardState = hardState;
  sum.repairUntil = repairUntil || sum.repairUntil;
  const lastIndex = entries.at(-1)?.index ?? sum.snapshot?.lastIncludedIndex ?? 0;
  if (lastIndex >= sum.repairUntil) sum.repairUntil = 0;
}

function recordAt(bytes: Uint8Array, at: number): Uint8Array | null {
  if (at + HEADER_BYTES > bytes.length || bytes[at + KIND_OFFSET] !== KIND) return null;
  const length = new DataView(bytes.buffer, bytes.byteOffset).getUint32(at + LENGTH_OFFSET);
  const frame = decodeFrame(bytes.subarray(at, at + HEADER_BYTES + length), Infinity);
  return frame.ok ? frame.payload : null;
}

function groupOf(record: Uint8Array, at: number): Group {
  const opened = openRecord(groupKey(UNCHAINED.seq), record);
  const group = opened.status === 'intact' ? decodeGroup(opened.body) : null;
  if (group !== null) return group;
  throw new TypeError(
    `The record at byte ${at} has another format: use the version that wrote it.`,
  );
}

/** A record is synced before the next one begins, so only the last can be torn. */
function assertTornTail(bytes: Uint8Array, from: number): void {
  for (let at = bytes.indexOf(MAGIC, from); at !== -1; at = bytes.indexOf(MAGIC, at + 1)) {
    if (recordAt(bytes, at) === null) continue;
    throw new TypeError(
      `The record at byte ${from} is damaged, and others follow it. This member may have lost a vote: remove it, and add one with a new id.`,
    );
  }
}
