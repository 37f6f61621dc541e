/** `seedraft cluster up`: starts a local cluster of processes, for first steps and manual tests. */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Option } from 'commander';
import { quorumSize } from '../../../../core/src/index.ts';
import { parseAddress } from '../../../../node/src/index.ts';
import { whySchemasRefused } from '../../../../replica/src/index.ts';
import type { LoadedMachine } from '../../../../server/src/index.ts';
import {
  API_NAMES,
  type ApiSetting,
  backupFor,
  CLUSTER_FILE,
  claimDirectory,
  type Exit,
  LocalCluster,
  type LocalMember,
  needsDisk,
  parseApi,
  probePort,
  readSavedCluster,
  removeClusterFile,
  restoredClusterId,
  restoreMember,
  unfitApi,
  withPaused,
  writeClusterFile,
  writeSavedCluster,
} from '../../../../server/src/index.ts';
import type { BackupFile } from '../../../../store/src/level/index.ts';
import {
  blue,
  bold,
  commandLine,
  cyan,
  EXIT,
  green,
  magenta,
  red,
  shownPath,
  UsageError,
  wholeNumber,
  writeProblem,
  yellow,
} from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { STOP_SIGNALS } from '../interrupt.ts';
import { note, out } from '../output.ts';
import { describeJump } from '../shared/jump-flag.ts';
import { type HeldBackup, holdBackup, refuseS3Flags } from '../shared/local-backup.ts';
import {
  addPreviousMachineOption,
  givenMachine,
  type MachineFlag,
  type PreviousMachineFlag,
} from '../shared/machine-flag.ts';
import {
  type ArchiveFlags,
  addIgnoreDigestsOption,
  addMomentOptions,
} from '../shared/open-archive.ts';
import { addEndpointOption, addLatestOption } from '../shared/s3-flags.ts';
import { addPauseOption, describePausedIn, type PauseFlag } from '../shared/switches.ts';

interface UpFlags extends PauseFlag, ArchiveFlags, MachineFlag, PreviousMachineFlag {
  readonly members?: string;
  readonly data?: string;
  readonly directory?: string;
  readonly restore?: string;
  readonly port?: string;
  readonly api?: readonly string[];
  readonly apiTesting?: true;
  readonly apiOrigin?: string;
  readonly logLevel: string;
  readonly state?: string;
  readonly backup?: string;
  readonly backupEvery?: string;
  readonly backupKeep?: string;
}

const DEFAULT_MEMBERS = 3;
const MAX_MEMBERS = 15;
/** Not imported from the loader of configs, which would load the simulator. */
const CONFIG_FILE = 'seedraft.config.ts';
const COLOURS = [cyan, magenta, yellow, green, blue, red] as const;

export function addCluster(program: CliCommand): void {
  const cluster = program.command('cluster');
  cluster
    .command('up')
    .summary('start a local cluster and keep it running')
    .description(
      'Starts members as local processes, shows their logs, and stops them on Ctrl-C. ' +
        `Other commands in this directory find the cluster through ${CLUSTER_FILE}.`,
    )
    .option('-n, --members <n>', 'number of members (default: 3, or the number stored in --data)')
    .option(
      '--machine <file>',
      'your state machine, or a config with it (default: the key-value store)',
    )
    .use(addPreviousMachineOption)
    .option('--data <dir>', 'keep the data in this directory (default: deleted on exit)')
    .option('--directory <dir>', `where to write ${CLUSTER_FILE} (default: the working directory)`)
    .option('--port <port>', 'first port; each member uses three (default: free ports)')
    .addOption(
      new Option(
        '--api <protocol=port>',
        'also serve another client protocol, such as redis, or http for --machine; members use consecutive ports',
      ).argParser((text: string, before: readonly string[] = []) => [
        ...before,
        ...text.split(','),
      ]),
    )
    .option('--api-testing', 'with --api: enable routes that disconnect and reconnect a member')
    .option(
      '--api-origin <origin>',
      'origins of your web pages or proxies, comma-separated, or * for any',
    )
    .option(
      '--restore <file>',
      'start from a backup (a file or s3://); the data directory must be empty',
    )
    .use(addEndpointOption)
    .use(addLatestOption)
    .use(addPauseOption)
    .use(addMomentOptions)
    .use(addIgnoreDigestsOption)
    .option(
      '--state <where>',
      'where members keep their state: memory, or disk if it is larger than memory',
    )
    .option('--backup <s3://bucket/prefix>', 'write periodic backups to this location')
    .option('--backup-every <time>', 'with --backup: how often (default: 1d)')
    .option('--backup-keep <n>', 'with --backup: how many to keep (default: all)')
    .option('--log-level <level>', 'debug, info, warn, error or silent', 'info')
    .examples(
      ['cluster up', 'three members on free ports, with temporary data'],
      ['cluster up --machine seats.ts', 'the same with your state machine'],
      ['cluster up -n 5 --data ./cluster', 'five members whose data survives a restart'],
      ['cluster up --api raftnode=9001', "also raftnode's protocol, at 9001, 9002 and 9003"],
      ['cluster up --restore monday.backup', 'three members with the state of a backup'],
      ['kv put greeting hello', 'from another terminal, in the same directory'],
    )
    .runs((flags: UpFlags) => up(flags));
}

async function up(flags: UpFlags): Promise<number> {
  const directory = path.resolve(flags.directory ?? '.');
  await claimDirectory(
    directory,
    `name another folder for ${CLUSTER_FILE}, by which other commands find the cluster: --directory DIR`,
  );
  if (flags.restore === undefined) refuseS3Flags(flags, '--restore s3://BUCKET/PREFIX/');
  if (flags.pause && flags.restore === undefined)
    throw new UsageError('--pause requires --restore FILE.');
  const machine = await givenMachine(flags);
  const protocols = (flags.api ?? []).map((written) => apiSetting(written).protocol);
  const unfit = unfitApi(protocols, machine !== null);
  if (unfit !== null) throw new UsageError(`--api: ${unfit}.`);
  const unvalidated =
    machine?.form === 'class' && whySchemasRefused(machine.create(), protocols.includes('http'));
  if (unvalidated) throw new UsageError(unvalidated);

  const held =
    flags.restore === undefined
      ? null
      : await holdBackup(flags.restore, { ...flags, isForRestore: true });
  let folder: string | undefined;
  try {
    const backup = held && backupFor(held.backup, machine, flags.previousMachine);
    const paused = held && { ...held, backup: withPaused(backup!, machine, flags.pause) };
    folder = dataFolder(flags.data);
    return await start(flags, directory, folder, machine, paused);
  } finally {
    held?.release();
    if (folder !== undefined && flags.data === undefined)
      rmSync(folder, { recursive: true, force: true });
  }
}

async function start(
  flags: UpFlags,
  directory: string,
  folder: string,
  machine: LoadedMachine | null,
  held: HeldBackup | null,
): Promise<number> {
  const backup = held?.backup ?? null;
  const kept = clusterSettings(flags, folder, backup);
  const apis = (flags.api ?? []).map(apiSetting);
  const isLarge = backup !== null && flags.state === undefined && needsDisk(backup, machine);
  if (isLarge)
    note(
      'The state is too large for memory: using --state disk. Give --state disk at each later start too.',
    );

  let phase: 'starting' | 'up' | 'stopping' = 'starting';
  let firstExit: Exit | null = null;
  const cluster = await LocalCluster.plan({
    ...kept,
    folder,
    apis,
    flags: serveFlags(isLarge ? { ...flags, state: 'disk' } : flags),
    onLine: (member, line) => note(`${colourOf(member)(member.name.padEnd(3))} ${line}`),
    onExit: (member, exit) => {
      firstExit ??= exit;
      if (phase === 'up')
        note(`${colourOf(member)(member.name)} ${describeExit(cluster, member, exit)}`);
    },
  });

  try {
    await assertPortsFree(cluster, folder, flags);
    if (backup !== null) await restoreAll(backup, cluster, kept.cluster);
    // The backup may be large, and its data is now in the members' directories.
    held?.release();
    const ports = cluster.members
      .flatMap(({ peer, client, http }) => [peer, client, http])
      .map((address) => parseAddress(address)!.port);
    writeSavedCluster(folder, { version: 1, cluster: kept.cluster, ports });

    const stopped = untilInterrupted();
    const ready = cluster.members.map((member) => cluster.start(member).ready);
    await writeClusterFile(clusterFile(cluster, kept.cluster), directory);
    try {
      await Promise.race([Promise.all(ready), stopped]);
    } catch (error) {
      note(`${red('error:')} ${(error as Error).message}\nThe others are stopped too.`);
      return startFailureCode(firstExit);
    }

    phase = 'up';
    out(startupBanner(cluster, flags.data === undefined ? null : folder, directory, machine));
    await stopped;
    note('stopping all members (press Ctrl-C again to force)');
    return EXIT.pass;
  } finally {
    phase = 'stopping';
    await cluster.stop();
    removeClusterFile(directory);
  }
}

/** Returns the `serve` flags that every member gets. */
function serveFlags(flags: UpFlags): string[] {
  const { backup, backupEvery, backupKeep, s3Endpoint } = flags;
  const valued = {
    '--machine': flags.machine && path.resolve(flags.machine),
    '--previous-machine': flags.previousMachine,
    '--log-level': flags.logLevel,
    '--api-origin': flags.apiOrigin,
    '--state': flags.state,
    '--backup': backup,
    '--backup-every': backupEvery,
    '--backup-keep': backupKeep,
    // Without --backup the endpoint is only meant for --restore.
    '--s3-endpoint': backup === undefined ? undefined : s3Endpoint,
  };
  const given = Object.entries(valued).flatMap(([name, value]) =>
    value === undefined ? [] : [name, value],
  );
  return [...given, ...(flags.apiTesting ? ['--api-testing'] : [])];
}

/** Returns the settings of the cluster stored in `folder`, or new ones from the flags. */
function clusterSettings(
  flags: UpFlags,
  folder: string,
  backup: BackupFile | null,
): { cluster: string; size: number; ports: readonly number[] | undefined } {
  const size =
    flags.members === undefined ? null : wholeNumber('--members', flags.members, 1, MAX_MEMBERS);
  const port =
    flags.port === undefined
      ? null
      : wholeNumber('--port', flags.port, 1, 65_536 - 3 * MAX_MEMBERS);
  const before = readSavedCluster(folder);

  if (before === null) {
    if (backup !== null && readdirSync(folder).length > 0) {
      throw new UsageError(`--restore: ${shownPath(folder)} is not empty; name another folder.`);
    }
    const count = size ?? DEFAULT_MEMBERS;
    const ports =
      port === null ? undefined : Array.from({ length: 3 * count }, (_, at) => port + at);
    const cluster = backup === null ? 'local' : restoredClusterId(backup, randomUUID());
    return { cluster, size: count, ports };
  }

  const shown = shownPath(folder);
  if (backup !== null) {
    throw new UsageError(
      `--restore: ${shown} holds cluster ${before.cluster}, and an existing cluster cannot be rolled back; name an empty folder.`,
    );
  }
  const count = before.ports.length / 3;
  if (size !== null && size !== count) {
    throw new UsageError(`--members ${size}: the cluster in ${shown} has ${count} members.`);
  }
  if (port !== null && port !== before.ports[0]) {
    throw new UsageError(
      `--port ${port}: the cluster in ${shown} uses ports from ${before.ports[0]} on; leave out --port.`,
    );
  }
  return { cluster: before.cluster, size: count, ports: before.ports };
}

async function restoreAll(backup: BackupFile, cluster: LocalCluster, name: string): Promise<void> {
  const members = cluster.members.map(({ position, name: memberName, peer, client }) => ({
    id: position,
    name: memberName,
    peerAddress: peer,
    clientAddress: client,
  }));
  for (const { data, position } of cluster.members) {
    await restoreMember(backup, data, name, position, members);
  }
  note([describeJump(), ...describePausedIn(backup)].join('\n'));
}

function clusterFile(cluster: LocalCluster, name: string) {
  const members = cluster.members.map((member) => cluster.describe(member));
  return { version: 1, cluster: name, pid: process.pid, members } as const;
}

function dataFolder(data: string | undefined): string {
  if (data === undefined) return mkdtempSync(path.join(tmpdir(), 'seedraft-'));
  try {
    mkdirSync(data, { recursive: true });
  } catch (error) {
    throw new UsageError(`--data ${data} ${writeProblem(error)}; name another folder.`);
  }
  return path.resolve(data);
}

function startupBanner(
  cluster: LocalCluster,
  kept: string | null,
  directory: string,
  machine: LoadedMachine | null,
): string {
  const apisOf = (member: LocalMember) =>
    Object.entries(cluster.describe(member).apis ?? {})
      .map(([name, at]) => `  ${name} ${at}`)
      .join('');

  const rows = cluster.members.map(
    (member) =>
      `  ${colourOf(member)(member.name.padEnd(3))} clients ${member.client}  members ${member.peer}  page http://${member.http}/${apisOf(member)}  pid ${cluster.describe(member).pid}`,
  );
  const data =
    kept === null
      ? 'The data is removed at the end (--data keeps it).'
      : `The data is kept in ${shownPath(kept)}.`;
  return [
    '',
    bold(`A cluster of ${cluster.members.length} runs. Ctrl-C stops it. ${data}`),
    ...rows,
    `In another terminal, in ${directory === process.cwd() ? 'this directory' : directory}:`,
    `  ${machine === null ? commandLine('kv', 'put', 'greeting', 'hello') : commandLine('call')}`,
    `  ${commandLine('status')}`,
    ...(machine === null && existsSync(CONFIG_FILE)
      ? [`It runs the key-value store. For your machine, add --machine ${CONFIG_FILE}`]
      : []),
    '',
  ].join('\n');
}

/** Returns the exit code for a member that failed to start. */
function startFailureCode(exit: Exit | null): number {
  return exit?.code === EXIT.usage ? EXIT.usage : EXIT.internal;
}

/** Describes a member's exit, its effect on the cluster, and how to restart the member. */
function describeExit(cluster: LocalCluster, member: LocalMember, { code, signal }: Exit): string {
  const how = signal === null ? `ended with exit code ${code}` : `was ended by ${signal}`;
  const all = cluster.members.length;
  const left = cluster.running;
  const rest =
    left === 0
      ? 'no member is left'
      : quorumSize(all) <= left
        ? `${left} of ${all} are left, which is still a majority`
        : `${left} of ${all} ${left === 1 ? 'is' : 'are'} left, which is no majority: nothing can be read or written until another member is back`;
  const line = commandLine('serve', ...cluster.describe(member).start!);
  return `${how}; ${rest}. Start it again with the data it had, from another terminal:\n  ${line}`;
}

/**
 * Checks all ports before anything is started or written, so that all problems are reported at
 * once.
 */
async function assertPortsFree(
  cluster: LocalCluster,
  folder: string,
  flags: UpFlags,
): Promise<void> {
  const wanted = cluster.members.flatMap(({ name, peer, client, http, apis }) => [
    { what: `members at ${name}`, at: peer },
    { what: `clients at ${name}`, at: client },
    { what: `metrics at ${name}`, at: http },
    ...Object.entries(apis).map(([protocol, at]) => ({ what: `${protocol} at ${name}`, at })),
  ]);

  const apiAddresses = new Set(cluster.members.flatMap(({ apis }) => Object.values(apis)));
  const problems: string[] = [];
  let areAllApiPorts = true;
  const seen = new Map<string, string>();
  for (const { what, at } of wanted) {
    const { host, port } = parseAddress(at)!;
    const other = seen.get(at);
    const problem =
      other === undefined ? await probePort(host, port) : `is also needed for ${other}`;
    seen.set(at, what);
    if (problem === null) continue;
    problems.push(`  ${at} (${what}) ${problem}`);
    areAllApiPorts &&= apiAddresses.has(at);
  }

  if (problems.length === 0) return;
  const isKept = readSavedCluster(folder) !== null;
  const help = areAllApiPorts
    ? 'Give --api other ports, or stop the processes that use these.'
    : isKept
      ? `Stop the processes that use them: the cluster in ${shownPath(folder)} needs these ports.`
      : `Stop the processes that use them, or ${flags.port === undefined ? 'try again' : 'give another --port, or leave out --port to get free ports'}.`;
  throw new UsageError(
    `no member was started, because some ports are not free:\n${problems.join('\n')}\n${help}`,
  );
}

/**
 * The first Ctrl-C requests a graceful stop. The handlers are then removed, so a second one ends
 * the process.
 */
function untilInterrupted(): Promise<void> {
  return new Promise((resolve) => {
    const stop = (): void => {
      for (const name of STOP_SIGNALS) process.off(name, stop);
      resolve();
    };
    for (const name of STOP_SIGNALS) process.on(name, stop);
  });
}

function apiSetting(written: string): ApiSetting {
  const request = parseApi(written);
  if (request !== null) return request;
  const known = API_NAMES.join(', ');
  throw new UsageError(`--api ${written}: write protocol=port; the protocols are ${known}.`);
}

const colourOf = (member: LocalMember) => COLOURS[(member.position - 1) % COLOURS.length]!;
