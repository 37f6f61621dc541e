/**
 * The program of a member of the campaign `month`. It takes its options as JSON in argv, and prints
 * only what must fail the campaign.
 */
import { pathToFileURL } from 'node:url';
import { Credentials, type NodeEvent } from '../../../packages/node/src/index.ts';
import type { StateMachine } from '../../../packages/replica/src/index.ts';
import { createLogger, MEMBER_FLAGS, startMember } from '../../../packages/server/src/index.ts';
import { schedulesOfEnvironment } from '../../../packages/server/src/serve/open-schedule.ts';
import { setV8Flags } from '../../../packages/support/src/v8-flags.ts';
import { serveParent } from '../../tools/members/parent.ts';
import type { MemberOptions } from '../../tools/members/program.ts';

export interface MonthOptions extends MemberOptions {
  /** The file of a definition. Default: the key-value store. */
  readonly definition?: string | undefined;
  /** The variables that schedule backups and the archive. */
  readonly environment?: Readonly<Record<string, string>>;
}

/** Stopped members, slow readers and a busy host cause these. Any other problem is a failure. */
const EXPECTED_PROBLEMS: ReadonlySet<string> = new Set([
  'FOUNDING',
  'PEER_UNREACHABLE',
  'NO_LEADER',
  'COMMITS_STALLED',
  'LINK_SLOW',
  'LINKS_OVERLOADED',
  'WRITES_REFUSED',
  'WATCHES_REFUSED',
  'CLIENTS_SLOW',
  'DISK_SLOW',
  'BACKUP_NEEDED',
  'BACKUP_FAILED',
  'ARCHIVE_LAGS',
]);

const events = { SnapshotInstalled: 0 };
/** A member that stops warns if it leaves entries for the next leader to archive. */
let isStopping = false;

function log(event: NodeEvent): void {
  if (event.type === 'Raft' && event.event.type === 'SnapshotInstalled')
    events.SnapshotInstalled += 1;
  const isFailure =
    event.type === 'ProblemRaised'
      ? !EXPECTED_PROBLEMS.has(event.code)
      : (event.type === 'StorageWarning' && !isStopping) || event.type === 'MachineFailed';
  if (isFailure) console.error(JSON.stringify(event));
}

const {
  definition,
  environment,
  apis: _,
  ...options
} = JSON.parse(process.argv[2]!) as MonthOptions;
setV8Flags(MEMBER_FLAGS);
Object.assign(process.env, environment);
const logger = createLogger(
  'month',
  { 'log-level': 'error', 'log-format': 'text' },
  { write() {} },
);
const member = await startMember({
  ...options,
  machine:
    definition === undefined
      ? undefined
      : ((await import(pathToFileURL(definition).href)).default as () => StateMachine),
  credentials: new Credentials(),
  insecure: false,
  backups: await (await schedulesOfEnvironment(logger))(),
  log,
});
if (!member.ok) {
  console.error(`${member.code}: ${member.sentence}`);
  process.exit(1);
}
const stop = (): Promise<void> => {
  isStopping = true;
  return member.stop();
};
await serveParent(member.node, stop, () => ({ events, writes: {} }));
