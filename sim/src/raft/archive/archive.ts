/**
 * Simulates the archiving of the log to an object store, and checks that the archive ends up
 * complete and restorable (rule S34). Members run the production archiver and backup scheduler
 * against a simulated store.
 */
import type {
  Effects,
  Entry,
  Index,
  MemberId,
  Message,
} from '../../../../packages/core/src/index.ts';
import {
  type ArchiveOptions,
  type History,
  logFolder,
  type RecoveredMember,
} from '../../../../packages/replica/src/index.ts';
import type { Phase } from '../../engine/system.ts';
import type { Digest, MemberView, Observer } from '../../plan/observer.ts';
import type { ArchivePlan } from '../../plan/plan.ts';
import type { Ledger } from '../../properties/ledger.ts';
import { seconds } from '../../properties/rule.ts';
import { EventKind } from '../../time/choices.ts';
import type { Micros } from '../../time/clock.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { SimMember } from '../member.ts';
import type { Nemesis } from '../nemesis.ts';
import type { World } from '../world.ts';
import { HeldEntries } from './held-entries.ts';
import { ObjectStore, type StoredObject } from './object-store.ts';
import { Restores } from './restores.ts';
import { CHECK_INTERVAL, directoryOf, inMs, ScheduledBackups } from './scheduled-backups.ts';
import { StoredArchive } from './stored-archive.ts';

const POLL: Micros = 150_000;
/** A healed member may take this many intervals and requests to get rid of any pending entry. */
const PATIENCE = 20;

export class Archive implements Observer {
  readonly #world: World;
  readonly #plan: ArchivePlan;
  readonly #nemesis: Nemesis;
  readonly #ledger: Ledger;
  readonly #store: ObjectStore;
  readonly #restores: Restores;
  readonly #held: HeldEntries[] = [];
  #history: History | undefined;
  readonly #schedules = new Map<MemberId, ScheduledBackups>();
  #isOver = false;

  constructor(world: World, plan: ArchivePlan, nemesis: Nemesis, ledger: Ledger) {
    this.#world = world;
    this.#plan = plan;
    this.#nemesis = nemesis;
    this.#ledger = ledger;
    this.#store = new ObjectStore(world, plan);
    this.#restores = new Restores(world, ledger);
  }

  get checks(): number {
    return this.#restores.replayedEntries;
  }

  optionsOf(member: SimMember): ArchiveOptions {
    const interval = inMs(this.#plan.interval);
    return { store: this.#store.portOf(member), interval, directory: directoryOf(member) };
  }

  /** Whether the member must upload its last applied entry, and no segment has ever had that. */
  lacksLastEntry(member: SimMember): boolean {
    const { appliedIndex } = member.replica!;
    if (this.#history === undefined || !this.#heldBy(member).has(appliedIndex)) return false;
    const { segments, markedIndex } = this.#stored(true).catalog;
    return markedIndex < appliedIndex && segments.every(({ last }) => last < appliedIndex);
  }

  // --- Observer

  onBoot(member: MemberView, recovered: RecoveredMember): void {
    this.#heldBy(member).onBoot(recovered);
    if (this.#isOver) return;
    const world = this.#world;
    const schedule = new ScheduledBackups(world.member(member.id), {
      world,
      plan: this.#plan,
      store: this.#store,
      operators: this.#nemesis.operators,
      remove: (keys) => this.#remove(keys),
    });
    this.#schedules.set(member.id, schedule);
    schedule.onRole(member.raft!.role === 'leader');
  }
  onDiskFault(member: MemberView): void {
    this.#heldBy(member).onLogLost(Infinity);
  }
  onStep(member: MemberView, _message: Message, { persist, events }: Effects): void {
    for (const event of events) {
      if (event.type === 'BecameRole' && !this.#isOver)
        this.#schedules.get(member.id)!.onRole(event.role === 'leader');
    }
    if (persist?.snapshot) this.#heldBy(member).onLogLost(persist.snapshot.lastIncludedIndex);
  }

  onApply(member: MemberView, entry: Entry, _result: unknown, digest: Digest): void {
    this.#restores.digests[entry.index] ??= digest;
    const history = member.replica?.history;
    if (history === undefined) return;
    this.#history ??= history;
    if (history.id !== this.#history.id)
      throw violated(
        'S34.fork',
        msg`${member} begins a new history in the archive at index ${ref.index(entry.index)}, although nobody has restored or copied the cluster`,
      );
    if (entry.index > history.firstIndex) this.#heldBy(member).onApply(entry);
  }

  onLiveness(): void {
    for (const schedule of this.#schedules.values()) schedule.failOpenCopy();
  }

  onEnd(): void {
    if (this.#history === undefined) return;
    const stored = this.#stored();
    if (stored.catalog.backups.length === 0) return;
    this.#restores.checkStates(stored);
    this.#restores.checkMoments(stored);
    this.#restores.checkForeignSegments(stored);
  }

  #heldBy(member: MemberView): HeldEntries {
    this.#held[member.id] ??= new HeldEntries(member, this.#ledger);
    return this.#held[member.id]!;
  }

  /**
   * Returns the stored archive. `withLost` includes objects that the lifecycle rule has removed.
   */
  #stored(withLost = false): StoredArchive {
    const { id } = this.#history!;
    const folder = logFolder(id);
    const { objects, lost } = this.#store;
    const all: [string, StoredObject][] = [
      ...(withLost ? new Map([...lost, ...objects]) : objects),
    ];
    const backups = all.flatMap(([, { backup }]) => (backup?.history === id ? backup : []));
    const segments = all
      .filter(([key]) => key.startsWith(folder))
      .map(([key, { bytes }]) => [key.slice(folder.length), bytes] as const);
    return new StoredArchive(id, backups, new Map(segments));
  }

  // --- backups

  start(): void {
    this.#store.sweep();
    this.#poll();
  }

  #poll(): void {
    if (this.#isOver) return;
    const world = this.#world;
    world.schedule(POLL, EventKind.Later, 0, () => this.#poll());
    for (const member of world.members) {
      if (member.replica === null) continue;
      const schedule = this.#schedules.get(member.id)!;
      if (schedule.isUpToDate && this.#isInformed(schedule)) this.#checkUpToDate(member);
    }
  }

  /** Whether the backup scheduler's last check began after the store last lost an object. */
  #isInformed({ checkedSince }: ScheduledBackups): boolean {
    return checkedSince > this.#store.lostAt;
  }

  /**
   * Checks that the stored objects suffice to restore a member that reports its archive as up to
   * date. It does not use the production code's `restorable()`, which is what is being tested.
   */
  #checkUpToDate(member: SimMember): void {
    const { backups, segments } = this.#stored().catalog;
    let reached = backups.at(-1)?.index ?? -1;
    for (const { first, last } of segments)
      if (first <= reached + 1) reached = Math.max(reached, last);
    this.#world.note('archive:up to date');
    const { appliedIndex } = member.replica!;
    if (backups.length > 0 && reached >= appliedIndex) return;
    throw violated(
      'S34.restorable',
      msg`${member} says that the archive is up to date, but no restore reaches its applied index ${ref.index(appliedIndex)}`,
    );
  }

  #remove(keys: readonly string[]): void {
    const before = this.#history ? [this.#stored(), this.#stored(true)] : null;
    for (const key of keys) this.#store.objects.delete(key);
    if (before === null) return;
    const after = [this.#stored(), this.#stored(true)];
    const { expiredIndex } = after[0]!.catalog;
    if (expiredIndex > before[0]!.catalog.expiredIndex) {
      this.#restores.checkStates(before[0]!, expiredIndex);
      this.#world.note('archive:expiry');
    }

    // Objects are deleted both by seedraft's retention and by the store's own lifecycle rule. Blame
    // retention only for an index that would also have become unrestorable without the lifecycle
    // rule.
    const [actual, undisturbed] = before.map((one, at) => this.#missedBy(after[at]!, one));
    const index = actual!.find((one) => undisturbed!.includes(one));
    if (index === undefined) return;
    throw violated(
      'S34.retention',
      msg`index ${ref.index(index)} is within the archive's retention period, but can no longer be restored`,
    );
  }

  /**
   * Returns the log indexes within the retention period that could be restored before a deletion
   * (the second argument), but cannot be restored `after` it.
   */
  #missedBy(after: StoredArchive, { catalog }: StoredArchive): Index[] {
    // Add a margin of 2 ms, since clocks are read in whole milliseconds.
    const since = this.#world.now - this.#plan.retention + 2000;
    const first = catalog.backups.findLast(({ copiedAt }) => copiedAt <= since)?.index ?? 0;
    const left = after.catalog.ranges();
    const missed: Index[] = [];
    for (const range of catalog.ranges()) {
      for (let index = Math.max(first, range.backup.index); index <= range.last; index += 1)
        if (!left.some(({ backup, last }) => backup.index <= index && index <= last))
          missed.push(index);
    }
    return missed;
  }

  // --- the end of the run

  /** Heals the store. The liveness phase has ended before, since no command may wait for it. */
  *finish(core: readonly MemberId[]): Phase<void> {
    this.#store.isHealed = true;
    if (this.#history !== undefined) {
      yield* this.#finishUploads(core);
      yield* this.#finishBackups();
    }
    this.#isOver = true;
    for (const schedule of this.#schedules.values()) schedule.stop();
  }

  get #patience(): Micros {
    const { interval, latency } = this.#plan;
    return PATIENCE * (interval + latency + this.#world.plan.raft.heartbeatInterval * 1000);
  }

  *#finishUploads(core: readonly MemberId[]): Phase<void> {
    const world = this.#world;
    const last = this.#ledger.committed;
    const members = (): SimMember[] =>
      world.committedConfiguration.members
        .filter(({ id }) => core.includes(id))
        .map(({ id }) => world.member(id))
        .filter(({ isRunning }) => isRunning);
    const pendingAt = ({ replica }: SimMember): number =>
      Math.max(0, last - replica!.appliedIndex + (replica!.archiveStatus(0)?.pendingEntries ?? 0));
    const pending = (): number => members().reduce((sum, member) => sum + pendingAt(member), 0);

    const bound = this.#patience;
    for (let left = pending(); left > 0; left = pending()) {
      if (yield { until: world.now + bound, isMet: () => pending() < left }) continue;
      const member = members().find((one) => pendingAt(one) > 0)!;
      throw violated(
        'S34.complete',
        msg`${member} has ${pendingAt(member)} entries to archive, and makes no progress in ${seconds(bound)}, although the object store works again`,
      );
    }
    this.#checkGaps(members(), last);
  }

  /** Waits until the leader reports that the current state is restorable. `onEnd` verifies that. */
  *#finishBackups(): Phase<void> {
    const world = this.#world;
    // After a failed backup, the leader may wait up to a quarter of the backup interval before it
    // retries, so allow for that.
    const bound =
      2 * (this.#patience + CHECK_INTERVAL + Math.max(this.#plan.backupEvery / 4, POLL));
    const isMet = (): boolean => {
      const schedule = this.#schedules.get(this.#nemesis.leader()?.id ?? 0);
      return schedule?.isRestorable === true && this.#isInformed(schedule);
    };
    if (!(yield { until: world.now + bound, isMet }))
      throw violated(
        'S34.restorable',
        msg`no leader reports that the current state can be restored from the archive within ${seconds(bound)}, although the object store works again`,
      );
    const stored = this.#stored();
    const { obstacle } = stored.catalog.restorable();
    if (obstacle !== null)
      throw violated(
        'S34.restorable',
        msg`the leader reports that the current state can be restored from the archive, but a restore is refused (${obstacle})`,
      );
  }

  #checkGaps(members: readonly SimMember[], last: Index): void {
    const { segments, markedIndex } = this.#stored(true).catalog;
    let reached = Math.max(this.#history!.firstIndex, markedIndex);
    for (const name of segments) {
      if (reached >= last) return;
      if (name.first > reached + 1) {
        const gap = msg`the archive has a gap between the indexes ${ref.index(reached)} and ${ref.index(name.first)}`;
        for (let index = reached + 1; index < name.first; index += 1) {
          const holder = members.find((member) => this.#heldBy(member).has(index));
          if (holder)
            throw violated(
              'S34.complete',
              msg`${gap}, although ${holder} could have uploaded index ${ref.index(index)}`,
            );
        }
        if (!segments.some(({ first, kind }) => first === name.first && kind === 'after-gap'))
          throw violated(
            'S34.complete',
            msg`${gap}, but no member has marked that gap in the archive`,
          );
        this.#world.note('archive:gap');
      }
      reached = Math.max(reached, name.last);
    }
    if (reached < last)
      throw violated(
        'S34.complete',
        msg`the archive ends at index ${ref.index(reached)}, and no member uploads the entries up to ${ref.index(last)}`,
      );
  }
}
