/** The bytes of a segment, which holds consecutive committed entries. README.md has the format. */
import {
  crc32c,
  decodeShared,
  encodeAfter,
  Hash64,
  hash64,
  hexOf,
} from '../../../codec/src/index.ts';
import type { Configuration, Entry, Term } from '../../../core/src/index.ts';
import { assertIntact, BATCH, decodeEnvelope, encodeEvaluated } from '../contract/envelope.ts';
import type { StateMachine } from '../contract/ports.ts';
import { comparableDigest, versionOf } from '../guards/comparable.ts';
import type { ReplicatedState } from '../state/state.ts';
import { ArchiveError } from './errors.ts';
import { formatSegmentName, type SegmentName } from './segment-name.ts';

const FORMAT = 1;
const CHECKSUM_BYTES = 4;
const KINDS = ['command', 'noop', 'configuration'] as const;

export interface ArchivedEntry extends Entry {
  /**
   * The entry's date in ms since 1970, or 0 if it is not a command. With tables, 0.6.0 also wrote 0
   * for commands that ran no handler, such as a pause.
   */
  readonly date: number;
  /** Whether the members passed over its commands, as `skipEntries` told them. */
  readonly isSkipped: boolean;
}

export interface Segment {
  readonly history: string;
  readonly name: SegmentName;
  /** The fingerprint of the entry before the first, if the writer knew it. */
  readonly previous: number | null;
  /** The digest of the state after the last entry, or '' if the writer had moved on. */
  readonly digest: string;
  readonly entries: readonly ArchivedEntry[];
}

/**
 * Converts a log entry for the archive. `estimate` is the date for a command that carries none.
 * With tables, commands' inputs are removed: a replay does not need them, and they may hold
 * passwords.
 */
export function toArchived(
  entry: Entry,
  tables: StateMachine['evaluation'],
  estimate: number,
  isSkipped: boolean,
): ArchivedEntry {
  const { index, term, kind, configuration } = entry;
  let { data, checksum } = entry;
  let date = kind === 'command' ? Math.max(1, estimate) : 0;
  if (kind === 'command' && tables) {
    const envelope = decodeEnvelope(entry);
    const { evaluated, body, time } = envelope;
    if (evaluated) {
      const commands = envelope.kind === BATCH ? (body as unknown[]) : [body];
      const names = commands.map((command) => (Array.isArray(command) ? [command[0]] : null));
      data = encodeEvaluated(envelope, time, names, evaluated);
      checksum = crc32c(data);
      date = tables.dateOf(evaluated[2]);
    }
  } else if (kind === 'command') assertIntact(entry);
  return { index, term, kind, data, checksum, configuration, date: Math.ceil(date), isSkipped };
}

/**
 * Two clusters that have forked unawares have different fingerprints from their first command on.
 */
export function fingerprintOf({ term, data }: ArchivedEntry): number {
  return new Hash64().number(term).number(crc32c(data)).digest().lo >>> 0;
}

/** Identifies the code that a replay needs. It is 0 for keys and tables, which need none. */
export function codeOf(machine: StateMachine): number {
  if (machine.isKeyValueStore || machine.evaluation) return 0;
  return hash64(`${versionOf(machine)} ${machine.definedMachine?.source() ?? ''}`).lo >>> 0 || 1;
}

/** Returns '' if the machine has no digest. */
export function digestOf(machine: StateMachine, state: ReplicatedState): string {
  const digest = comparableDigest(machine, state);
  return digest === null ? '' : hexOf(digest.hi) + hexOf(digest.lo);
}

type EntryTuple = readonly [
  Term,
  kind: 0 | 1 | 2,
  date: number,
  Uint8Array,
  isSkipped: boolean,
  Configuration | null,
];
type SegmentTuple = readonly [
  format: number,
  history: string,
  name: string,
  previous: number | null,
  digest: string,
  readonly EntryTuple[],
];

export function encodeSegment({ history, name, previous, digest, entries }: Segment): Uint8Array {
  const tuples = entries.map(({ term, kind, date, data, isSkipped, configuration }) => [
    term,
    KINDS.indexOf(kind),
    date,
    data,
    isSkipped,
    configuration,
  ]);
  const bytes = encodeAfter(CHECKSUM_BYTES, [
    FORMAT,
    history,
    formatSegmentName(name),
    previous,
    digest,
    tuples,
  ]);
  viewOf(bytes).setUint32(0, crc32c(bytes, 0, CHECKSUM_BYTES), true);
  return bytes;
}

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset);

/** Decodes the object that has this name in this history's folder, or throws ArchiveError. */
export function decodeSegment(history: string, name: SegmentName, bytes: Uint8Array): Segment {
  const subject = `the segment ${formatSegmentName(name)}`;
  const damaged = (reason: string): ArchiveError =>
    new ArchiveError('ARCHIVE_DAMAGED', `${subject} ${reason}`);
  const isIntact =
    bytes.length > CHECKSUM_BYTES &&
    viewOf(bytes).getUint32(0, true) === crc32c(bytes, 0, CHECKSUM_BYTES);
  if (!isIntact) throw damaged('fails its checksum');
  const decoded = decodeShared(bytes, CHECKSUM_BYTES);
  if (!decoded.ok || !Array.isArray(decoded.value)) throw damaged('cannot be decoded');

  const [format, owner, ownName, previous, digest, tuples] =
    decoded.value as unknown as SegmentTuple;
  if (typeof format === 'number' && format > FORMAT)
    throw new ArchiveError('FORMAT_NEWER', `${subject} has format ${format}`);
  if (owner !== history)
    throw new ArchiveError('ARCHIVE_MIXED', `${subject} does not belong to the history ${history}`);
  if (ownName !== formatSegmentName(name)) throw damaged('was written under another name');
  const isWhole = Array.isArray(tuples) && tuples.length === name.last - name.first + 1;
  if (!isWhole || !tuples.every(isEntryTuple))
    throw damaged('does not hold the entries that its name lists');

  const entries = tuples.map(
    ([term, kind, date, data, isSkipped, configuration]: EntryTuple, at): ArchivedEntry => ({
      index: name.first + at,
      term,
      kind: KINDS[kind],
      data,
      checksum: crc32c(data),
      configuration,
      date,
      isSkipped,
    }),
  );
  return { history, name, previous, digest, entries };
}

function isEntryTuple(tuple: unknown): boolean {
  if (!Array.isArray(tuple)) return false;
  const [term, kind, date, data] = tuple as unknown[];
  const isKnown = kind === 0 || kind === 1 || kind === 2;
  return (
    isKnown &&
    Number.isSafeInteger(term) &&
    Number.isSafeInteger(date) &&
    data instanceof Uint8Array
  );
}
