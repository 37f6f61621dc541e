/**
 * Sets switches in the state that a restore starts from. They are in the snapshot's header, so they
 * hold before the first entry, whichever member leads.
 */
import {
  HISTORY_LEVEL,
  headerOfSnapshot,
  replaceHeader,
  SWITCHES,
  type Switch,
  whyNoSwitch,
} from '../../replica/src/index.ts';
import type { BackupFile } from '../../store/src/level/index.ts';
import { UsageError } from '../../support/src/index.ts';
import type { LoadedMachine } from './load-machine.ts';
import { machineOfBackup, withBeginning } from './restore.ts';

/** The jump of the new cluster gives it an id. */
const NO_HISTORY = { id: '', parent: '', forkIndex: 0, firstIndex: 0 };

export function pausedIn(backup: BackupFile): readonly Switch[] {
  return headerOfSnapshot(backup.readChunk(0))[2]?.paused ?? [];
}

/** The file stays as it is. Throws UsageError if a switch makes no sense for the machine. */
export function withPaused(
  backup: BackupFile,
  loaded: LoadedMachine | null,
  switches: readonly Switch[] = [],
): BackupFile {
  if (switches.length === 0) return backup;
  const before = pausedIn(backup);
  const writer = machineOfBackup(backup);
  if (switches.includes('effects') && !writer?.hasTables)
    throw new UsageError(
      '--pause: only a definition with tables has effects: leave out "effects".',
    );
  const reason = loaded && whyNoSwitch(loaded.create(), before, { type: 'Pause', switches });
  if (reason) throw new UsageError(`--pause: ${reason}`);

  const wanted = new Set([...before, ...switches]);
  // Every restore pauses effects.
  wanted.delete('effects');
  // The commands of a replayed definition wait for its timers.
  if (writer !== null && !writer.hasTables) wanted.add('commands');
  if (wanted.size === before.length) return backup;
  const paused = SWITCHES.filter((name) => wanted.has(name));

  const first = backup.readChunk(0);
  const [level, time, cluster = { history: NO_HISTORY }] = headerOfSnapshot(first);
  const head = replaceHeader(first, [Math.max(level, HISTORY_LEVEL), time, { ...cluster, paused }]);
  return withBeginning(backup, 1, head);
}
