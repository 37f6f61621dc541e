/**
 * `seedraft backup`: writes the whole state of a running cluster to a file or a bucket, or checks
 * such a backup.
 */

import { existsSync } from 'node:fs';
import { type Backup, openBackup, SeedraftError } from '../../../../client/src/index.ts';
import {
  describeMachine,
  identityOfDefinition,
  isUsersMachine,
  readIdentity,
} from '../../../../replica/src/index.ts';
import {
  askStatus,
  checkDigest,
  type DigestVerdict,
  describeWrongDigest,
  isS3,
  machineOfBackup,
  readAhead,
  S3Failure,
  STATUS_TIMEOUT_MS,
  type StoredHistory,
  whyUnrestorable,
} from '../../../../server/src/index.ts';
import {
  type BackupFile,
  encodeBackup,
  type Refused,
  readBackup,
  writeBackup,
} from '../../../../store/src/level/index.ts';
import { commandLine, EXIT, UsageError } from '../../../../support/src/index.ts';
import { facts } from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { interruptible } from '../interrupt.ts';
import { note, out } from '../output.ts';
import { rangesOf } from '../shared/archive-messages.ts';
import {
  addConnectOptions,
  type ConnectFlags,
  credentials,
  findEndpoints,
  reportClientError,
} from '../shared/connect.ts';
import { describeMembers } from '../shared/describe-members.ts';
import { showDate } from '../shared/moment.ts';
import { addHistoryOption } from '../shared/open-archive.ts';
import {
  addEncryptionOption,
  addEndpointOption,
  addLatestOption,
  type S3Flags,
} from '../shared/s3-flags.ts';
import { parseTime } from '../shared/time.ts';
import { checkInS3, writeToS3 } from './backup-s3.ts';
import { assertOneCluster, checkedChunks, UnsoundState } from './backup-source.ts';

export interface BackupFlags extends ConnectFlags, S3Flags {
  readonly history?: string;
  readonly at?: string;
  readonly stale?: boolean;
  readonly force?: boolean;
  readonly check?: boolean;
}

const STDOUT = '-';
const WRONG_DIGEST_REMEDY =
  'Use an earlier backup, or take a new one with --at and the address of a member that does not report STATE_CORRUPT. `restore` accepts this backup only with --ignore-digests';

export function addBackup(program: CliCommand): void {
  program
    .command('backup')
    .description(
      'Saves the state of a running cluster (keys, sessions, cluster time) without pausing it. ' +
        'The backup contains every write acknowledged before it began. A file appears only when ' +
        'it is complete; an S3 object is read back and verified. Exits with 1 if the ' +
        'state is corrupt or disputed. Requires the admin role.',
    )
    .use(addConnectOptions)
    .use(addEndpointOption)
    .use(addEncryptionOption)
    .use(addLatestOption)
    .use(addHistoryOption)
    .argument(
      '<file>',
      'a file, - for stdout, s3://BUCKET/KEY.backup, or s3://BUCKET/PREFIX/ for a generated name',
    )
    .option('--at <host:port>', 'client address of the member that makes the backup')
    .option(
      '--stale',
      'back up the state of one member, even without a leader; writes may be missing',
    )
    .option('--force', 'overwrite an existing backup')
    .option(
      '--check',
      'verify an existing backup and its archive of the log, and print a summary; needs no cluster',
    )
    .examples(
      ['backup monday.backup', 'from the member that answers first'],
      ['backup --check monday.backup', 'exits with 1 if it is damaged'],
      ['backup s3://backups/seedraft/', 'to a bucket; `serve --backup` does this periodically'],
      ['backup --check s3://backups/seedraft/ --latest', 'without restoring it'],
      ['backup - | ssh elsewhere "cat > monday.backup"', 'without a local file'],
      ['restore --help', 'how to restore it'],
    )
    .runs((file: string, flags: BackupFlags) =>
      flags.check ? check(file, flags) : backup(file, flags),
    );
}

async function backup(file: string, flags: BackupFlags): Promise<number> {
  if (flags.latest) throw new UsageError('--latest requires --check.');
  if (flags.history) throw new UsageError('--history requires --check.');
  const timeout = parseTime('--timeout', flags.timeout);
  const endpoints = await findEndpoints(flags.at === undefined ? flags : { endpoints: flags.at });

  try {
    return await interruptible(async (signal) => {
      await assertOneCluster(endpoints, credentials(flags));
      const opened = await openBackup({
        endpoints,
        mode: flags.stale ? 'stale' : 'linearizable',
        ...credentials(flags),
        timeout,
        silence: timeout,
        signal,
      });
      try {
        // Such a state may be all that is left. But it must not replace a backup, or be the latest.
        const keepsUnsound = file === STDOUT || !(isS3(file) || existsSync(file));
        let unsound = null as UnsoundState | null;
        const chunks = checkedChunks(opened, credentials(flags), timeout, (finding) => {
          if (!keepsUnsound) throw finding;
          unsound = finding;
        });
        const written = await write(file, opened, chunks, flags, signal);
        if (unsound !== null) return reportUnsound(unsound, written.name, flags);
        printWritten(written, opened, flags);
        return EXIT.pass;
      } finally {
        opened.close();
      }
    });
  } catch (error) {
    if (error instanceof UnsoundState) return reportUnsound(error, null, flags);
    if (!(error instanceof SeedraftError) && !(error instanceof S3Failure)) throw error;
    if (error.code !== 'ABORTED') {
      if (error instanceof S3Failure) throw error;
      return reportClientError(error, endpoints, flags);
    }
    note('interrupted: no backup was written');
    return EXIT.interrupted;
  }
}

/** `kept` is the file that holds the state nevertheless. */
function reportUnsound(
  { code, message: cause }: UnsoundState,
  kept: string | null,
  { json }: BackupFlags,
): number {
  const outcome =
    kept === null
      ? 'No backup was written. To salvage this state, name a file that does not exist yet'
      : `${kept === STDOUT ? 'The output' : kept} holds this state, for salvage only`;
  const message = `${cause}. ${outcome}. For a sound backup, give --at the address of a member for which \`${commandLine('status')}\` reports neither STATE_CORRUPT nor STATE_DIVERGED`;
  if (json && kept !== STDOUT) out(JSON.stringify({ file: kept, error: { code, message } }));
  note(`${code}: ${message}.`);
  return EXIT.missing;
}

/** Name and size of a written backup. */
interface Written {
  readonly name: string;
  readonly bytes: number;
}

async function write(
  file: string,
  opened: Backup,
  chunks: AsyncIterable<Uint8Array>,
  flags: BackupFlags,
  signal: AbortSignal,
): Promise<Written> {
  const about = { ...opened.about, takenAt: Date.now() };
  if (isS3(file)) {
    // The member's status gives an estimate of the backup's size, from which the size of the
    // upload's parts is chosen. Without it the upload still works, but cannot grow as large.
    const status = await askStatus(
      opened.address,
      about.clusterId,
      credentials(flags),
      STATUS_TIMEOUT_MS,
    ).catch(() => null);
    return writeToS3(file, about, readAhead(chunks), flags, signal, status?.stateBytes ?? 0);
  }
  const bytes = encodeBackup(about, chunks);
  if (file === STDOUT) return writeToStdout(bytes);

  const written = await writeBackup(file, bytes, { overwrite: flags.force === true });
  if (written.outcome === 'ok') return { name: file, bytes: written.fileBytes };
  const advice = written.code === 'FILE_EXISTS' ? ', or give --force' : '';
  throw new UsageError(`${written.code}: ${written.sentence}${advice}.`);
}

async function writeToStdout(parts: AsyncIterable<Uint8Array>): Promise<Written> {
  let bytes = 0;
  for await (const part of parts) {
    bytes += part.length;
    await writeChunk(part);
  }
  return { name: STDOUT, bytes };
}

/** Writes one chunk to stdout. Rejects if the pipe was closed. */
function writeChunk(part: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    process.stdout.write(part, (error) => {
      if (!error) resolve();
      else
        reject(
          new UsageError(
            `-: the backup is incomplete, because the pipe was closed (${error.message}).`,
          ),
        );
    });
  });
}

function printWritten(
  { name, bytes }: Written,
  { about, address }: Backup,
  { json }: BackupFlags,
): void {
  const print = name === STDOUT ? note : out;
  const { clusterId, member, index, term, stateDigest, clusterTime } = about;

  if (json) {
    const state = { index, term, clusterTime, stateDigest };
    print(JSON.stringify({ file: name, bytes, clusterId, member, address, ...state }));
    return;
  }

  const readBack = isS3(name) ? ', read back and verified' : '';
  print(
    `${name === STDOUT ? 'the backup' : name}: cluster ${clusterId} as of entry ${index} (term ${term}), state ${stateDigest}, ` +
      `from member ${member} at ${address}; ${bytes} bytes${readBack}`,
  );
}

/** A backup whose bytes were all verified, in a file or a bucket. */
type VerifiedBackup = Pick<BackupFile, 'file' | 'fileBytes' | 'about' | 'chunks'> & {
  readonly history?: StoredHistory;
  readonly digest: DigestVerdict;
};

function checkFile(file: string): (BackupFile & VerifiedBackup) | Refused {
  const backup = readBackup(file);
  if (backup.outcome !== 'ok') return backup;
  const { verdict: digest } = checkDigest(backup);
  if (digest !== 'wrong') return { ...backup, digest };
  const sentence = `${describeWrongDigest(file)}. ${WRONG_DIGEST_REMEDY}`;
  return { outcome: 'refused', code: 'BACKUP_DAMAGED', sentence };
}

async function check(file: string, flags: BackupFlags): Promise<number> {
  const { json } = flags;
  if (!isS3(file) && flags.latest) throw new UsageError('--latest requires an s3:// prefix.');
  const checked = isS3(file) ? await checkInS3(file, flags) : checkFile(file);

  // The bytes of an object in a bucket are not kept.
  const local = 'readChunk' in checked ? (checked as BackupFile) : null;
  const unrestorable = local && whyUnrestorable(local);

  if (checked.outcome === 'ok' && unrestorable === null) {
    const machine = local && machineOfBackup(local);
    out(
      json
        ? JSON.stringify({ ...backupJson(checked), ...(machine && { machine }) })
        : backupText(checked, machine),
    );
    return EXIT.pass;
  }

  const { code, sentence } =
    checked.outcome === 'ok' ? { code: 'STATE_AMBIGUOUS', sentence: unrestorable } : checked;
  if (code === 'FILE_UNUSABLE') throw new UsageError(`${code}: ${sentence}.`);
  if (json) out(JSON.stringify({ file, whole: false, error: { code, message: sentence } }));
  note(`${code}: ${sentence}.`);
  return EXIT.missing;
}

function backupJson({ file, fileBytes, about, chunks, history, digest }: VerifiedBackup) {
  const taken = new Date(about.takenAt).toISOString();
  return {
    file,
    whole: true,
    isDigestVerified: digest === 'right',
    bytes: fileBytes,
    stateBytes: chunks.size,
    ...about,
    takenAt: taken,
    ...(history && { archive: archiveJson(history) }),
  };
}

function archiveJson({ id, catalog }: StoredHistory): object {
  const ranges = catalog.restorable().ranges.map(({ backup, last, date, endsAt }) => ({
    from: { index: backup.index, time: showDate(backup.takenAt) },
    to: { index: last, time: showDate(date) },
    endsAt,
  }));
  return { history: id, ranges };
}

function archiveFacts(history: StoredHistory): (readonly [string, string])[] {
  return [
    ['history', history.id],
    ...rangesOf(history).map((range) => ['archive', range] as const),
  ];
}

function backupText(backup: VerifiedBackup, machine: ReturnType<typeof machineOfBackup>): string {
  const { file, fileBytes, about, chunks, digest } = backup;
  const owner = readIdentity(about.machineIdentity) ?? identityOfDefinition(machine);
  const definition = machine
    ? `, version ${machine.version}${machine.hasTables ? ', with tables' : ''}`
    : '';
  const table = facts([
    ['file', `${file}, ${fileBytes} bytes, verified`],
    ['taken', `${new Date(about.takenAt).toISOString()} from member ${about.member}`],
    ['cluster', `${about.clusterId}, version ${about.version}`],
    ['as of', `entry ${about.index}, term ${about.term}, cluster time ${about.clusterTime} ms`],
    ['state', `${about.stateDigest}, ${chunks.size} bytes`],
    ...(isUsersMachine(owner) ? [['of', describeMachine(owner) + definition] as const] : []),
    ['members', describeMembers(about.configuration)],
    [
      'digest',
      digest === 'right'
        ? 'matches the state'
        : 'not computed: that is possible only for keys and tables',
    ],
    ...(backup.history ? archiveFacts(backup.history) : []),
  ]);
  return `${table}\n\nTo restore it: ${commandLine('restore', '--help')}`;
}
