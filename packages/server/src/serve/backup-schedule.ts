/**
 * Scheduled backups: the leader makes one when it is due. The bucket is the only record of past
 * backups. A new leader lists it, so none is missed, manual backups count too, and an emptied
 * bucket is refilled at once. A member that loses leadership aborts its upload; until it notices,
 * two members may each write a complete backup. A backup counts only after every byte was read
 * back, and older ones are deleted only after that.
 */
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import type { NodeEvent, NodeOptions, RunningNode, Start } from 'seedraft/node';
import { HISTORY_LEVEL } from 'seedraft/replica';
import { memberArchive } from '../s3/archive.ts';
import {
  isInvalidBackup,
  isOwn,
  lineageOf,
  type S3Backups,
  type StoredBackup,
} from '../s3/backups.ts';
import { S3Failure } from '../s3/failure.ts';
import { type ArchivePlan, ArchiveSchedule, unattendedArchive } from './archive-schedule.ts';
import { bootstrapGuard } from './bootstrap-guard.ts';
import type { Logger } from './log.ts';

/**
 * This member's backup metrics. On the leader, `lastSuccess` and `bytes` also cover backups that
 * others made.
 */
export interface BackupMetrics {
  /**
   * The time of the last successful backup in ms since 1970, by the clock of the store or of this
   * member. It is 0 if none is known.
   */
  readonly lastSuccess: number;
  /** URL of that backup. */
  readonly url: string;
  readonly bytes: number;
  /** Duration of the last backup by this member, ms. */
  readonly duration: number;
  readonly failuresTotal: number;
  /** The error of the last attempt, or '' if it succeeded. */
  readonly failure: string;
  /** Time between two backups, ms. */
  readonly interval: number;
}

export interface BackupPlan {
  /** Time between two backups, ms. */
  readonly every: number;
  /** How many backups to keep, or 0 for all. */
  readonly keep: number;
  /** Whether a cluster may be created although its name has backups. */
  readonly ignoresBackups?: boolean;
  readonly archive?: ArchivePlan;
}

/** Longest wait before the bucket is listed again, since it may have gained a manual backup. */
const POLL_MS = 3_600_000;
/** How long an aborted upload may delay a stop. */
const STOP_MS = 2000;
const HISTORY_POLL_MS = 100;

export class BackupSchedule {
  /** The member's option for the archive of the log, if that is on. */
  readonly archive: NodeOptions['archive'];
  readonly #archiveSchedule: ArchiveSchedule | undefined;
  readonly #backups: S3Backups;
  readonly #plan: BackupPlan;
  readonly #logger: Logger;
  #metrics: BackupMetrics;
  #node: RunningNode | null = null;
  #directory = '';
  #isLeader = false;
  /** Aborted when this member loses leadership. */
  #leading: AbortController | null = null;
  #work: Promise<void> = Promise.resolve();
  /** The newest verified backup, and when the next one is due by this member's clock. */
  #newest: { readonly key: string; readonly due: number } | null = null;
  /**
   * After a backup by this member, the next one is not due before this time, whatever the store
   * says.
   */
  #notBefore = -Infinity;
  readonly #warnedOf = new Set<string>();

  constructor(backups: S3Backups, plan: BackupPlan, logger: Logger) {
    this.#backups = backups;
    this.#plan = plan;
    this.#logger = logger;
    this.archive = plan.archive && memberArchive(backups, plan.archive.interval);
    this.#archiveSchedule = plan.archive && new ArchiveSchedule(backups, plan.archive, logger);
    const none = { lastSuccess: 0, url: '', bytes: 0, duration: 0, failuresTotal: 0, failure: '' };
    this.#metrics = { ...none, interval: plan.every };
  }

  get metrics(): BackupMetrics {
    return this.#metrics;
  }

  /** Returns a start that creates no cluster whose name has backups. */
  guarded(start: Start, signal?: AbortSignal): Start {
    if (start.how !== 'bootstrap') return start;
    if (!this.#plan.ignoresBackups)
      return { ...start, guard: bootstrapGuard(this.#backups, start, this.#logger, signal) };
    this.#logger.warn(
      'with --ignore-backups, a cluster that loses all its disks begins again empty. Remove the setting once the cluster exists',
    );
    return start;
  }

  /** Receives the member's events, possibly before `begin`. */
  onEvent(event: NodeEvent): void {
    if (event.type !== 'Raft' || event.event.type !== 'BecameRole') return;
    this.#isLeader = event.event.role === 'leader';
    this.#updateLeadership();
  }

  begin(node: RunningNode, directory: string): void {
    this.#directory = directory;
    this.#node = node;
    this.#updateLeadership();
    // Checks access to the store on followers too, so that a problem is noticed before they lead.
    if (!this.#isLeader) this.#work = this.#checkBucket(node);
  }

  /** Aborts the current upload. The bucket stays open during `meanwhile`, for the archive. */
  async stop(meanwhile?: () => Promise<void>): Promise<void> {
    this.#node = null;
    this.#updateLeadership();
    await Promise.race([this.#work, pause(STOP_MS, undefined, { ref: false })]);
    await meanwhile?.();
    this.#backups.bucket.close();
  }

  #updateLeadership(): void {
    const node = this.#isLeader ? this.#node : null;
    if ((node !== null) === (this.#leading !== null)) return;
    this.#leading?.abort();
    this.#leading = node === null ? null : new AbortController();
    if (node !== null) this.#work = this.#lead(node, this.#leading!.signal);
  }

  async #checkBucket(node: RunningNode): Promise<void> {
    try {
      const { newest } = await this.#newestOwn(node);
      if (newest !== null) this.#note(newest);
    } catch (error) {
      this.#failed(error, 'the next try is when this member becomes the leader');
    }
  }

  async #lead(node: RunningNode, signal: AbortSignal): Promise<void> {
    // The role change is reported in the middle of a step, so this waits for the step to end.
    await nextTurn();
    for (let failures = 0; !signal.aborted; ) {
      try {
        while (!hasOwnHistory(node))
          await pause(HISTORY_POLL_MS, undefined, { signal, ref: false });
        const wait = Math.min(await this.#untilDue(node, signal), POLL_MS);
        if (wait <= 0) await this.#backUp(node, signal);
        else await (this.#archiveSchedule?.wait(node, wait, signal) ?? unlessAborted(wait, signal));
        failures = 0;
      } catch (error) {
        if (signal.aborted) return;
        const backoff = this.#backoff(failures++);
        this.#failed(error, `the next try is in ${seconds(backoff)}`);
        await unlessAborted(backoff, signal);
      }
    }
  }

  /**
   * Pause in ms after this many failures in a row: doubles from seconds to minutes, and is always
   * shorter than the interval.
   */
  #backoff(failures: number): number {
    const { every } = this.#plan;
    const min = Math.min(Math.max(every / 100, 100), 10_000);
    const max = Math.max(Math.min(every / 4, 900_000), min);
    return Math.min(min * 2 ** failures, max);
  }

  async #untilDue(node: RunningNode, signal: AbortSignal): Promise<number> {
    const { newest, foreign } = await this.#newestOwn(node, signal);
    // In a young cluster, only the leader knows all members.
    if (foreign !== null) this.#warnOfForeign(node.clusterId, foreign);
    const needed = (await this.#archiveSchedule?.untilNeeded(node, newest, signal)) ?? Infinity;
    return Math.min(needed, await this.#untilScheduled(newest, signal));
  }

  async #untilScheduled(newest: StoredBackup | null, signal: AbortSignal): Promise<number> {
    const min = this.#notBefore - performance.now();
    if (newest === null || min > 0) return min;

    if (this.#newest?.key !== newest.key) {
      const { every } = this.#plan;
      const isComplete = await this.#isComplete(newest, signal);
      if (isComplete) this.#note(newest);
      // Clocks may differ, so the next backup is due after one interval at the latest.
      const age = isComplete ? Date.now() - newest.modified : every;
      const left = Math.min(Math.max(every - age, 0), every);
      this.#newest = { key: newest.key, due: performance.now() + left };
    }
    return this.#newest.due - performance.now();
  }

  /** Verifies a backup, since the member that made it may have died before reading it back. */
  async #isComplete({ key }: StoredBackup, signal: AbortSignal): Promise<boolean> {
    try {
      await this.#backups.check(key, signal);
      return true;
    } catch (error) {
      if (!isInvalidBackup(error)) throw error;
      this.#logger.warn(
        { key },
        `the newest backup is damaged, so a new one is made: ${error.message}`,
      );
      return false;
    }
  }

  /** Finds this cluster's newest backup, and a newer one of another cluster with the same name. */
  async #newestOwn(
    node: RunningNode,
    signal?: AbortSignal,
  ): Promise<{ readonly newest: StoredBackup | null; readonly foreign: string | null }> {
    const all = await this.#backups.list(node.clusterId, signal);
    const lineage = new Set(ownLineage(node));
    const { history } = node.status({ digest: false });
    let foreign: string | null = null;
    for (const backup of all.sort(
      (a, b) => b.modified - a.modified || b.name.index - a.name.index,
    )) {
      const origin = await this.#backups.originOf(backup.key, signal);
      if (isOwn(origin, lineage, history)) return { newest: backup, foreign };
      if (origin.members.length > 0) foreign ??= backup.key;
    }
    return { newest: null, foreign };
  }

  #warnOfForeign(clusterId: string, key: string): void {
    this.#warnOnce(
      'stranger',
      `${this.#backups.url(key)} belongs to another cluster that is also named ${clusterId}, so it is neither counted nor deleted: give each cluster its own prefix`,
    );
  }

  #warnOnce(topic: string, message: string): void {
    if (this.#warnedOf.has(topic)) return;
    this.#warnedOf.add(topic);
    this.#logger.warn({ about: topic }, message);
  }

  async #backUp(node: RunningNode, signal: AbortSignal): Promise<void> {
    const began = performance.now();
    this.#notBefore = -Infinity;
    const backup = await node.backup();
    if (!backup.ok) throw new Error(`${backup.code}: ${backup.sentence}`);
    const lineage = ownLineage(node);
    let unattended: string | null = null;
    try {
      // A new leader may have loaded its state only now.
      if (!hasOwnHistory(node, backup.about.index)) return;
      if (!this.archive)
        unattended = await unattendedArchive(this.#backups, node, this.#directory, signal);
      const about = { ...backup.about, takenAt: Date.now() };
      const expectedBytes = node.status({ digest: false }).stateBytes;
      const options = { key: null, lineage, signal, expectedBytes };
      const { key, bytes } = await this.#backups.write(about, backup.chunks, options);

      const duration = performance.now() - began;
      this.#notBefore = began + this.#plan.every;
      this.#newest = { key, due: this.#notBefore };
      const url = this.#backups.url(key);
      const { failuresTotal, interval } = this.#metrics;
      const now = { lastSuccess: about.takenAt, url, bytes, duration, failure: '' };
      this.#metrics = { ...now, failuresTotal, interval };
      this.#logger.info(
        { key, bytes, duration },
        `backup up to entry ${about.index} made and verified: ${url}, ${bytes} bytes in ${seconds(duration)}`,
      );

      const hasMetadata = (await this.#backups.madeBy(key, signal)).length > 0;
      if (!hasMetadata) return this.#warnOnce('metadata', this.#noMetadata());
    } finally {
      backup.close();
    }
    if (unattended === null) return this.#retain(node, signal);
    this.#warnOnce(
      'archive',
      `this member has no --archive, so it deletes no backup that ${unattended} may need. Add the setting, or delete that folder if no member has it any more.`,
    );
  }

  #noMetadata(): string {
    return (
      `${this.#backups.bucket.where} does not return the metadata of objects (x-amz-meta-...), so backups of this cluster cannot be distinguished from those of others: ` +
      'none is deleted, and each new leader makes one at once. Use a store that keeps metadata, or let a lifecycle rule of the bucket delete old backups.'
    );
  }

  async #retain(node: RunningNode, signal: AbortSignal): Promise<void> {
    const { keep } = this.#plan;
    try {
      const { clusterId, history } = node.status({ digest: false });
      const spared = (await this.#archiveSchedule?.retain(node, signal)) ?? new Set<string>();
      if (keep === 0) return;
      const retention = { clusterId, lineage: ownLineage(node), history, spared, keep };
      const latest = this.#newest!.key;
      const { deleted, damaged, foreign } = await this.#backups.retain(retention, latest, signal);
      for (const key of foreign) this.#warnOfForeign(clusterId, key);
      for (const key of damaged) {
        this.#logger.warn(
          { key },
          `${this.#backups.url(key)} is damaged, and is not counted as a backup`,
        );
      }
      if (deleted.length === 0) return;
      this.#logger.info(
        { deleted },
        `deleted ${deleted.length} old ${deleted.length === 1 ? 'backup' : 'backups'}: the newest ${keep} complete ones are kept`,
      );
    } catch (error) {
      if (signal.aborted) return;
      // The backup itself was successful.
      if (error instanceof S3Failure && error.code === 'S3_DENIED') {
        this.#warnOnce(
          'delete',
          this.archive
            ? `these credentials may not delete old segments and backups (${error.message}). Allow it, or the archive grows without end.`
            : `these credentials may not delete old backups (${error.message}). Allow it, or set --backup-keep 0 and let a lifecycle rule of the bucket delete them.`,
        );
      } else this.#failed(error, 'old backups are deleted after the next one');
    }
  }

  #note({ key, modified, bytes }: StoredBackup): void {
    const url = this.#backups.url(key);
    this.#metrics = { ...this.#metrics, lastSuccess: modified, url, bytes };
  }

  #failed(error: unknown, then: string): void {
    const { code = 'FAILED', message } = error as { code?: string; message: string };
    const failure = error instanceof S3Failure ? `${code}: ${message}` : message;
    const failuresTotal = this.#metrics.failuresTotal + 1;
    this.#metrics = { ...this.#metrics, failuresTotal, failure };
    this.#logger.error({ code }, `backup failed: ${failure}; ${then}`);
  }
}

/**
 * Whether a backup at this index would name this cluster's history. A restored or copied cluster
 * begins with another one's. Throws while the store cannot tell whether it is a copy.
 */
function hasOwnHistory(node: RunningNode, index = Infinity): boolean {
  const { level = 1, history, archive } = node.status({ digest: false });
  if (level < HISTORY_LEVEL) return true;
  if (archive && !archive.mayWrite && archive.failure !== '') throw new Error(archive.failure);
  return history !== undefined && index >= history.firstIndex && archive?.mayWrite !== false;
}

function ownLineage(node: RunningNode): readonly string[] {
  const { configuration, incarnation } = node.status({ digest: false });
  return lineageOf(configuration, incarnation);
}

async function unlessAborted(ms: number, signal: AbortSignal): Promise<void> {
  // The caller checks whether the signal was aborted.
  await pause(ms, undefined, { signal, ref: false }).catch(() => {});
}

function seconds(ms: number): string {
  return `${ms < 9950 ? (ms / 1000).toFixed(1) : Math.round(ms / 1000)} s`;
}
