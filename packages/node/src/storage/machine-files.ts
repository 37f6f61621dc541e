/**
 * The directory of a class that owns one. Its files are rebuilt from snapshot and log at each start.
 * Both functions need the lock of the data directory. If the name is a link, they remove the link.
 */
import { mkdir, rm } from 'node:fs/promises';
import path from 'node:path';

const pathIn = (dataDirectory: string): string => path.resolve(dataDirectory, 'machine-files');

export function removeMachineFiles(dataDirectory: string): Promise<void> {
  return rm(pathIn(dataDirectory), { recursive: true, force: true, maxRetries: 5 });
}

/** Returns the path of the directory, which is then empty. */
export async function resetMachineFiles(dataDirectory: string): Promise<string> {
  await removeMachineFiles(dataDirectory);
  await mkdir(pathIn(dataDirectory), { mode: 0o700 });
  return pathIn(dataDirectory);
}
