/**
 * Lets a data directory notice that it is a copy, without asking the object store. An empty file
 * `directory-ID-COPIES-INDEX` names the directory in which it was made, which a copy is not.
 */
import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import type { DataDirectory, RecoveredMember } from 'seedraft/replica';
import { DurableFiles } from 'seedraft/store/level';

const NAME = /^directory-(\d+-\d+)-(\d+)-(\d+)$/;

function directoryIdOf(directory: string): string {
  const { ino, birthtimeNs, ctimeNs } = statSync(directory, { bigint: true });
  // Where the birth time is unknown, Node reports the time of the last change, which is not stable.
  return `${ino}-${birthtimeNs === ctimeNs ? 0 : birthtimeNs}`;
}

/** Reads the directory's record, and writes one if it has none of its own. */
export function recordDirectory(directory: string, { core }: RecoveredMember): DataDirectory {
  const id = directoryIdOf(directory);
  const records = readdirSync(directory).flatMap((name) => {
    const [, owner, copies, copiedAt] = NAME.exec(name) ?? [];
    return owner ? [{ name, id: owner, copies: Number(copies), copiedAt: Number(copiedAt) }] : [];
  });
  const own = records.find((record) => record.id === id);
  if (own !== undefined) return { id, copies: own.copies, copiedAt: own.copiedAt };

  const copies = Math.max(0, ...records.map((record) => record.copies + 1));
  const last = Math.max(core.entries.at(-1)?.index ?? 1, core.snapshot?.lastIncludedIndex ?? 1);
  const copiedAt = copies > 0 ? last : 0;
  try {
    const files = new DurableFiles();
    files.write(path.join(directory, `directory-${id}-${copies}-${copiedAt}`), new Uint8Array(0));
    files.syncDirectory(directory);
    for (const { name } of records) files.remove(path.join(directory, name));
  } catch {
    // A member must start on a full disk, and its next start comes to the same result.
  }
  return { id, copies, copiedAt: copies > 0 ? copiedAt : null };
}
