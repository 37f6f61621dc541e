/**
 * Keeps a cluster that has lost all its disks from beginning again empty. Its members would accept
 * writes under the old name, and their first backup would be the newest.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { Start } from '../../../node/src/index.ts';
import { commandLine } from '../../../support/src/index.ts';
import { S3Backups } from '../s3/backups.ts';
import type { Logger } from './log.ts';

type Bootstrap = Extract<Start, { how: 'bootstrap' }>;

interface Obstacle {
  readonly code: 'BACKUPS_EXIST' | 'BACKUPS_UNCHECKED';
  readonly sentence: string;
}

const LIST_TIMEOUT_MS = 10_000;
const FIRST_PAUSE_MS = 250;
const LAST_PAUSE_MS = 10_000;
const REMINDER_MS = 60_000;
const OVERRIDE =
  'start each initial member once with --ignore-backups (SEEDRAFT_IGNORE_BACKUPS=true)';

export function bootstrapGuard(
  { bucket, prefix }: S3Backups,
  start: Bootstrap,
  logger: Logger,
  signal: AbortSignal = new AbortController().signal,
): NonNullable<Bootstrap['guard']> {
  // Fail fast: the guard has its own retries, and logs the failure between them.
  const backups = new S3Backups(bucket.with({ patience: 0 }), prefix);
  let attempts = 0;
  let logged = { code: '', at: 0 };
  return async () => {
    const obstacle = await findObstacle(backups, start, signal);
    if (signal.aborted)
      return { outcome: 'refused', code: 'INTERRUPTED', sentence: 'The start was interrupted.' };
    if (obstacle === null) return 'proceed';

    const { code, sentence } = obstacle;
    // A member that may join waits instead, since the others may only be restarting.
    if (code === 'BACKUPS_EXIST' && start.unlessBegun === undefined)
      return { outcome: 'refused', code, sentence };
    if (code !== logged.code || performance.now() - logged.at >= REMINDER_MS) {
      logged = { code, at: performance.now() };
      logger.error({ code }, `${code}: ${sentence}`);
    }
    const delay = Math.min(FIRST_PAUSE_MS * 2 ** attempts++, LAST_PAUSE_MS);
    // The next attempt reports an interruption.
    await pause(delay, undefined, { signal }).catch(() => {});
    return 'retry';
  };
}

async function findObstacle(
  backups: S3Backups,
  { clusterId, unlessBegun }: Bootstrap,
  signal: AbortSignal,
): Promise<Obstacle | null> {
  const url = backups.url(backups.prefix);
  const timeout = AbortSignal.timeout(LIST_TIMEOUT_MS);
  let trace: Awaited<ReturnType<S3Backups['traceOf']>>;
  try {
    trace = await backups.traceOf(clusterId, AbortSignal.any([signal, timeout]));
  } catch (error) {
    const cause = timeout.aborted
      ? `${backups.bucket.where} does not answer`
      : (error as Error).message;
    return {
      code: 'BACKUPS_UNCHECKED',
      sentence: `the cluster "${clusterId}" is not created until ${url} can be checked for its backups: ${cause}. To create it without that check, ${OVERRIDE}.`,
    };
  }
  if (trace === null) return null;
  const joining = unlessBegun
    ? 'This member waits, and joins if the other members return.'
    : 'If the other members still have their data, add --join with their client addresses.';
  const restoring = `run \`${commandLine('restore', url, '--latest')}\` for each member, with its --data, --id and --members`;
  const [found, remedy] =
    trace === 'backup'
      ? ['backups', restoring]
      : [
          'an archive of the log',
          `copy one of the cluster's backups into that prefix, since a restore must begin with a backup, and ${restoring}`,
        ];
  return {
    code: 'BACKUPS_EXIST',
    sentence:
      `the data directory is empty, but ${url} has ${found} of the cluster "${clusterId}", so the cluster is not created again. ${joining} ` +
      `If all disks are lost, ${remedy}. To begin without that data, ${OVERRIDE}.`,
  };
}
