/** Converts the backup of a definition without tables, keeping its sessions and cluster time. */
import { defaultConfig } from '../../core/src/index.ts';
import { type Conversion, convertToTables, type TableMachine } from '../../machine/src/index.ts';
import {
  Capture,
  ClusterTime,
  EVALUATION_LEVEL,
  identityOf,
  ReplicatedState,
  recordOf,
  type StateMachine,
} from '../../replica/src/index.ts';
import { type BackupFile, encodeBackup } from '../../store/src/level/index.ts';
import { ROW_TIMEOUT, timeLimit, version } from '../../support/src/index.ts';
import { partsOf } from './restore.ts';

export interface ConvertedBackup extends Conversion {
  /** Yields the bytes of the converted backup file. */
  encode(): AsyncIterable<Uint8Array>;
}

/** `machine` must be new. Throws SnapshotError. */
export function convertBackup(backup: BackupFile, machine: TableMachine): ConvertedBackup {
  const { index, term, configuration, configurationIndex, takenAt, clusterTime } = backup.about;
  const { maxEntryBytes: maxBytes, snapshotChunkBytes } = defaultConfig;
  let conversion!: Conversion;
  const converting: StateMachine = {
    apply: () => machine.apply(),
    query: (query, context) => machine.query(query, context),
    snapshot: () => machine.snapshot(),
    digest: () => machine.digest(),
    restore(chunks) {
      const origin = takenAt - clusterTime;
      const limit = timeLimit(ROW_TIMEOUT);
      conversion = convertToTables(machine, chunks, { index, origin, maxBytes, limit });
    },
  };

  const state = new ReplicatedState(converting, new ClusterTime(0), configuration, undefined);
  const place = { lastIncludedIndex: index, lastIncludedTerm: term, configurationIndex };
  state.restore({ ...state.metadata, ...place, size: backup.chunks.size }, partsOf(backup), 0);
  state.level = Math.max(state.level, EVALUATION_LEVEL);

  function encode(): AsyncIterable<Uint8Array> {
    const capture = new Capture(state, snapshotChunkBytes);
    async function* chunks(): AsyncGenerator<Uint8Array> {
      for (let chunk = capture.next(); chunk; chunk = capture.next()) yield chunk;
    }
    const writer = { version: version(), machineIdentity: recordOf(identityOf(machine)) };
    return encodeBackup({ ...backup.about, ...capture.about, ...writer }, chunks());
  }
  return { ...conversion, encode };
}
