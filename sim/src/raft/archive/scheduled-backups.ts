/**
 * Runs a member's production backup scheduler against the simulated object store, from one start of
 * the member until it stops.
 */
import {
  BackupScheduler,
  type BackupSource,
  type BackupStore,
  type DataDirectory,
  isUpToDate,
  type Replica,
  type Task,
} from '../../../../packages/replica/src/index.ts';
import type { ArchivePlan } from '../../plan/plan.ts';
import { EventKind } from '../../time/choices.ts';
import type { Micros } from '../../time/clock.ts';
import { msg } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { Backup, CopiedState } from '../backup.ts';
import type { SimMember } from '../member.ts';
import type { Operators } from '../operators.ts';
import type { World } from '../world.ts';
import { FAILURE, type ObjectStore, type RequestKind } from './object-store.ts';

export const CHECK_INTERVAL: Micros = 1_000_000;
const EMPTY = new Uint8Array(0);
/** How soon the backup scheduler resumes after its paused member does. */
const THAW: Micros = 50_000;

/**
 * An asynchronous operation that the backup scheduler's generator yields, and that this file runs.
 * It calls `done` once, with null on failure.
 */
type Action = (done: (result: { readonly value: unknown } | null) => void) => void;
class PortError extends Error {}

function* awaited<T>(action: (done: (result: { value: T } | null) => void) => void): Task<T> {
  return (yield action) as T;
}

export const inMs = (time: Micros): number => Math.max(1, Math.round(time / 1000));

/** Describes a member's data directory as an original, since the simulator never copies one. */
export const directoryOf = ({ name }: SimMember): DataDirectory => ({
  id: name,
  copies: 0,
  recordedAt: 0,
});

export interface ScheduleSetting {
  readonly world: World;
  readonly plan: ArchivePlan;
  readonly store: ObjectStore;
  readonly operators: Operators;
  /** Deletes these objects, and checks that no restore within the retention period needs them. */
  remove(keys: readonly string[]): void;
}

export class ScheduledBackups {
  readonly replica: Replica;
  /**
   * The scheduler lists the store to learn what can be restored. The listing on which its current
   * answer rests began at this time or later.
   */
  checkedSince: Micros = -1;
  readonly #member: SimMember;
  readonly #setting: ScheduleSetting;
  readonly #source: BackupSource;
  readonly #scheduler: BackupScheduler;
  /** The task for the member's role. Null once the run is over. */
  #task: Task<void> | null = null;
  #listingSince: Micros = -1;
  #result: unknown = null;
  /** Ends the open request for a copy of the state, if there is one. */
  #onCopy: NonNullable<Backup['onEnd']> | null = null;

  constructor(member: SimMember, setting: ScheduleSetting) {
    this.replica = member.replica!;
    this.#member = member;
    this.#setting = setting;
    this.#source = this.#createSource();
    const { backupEvery, keep = 1, retention, interval } = setting.plan;
    this.#scheduler = new BackupScheduler(this.#createStore(), this.#source, {
      every: inMs(backupEvery),
      keep,
      checkEvery: inMs(CHECK_INTERVAL),
      archive: { retention: inMs(retention), interval: inMs(interval) },
    });
  }

  /** Whether the member's last check found that the current state can be restored. */
  get isRestorable(): boolean {
    return this.#restorable()?.obstacle === null;
  }

  /** Whether `seedraft status` would report the archive as up to date. */
  get isUpToDate(): boolean {
    const archive = this.replica.archiveStatus(0);
    return archive !== null && isUpToDate(this.replica.appliedIndex, archive, this.#restorable());
  }

  #restorable(): ReturnType<BackupScheduler['report']['restorable']> {
    const isLeading = this.#member.replica === this.replica && this.replica.raft.role === 'leader';
    return isLeading ? this.#scheduler.report.restorable(this.#source.status()) : null;
  }

  /** Called at the start, and in the step in which the member takes a role. */
  onRole(isLeader: boolean): void {
    const task = this.#scheduler.taskFor(isLeader);
    if (task === null) return;
    this.#task = task;
    this.#later(0, () => this.#resume(task, { value: undefined }));
  }

  stop(): void {
    this.#task = null;
  }

  /** Fails a pending backup, since healing the faults cancels its request without an answer. */
  failOpenCopy(): void {
    this.#onCopy?.(null, false);
  }

  #resume(task: Task<void>, result: { readonly value: unknown } | null): void {
    if (this.#member.replica !== this.replica || this.#task !== task) return;
    if (this.#member.status !== 'up') {
      this.#later(THAW, () => this.#resume(task, result));
      return;
    }
    const since = this.#listingSince;
    const step = result ? task.next(result.value) : task.throw(new PortError(FAILURE));
    const restorable = this.#restorable();
    if (restorable !== null && restorable !== this.#result) this.checkedSince = since;
    this.#result = restorable ?? this.#result;
    if (!step.done) (step.value as Action)((next) => this.#resume(task, next));
  }

  #later(delay: Micros, action: () => void): void {
    this.#setting.world.schedule(delay, EventKind.Later, this.#member.id, action);
  }

  #request<T>(kind: RequestKind, perform: () => T): Task<T> {
    return awaited((done) =>
      this.#setting.store.request(this.#member, kind, () => ({ value: perform() }), done),
    );
  }

  #createStore(): BackupStore {
    const { store, world } = this.#setting;
    const remove = (keys: readonly string[]): Task<void> =>
      this.#request('deletion', () => this.#setting.remove(keys));
    return {
      url: (key) => key,
      archiveUrl: (folder) => folder,
      listBackups: () => {
        this.#listingSince = world.now;
        return this.#request('listing', () =>
          [...store.objects].flatMap(([key, { backup, modified, bytes }]) => {
            if (backup === undefined) return [];
            const { index, takenAt } = backup;
            return { key, index, takenAt, modified, bytes: bytes.length, tag: '', isCold: false };
          }),
        );
      },
      originOf: (key) =>
        this.#request('read', () => {
          const { history = '', index = NaN } = store.objects.get(key)?.backup ?? {};
          const isMissing = !store.objects.has(key);
          return { members: isMissing ? [] : ['all'], history, index, term: NaN, isMissing };
        }),
      verify: (key) =>
        this.#request('read', () => ({ outcome: store.objects.has(key) ? 'whole' : 'missing' })),
      removeBackup: (key) => remove([key]),
      listArchive: (folder, after) =>
        this.#request('listing', () =>
          store.namesIn(folder, after).map((name) => ({ name, isCold: false })),
        ),
      writeEmpty: (key) => this.#request('write', () => store.put(key, EMPTY)),
      removeFromArchive: remove,
    };
  }

  #createSource(): BackupSource {
    const { replica } = this;
    const { world } = this.#setting;
    const { incarnation } = this.#member;
    return {
      status: () => ({
        history: replica.history,
        lastIndex: replica.raft.log.lastIndex,
        term: replica.raft.currentTerm,
        appliedIndex: replica.appliedIndex,
        incarnation,
        members: replica.raft.configuration.members.map((member) => member.incarnation),
        lineage: ['all'],
        archive: replica.archiveStatus(0),
        isStateWrong: replica.whyWrong !== null,
      }),
      directory: directoryOf(this.#member),
      backUp: (isWanted, _first, confirm) => this.#backUp(isWanted, confirm),
      forkHistory: () => replica.forkHistory(),
      now: () => Math.floor(world.now / 1000),
      date: world.roster.wallClocks.of(this.#member.id, () => false),
      sleep: (ms) =>
        awaited((done) => this.#later(Math.ceil(ms) * 1000, () => done({ value: undefined }))),
      log() {},
      explain(error) {
        if (!(error instanceof PortError)) throw error;
        world.note('archive:backup failed');
        return { code: 'FAILED', message: error.message };
      },
    };
  }

  *#backUp(
    isWanted: (index: number) => boolean,
    confirm: (isCorrupt: boolean) => void,
  ): ReturnType<BackupSource['backUp']> {
    const { world, operators, store } = this.#setting;
    const [copy, isCorrupt] = yield* awaited<[CopiedState | null, boolean]>((done) => {
      const onCopy = (...value: [CopiedState | null, boolean]): void => {
        if (this.#onCopy !== onCopy) return;
        this.#onCopy = null;
        this.#later(0, () => done({ value }));
      };
      this.#onCopy = onCopy;
      operators.backUp(this.#member, 0, onCopy);
    });
    confirm(isCorrupt);
    if (isCorrupt || this.replica.whyWrong !== null)
      throw violated('S34.sound', msg`${this.#member} makes a scheduled backup of a wrong state`);
    if (copy === null) throw new PortError(FAILURE);
    const index = copy.snapshot.lastIncludedIndex;
    if (!isWanted(index)) return null;

    const { id = '', firstIndex = Infinity } = this.replica.history ?? {};
    const takenAt = this.#source.date();
    const history = index >= firstIndex ? id : '';
    const backup = { ...copy, index, takenAt, history, copiedAt: world.now };
    const key = `${takenAt}-entry-${index}`;
    yield* this.#request('write', () => store.put(key, copy.bytes, backup));
    const isWhole = yield* this.#request('read', () => store.objects.has(key));
    if (!isWhole) throw new PortError('the backup is gone');
    return { key, index, takenAt, bytes: copy.bytes.length };
  }
}
