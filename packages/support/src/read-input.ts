/**
 * Reads files that the user names. Any problem (missing, a folder, too large, no permission) is a
 * UsageError, and never a crash.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { UsageError } from './exit-codes.ts';

const MEBIBYTE = 1_048_576;

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'does not exist',
  ENOTDIR: 'does not exist: a part of its path is not a folder',
  EACCES: 'cannot be read (permission denied)',
  EPERM: 'cannot be read (permission denied)',
  EISDIR: 'is a folder',
  ELOOP: 'is a link to itself',
  ENAMETOOLONG: 'has too long a name',
};

/** Describes why a file cannot be used, in words that follow its name. */
export function fileProblem(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  return REASONS[code ?? ''] ?? `cannot be used (${message})`;
}

/**
 * Reads a file, a pipe or standard input (`-`). Throws UsageError. `maxMebibytes` keeps a device or
 * a wrong file from filling the memory.
 */
export function readInput(file: string, maxMebibytes: number, name = file): Buffer {
  try {
    const descriptor = file === '-' ? 0 : openSync(file, 'r');
    try {
      if (fstatSync(descriptor).isDirectory()) throw new UsageError(`${name} is a folder.`);
      return readAll(name, descriptor, maxMebibytes);
    } finally {
      if (descriptor !== 0) closeSync(descriptor);
    }
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`${name} ${fileProblem(error)}.`);
  }
}

function readAll(name: string, descriptor: number, maxMebibytes: number): Buffer {
  const parts: Buffer[] = [];
  for (let total = 0; ;) {
    const part = Buffer.allocUnsafe(MEBIBYTE);
    const read = readSync(descriptor, part, 0, MEBIBYTE, null);
    if (read === 0) return Buffer.concat(parts, total);
    total += read;
    if (total > maxMebibytes * MEBIBYTE) {
      throw new UsageError(`${name} is larger than ${maxMebibytes} MiB.`);
    }
    parts.push(part.subarray(0, read));
  }
}
