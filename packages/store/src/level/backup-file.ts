/**
 * Reads and writes backup files (format: backup/backup.ts). A file is written under a name of its
 * own, and renamed only when it is complete and durable. It replaces another one only on request. A
 * backup is used only after every byte of it was checked.
 */
import { closeSync, existsSync, fsyncSync, openSync, readSync, rmSync } from 'node:fs';
import path from 'node:path';
import { type BackupAbout, BackupEncoder, openBackupRecord } from '../backup/backup.ts';
import { BackupCheck, type BackupPlace } from '../backup/backup-check.ts';
import type { ChunkIndex } from '../format/chunk.ts';
import { DurableFiles, tryLink, writeFully } from './files.ts';
import { partialName, removeAbandoned } from './partial-file.ts';
import { codeOf, fileRefusalOf, type Refused, refused } from './refusal.ts';

export interface WrittenBackup {
  readonly outcome: 'ok';
  readonly fileBytes: number;
}

/** A backup file whose bytes were all verified. */
export interface BackupFile {
  readonly outcome: 'ok';
  readonly file: string;
  readonly fileBytes: number;
  readonly about: BackupAbout;
  /** Position, number and CRC32C of the bytes of the state. */
  readonly chunks: ChunkIndex;
  /** Reads chunk `at`, and verifies it again. Throws if its bytes have changed. */
  readChunk(at: number): Uint8Array;
}

/** Encodes a backup as a stream of bytes. It is complete only if it is read to its end. */
export async function* encodeBackup(
  about: BackupAbout,
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void> {
  const encoder = new BackupEncoder();
  yield encoder.begin(about);
  for await (const chunk of chunks) yield encoder.chunk(chunk);
  yield encoder.end();
}

/**
 * Writes a backup file. If the file exists, this is refused before anything is read from `bytes`.
 * Errors of `bytes` are passed on, and leave no file behind.
 */
export async function writeBackup(
  file: string,
  bytes: AsyncIterable<Uint8Array>,
  options: { readonly overwrite: boolean },
): Promise<WrittenBackup | Refused> {
  const exists = (): boolean => !options.overwrite && existsSync(file);
  if (exists()) return fileExists(file);

  const unfinished = partialName(file);
  let descriptor = -1;
  try {
    removeAbandoned(file);
    descriptor = openSync(unfinished, 'wx', 0o600);
    let fileBytes = 0;
    for await (const part of bytes) {
      writeFully(descriptor, part, fileBytes);
      fileBytes += part.length;
    }

    fsyncSync(descriptor);
    const files = new DurableFiles();
    // Another job may have made the file meanwhile. Unlike a rename, a link never replaces it.
    if (!options.overwrite && tryLink(unfinished, file)) files.remove(path.resolve(unfinished));
    else if (exists()) return fileExists(file);
    else files.rename(unfinished, path.resolve(file));
    return { outcome: 'ok', fileBytes };
  } catch (thrown) {
    return codeOf(thrown) === 'EEXIST' ? fileExists(file) : fileRefusalOf(thrown, file);
  } finally {
    if (descriptor >= 0) {
      closeSync(descriptor);
      rmSync(unfinished, { force: true });
    }
  }
}

function fileExists(file: string): Refused {
  return refused(
    'FILE_EXISTS',
    `${file} already exists, and a backup is never overwritten: name another file`,
  );
}

export function readBackup(file: string): BackupFile | Refused {
  let descriptor = -1;
  try {
    descriptor = openSync(file, 'r');
    return checkBackup(file, descriptor);
  } catch (thrown) {
    return fileRefusalOf(thrown, file);
  } finally {
    if (descriptor >= 0) closeSync(descriptor);
  }
}

const BLOCK_BYTES = 256 * 1024;

function checkBackup(file: string, descriptor: number): BackupFile | Refused {
  const check = new BackupCheck(file);
  for (let offset = 0; ;) {
    const block = bytesAt(descriptor, offset, BLOCK_BYTES);
    if (block.length === 0 || check.push(block) !== null) break;
    offset += block.length;
  }

  const found = check.end();
  if ('code' in found) return refused(found.code, found.sentence);
  const { about, chunks, places, bytes } = found;
  // The first record is the header.
  const readChunk = (at: number): Uint8Array => readAgain(file, places[at + 1]!);
  return { outcome: 'ok', file, fileBytes: bytes, about, chunks, readChunk };
}

/** Returns fewer bytes at the end of the file. */
function bytesAt(descriptor: number, offset: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  let done = 0;
  while (done < length) {
    const count = readSync(descriptor, bytes, done, length - done, offset + done);
    if (count === 0) break;
    done += count;
  }
  return bytes.subarray(0, done);
}

function readAgain(file: string, { ordinal, offset, length }: BackupPlace): Uint8Array {
  const descriptor = openSync(file, 'r');
  try {
    const opened = openBackupRecord(ordinal, bytesAt(descriptor, offset, length));
    if (opened.status === 'intact' && opened.record.kind === 'chunk') return opened.record.bytes;
    const message = `${file}, offset ${offset}: two reads returned different bytes`;
    throw Object.assign(new Error(message), { code: 'EIO' });
  } finally {
    closeSync(descriptor);
  }
}
