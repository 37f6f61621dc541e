/**
 * Replays segments on a backup. The state moves to the disk when it outgrows its share of memory.
 */
import path from 'node:path';
import { KvMachine } from '../../../kv/src/index.ts';
import { machineWithoutCode } from '../../../machine/src/index.ts';
import { stateLimits } from '../../../node/src/index.ts';
import {
  ArchiveError,
  ArchiveReplay,
  MachineError,
  MemberStopped,
  type Segment,
  type SegmentName,
  type StateMachine,
  snapshotFits,
} from '../../../replica/src/index.ts';
import type { BackupFile } from '../../../store/src/level/index.ts';
import type { LoadedMachine } from '../load-machine.ts';
import { machineOfBackup, partsOf } from '../restore.ts';
import { RestoredState } from './restored-state.ts';

const MAX_BYTES_IN_MEMORY = 256 << 20;

export interface ReplayJob {
  readonly backup: BackupFile;
  /** Keys and tables need none. */
  readonly machine: LoadedMachine | null;
  readonly segments: AsyncIterable<Segment>;
  /** All segments of the archive, none of which may contradict the replayed ones. */
  readonly names: readonly SegmentName[];
  readonly to: number;
  /** A private directory for temporary files. */
  readonly folder: string;
  /** Returns what is to be called after each entry. It is called again for a new machine. */
  readonly observe?: (restored: RestoredState) => ArchiveReplay['onApplied'];
}

/**
 * Passes the state at `to` to `use`, with the date of its last command. Throws ArchiveError.
 */
export async function replayBackup<T>(
  job: ReplayJob,
  use: (restored: RestoredState, date: number) => Promise<T>,
): Promise<T> {
  const { backup, folder } = job;
  const { maxStateBytes, maxHeapBytes } = stateLimits();
  const limit = Math.min(MAX_BYTES_IN_MEMORY, maxStateBytes / 2, maxHeapBytes / 2);
  let restored = new RestoredState(backup, createMachine(job));
  const canUseDisk = restored.machine.disk !== undefined;
  const fits = (): boolean =>
    backup.chunks.size <= limit &&
    snapshotFits(partsOf(backup), restored.machine, { bytes: limit, heapBytes: limit });

  const begin = async (isOnDisk: boolean): Promise<ArchiveReplay> => {
    await restored.load(isOnDisk ? folder : null);
    const replay = new ArchiveReplay(restored.state, restored.machine, job.names);
    if (job.observe) replay.onApplied = job.observe(restored);
    return replay;
  };
  try {
    let replay = await begin(canUseDisk && !fits());
    let date = backup.about.takenAt;
    for await (const segment of job.segments) {
      if (
        canUseDisk &&
        restored.state.disk === null &&
        Math.max(restored.state.size, restored.state.heapBytes) > limit
      ) {
        restored = new RestoredState(
          await restored.save(path.join(folder, 'outgrown'), date),
          createMachine(job),
        );
        replay = await begin(true);
      }
      for (const _ of replay.apply(segment, job.to)) await restored.waitForRows();
      if (restored.state.disk !== null) await restored.waitForRows();
      date = replay.date || date;
    }
    return await use(restored, date);
  } catch (error) {
    const isOfMachine = error instanceof MachineError || error instanceof MemberStopped;
    throw isOfMachine ? new ArchiveError('REPLAY_DIFFERS', error.message) : error;
  } finally {
    await restored.close();
  }
}

function createMachine({ backup, machine }: ReplayJob): StateMachine {
  const writer = machineOfBackup(backup);
  return writer?.hasTables
    ? machineWithoutCode(writer.name)
    : (machine?.create() ?? new KvMachine());
}
