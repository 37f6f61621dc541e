/** Explains why a file could not be written, and cleans up after the attempt. */
import { lstatSync, rmSync } from 'node:fs';

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'its folder does not exist; make it first',
  ENOTDIR: 'a part of its path is not a folder',
  EISDIR: 'it is a folder; name a file',
  EEXIST: 'it already exists, and files are never overwritten; name a new file',
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
  EDQUOT: 'the disk quota is used up',
  EFBIG: 'it is too large for this file system',
  ELOOP: 'it is a link to itself',
  ENAMETOOLONG: 'its name is too long',
};

/** The words that follow a file's name, such as `cannot be written: the disk is full`. */
export const writeProblem = (error: unknown): string => `cannot be written: ${reasonOf(error)}`;

/** The cause alone, such as `the disk is full`. */
export function reasonOf(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  return REASONS[code ?? ''] ?? message;
}

/** Deletes a partly written file. Leaves devices, pipes and links alone, and never throws. */
export function removePartialFile(file: string): void {
  try {
    if (lstatSync(file).isFile()) rmSync(file);
  } catch {
    // The file was never created.
  }
}
