/**
 * Which machine a data directory belongs to. The record, `machine-identity`, is one line of text. A
 * definition also has a mark, the empty file `machine-NAME.mark`, which is all that 0.10.0 reads.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { DurableFiles } from './files.ts';
import { codeOf, type Refused, refusalOf } from './refusal.ts';

interface MachineMark {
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

const fileOf = ({ name, hasTables }: MachineMark): string =>
  PREFIX + (name ?? UNNAMED) + (hasTables ? TABLES : '') + SUFFIX;

const marksIn = (directory: string): string[] =>
  (existsSync(directory) ? readdirSync(directory) : []).filter(
    (file) => file.startsWith(PREFIX) && file.endsWith(SUFFIX),
  );

/** Returns null without a mark. Throws errors of the file system. */
export function readMachineMark(directory: string): MachineMark | null {
  const names = marksIn(directory).map((file) => file.slice(PREFIX.length, -SUFFIX.length));
  if (names.length === 0) return null;
  const name = names.map((one) => one.replace(TABLES, '')).find((one) => one !== UNNAMED) ?? null;
  return names[0]!.endsWith(TABLES) ? { name, hasTables: true } : { name };
}

/** Makes this the directory's only mark, durably. Null is a machine that has none. */
export function writeMachineMark(directory: string, mark: MachineMark | null): Refused | null {
  try {
    const files = new DurableFiles();
    const [wanted, present] = [mark && fileOf(mark), marksIn(directory)];
    if (wanted !== null && !present.includes(wanted)) {
      files.write(path.join(directory, wanted), new Uint8Array(0));
      files.syncDirectory(directory);
    }
    for (const file of present) if (file !== wanted) files.remove(path.join(directory, file));
    return null;
  } catch (thrown) {
    return refusalOf(thrown, directory);
  }
}

export const machineRecordFile = (directory: string): string =>
  path.join(directory, 'machine-identity');

/** Returns null without a record. Throws errors of the file system. */
export function readMachineRecord(directory: string): string | null {
  const file = machineRecordFile(directory);
  return existsSync(file) ? readFileSync(file, 'utf8').trim() : null;
}

/** Replaces the record atomically and durably, unless it is equal. */
export function writeMachineRecord(
  directory: string,
  record: string,
  files = new DurableFiles(),
): Refused | null {
  const file = machineRecordFile(directory);
  try {
    if (readMachineRecord(directory) === record) return null;
    files.write(`${file}.new`, new TextEncoder().encode(`${record}\n`));
    files.rename(`${file}.new`, file);
    return null;
  } catch (thrown) {
    // A member must start on a full disk. Its next start writes the record.
    return ['ENOSPC', 'EDQUOT'].includes(codeOf(thrown) ?? '')
      ? null
      : refusalOf(thrown, directory);
  }
}
