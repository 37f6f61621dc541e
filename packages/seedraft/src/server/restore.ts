/**
 * Creates a new cluster from a backup: its name, its initial members, and their data directories.
 * The new name always differs from the old one. Every handshake contains it, so members of the two
 * clusters can never connect. They must not, since the old cluster knows of writes that the backup
 * lacks.
 */
import { createHash, randomBytes } from 'node:crypto';
import { firstConfiguration } from 'seedraft/core';
import { KvMachine } from 'seedraft/kv';
import { type FirstMember, stateLimits } from 'seedraft/node';
import { snapshotFits } from 'seedraft/replica';
import { type BackupFile, restoreDirectory } from 'seedraft/store/level';
import { UsageError } from '../support/exit-codes.ts';

/** The suffix of a restored cluster; it is replaced if that cluster is restored again. */
const SUFFIX = /-(restored|forced)-[0-9a-f]{8}$/;

/**
 * The name of a restored cluster. It depends only on the backup and the `occasion`, so hosts that
 * restore separately with the same command get the same name.
 */
export function restoredClusterId({ about, chunks }: BackupFile, occasion: string): string {
  const { clusterId, index, term, takenAt } = about;
  const what = JSON.stringify([clusterId, index, term, takenAt, chunks.checksum, occasion]);
  const hash = createHash('sha256').update(what).digest('hex').slice(0, 8);
  return `${clusterId.replace(SUFFIX, '')}-restored-${hash}`;
}

export function forcedClusterId(clusterId: string): string {
  return `${clusterId.replace(SUFFIX, '')}-forced-${randomBytes(4).toString('hex')}`;
}

/** Whether the backup's state exceeds what a process like this one can keep in memory. */
export function needsDisk(backup: BackupFile): boolean {
  const { maxStateBytes: bytes, maxHeapBytes: heapBytes } = stateLimits();
  if (backup.chunks.size > bytes) return true;
  function* parts(): Generator<Uint8Array> {
    for (const at of backup.chunks.extents.keys()) yield backup.readChunk(at);
  }
  return !snapshotFits(parts(), new KvMachine(), { bytes, heapBytes });
}

/**
 * Creates the data directory of member `id`. Throws UsageError if that fails, and then leaves
 * nothing behind.
 */
export async function restoreMember(
  backup: BackupFile,
  directory: string,
  clusterId: string,
  id: number,
  members: readonly FirstMember[],
  jump?: number,
): Promise<void> {
  const { name } = members.find((member) => member.id === id)!;
  const incarnation = randomBytes(16).toString('hex');
  const configuration = firstConfiguration(
    members.map(({ id: of, name: called, peerAddress, clientAddress }) => ({
      id: of,
      incarnation: '',
      name: called,
      peerAddress,
      clientAddress,
      role: 'voter' as const,
      priority: 0,
    })),
  );
  const identity = { clusterId, id, incarnation, name };
  const made = await restoreDirectory(directory, identity, configuration, backup, undefined, jump);
  if (made.outcome === 'refused') throw new UsageError(`${made.code}: ${made.sentence}.`);
}
