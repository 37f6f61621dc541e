/** A backup as a live state outside any member: in memory, or in temporary rows on disk. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { defaultConfig } from '../../../core/src/index.ts';
import {
  Capture,
  ClusterTime,
  HIGHEST_LEVEL,
  ReplicatedState,
  type StateMachine,
  StateOnDisk,
} from '../../../replica/src/index.ts';
import {
  type BackupFile,
  encodeBackup,
  openScratchRows,
  readBackup,
  type ScratchRows,
  writeBackup,
} from '../../../store/src/level/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import { partsOf } from '../restore.ts';
import { TemporaryMachine } from '../temporary-machine.ts';

/** No client waits here, so batches are larger than a member's. */
const ROWS_POLICY = { batchBytes: 4 << 20, mostBytes: 16 << 20, cacheBytes: 64 << 20 };
const MORE_SPACE = 'Set TMPDIR to a volume with room for three times the state.';

export class RestoredState {
  readonly machine: StateMachine;
  state!: ReplicatedState;
  readonly #backup: BackupFile;
  readonly #temporary: TemporaryMachine;
  #rows: ScratchRows | null = null;
  /** The completions of the rows wait here, so that their errors reach the caller. */
  readonly #completions: ((disk: StateOnDisk) => void)[] = [];
  #wake = (): void => {};

  /** `machine` must be new. */
  constructor(backup: BackupFile, machine: StateMachine) {
    this.#backup = backup;
    this.#temporary = new TemporaryMachine(machine);
    this.machine = this.#temporary.machine;
  }

  /** Loads the backup into rows in this directory, or into memory if it is null. */
  async load(directory: string | null): Promise<void> {
    const { index, term, configuration, configurationIndex } = this.#backup.about;
    this.#temporary.open();
    const disk = directory === null ? null : await this.#openDisk(directory);
    const state = new ReplicatedState(
      this.machine,
      new ClusterTime(0),
      configuration,
      undefined,
      HIGHEST_LEVEL,
      disk,
    );
    this.state = state;
    const snapshot = {
      ...state.metadata,
      lastIncludedIndex: index,
      lastIncludedTerm: term,
      configurationIndex,
      size: this.#backup.chunks.size,
    };
    if (disk === null) {
      state.restore(snapshot, partsOf(this.#backup), 0);
      return;
    }
    state.empty();
    while (!disk.fill()) await this.#complete(disk);
    const rows = state.refill(snapshot, 0);
    for (const part of partsOf(this.#backup)) {
      rows.take(part);
      while (!disk.fill()) await this.#complete(disk);
    }
    rows.end();
    state.adopt(snapshot);
  }

  async #openDisk(directory: string): Promise<StateOnDisk> {
    const later = (completion: (disk: StateOnDisk) => void): void => {
      this.#completions.push(completion);
      this.#wake();
    };
    this.#rows = await openScratchRows(directory, {
      rowsRead: (token, rows, isLast) => later((disk) => disk.read(token, rows, isLast)),
      rowsWritten: (token) => later((disk) => disk.written(token)),
      rowsFailed: (_, code) =>
        later(() => {
          throw new UsageError(
            `the temporary rows in ${directory} fail with ${code}. ${MORE_SPACE}`,
          );
        }),
    });
    return new StateOnDisk(this.#rows.store, this.machine.disk!, null, ROWS_POLICY);
  }

  /** Waits for the next completion of the rows, and handles it. */
  async #complete(disk: StateOnDisk): Promise<void> {
    if (this.#completions.length === 0)
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    for (const completion of this.#completions.splice(0)) completion(disk);
  }

  /** Lets a state on disk read or write the rows for which the next entry waits. */
  async waitForRows(): Promise<void> {
    const disk = this.state.disk!;
    this.state.save(0);
    await nextTurn();
    const mustWait = disk.rows.isLoading || (this.state.isFull && disk.isWriting);
    if (mustWait || this.#completions.length > 0) await this.#complete(disk);
  }

  /** Writes the current state as a backup that was taken at this date. */
  async save(file: string, takenAt: number): Promise<BackupFile> {
    const { state } = this;
    const { disk } = state;
    while (disk !== null && !disk.isSaved(state.index)) {
      disk.hurry();
      state.save(0);
      await this.#complete(disk);
    }
    const capture = new Capture(state, defaultConfig.snapshotChunkBytes);
    const about = { ...this.#backup.about, ...capture.about, takenAt };
    const written = await writeBackup(file, encodeBackup(about, this.#chunksOf(capture)), {
      overwrite: false,
    });
    const backup = written.outcome === 'ok' ? readBackup(file) : written;
    if (backup.outcome === 'ok') return backup;
    throw new UsageError(`${backup.code}: ${backup.sentence}. ${MORE_SPACE}`);
  }

  async *#chunksOf(capture: Capture): AsyncGenerator<Uint8Array, void> {
    for (let chunk = capture.next(); chunk !== null; chunk = capture.next()) {
      if (chunk === undefined) await this.#complete(this.state.disk!);
      else yield chunk;
    }
  }

  async close(): Promise<void> {
    await this.#rows?.close();
    this.state?.release();
    await this.#temporary.close();
  }
}
