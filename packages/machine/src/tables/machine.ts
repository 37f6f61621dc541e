/** The StateMachine of a definition with tables. README.md follows a command through it. */

import { type Digest, decodeOrThrow } from '../../../codec/src/index.ts';
import {
  type Evaluation,
  type MachineInfo,
  type MachineOnDisk,
  MemberStopped,
  type Row,
  type StateMachine,
  type Supervisor,
  type TableStatus,
} from '../../../replica/src/index.ts';
import { answerForUser } from '../hidden-errors.ts';
import type { Answer } from '../protocol.ts';
import { SnapshotError } from '../snapshot.ts';
import { infoOf, type Spec } from '../spec.ts';
import type { HandlerContext } from '../types.ts';
import { statusOfEffects } from './built-in/effects.ts';
import { builtInStatus } from './built-in/status.ts';
import { reading } from './built-in/tables.ts';
import { Callers } from './callers.ts';
import { EffectRunner } from './effects/runner.ts';
import { describeThrown } from './evaluation/answers.ts';
import { DeployedIndexes } from './evaluation/deployed-indexes.ts';
import { capacityOf } from './evaluation/draft.ts';
import { DryRun } from './evaluation/dry-run.ts';
import { Executor } from './evaluation/executor.ts';
import { workFinishedBetween } from './evaluation/finished-work.ts';
import { Leader } from './evaluation/leader.ts';
import type { QueriedRows } from './evaluation/query-run.ts';
import { Supervised } from './evaluation/supervised.ts';
import { catalogTask } from './evaluation/tasks.ts';
import { LiveQueries, type Notify } from './live/live-queries.ts';
import type { LiveProgress } from './live/progress.ts';
import { watchLive } from './live/watch.ts';
import { isCall, requesterOf, senderOf } from './operations.ts';
import { Queries } from './queries.ts';
import { AppliedRows } from './rows/applied-rows.ts';
import { AFTER, encodeKey } from './rows/keys.ts';
import { CATALOG, END, layoutOf } from './rows/layout.ts';
import { MemoryStorage } from './rows/memory-storage.ts';
import {
  chunksOfFrozen,
  snapshotDigester,
  snapshotEncoder,
  snapshotRestorer,
} from './rows/snapshot.ts';
import type { Storage } from './rows/tree.ts';
import { TUNING } from './rows/tuning.ts';
import { decodeCatalog } from './transactions/catalog.ts';
import { lackedFields } from './transactions/fields.ts';

/** The heap overhead of a row in memory, in bytes: its entry in a Map, and its array object. */
const HEAP_PER_ROW = 260;
const DEFAULT_ENTRY_BYTES = 4 << 20;
const NO_INDEXES: ReadonlySet<string> = new Set();

export class TableMachine implements StateMachine {
  /** @internal */
  readonly executor: Executor;
  /** @internal */
  readonly machineInfo: MachineInfo;
  /** @internal */
  readonly fieldNames: readonly string[];
  /** @internal */
  readonly evaluation: Evaluation;
  /** @internal */
  readonly effects: EffectRunner;
  /** @internal */
  readonly callers: Callers;
  readonly disk: MachineOnDisk;
  readonly #live: LiveQueries;
  readonly #queries: Queries;
  readonly #supervised: Supervised;
  readonly #indexes: DeployedIndexes;
  #storage!: Storage;
  #applied!: AppliedRows;
  #leader!: Leader;
  /** A dry run exists only while the rows have an earlier version than this code. */
  #dryRun: DryRun | null = null;

  /** @internal `initial` is what `state()` has returned. */
  constructor(spec: Spec, initial: object, tuning = TUNING) {
    this.executor = new Executor(spec, initial, tuning);
    this.machineInfo = { ...infoOf(spec), hasTables: true };
    this.fieldNames = [...Object.keys(initial), ...spec.renamed.keys(), ...spec.removed];
    this.#supervised = new Supervised(this.executor, () => this.#applied.clearCaches());
    const supervisor = (): Supervisor => this.#supervised.supervisor;
    this.effects = new EffectRunner(() => this.spec, supervisor, this.#supervised.held);
    this.callers = new Callers(() => this.spec, supervisor);
    this.#live = new LiveQueries(this.#supervised, () => this.#queriedRows());
    this.#queries = new Queries(this.#supervised, this.#live);
    // A live query that waits for an index runs again when the catalog is written.
    this.#indexes = new DeployedIndexes(this.#supervised, () => this.#live.noteWrite(CATALOG));
    this.#open(new MemoryStorage(tuning.cacheBytes));
    this.#assertInitialRows();
    this.evaluation = this.#evaluation();
    this.disk = {
      // The tree caches its own pages, so only large values need the storage's row cache.
      cacheShare: 3 / 4,
      // A changed row rewrites its leaf and its branch, so rare batches write far fewer bytes. The
      // price is that a start applies up to this many ms of the log again.
      batchAfter: 5000,
      open: (rows) => this.#open(rows),
      save: () => this.#applied.save(),
      ranges: () => [],
      encoder: () => snapshotEncoder(this.spec.name, tuning.snapshotChunkBytes),
      digester: snapshotDigester,
      deleteStray: (name) => this.#applied.deleteStray(name),
      encodedAfter: (name) => (name < END ? `${name}\0` : AFTER),
      restorer: () => this.#restorer(this.#storage),
    };
  }

  /** @internal */
  get spec(): Spec {
    return this.executor.spec;
  }

  /** @internal */
  get supervisor(): Supervisor {
    return this.#supervised.supervisor;
  }

  /** @internal */
  get liveProgress(): LiveProgress {
    return this.#live.progress;
  }

  /** @internal The committed rows. */
  get rows(): AppliedRows {
    return this.#applied;
  }

  /** One transaction writes all initial rows. If it failed in a cluster, no command could run. */
  #assertInitialRows(): void {
    if (this.executor.declarations.tables.every(({ initialRows }) => initialRows.length === 0))
      return;
    const maxBytes = capacityOf(DEFAULT_ENTRY_BYTES, 0);
    const { failure } = this.executor.run(catalogTask(0), {
      view: this.#applied,
      maxBytes,
      changedIndexes: NO_INDEXES,
    });
    if (failure === null) return;
    throw new TypeError(
      `the rows that state() sets cannot be stored: ${describeThrown(failure.thrown)}`,
    );
  }

  #open(storage: Storage): void {
    this.#storage = storage;
    this.#applied = new AppliedRows(storage, this.executor.tuning);
    this.#indexes.open(this.#applied);
    this.#leader?.resign();
    this.#leader = new Leader(this.#supervised, this.#applied);
    this.effects.noteNewRows();
    this.#dryRun = null;
  }

  /** The findings about a table whose unique index is kept cannot be recorded before it goes. */
  #dueAt(keepsUnique = false): number {
    const leader = this.#leader;
    const hasNews = !keepsUnique && (leader.keepsUnique || this.#indexes.check()?.hasFindings);
    return hasNews ? leader.catalogDueAt : leader.dueAt;
  }

  #evaluation(): Evaluation {
    return {
      head: () => this.#applied.head,
      write: (change, index) => this.#write(change as readonly unknown[], index),
      dateOf: (change) => (change as readonly [number])[0],
      evaluate: (proposals, context) =>
        this.#leader.evaluate(
          proposals,
          context,
          this.#changedIndexes(),
          this.#indexes.check()?.unchecked(),
        ),
      maxPendingBytes: this.executor.tuning.pendingBytes,
      usageOf: (commands) => this.#leader.usageOf(commands),
      query: (waiting, budget) => this.#queries.answer(waiting, this.#queriedRows(), budget),
      now: () => this.#supervised.supervisor.now(),
      settle: () => this.#leader.settle(),
      discard: (kept) => this.#leader.discard(kept),
      resign: () => this.#leader.resign(),
      dueAt: (keepsUnique) => this.#dueAt(keepsUnique),
      migrationAt: () => this.#leader.migrationAt,
      indexes: this.#indexes,
      conflict: () => this.#indexes.conflict(),
      fields: () => this.#fields(),
      dryRun: () => this.#currentDryRun(),
      restartDryRun: () => {
        this.#dryRun = null;
      },
      live: this.#live,
      effects: {
        dueAt: () => this.effects.dueAt,
        start: (date) => this.effects.start(this.#applied, date),
        hold: (isHeld) => this.effects.hold(isHeld),
        areRunning: () => this.effects.areRunning,
        status: () => statusOfEffects(reading(this.#applied)),
        stop: () => this.effects.stop(),
      },
      builtIn: () => builtInStatus(this.#applied),
      senderOf,
      authenticate: (operation, token, tokens) =>
        this.callers.authenticate(operation, token, tokens),
      answerFilterFor: (operation) => this.#answerFilterFor(operation),
      tables: () => this.#tables(),
      supervise: (supervisor) => {
        this.#supervised.supervisor = supervisor;
        if (supervisor.around) this.executor.around = supervisor.around;
      },
      isReloading: () => Boolean(this.supervisor.reloading),
      replaceCode: (machine) => {
        if (!(machine instanceof TableMachine))
          throw new TypeError('the definition now has no tables');
        this.executor.replaceCode(machine.executor);
      },
    };
  }

  /** A change is `[date, name, value, name, value, ...]`; a null value deletes its row. */
  #write(change: readonly unknown[], index: number): void {
    const applied = this.#applied;
    let { version } = applied.head;
    const before = change.includes(CATALOG) ? this.executor.catalogOf(applied) : null;
    for (let at = 1; at < change.length; at += 2) {
      const [name, value] = [change[at] as string, change[at + 1] as Uint8Array | null];
      applied.put([name, value]);
      this.#dryRun?.noteWrite(name);
      this.#live.noteWrite(name);
      this.effects.noteWrite(name, value === null);
      if (name === CATALOG) ({ version } = decodeCatalog(value!));
    }
    if (version !== applied.head.version) {
      this.#dryRun = null;
      this.#supervised.recovered({ kind: 'dry run', name: '' });
    }
    applied.head = { version, index, date: change[0] as number };
    this.#live.noteDate(applied.head.date);
    this.#indexes.noteChange(change, before);
    if (before === null) return;
    const { executor } = this;
    this.#supervised.supervisor.onMigration?.(
      workFinishedBetween(before, executor.catalogOf(applied), executor.declarations),
    );
  }

  #currentDryRun(): DryRun | null {
    const { version } = this.#applied.head;
    if (version === 0 || version >= this.spec.version) return null;
    this.#dryRun ??= new DryRun(this.#supervised, this.#applied);
    return this.#dryRun;
  }

  #changedIndexes(): ReadonlySet<string> {
    const check = this.#indexes.check();
    return check?.edited ?? this.#dryRun?.changedIndexes ?? NO_INDEXES;
  }

  #fields(): ReturnType<Evaluation['fields']> {
    const catalog = this.executor.catalogOf(this.#applied);
    return { stored: catalog.fields, lacked: lackedFields(this.executor.declarations, catalog) };
  }

  #tables(): TableStatus[] {
    const applied = this.#applied;
    return this.executor.catalogOf(applied).tables.map(({ name, indexes, migration }) => {
      const count = applied.get(layoutOf(name).count);
      return {
        name,
        rows: count === undefined ? 0 : (decodeOrThrow(count) as number),
        bytes: applied.bytesOf(encodeKey(name)),
        migratedRows: migration?.done ?? null,
        unbuiltIndexes: indexes.filter(({ isBuilt }) => !isBuilt).map((index) => index.name),
      };
    });
  }

  /** Members apply the rows of an entry, never its commands. */
  apply(): never {
    throw new TypeError(
      'a definition with tables runs its commands only as the leader of a cluster',
    );
  }

  /** Answers a single query. A member answers in batches instead, through `evaluation.query`. */
  query(query: unknown, _context: HandlerContext): Answer {
    return this.evaluation.query([{ query, isOverdue: true }], Infinity)[0]!.answer as Answer;
  }

  #queriedRows(): QueriedRows {
    const applied = this.#applied;
    return {
      view: applied,
      date: applied.head.date,
      maxBytes: Infinity,
      changedIndexes: this.#changedIndexes(),
      uncheckedIndexes: this.#indexes.check()?.unchecked(),
    };
  }

  watch(query: unknown, notify: Notify): (() => void) | null {
    const filter = this.#answerFilterFor(query);
    const filtered: Notify = filter ? (index, answer) => notify(index, filter(answer)) : notify;
    return watchLive(this.#live, this.callers, query, filtered);
  }

  /** See `Evaluation.answerFilterFor`. */
  #answerFilterFor(operation: unknown): ((answer: unknown) => Answer) | null {
    const { hideError } = this.supervisor;
    if (!isCall(operation) || requesterOf(operation) === 'server' || !hideError) return null;
    return (answer) => answerForUser(operation, answer as Answer, hideError);
  }

  snapshot(): Iterator<unknown> {
    const storage = this.#storage;
    if (!(storage instanceof MemoryStorage)) throw new TypeError('a state on disk has an encoder');
    this.#applied.save();
    return chunksOfFrozen(
      this.spec.name,
      storage.freeze(),
      this.executor.tuning.snapshotChunkBytes,
    );
  }

  restore(chunks: Iterable<unknown>): void {
    const restorer = this.#restorer(new MemoryStorage(this.executor.tuning.cacheBytes));
    for (const chunk of chunks) restorer.take(chunk);
    restorer.end();
  }

  #restorer(storage: Storage): ReturnType<MachineOnDisk['restorer']> {
    this.#open(storage);
    const { take, end } = snapshotRestorer(this.#applied);
    return {
      take: (chunk) => stopping(() => take(chunk)),
      end: () =>
        stopping(() => {
          end();
          this.#indexes.open(this.#applied);
          this.#dryRun = null;
        }),
    };
  }

  /**
   * @internal Asserts the costly invariants, and returns all rows. See `auditCaches` for `onDisk`.
   */
  auditRows(onDisk?: ReadonlyMap<string, Row>): ReturnType<AppliedRows['audit']> {
    const stored = onDisk && new Map(Array.from(onDisk, ([name, { value }]) => [name, value]));
    const rows = this.#applied.audit(stored ?? (this.#storage as MemoryStorage).all());
    this.#leader.audit(rows.map(([name]) => name));
    return rows;
  }

  digest(): Digest {
    return this.#applied.digest();
  }

  size(): number {
    return this.#applied.bytes;
  }

  heapBytes(): number {
    return this.#storage instanceof MemoryStorage ? HEAP_PER_ROW * this.#applied.count : 0;
  }

  heapBytesOfChunk(chunk: unknown): number {
    return (HEAP_PER_ROW * (chunk as readonly unknown[]).length) / 2;
  }

  /**
   * Every command may be proposed: the leader rejects those that turn out to add to a full state.
   */
  neverGrows(): boolean {
    return true;
  }
}

function stopping(restore: () => void): void {
  try {
    restore();
  } catch (thrown) {
    if (!(thrown instanceof SnapshotError)) throw thrown;
    throw new MemberStopped('IDENTITY_MISMATCH', `${thrown.message}. The data is unchanged.`);
  }
}
