/**
 * The file format of backups: a state that was copied out of a cluster. It can be verified without
 * a cluster, and is complete only with its last record.
 *
 *   magic "seedraft backup\n" (16 bytes) | frame ...
 *   frame: length of the record (4 bytes, little-endian), record (record.ts)
 *
 * Records: header [0, ...], chunks [1, offset, bytes], end [2, size, checksum]. The CRC of a record
 * also covers its number in the file, so a lost, repeated or moved record is detected. The chunks
 * together are the bytes of a snapshot as the replica writes it; this code does not interpret them.
 */
import { allocate, crc32c } from '../../../codec/src/index.ts';
import type { BackupHeader } from '../../../replica/src/index.ts';
import { backupHeaderTuple, field, readBackupHeader } from '../../../wire/src/index.ts';
import { encodeRecord, openRecord } from '../format/record.ts';

export const BACKUP_MAGIC = 'seedraft backup\n';
export const BACKUP_LENGTH_BYTES = 4;
/** Longer than any record that is written: chunks and headers stay far below. */
export const MAX_BACKUP_RECORD_BYTES = 16 * 1024 * 1024;

export interface BackupAbout extends BackupHeader {
  /** Time of the backup in ms since 1970, by the clock of the client that took it; for people. */
  readonly takenAt: number;
}

export type BackupRecord =
  | { readonly kind: 'header'; readonly about: BackupAbout }
  | { readonly kind: 'chunk'; readonly offset: number; readonly bytes: Uint8Array }
  | { readonly kind: 'end'; readonly size: number; readonly checksum: number };

export type OpenedBackupRecord =
  | { readonly status: 'intact'; readonly record: BackupRecord }
  | { readonly status: 'newer'; readonly version: number }
  | { readonly status: 'damaged'; readonly reason: string };

/** Writes the bytes of a file in order: `begin` once, `chunk` as often as needed, `end` once. */
export class BackupEncoder {
  #ordinal = 0;
  #size = 0;
  #checksum = 0;

  begin(about: BackupAbout): Uint8Array {
    const [clusterId, member, version, ...state] = backupHeaderTuple(about);
    const frame = this.#frame([0, clusterId, member, version, about.takenAt, ...state]);
    const bytes = allocate(BACKUP_MAGIC.length + frame.length);
    for (let i = 0; i < BACKUP_MAGIC.length; i += 1) bytes[i] = BACKUP_MAGIC.charCodeAt(i);
    bytes.set(frame, BACKUP_MAGIC.length);
    return bytes;
  }

  chunk(bytes: Uint8Array): Uint8Array {
    const frame = this.#frame([1, this.#size, bytes]);
    this.#size += bytes.length;
    this.#checksum = crc32c(bytes, this.#checksum);
    return frame;
  }

  end(): Uint8Array {
    return this.#frame([2, this.#size, this.#checksum]);
  }

  #frame(body: unknown[]): Uint8Array {
    const record = encodeRecord(keyOf(this.#ordinal++), body);
    const frame = allocate(BACKUP_LENGTH_BYTES + record.length);
    for (let i = 0; i < BACKUP_LENGTH_BYTES; i += 1) frame[i] = record.length >>> (8 * i);
    frame.set(record, BACKUP_LENGTH_BYTES);
    return frame;
  }
}

/**
 * Opens record number `ordinal` of a file, counted from 0. Its byte strings are views of `bytes`.
 */
export function openBackupRecord(ordinal: number, bytes: Uint8Array): OpenedBackupRecord {
  const opened = openRecord(keyOf(ordinal), bytes);
  if (opened.status !== 'intact') return opened;
  const record = field.readOrNull(() => recordFrom(opened.body));
  if (record === null) return { status: 'damaged', reason: 'does not have the shape of a record' };
  return { status: 'intact', record };
}

const keyOf = (ordinal: number): string => `backup/${ordinal}`;

function recordFrom(body: unknown): BackupRecord {
  const kind = Array.isArray(body) ? (body[0] as unknown) : null;
  if (kind === 0) return { kind: 'header', about: aboutFrom(body) };
  const [, second, third] = field.tuple(body, 3);
  if (kind === 1)
    return { kind: 'chunk', offset: field.natural(second), bytes: field.bytes(third) };
  if (kind === 2)
    return { kind: 'end', size: field.natural(second), checksum: field.natural(third) };
  return field.refuse('an unknown kind');
}

function aboutFrom(body: unknown): BackupAbout {
  const [, clusterId, member, version, takenAt, ...state] = field.tuple(body, 11);
  const header = readBackupHeader([clusterId, member, version, ...state]);
  if (!header.ok) return field.refuse(header.reason);
  return { ...header.message, takenAt: field.natural(takenAt) };
}
