/**
 * Opens a data directory to start a member: takes exclusive access, verifies the files before
 * LevelDB may open them, repairs them where that is proven to be safe, and opens the database.
 * Every obstacle is a refusal with an explanation. Nothing is created here.
 */
import { existsSync } from 'node:fs';
import path from 'node:path';
import type { Configuration } from '../../../core/src/index.ts';
import type { PlannedJump, RecoveredMember, RowStore, Store } from '../../../replica/src/index.ts';
import type { StoreEvents } from '../format/store-events.ts';
import { SLOT_OFFSETS, TAIL_MARKER_FILE } from '../format/tail-marker.ts';
import { MemberStore } from '../log/member-store.ts';
import { MemberRows, recoverRows, STATE_DAMAGED } from '../rows/rows.ts';
import type { Database } from './database.ts';
import { type Exclusive, takeExclusively } from './exclusive.ts';
import { DurableFiles } from './files.ts';
import { isSnapshotLost } from './force.ts';
import {
  findGeneration,
  generationPath,
  isVacant,
  keepReplaced,
  makeGeneration,
  refusalOfUnfinishedRestore,
  removeReplaced,
  removeReplacedInBackground,
  removeUnfinished,
} from './generation.ts';
import { type Identity, repairIdentity } from './identity.ts';
import { repairInterruptions } from './interrupted.ts';
import { LaterEvents } from './later-store.ts';
import { LevelEngine, type LevelEngineOptions } from './level-engine.ts';
import { type LevelRows, LOG_TUNING, openRows } from './level-rows.ts';
import { openReplayed } from './log-replay.ts';
import { ownBytes, refusalOfAbandoned } from './own-files.ts';
import { readJump } from './planned-jump.ts';
import { orElse, type Refused, refusalOf, refused } from './refusal.ts';
import { LOST_STATE_REMEDY, otherVoters, repairRemedy, unreadableRemedy } from './remedy.ts';
import { hasRows, keepEarlier, locationOf, newestIn, numbersIn } from './row-folders.ts';
import type { StoreThresholds } from './thresholds.ts';
import { findUnreadable } from './unreadable-file.ts';
import { type Usable, verify } from './verify.ts';

export interface LevelOptions {
  readonly directory: string;
  /** `paranoid`: the tail marker is synced with every group, instead of within 100 ms. */
  readonly durability: 'default' | 'paranoid';
  /** Default: `memory`. */
  readonly state?: 'memory' | 'disk';
  readonly thresholds?: StoreThresholds | undefined;
  /** Called on later turns, never within a call of the store. */
  readonly events: StoreEvents;
  /** Called at most once, after which the member must stop. */
  readonly onFailure: (message: string, code?: string) => void;
}

export type Opening =
  /** The directory is empty: the caller must ask for a bootstrap or a join. */
  | { readonly outcome: 'empty' }
  /** There is a join request, but no database yet. */
  | { readonly outcome: 'joining'; readonly identity: Identity }
  | OpenDirectory
  | Refused;

export interface OpenDirectory {
  readonly outcome: 'open';
  readonly identity: Identity;
  readonly store: Store;
  /** The rows of a state on disk; null if there are none, and none are wanted. */
  readonly rows: RowStore | null;
  readonly recovered: RecoveredMember;
  /**
   * Describes repaired damage, healed keys, and entries that are missing until a leader sends them;
   * null if there are none.
   */
  readonly warning: string | null;
  /**
   * Present if the state is in memory, and records of a state on disk are left. Resolves when they
   * are deleted, which takes a snapshot of all entries that the log has now.
   */
  readonly rowsForgotten?: Promise<void>;
  /** Resolves when all calls so far have been reported. */
  settled(): Promise<void>;
  /**
   * Call it when the store is no longer used. Waits for open operations, syncs the tail marker,
   * and releases the directory.
   */
  close(): Promise<void>;
  bytesOnDisk(): Promise<number>;
}

/** Functions that tests can replace. */
export interface Machine {
  readonly files?: DurableFiles;
  readonly freeBytes?: NonNullable<LevelEngineOptions['freeBytes']>;
  readonly sync?: NonNullable<LevelEngineOptions['sync']>;
  readonly syncNames?: NonNullable<LevelEngineOptions['syncNames']>;
}

export async function openDirectory(
  options: LevelOptions,
  machine: Machine = {},
): Promise<Opening> {
  const { directory } = options;
  let held: Exclusive | null = null;
  let opening: Opening | null = null;
  let start: Start | null = null;
  try {
    // Nothing is created in such a directory, not even a lock.
    if (!existsSync(directory)) return { outcome: 'empty' };
    if (isVacant(directory)) return refusalOfAbandoned(directory) ?? { outcome: 'empty' };
    const files = machine.files ?? new DurableFiles();

    const taken = await takeExclusively(files, directory);
    if ('outcome' in taken) return taken;
    held = taken;
    start = new Start(options, machine, files, held);
    opening = await start.run();
    return opening;
  } catch (thrown) {
    return refusalOf(thrown, directory);
  } finally {
    if (opening?.outcome !== 'open') {
      try {
        await start?.close();
      } finally {
        await held?.release();
      }
    }
  }
}

class Start {
  readonly #options: LevelOptions;
  readonly #machine: Machine;
  readonly #files: DurableFiles;
  readonly #held: Exclusive;
  #rows: LevelRows | null = null;
  /** The number of the rows that this start found, as long as it may go back to them. */
  #rowsBefore = Infinity;
  #database: Database | null = null;

  constructor(options: LevelOptions, machine: Machine, files: DurableFiles, held: Exclusive) {
    this.#options = options;
    this.#machine = machine;
    this.#files = files;
    this.#held = held;
  }

  /** Cleans up after a refusal. Rows that seemed damaged count again, since the error may pass. */
  async close(): Promise<void> {
    await this.#database?.close();
    await this.#rows?.close();
    this.#rows = null;
    const { directory } = this.#options;
    orElse(undefined, () => {
      for (const number of numbersIn(directory))
        if (number > this.#rowsBefore) this.#files.remove(locationOf(directory, number));
    });
  }

  async run(isRepeated = false): Promise<Opening> {
    const { directory } = this.#options;
    const found = findGeneration(directory);
    // An interrupted creation leaves an unfinished generation, which stays until the next creation.
    if (found.newest === 0) return refusalOfUnfinishedRestore(directory) ?? { outcome: 'empty' };
    removeUnfinished(this.#files, directory, found);
    const folder = generationPath(directory, found.newest);
    repairInterruptions(this.#files, directory);

    this.#rowsBefore = newestIn(directory);
    const isOnDisk = this.#options.state === 'disk';
    this.#rows =
      isOnDisk || hasRows(directory)
        ? await openRows(
            this.#files,
            directory,
            (message) => this.#options.onFailure(message, STATE_DAMAGED),
            this.#options.thresholds,
            this.#options.events,
          )
        : null;

    const foundRows = await this.#rows?.found();
    let saved: ReturnType<typeof recoverRows> = null;
    const verified = verify(folder, (incarnation) => {
      saved = foundRows === undefined ? null : recoverRows(foundRows, incarnation);
      return saved?.saved.snapshot ?? null;
    });
    if (verified.outcome === 'refused') return verified;
    const { identity, verdict } = verified;
    if (verdict.outcome === 'empty') return { outcome: 'joining', identity };

    const configuration = latestConfiguration(verdict.member);
    const isAlone = otherVoters(identity.id, configuration).length === 0;
    const isUnderRepair = verdict.member.core.repairUntil > 0;
    if (isAlone && isUnderRepair && verdict.rewrite !== null && !isRepeated)
      return this.#runAgain(folder);
    this.#rowsBefore = Infinity;

    const warnings: string[] = [];
    if (!verified.isIdentityWhole) {
      repairIdentity(this.#files, folder, identity);
      warnings.push('one of two copies of IDENTITY was unreadable and has been written again');
    }
    if (verdict.outcome === 'repairable') warnings.push(verdict.sentence);

    const jump = readJump(folder);
    const ready = await this.#makeReady(verdict, found.newest, identity, jump);
    const database = await this.#openLog(ready, verdict);
    if (isUnderRepair) keepReplaced(this.#files, directory);
    else removeReplaced(this.#files, directory);

    const summary = `${folder}: ${warnings.join('; ')}`;
    const isStateLost =
      isUnderRepair &&
      isAlone &&
      verdict.member.core.snapshot === null &&
      isSnapshotLost(directory);
    const remedy = (): string =>
      isStateLost ? LOST_STATE_REMEDY : repairRemedy(directory, identity.id, configuration);
    const warning =
      warnings.length === 0 ? null : isUnderRepair ? `${summary}. ${remedy()}` : summary;

    const usable = await this.#withRows(verdict, saved, isAlone);
    const member = jump === undefined ? usable.member : { ...usable.member, jump };
    const all = [warning, this.#rows?.warning].filter(Boolean).join('; ');
    return this.#serve(ready, database, identity, { ...usable, member }, all || null);
  }

  /**
   * Nobody can send a lone voter what it gives up. So it does that only if the disk reports no
   * error, and a second reading shows the damage too.
   */
  async #runAgain(folder: string): Promise<Opening> {
    const { directory } = this.#options;
    await this.close();
    const rows = hasRows(directory) ? [locationOf(directory, newestIn(directory))] : [];
    for (const location of [folder, ...rows]) {
      const file = findUnreadable(location);
      if (file !== null)
        return refused(
          'DIRECTORY_UNUSABLE',
          `${file} cannot be read (EIO). ${unreadableRemedy(directory)}`,
        );
    }
    return this.run(true);
  }

  /**
   * Gives the rows to the member if they hold the state that it starts with. Otherwise they are
   * emptied, or removed if they are not wanted. During a repair their old files are kept, since the
   * other members may be damaged too: until the repair ends, or permanently if there are no other
   * members.
   */
  async #withRows(
    verdict: Usable,
    saved: ReturnType<typeof recoverRows>,
    isAlone: boolean,
  ): Promise<Usable> {
    const { member } = verdict;
    const rows = this.#rows;
    if (rows === null) return verdict;
    const areUsed = saved !== null && member.core.snapshot === saved.saved.snapshot;
    if (!areUsed) await rows.empty();
    if (member.core.repairUntil === 0) rows.deleteEarlier();
    else if (isAlone) keepEarlier(this.#files, this.#options.directory);
    if (areUsed) return { ...verdict, member: { ...member, rows: saved } };
    if (this.#options.state !== 'disk') {
      await rows.remove();
      this.#rows = null;
    }
    return verdict;
  }

  /**
   * Makes the repairs that recovery asks for, before the database is opened. Returns the
   * folder to open.
   */
  async #makeReady(
    verdict: Usable,
    number: number,
    identity: Identity,
    jump: PlannedJump | undefined,
  ): Promise<string> {
    const { directory } = this.#options;
    const folder = generationPath(directory, number);
    const files = this.#files;
    if (verdict.rewrite !== null) {
      await makeGeneration(files, directory, number + 1, identity, verdict.rewrite, jump);
      return generationPath(directory, number + 1);
    }
    if (verdict.cut !== null) {
      files.truncate(path.join(folder, verdict.cut.file), verdict.cut.offset);
    }
    return folder;
  }

  /**
   * After a kill, the last group may be only in the system's cache. It is durable once the database
   * is open, and only then may the tail marker name it, or files be deleted because of it.
   */
  async #openLog(folder: string, { tailMarker }: Usable): Promise<Database> {
    const tuning = { ...(this.#rows && LOG_TUNING), ...this.#options.thresholds?.logDatabase };
    this.#database = await openReplayed(this.#files, folder, tuning);
    if (tailMarker !== null) {
      const { slot, bytes } = tailMarker;
      this.#files.overwrite(path.join(folder, TAIL_MARKER_FILE), SLOT_OFFSETS[slot], bytes);
    }
    return this.#database;
  }

  async #serve(
    folder: string,
    database: Database,
    identity: Identity,
    { member, resumption }: Usable,
    warning: string | null,
  ): Promise<Opening> {
    const { directory, durability, thresholds, onFailure } = this.#options;
    const rows = this.#rows;
    const engine = new LevelEngine({
      database,
      directory: folder,
      tailMarkerFile: path.join(folder, TAIL_MARKER_FILE),
      onFailure,
      ...(rows && { checkRows: () => rows.checkFiles() }),
      ...(this.#machine.freeBytes && { freeBytes: this.#machine.freeBytes }),
      ...(this.#machine.sync && { sync: this.#machine.sync }),
      ...(this.#machine.syncNames && { syncNames: this.#machine.syncNames }),
    });

    const later = new LaterEvents(this.#options.events);
    const { events } = later;
    let removing = Promise.resolve();
    const onRepaired = (): void => {
      removing = removeReplacedInBackground(directory);
      rows?.deleteEarlier();
    };
    const store = new MemberStore({ engine, events, resumption, durability, onRepaired });
    engine.attach(store);

    const isLeavingDisk =
      this.#options.state !== 'disk' && Boolean(resumption.withoutBytes?.length);
    const held = this.#held;
    let closing: Promise<void> | null = null;
    const close = async (): Promise<void> => {
      await engine.close();
      await rows?.close();
      await later.drained();
      later.end();
      await removing;
      await held.release();
    };

    return {
      outcome: 'open',
      identity,
      store: later.wrap(store),
      rows: rows && new MemberRows(rows, events, identity.incarnation, thresholds?.valueLog),
      recovered: isLeavingDisk ? { ...member, isLeavingDisk } : member,
      warning,
      ...(isLeavingDisk && { rowsForgotten: new Promise<void>((done) => store.forgetRows(done)) }),
      settled: async () => {
        await engine.settled();
        await later.drained();
      },
      close: () => (closing ??= close()),
      bytesOnDisk: async () => ownBytes(directory),
    };
  }
}

/** The newest configuration in this directory. */
export function latestConfiguration({ core }: RecoveredMember): Configuration {
  const named = core.entries.findLast(({ configuration }) => configuration !== null);
  return named?.configuration ?? core.snapshot?.configuration ?? core.configuration;
}
