/**
 * When a file that was to be written could not be: why, in words that go after its name, and what
 * is left of it.
 */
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

/** `cannot be written: the disk is full` */
export const writeProblem = (error: unknown): string => `cannot be written: ${reasonOf(error)}`;

/** `the disk is full` */
export function reasonOf(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  return REASONS[code ?? ''] ?? message;
}

/**
 * What was begun is no file to be found later. Leaves devices, pipes and links alone; never throws.
 */
export function removeRest(file: string): void {
  try {
    if (lstatSync(file).isFile()) rmSync(file);
  } catch {
    // It was never made.
  }
}
