/**
 * The log file of a user's own driver of the core. It holds our store's group records, each behind
 * a header: a magic number, the record's length, and a CRC32C of both, all big-endian.
 */
import { crc32c } from '../../../codec/src/index.ts';
import {
  type Entry,
  type Persist,
  type Stored,
  validateRecovered,
} from '../../../core/src/index.ts';
import { decodeGroup, encodeGroup, type Group, type LogChange } from './group.ts';
import { groupKey } from './keys.ts';
import { type Opened, openRecord } from './record.ts';

const MAGIC = [0xd7, 0x53, 0x52, 0x57] as const;
const [LENGTH_OFFSET, CHECKSUM_OFFSET, HEADER_BYTES] = [4, 8, 12];
/** These fields chain the records of our store, whereas a file keeps them in order by itself. */
const UNCHAINED = { seq: 0, previous: { hi: 0, lo: 0 }, incarnation: '', lastIndex: 0 };
/**
 * The `lastIndex` of a record in which a repair begins or ends. Files of 0.8.0 and earlier have no
 * such record (see `endOldRepair`).
 */
const SETS_REPAIR = 1;

type Write = Pick<Persist, 'hardState' | 'entries'> & Partial<Persist>;

/**
 * Encodes the writes of one sync as one record, which a crash leaves either whole or absent.
 * @throws TypeError if `decodeWrites` would not return the same.
 */
export function encodeWrites(writes: readonly Write[]): Uint8Array {
  if (!(writes?.length > 0)) throw new TypeError('Give a list of writes: encodeWrites([persist])');
  const steps = writes.flatMap(stepsOf);
  const { hardState } = writes.at(-1)!;
  const repair = writes.findLast((one) => one.repairUntil !== undefined);
  const [lastIndex, repairUntil] = [repair ? SETS_REPAIR : 0, repair?.repairUntil ?? 0];
  const { value: record } = encodeGroup({ ...UNCHAINED, lastIndex, hardState, repairUntil, steps });
  if (groupOf(open(record)) === null)
    throw new TypeError(
      'Terms, indexes, sizes and checksums must be integers from 0. Convert a signed checksum with >>> 0.',
    );

  const bytes = new Uint8Array(HEADER_BYTES + record.length);
  const header = new DataView(bytes.buffer);
  bytes.set(MAGIC);
  header.setUint32(LENGTH_OFFSET, record.length);
  header.setUint32(CHECKSUM_OFFSET, crc32c(bytes.subarray(0, CHECKSUM_OFFSET)));
  bytes.set(record, HEADER_BYTES);
  return bytes;
}

const withChecksum = <T extends { readonly checksum: number }>(one: T): T =>
  one.checksum === undefined ? { ...one, checksum: 0 } : one;

function stepsOf(write: Write): LogChange[] {
  const { hardState, entries, snapshot = null, truncateFrom = 0, repairUntil = 0 } = write;
  validateRecovered({ hardState, entries, snapshot, repairUntil });
  const append: LogChange = { kind: 'append', truncateFrom, entries: entries.map(withChecksum) };
  return snapshot ? [{ kind: 'install', snapshot: withChecksum(snapshot) }, append] : [append];
}

/**
 * Returns the sum of the records in `bytes`, for `Raft.create`. A last record that a crash has torn
 * is left out, and begins at `length`.
 * @throws TypeError if a record before the last is damaged, or if the file has another format.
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
  let isEndRecorded = false;
  for (let end = endOfRecord(bytes, 0); end !== null; end = endOfRecord(bytes, length)) {
    // The entries are views of this copy, so the caller may reuse its buffer.
    const opened = open(new Uint8Array(bytes.subarray(length + HEADER_BYTES, end)));
    if (opened.status === 'damaged') break;
    const group = groupOf(opened);
    if (group === null)
      throw new TypeError(
        `The record at byte ${length} has another format: use the version that wrote it.`,
      );
    add(stored, group);
    if (group.lastIndex === SETS_REPAIR) isEndRecorded = true;
    else if (group.repairUntil > 0) isEndRecorded = false;
    if (!isEndRecorded) endOldRepair(stored);
    length = end;
  }
  assertTornTail(bytes, length);
  return { stored, length };
}

type Sum = { -readonly [Key in keyof Stored]-?: Stored[Key] } & { entries: Entry[] };

function add(sum: Sum, { lastIndex, hardState, repairUntil, steps }: Group): void {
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
  if (lastIndex === SETS_REPAIR || repairUntil > 0) sum.repairUntil = repairUntil;
}

/**
 * Ends a repair whose end is not recorded, as in a file of 0.8.0 or earlier. Such a repair began
 * only if the log was shorter than `repairUntil`, so it is over once the log has that length.
 */
function endOldRepair(sum: Sum): void {
  const lastIndex = sum.entries.at(-1)?.index ?? sum.snapshot?.lastIncludedIndex ?? 0;
  if (lastIndex >= sum.repairUntil) sum.repairUntil = 0;
}

/** Returns where the record at `at` ends, or null if no intact header is there. */
function endOfRecord(bytes: Uint8Array, at: number): number | null {
  if (at + HEADER_BYTES > bytes.length || bytes[at] !== MAGIC[0]) return null;
  const header = new DataView(bytes.buffer, bytes.byteOffset + at);
  const checksum = crc32c(bytes.subarray(at, at + CHECKSUM_OFFSET));
  if (checksum !== header.getUint32(CHECKSUM_OFFSET)) return null;
  return at + HEADER_BYTES + header.getUint32(LENGTH_OFFSET);
}

const open = (record: Uint8Array): Opened => openRecord(groupKey(UNCHAINED.seq), record);

const groupOf = (opened: Opened): Group | null =>
  opened.status === 'intact' ? decodeGroup(opened.body) : null;

/**
 * A record is synced before the next one begins, so only the last can be torn. The search skips its
 * body, where a user's command may look like a record.
 */
function assertTornTail(bytes: Uint8Array, from: number): void {
  for (let at = endOfRecord(bytes, from) ?? from; at < bytes.length; at += 1) {
    if (endOfRecord(bytes, at) === null) continue;
    throw new TypeError(
      `The record at byte ${from} is damaged, and other records follow it. This member may have lost a vote: remove the member from the cluster, and add a member with a new id.`,
    );
  }
  // The part of a file that a crash has left unwritten reads as zeros.
  if (MAGIC.some((byte, at) => bytes[at] && bytes[at] !== byte))
    throw new TypeError(
      'This file is damaged, or was not written with encodeWrites. To convert another format, read it with the code that wrote it and store encodeWrites([stored]).',
    );
}
