/**
 * Detects that a data directory is a copy, without asking the object store. The name of an empty
 * file, `directory-ID-COPIES-INDEX`, holds the id of the directory in which the file was created. A
 * copy of the directory has a different id.
 */
import { chmodSync, readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import type { DataDirectory, RecoveredMember } from '../../../replica/src/index.ts';
import { DurableFiles } from '../../../store/src/level/index.ts';

const NAME = /^directory-(\d+-\d+)-(\d+)-(\d+)$/;

export function directoryIdOf(directory: string): string {
  const { ino, birthtimeNs, ctimeNs } = statSync(directory, { bigint: true });
  // Where the birth time is unknown, Node reports the time of the last change, which is not stable.
  return `${ino}-${birthtimeNs === ctimeNs ? 0 : birthtimeNs}`;
}

/**
 * A fast copy ends within one tick of the file system's clock. Its birth time would then seem
 * unknown at the first start, and known at the second, which would take it for another copy.
 */
function advanceChangeTime(directory: string): void {
  const { birthtimeNs, ctimeNs, mode } = statSync(directory, { bigint: true });
  try {
    if (birthtimeNs === ctimeNs) chmodSync(directory, Number(mode));
  } catch {
    // Only the directory's owner may do that.
  }
}

/** Reads the directory's marker file, or writes a new one if it is missing or was copied here. */
export function recordDirectory(directory: string, { core }: RecoveredMember): DataDirectory {
  advanceChangeTime(directory);
  const id = directoryIdOf(directory);
  const records = readdirSync(directory).flatMap((name) => {
    const [, owner, copies, at] = NAME.exec(name) ?? [];
    return owner ? [{ name, id: owner, copies: Number(copies), recordedAt: Number(at) }] : [];
  });
  const own = records.find((record) => record.id === id);
  if (own !== undefined) return { id, copies: own.copies, recordedAt: own.recordedAt };

  const copies = Math.max(0, ...records.map((record) => record.copies + 1));
  const recordedAt = Math.max(
    core.entries.at(-1)?.index ?? 0,
    core.snapshot?.lastIncludedIndex ?? 0,
  );
  try {
    const files = new DurableFiles();
    files.write(path.join(directory, `directory-${id}-${copies}-${recordedAt}`), new Uint8Array(0));
    files.syncDirectory(directory);
    for (const { name } of records) files.remove(path.join(directory, name));
  } catch {
    // Ignore the error: a member must start on a full disk, and the next start computes the same
    // record again.
  }
  return { id, copies, recordedAt };
}
