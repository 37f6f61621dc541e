/**
 * Creates a new cluster from a backup: its name, its initial members, and their data directories.
 * The new name always differs from the old one. Every handshake contains it, so members of the two
 * clusters can never connect. They must not, since the old cluster knows of writes that the backup
 * lacks.
 */

import { createHash, randomBytes } from 'node:crypto';
import { messageOf } from '../../codec/src/index.ts';
import { firstConfiguration } from '../../core/src/index.ts';
import { KvMachine } from '../../kv/src/index.ts';
import { assertRestorable, writerOf } from '../../machine/src/index.ts';
import {
  type FirstMember,
  recordMachine,
  recordRestore,
  stateLimits,
} from '../../node/src/index.ts';
import {
  identityOf,
  identityOfDefinition,
  type MachineIdentity,
  machineChunksIn,
  readIdentity,
  recordOf,
  restoreAtOnce,
  type StateMachine,
  snapshotFits,
  whyNameRefused,
  whyNotContinue,
} from '../../replica/src/index.ts';
import { ChunkIndex } from '../../store/src/index.ts';
import { type BackupFile, restoreDirectory } from '../../store/src/level/index.ts';
import { UsageError } from '../../support/src/index.ts';
import { originalName } from './cluster-name.ts';
import type { LoadedMachine } from './load-machine.ts';
import { TemporaryMachine } from './temporary-machine.ts';

/**
 * The name of a restored cluster. It depends only on the backup and the `occasion`, so hosts that
 * restore separately with the same command get the same name. They may replay an archive from
 * different backups, so `replayed` then describes the state in place of its bytes.
 */
export function restoredClusterId(
  { about, chunks }: BackupFile,
  occasion: string,
  replayed?: string,
): string {
  const { clusterId, index, term, takenAt } = about;
  const source = replayed === undefined ? [takenAt, chunks.checksum] : [replayed];
  const what = JSON.stringify([clusterId, index, term, ...source, occasion]);
  const hash = createHash('sha256').update(what).digest('hex').slice(0, 8);
  return `${originalName(clusterId)}-restored-${hash}`;
}

export function forcedClusterId(clusterId: string): string {
  return `${originalName(clusterId)}-forced-${randomBytes(4).toString('hex')}`;
}

export function* partsOf(backup: BackupFile): Generator<Uint8Array> {
  for (const at of backup.chunks.extents.keys()) yield backup.readChunk(at);
}

/** Returns the backup with `parts` in place of its first `count` ones. The file stays as it is. */
export function withBeginning(
  backup: BackupFile,
  count: number,
  parts: readonly Uint8Array[],
): BackupFile {
  const added = parts.length - count;
  const readChunk = (at: number): Uint8Array => parts[at] ?? backup.readChunk(at - added);
  const chunks = new ChunkIndex();
  for (let at = 0; at < backup.chunks.extents.length + added; at += 1) chunks.append(readChunk(at));
  return { ...backup, chunks, readChunk };
}

/** Name and version of the machine that wrote the backup, or null if it is not of defineMachine. */
export function machineOfBackup(backup: BackupFile): ReturnType<typeof writerOf> {
  const [head] = machineChunksIn(partsOf(backup));
  return writerOf(head);
}

/** The machine that a backup belongs to. */
export function ownerOfBackup(backup: BackupFile): MachineIdentity {
  return (
    readIdentity(backup.about.machineIdentity) ?? identityOfDefinition(machineOfBackup(backup))
  );
}

/** Why the state of a definition in this backup cannot be restored, or null if it can. */
export function whyUnrestorable(backup: BackupFile): string | null {
  try {
    if (machineOfBackup(backup) !== null) assertRestorable(machineChunksIn(partsOf(backup)));
    return null;
  } catch (error) {
    return `the state in ${backup.file} cannot be restored: ${(error as Error).message}`;
  }
}

function fitsInMemory(backup: BackupFile, machine: StateMachine): boolean {
  const { maxStateBytes: bytes, maxHeapBytes: heapBytes } = stateLimits();
  return (
    backup.chunks.size <= bytes && snapshotFits(partsOf(backup), machine, { bytes, heapBytes })
  );
}

/** Whether the state exceeds the memory of a process like this one, and can be kept on disk. */
export function needsDisk(backup: BackupFile, loaded: LoadedMachine | null = null): boolean {
  if (machineOfBackup(backup) !== null) return false;
  const machine: StateMachine = loaded?.create() ?? new KvMachine();
  return machine.disk !== undefined && !fitsInMemory(backup, machine);
}

/**
 * Returns the backup as one of this machine, or throws UsageError unless the machine may continue
 * it, and can open it. Null is the key-value store. `previous` is the value of --previous-machine.
 */
export function backupFor(
  backup: BackupFile,
  loaded: LoadedMachine | null,
  previous?: string,
): BackupFile {
  const machine = loaded?.create() ?? new KvMachine();
  const unnamable = whyNameRefused(machine);
  if (unnamable !== null) throw new UsageError(`${loaded!.file}: ${unnamable}`);
  const own = identityOf(machine, previous);
  const why = whyNotContinue(ownerOfBackup(backup), own);
  if (why !== null) throw new UsageError(`IDENTITY_MISMATCH: the backup ${why}`);
  if (loaded !== null) assertOpens(backup, loaded.file, machine);
  return { ...backup, about: { ...backup.about, machineIdentity: recordOf(own) } };
}

function assertOpens(backup: BackupFile, file: string, machine: StateMachine): void {
  const [owner, own] = [machineOfBackup(backup), machine.machineInfo];
  // Tables may be larger than the memory, and members migrate them by themselves.
  if (owner?.hasTables) {
    if (owner.version <= own!.version) return;
    throw new UsageError(
      `${file} has version ${own!.version}, but the rows in the backup have version ${owner.version}: give --machine a file with that version or a later one.`,
    );
  }

  const temporary = new TemporaryMachine(machine);
  try {
    if (!fitsInMemory(backup, machine)) return;
    temporary.open();
    restoreAtOnce(temporary.machine, machineChunksIn(partsOf(backup)));
  } catch (error) {
    const reason = messageOf(error);
    throw new UsageError(`${file} cannot open the backup: ${reason}.`);
  } finally {
    void temporary.close();
  }
}

/**
 * Creates the data directory of member `id`. Throws UsageError if that fails.
 * `replayed` is as for `restoredClusterId`.
 */
export async function restoreMember(
  backup: BackupFile,
  directory: string,
  clusterId: string,
  id: number,
  members: readonly FirstMember[],
  jump?: number,
  replayed?: string,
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

  const owner = ownerOfBackup(backup);
  const { about, chunks } = backup;
  const state = JSON.stringify([about.clusterId, about.index, replayed ?? chunks.checksum]);
  const refusal =
    (owner.kind === 'unknown' ? null : recordMachine(directory, owner)) ??
    recordRestore(directory, clusterId, state);
  if (!refusal) return;
  const remedy = `Then empty ${directory}, and restore again`;
  throw new UsageError(`${refusal.code}: ${refusal.sentence}. ${remedy}.`);
}
