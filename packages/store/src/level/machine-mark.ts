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
  readonly hasTables?: true;
}

const PREFIX = 'machine-';
/** No name begins with an underscore. */
const UNNAMED = '_unnamed';
/** Has a suffix, so that a user's `machine-notes.txt` is no mark. */
const SUFFIX = '.mark';
/** Follows the name of a definition with tables. No name has a plus, so this is unambiguous. */
const TABLES = '+tables';

export function machineMarkFile(directory: string, { name, hasTables }: MachineMark): string {
  return path.join(directory, PREFIX + (name ?? UNNAMED) + (hasTables ? TABLES : '') + SUFFIX);
}

/** Returns null without a mark. Throws errors of the file system. */
export function readMachineMark(directory: string): MachineMark | null {
  const names = (existsSync(directory) ? readdirSync(directory) : [])
    .filter((file) => file.startsWith(PREFIX) && file.endsWith(SUFFIX))
    .map((file) => file.slice(PREFIX.length, -SUFFIX.length));
  if (names.length === 0) return null;
  const name = names.map((one) => one.replace(TABLES, '')).find((one) => one !== UNNAMED) ?? null;
  return names[0]!.endsWith(TABLES) ? { name, hasTables: true } : { name };
}

/** Marks the directory durably. A name replaces the mark of an unnamed machine. */
export function writeMachineMark(directory: string, mark: MachineMark): Refused | null {
  try {
    const files = new DurableFiles();
    files.write(machineMarkFile(directory, mark), new Uint8Array(0));
    files.syncDirectory(directory);
    if (mark.name !== null) files.remove(machineMarkFile(directory, { ...mark, name: null }));
    return null;
  } catch (thrown) {
    return refusalOf(thrown, directory);
  }
}
