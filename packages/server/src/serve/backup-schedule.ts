/**
 * Runs the scheduled backups (replica/src/backups/) of a member against a bucket. A member that
 * loses leadership aborts its upload; until it notices, two members may each write a backup.
 */
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import type { NodeEvent, NodeOptions, RunningNode, Start } from '../../../node/src/index.ts';
import {
  type BackupMetrics,
  type BackupPlan,
  BackupScheduler,
  type BackupSource,
  type Task,
} from '../../../replica/src/index.ts';
import { memberArchive } from '../s3/archive.ts';
import { awaited, backupStore, runTask } from '../s3/backup-store.ts';
import { lineageOf, lineageOfCopy, type S3Backups } from '../s3/backups.ts';
import { S3Failure } from '../s3/failure.ts';
import { bootstrapGuard } from './bootstrap-guard.ts';
import type { Logger } from './log.ts';

export interface BackupSettings extends Omit<BackupPlan, 'checkEvery'> {
  /** Whether a cluster may be created although its name has backups. */
  readonly ignoresBackups?: boolean;
}

type Attached = Pick<BackupSource, 'directory' | 'forkHistory'>;

/** The store is listed every ten minutes, or sooner if the archive's interval is below 4 s. */
const CHECK_MS = 600_000;
const INTERVALS_PER_CHECK = 150;
/** How long an aborted upload may delay a stop. */
const STOP_MS = 3500;
const NO_PROBLEMS: ReadonlyMap<string, string> = new Map();

export class BackupSchedule {
  /** The node options that enable log archiving, if configured, and the reporting of backups. */
  readonly options: Pick<NodeOptions, 'archive' | 'scheduledBackups'>;
  readonly #backups: S3Backups;
  readonly #settings: BackupSettings;
  readonly #logger: Logger;
  #scheduler: BackupScheduler | null = null;
  #attached!: Attached;
  #isLeader = false;
  /** The running task, which is aborted when the member's role changes. */
  #running: AbortController | null = null;
  #isStopped = false;
  #work: Promise<void> = Promise.resolve();

  constructor(backups: S3Backups, settings: BackupSettings, logger: Logger) {
    this.#backups = backups;
    this.#settings = settings;
    this.#logger = logger;
    const { every, keep, archive } = settings;
    const shown = {
      location: backups.url(backups.prefix),
      every,
      keep,
      retention: archive?.retention ?? 0,
    };
    this.options = {
      archive: archive && memberArchive(backups, archive.interval),
      scheduledBackups: {
        attach: (node): void => {
          this.#attached = node;
        },
        status: (member) => ({
          ...shown,
          restorable: this.#scheduler?.report.restorable(member) ?? null,
        }),
        problems: (code) => this.#scheduler?.report.problems(code) ?? NO_PROBLEMS,
      },
    };
  }

  get metrics(): BackupMetrics {
    const none = { lastSuccess: 0, url: '', bytes: 0, duration: 0, failuresTotal: 0, failure: '' };
    return { ...(this.#scheduler?.report.metrics ?? none), interval: this.#settings.every };
  }

  /** Returns a start that creates no cluster whose name has backups. */
  guarded(start: Start, signal?: AbortSignal): Start {
    // A start that has a guard already creates no cluster in any case.
    if (start.how !== 'bootstrap' || start.guard !== undefined) return start;
    if (!this.#settings.ignoresBackups)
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
    if (this.#running !== null) this.#run();
  }

  /** Starts the schedule. It is called again whenever the node restarts. */
  begin(node: RunningNode): void {
    const { archive } = this.#settings;
    const checkEvery = Math.min(CHECK_MS, INTERVALS_PER_CHECK * (archive?.interval ?? Infinity));
    this.#scheduler = new BackupScheduler(
      backupStore(this.#backups, node.clusterId),
      backupSource(node, this.#attached, this.#backups, this.#logger),
      { ...this.#settings, checkEvery },
    );
    if (!this.#isStopped) this.#run();
  }

  /** Aborts the current upload. The bucket stays open during `meanwhile`, for the archive. */
  async stop(meanwhile?: () => Promise<void>): Promise<void> {
    this.#isStopped = true;
    this.#running?.abort();
    this.#running = null;
    await Promise.race([this.#work, pause(STOP_MS, undefined, { ref: false })]);
    await meanwhile?.();
    this.#backups.bucket.close();
  }

  #run(): void {
    const task = this.#scheduler!.taskFor(this.#isLeader);
    if (task === null) return;
    this.#running?.abort();
    this.#running = new AbortController();
    const { signal } = this.#running;
    // The node reports a role change in the middle of a Raft step, so start after that step.
    this.#work = nextTurn().then(async () => {
      if (!signal.aborted) await runTask(task, signal);
    });
  }
}

async function* confirmed(
  backup: Extract<Awaited<ReturnType<RunningNode['backup']>>, { ok: true }>,
  confirm: (isCorrupt: boolean) => void,
): AsyncGenerator<Uint8Array, void> {
  yield* backup.chunks;
  confirm(backup.isCorrupt());
}

function backupSource(
  node: RunningNode,
  { directory, forkHistory }: Attached,
  backups: S3Backups,
  logger: Logger,
): BackupSource {
  const status: BackupSource['status'] = () => {
    const all = node.status({ digest: false });
    const { history, archive, term, lastIndex, appliedIndex, incarnation, configuration } = all;
    const members = configuration.members.map((member) => member.incarnation);
    const lineage =
      directory.copies > 0
        ? lineageOfCopy(incarnation, directory.id)
        : lineageOf(configuration, incarnation);
    return {
      history,
      archive,
      term,
      lastIndex,
      appliedIndex,
      incarnation,
      members,
      lineage,
      isStateWrong: node.isStateWrong,
    };
  };
  return {
    status,
    directory,
    backUp: (isWanted, first, confirm) =>
      awaited(async (signal) => {
        const backup = await node.backup();
        if (!backup.ok) throw new Error(`${backup.code}: ${backup.sentence}`);
        try {
          if (!isWanted(backup.about.index)) return null;
          const about = { ...backup.about, takenAt: Date.now() };
          const expectedBytes = node.status({ digest: false }).stateBytes;
          const options = { key: null, lineage: status().lineage, first, signal, expectedBytes };
          return { ...about, ...(await backups.write(about, confirmed(backup, confirm), options)) };
        } finally {
          backup.close();
        }
      }),
    forkHistory,
    now: () => performance.now(),
    date: () => Date.now(),
    sleep: (ms): Task<void> => awaited((signal) => pause(ms, undefined, { signal, ref: false })),
    log: (level, fields, message) => logger[level](fields, message),
    explain(error) {
      const { code = 'FAILED', message } = error as { code?: string; message: string };
      return { code, message: error instanceof S3Failure ? `${code}: ${message}` : message };
    },
  };
}
