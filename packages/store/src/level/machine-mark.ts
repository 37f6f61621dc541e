/**
 * Which machine of `defineMachine` a data directory belongs to. The mark is the name of an empty
 * file, `machine-NAME.mark`, so it is never incomplete. Directories of other machines have none.
 */
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { DurableFiles } from './files.ts';
import { type Refused, refusalOf } from './refusal.ts';

export interface MachineMark {
  readonly name: string | null;
}

const PREFIX = 'machine-';
/** No name begins with an underscore. */
const UNNAMED = '_unnamed';
/** Has a suffix, so that a user's `machine-notes.txt` is no mark. */
const SUFFIX = '.mark';

export function machineMarkFile(directory: string, { name }: MachineMark): string {
  return path.join(directory, PREFIX + (name ?? UNNAMED) + SUFFIX);
}

/** Returns null without a mark. Throws errors of the file system. */
export function readMachineMark(directory: string): MachineMark | null {
  const names = (existsSync(directory) ? readdirSync(directory) : [])
    .filter((file) => file.startsWith(PREFIX) && file.endsWith(SUFFIX))
    .map((file) => file.slice(PREFIX.length, -SUFFIX.length));
  return names.length === 0 ? null : { name: names.find((name) => name !== UNNAMED) ?? null };
}

/** Marks the directory durably. A name replaces the mark of an unnamed machine. */
export function writeMachineMark(directory: string, mark: MachineMark): Refused | null {
  try {
    const files = new DurableFiles();
    files.write(machineMarkFile(directory, mark), new Uint8Array(0));
    files.syncDirectory(directory);
    if (mark.name !== null) files.remove(machineMarkFile(directory, { name: null }));
    return null;
  } catch (thrown) {
    return refusalOf(thrown, directory);
  }
}
