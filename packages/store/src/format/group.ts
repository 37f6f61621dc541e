/**
 * The group record: everything that one fsync made durable, as one value under a new key. Hard
 * state, entries and snapshots are stored only here. Each group contains the hash of the previous
 * one, so the newest group of an unbroken chain defines the state of the member.
 */
import type { Digest } from '../../../codec/src/index.ts';
import {
  crc32c,
  hash64,
  putBytes,
  putList,
  putNumber,
  putText,
  putValue,
} from '../../../codec/src/index.ts';
import type { Entry, HardState, Index, SnapshotMetadata } from '../../../core/src/index.ts';
import { field, shape } from '../../../wire/src/index.ts';
import type { Put } from './engine.ts';
import { isIntact } from './integrity.ts';
import { groupKey } from './keys.ts';
import { encodeRecordBy, FORMAT_VERSION } from './record.ts';
import { isWithoutBytes } from './without-bytes.ts';

/** Changes of the log by a group, in order. */
export type LogChange =
  /** Drops the entries from truncateFrom on, unless that is 0, then appends. */
  | {
      readonly kind: 'append';
      readonly truncateFrom: Index;
      readonly entries: readonly Entry[];
    }
  /** A received snapshot replaces the whole log. */
  | { readonly kind: 'install'; readonly snapshot: SnapshotMetadata }
  /** A local snapshot is complete; entries up to compactTo are no longer needed. */
  | { readonly kind: 'seal'; readonly snapshot: SnapshotMetadata; readonly compactTo: Index };

export interface Group {
  readonly seq: number;
  /** Hash of the previous group; for the first group of a directory, of its incarnation. */
  readonly previous: Digest;
  readonly incarnation: string;
  readonly hardState: HardState;
  /** Last index of the log after the steps. */
  readonly lastIndex: Index;
  /** See Recovered.repairUntil: it must survive a crash during a repair. */
  readonly repairUntil: Index;
  readonly steps: readonly LogChange[];
}

export function encodeGroup(group: Group): Put {
  const key = groupKey(group.seq);
  const newer = group.steps.find((step) => step.kind !== 'append' && isWithoutBytes(step.snapshot));
  const version = newer && FORMAT_VERSION;
  return { key, value: encodeRecordBy(key, putGroup, group, version) };
}

/** Written field by field for speed, since every fsync of every member writes one. */
function putGroup(group: Group): void {
  const { seq, previous, incarnation, hardState, lastIndex, repairUntil, steps } = group;
  putList(9);
  putNumber(seq);
  putNumber(previous.hi);
  putNumber(previous.lo);
  putText(incarnation);
  putNumber(hardState.term);
  putNumber(hardState.votedFor);
  putNumber(lastIndex);
  putNumber(repairUntil);
  putList(steps.length);
  for (let i = 0; i < steps.length; i += 1) putStep(steps[i]!);
}

/** The hash to which the next group links: over the whole stored record. */
export function hashOfGroup(record: Uint8Array): Digest {
  return hash64(record);
}

/** Decodes a group. Returns null if the tuple is malformed. */
export function decodeGroup(body: unknown): Group | null {
  return field.readOrNull(() => {
    const [seq, hi, lo, incarnation, term, votedFor, lastIndex, repairUntil, steps] = field.tuple(
      body,
      9,
    );
    return {
      seq: field.natural(seq),
      previous: { hi: field.natural(hi), lo: field.natural(lo) },
      incarnation: field.text(incarnation),
      hardState: { term: field.natural(term), votedFor: field.natural(votedFor) },
      lastIndex: field.natural(lastIndex),
      repairUntil: field.natural(repairUntil),
      steps: field.each(field.list(steps), stepFromTuple),
    };
  });
}

/** The first entry whose bytes do not match the checksum of its proposer, or null. */
export function findCorruptEntry(steps: readonly LogChange[]): Entry | null {
  for (const step of steps) {
    if (step.kind !== 'append') continue;
    for (const entry of step.entries) {
      if (!isIntact(entry.checksum, crc32c(entry.data))) return entry;
    }
  }
  return null;
}

function putStep(step: LogChange): void {
  putList(3);
  switch (step.kind) {
    case 'append': {
      const { truncateFrom, entries } = step;
      putNumber(0);
      putNumber(truncateFrom);
      putList(entries.length);
      for (let i = 0; i < entries.length; i += 1) putEntry(entries[i]!);
      break;
    }
    case 'install':
      putNumber(1);
      putValue(shape.snapshotTuple(step.snapshot));
      putNumber(0);
      break;
    case 'seal':
      putNumber(2);
      putValue(shape.snapshotTuple(step.snapshot));
      putNumber(step.compactTo);
  }
}

function stepFromTuple(value: unknown): LogChange {
  const [kind, second, third] = field.tuple(value, 3);
  switch (kind) {
    case 0:
      return {
        kind: 'append',
        truncateFrom: field.natural(second),
        entries: field.each(field.list(third), entryFromTuple),
      };
    case 1:
      return { kind: 'install', snapshot: shape.readSnapshot(second) };
    case 2:
      return {
        kind: 'seal',
        snapshot: shape.readSnapshot(second),
        compactTo: field.natural(third),
      };
    default:
      return field.refuse('an unknown kind');
  }
}

function putEntry(entry: Entry): void {
  const { index, term, kind, data, checksum, configuration } = entry;
  putList(6);
  putNumber(index);
  putNumber(term);
  putNumber(shape.ENTRY_KINDS.indexOf(kind));
  putBytes(data);
  putNumber(checksum);
  putValue(configuration && shape.configurationTuple(configuration));
}

function entryFromTuple(value: unknown): Entry {
  const [index, term, kind, data, checksum, configuration] = field.tuple(value, 6);
  return {
    index: field.natural(index),
    term: field.natural(term),
    kind: field.choice(kind, shape.ENTRY_KINDS),
    data: field.bytes(data),
    checksum: field.natural(checksum),
    configuration: configuration === null ? null : shape.readConfiguration(configuration),
  };
}
