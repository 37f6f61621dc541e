/**
 * Creates the data directory of an initial member of a new cluster from a backup. As at bootstrap,
 * this needs exclusive access, and leaves either a complete directory or none.
 */
import type { Configuration } from '../../../core/src/index.ts';
import { encodeChunk } from '../format/chunk.ts';
import type { Put } from '../format/engine.ts';
import { chunkKey } from '../format/keys.ts';
import { layOutRestored, restoredSnapshot } from '../recovery/new-cluster.ts';
import type { BackupFile } from './backup-file.ts';
import type { Created } from './create.ts';
import { exclusively } from './exclusive.ts';
import { DurableFiles } from './files.ts';
import { makeGeneration, restoreMark } from './generation.ts';
import type { Identity } from './identity.ts';
import { writeMachineRecord } from './machine-mark.ts';
import { isFree } from './own-files.ts';
import { planJump } from './planned-jump.ts';
import { type Refused, refused } from './refusal.ts';

/**
 * Restores a backup into a directory. It is refused if the directory holds anything but the remains
 * of an interrupted attempt.
 *
 * `configuration` lists the initial members, the same for all of them, with '' as their
 * incarnations; the leader binds each at its first contact. Revisions and fencing tokens continue
 * at least `jump` beyond both the backup's index and the clock in microseconds. Its default and
 * minimum is 10^9.
 */
export async function restoreDirectory(
  directory: string,
  identity: Identity,
  configuration: Configuration,
  backup: BackupFile,
  files = new DurableFiles(),
  jump?: number,
): Promise<Created> {
  const planned = planJump(backup.about.index, jump, backup.about.takenAt);
  if ('outcome' in planned) return planned;
  const prepare = (): Refused | undefined => {
    files.makeDirectory(directory);
    return isFree(directory)
      ? void files.makeDirectory(restoreMark(directory))
      : occupied(directory);
  };
  return exclusively(files, directory, prepare, async ({ newest }) => {
    // Another process may have created it while this one waited for the lock.
    if (newest !== 0) return occupied(directory);
    const snapshot = restoredSnapshot(backup.about, backup.chunks, configuration);
    const records = chunkRecords(backup, snapshot.id);
    const fresh = layOutRestored(identity.incarnation, snapshot, backup.chunks, records);
    await makeGeneration(files, directory, 1, identity, fresh, planned);
    const { machineIdentity } = backup.about;
    const refusal = machineIdentity && writeMachineRecord(directory, machineIdentity, files);
    if (refusal) return refusal;
    files.remove(restoreMark(directory));
    return { outcome: 'ok' };
  });
}

/** Lets a caller refuse before it spends time on the backup. */
export function refuseOccupied(directory: string): Refused | null {
  try {
    return isFree(directory) ? null : occupied(directory);
  } catch {
    // The restore creates a missing directory, and explains any other error.
    return null;
  }
}

function occupied(directory: string): Refused {
  return refused(
    'DIRECTORY_NOT_EMPTY',
    `${directory} is not empty, and a restore never overwrites files: name an empty directory, or one that does not exist`,
  );
}

/** Chunks are read from the file when they are written, so the state need not fit into memory. */
function chunkRecords(backup: BackupFile, id: string): Put[] {
  return backup.chunks.extents.map(({ offset }, at) => ({
    key: chunkKey(id, offset),
    get value() {
      return encodeChunk(id, offset, backup.readChunk(at));
    },
  }));
}
