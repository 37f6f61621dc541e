/**
 * `seedraft restore`: creates the data directory of an initial member of a new cluster from a
 * backup. Needs no running member.
 */

import path from 'node:path';
import { type FirstMember, parseAddress } from '../../../../node/src/index.ts';
import { isUsersMachine } from '../../../../replica/src/index.ts';
import type { LoadedMachine } from '../../../../server/src/index.ts';
import {
  backupFor,
  needsDisk,
  ownerOfBackup,
  parseFirstMember,
  pausedIn,
  restoredClusterId,
  restoreMember,
  withPaused,
} from '../../../../server/src/index.ts';
import { refuseOccupied } from '../../../../store/src/level/index.ts';
import { commandLine, EXIT, shownPath, UsageError } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { out } from '../output.ts';
import { addJumpOption, describeJump, type JumpFlag, parseJump } from '../shared/jump-flag.ts';
import { type HeldBackup, holdBackup } from '../shared/local-backup.ts';
import {
  addPreviousMachineOption,
  givenMachine,
  type MachineFlag,
  machineWords,
  type PreviousMachineFlag,
} from '../shared/machine-flag.ts';
import { metricsPortOf } from '../shared/metrics-port.ts';
import {
  type ArchiveFlags,
  addIgnoreDigestsOption,
  addMomentOptions,
} from '../shared/open-archive.ts';
import { addEndpointOption, addLatestOption } from '../shared/s3-flags.ts';
import { addPauseOption, describePausedIn, type PauseFlag } from '../shared/switches.ts';

interface RestoreFlags extends ArchiveFlags, JumpFlag, MachineFlag, PauseFlag, PreviousMachineFlag {
  readonly data: string;
  readonly members: readonly string[];
  readonly id?: string;
  readonly cluster?: string;
  readonly json?: boolean;
}

export function addRestore(program: CliCommand): void {
  program
    .command('restore')
    .description(
      'Creates the data directory of one member of a new cluster. Run it for each initial member ' +
        'with the same backup and --members, then start them with `serve --data DIR`. The cluster ' +
        'gets a new name, so old members cannot reach it. A running cluster cannot be rolled back.',
    )
    .argument(
      '<file>',
      'a backup file or s3://BUCKET/KEY (downloaded to TMPDIR); it is verified first',
    )
    .use(addEndpointOption)
    .use(addLatestOption)
    .use(addMomentOptions)
    .use(addIgnoreDigestsOption)
    .option('--data <dir>', 'the directory to create; must be empty', 'seedraft-data')
    .requiredOption(
      '--members <id=peer/client>',
      'the initial members, comma-separated, as for serve --bootstrap',
      (text: string, before: readonly string[] = []) => [...before, ...text.split(',')],
    )
    .option('--id <n>', 'which of --members this directory is for (optional if there is one)')
    .option(
      '--cluster <text>',
      'the name of the new cluster (default: derived from the file and --members)',
    )
    .option(
      '--machine <file>',
      'your state machine, as for serve; it must be able to open the backup',
    )
    .use(addPreviousMachineOption)
    .use(addJumpOption)
    .use(addPauseOption)
    .option('--json', 'print one JSON object on stdout')
    .examples(
      [
        'restore monday.backup --data /srv/d1 --members 1=127.0.0.1:7400/127.0.0.1:7401',
        'a cluster of one; others join it',
      ],
      [
        'restore monday.backup --data /srv/d1 --id 1 --members 1=a:7400/a:7401,2=b:7400/b:7401,3=c:7400/c:7401',
        'on host a; with --id 2 on host b, 3 on c',
      ],
      [
        'restore s3://backups/seedraft/ --latest --data /srv/d1 --members 1=127.0.0.1:7400/127.0.0.1:7401',
        'the newest backup, and its archive if there is one',
      ],
      [
        'restore s3://backups/seedraft/ --to 14:02 --data /srv/d1 --members 1=127.0.0.1:7400/127.0.0.1:7401',
        'the state at that time, from the archive of the log',
      ],
      ['cluster up --data new --restore monday.backup', 'a local cluster in one command'],
    )
    .runs((file: string, flags: RestoreFlags) => restore(file, flags));
}

async function restore(file: string, flags: RestoreFlags): Promise<number> {
  const members = firstMembers(flags.members);
  const member = ownMember(members, flags.id);
  const jump = parseJump(flags);
  const machine = await givenMachine(flags);
  const occupied = refuseOccupied(flags.data);
  if (occupied) throw new UsageError(`${occupied.code}: ${occupied.sentence}.`);
  const held = await holdBackup(file, { ...flags, isForRestore: true });
  try {
    const { previousMachine } = flags;
    // Without a machine, the directory records that of the backup, and `serve` compares them.
    const isNamed = machine !== null || previousMachine !== undefined;
    const backup = isNamed ? backupFor(held.backup, machine, previousMachine) : held.backup;
    const paused = withPaused(backup, machine, flags.pause);
    return await restoreFrom({ ...held, backup: paused }, machine, members, member, jump, flags);
  } finally {
    held.release();
  }
}

async function restoreFrom(
  { backup, history }: HeldBackup,
  machine: LoadedMachine | null,
  members: readonly FirstMember[],
  member: FirstMember,
  jump: number,
  flags: RestoreFlags,
): Promise<number> {
  // Hosts whose states differ must get different names, so that they cannot connect.
  const source = history && `${history} ${backup.about.stateDigest} ${pausedIn(backup)}`;
  const clusterId = flags.cluster ?? restoredClusterId(backup, JSON.stringify(members), source);
  if (flags.cluster !== undefined && members.length > 1 && /\D/.test(flags.to ?? ''))
    throw new UsageError(
      `--cluster cannot be combined with a time in --to: the time could select a different entry on each host. Instead, give --to ${backup.about.index} on every host.`,
    );
  if (clusterId === backup.about.clusterId || clusterId === '') {
    throw new UsageError(
      `--cluster ${JSON.stringify(clusterId)}: give a name other than the old cluster's, so that old and new members cannot connect.`,
    );
  }

  await restoreMember(backup, flags.data, clusterId, member.id, members, jump, source);
  const { index, term, stateDigest } = backup.about;
  const isLarge = needsDisk(backup, machine);
  const start = startLine(flags.data, member, members, [
    ...machineWords(machine, isUsersMachine(ownerOfBackup(backup))),
    ...(isLarge ? ['--state', 'disk'] : []),
  ]);

  if (flags.json) {
    const identity = { clusterId, id: member.id, name: member.name };
    const moment = history && { history, time: new Date(backup.about.takenAt).toISOString() };
    out(
      JSON.stringify({
        data: flags.data,
        ...identity,
        ...moment,
        index,
        term,
        stateDigest,
        jump,
        paused: pausedIn(backup),
        start,
      }),
    );
    return EXIT.pass;
  }

  const same = history ? `--to ${index} --history ${history}, the same prefix` : 'the same file';
  const others = members.filter(({ id }) => id !== member.id).map(({ id }) => id);
  out(
    [
      `${shownPath(flags.data)} is member ${member.id} of the new cluster ${clusterId}, as of entry ${index} (term ${term}), state ${stateDigest}.`,
      describeJump(jump),
      ...describePausedIn(backup),
      ...(isLarge ? ["The state is too large for this host's memory: it needs --state disk."] : []),
      ...(others.length > 0
        ? [
            `Make the directories of members ${others.join(', ')} with ${same}${flags.pause ? ', --pause' : ''} and --members.`,
          ]
        : []),
      ...(metricsFlags(member, members).length > 0
        ? [
            'Members on one host need different ports for metrics, so the command below sets --http-listen.',
          ]
        : []),
      'Start this member, and add your settings for security, backups and the archive:',
      `  ${start}`,
    ].join('\n'),
  );
  return EXIT.pass;
}

function firstMembers(written: readonly string[]): readonly FirstMember[] {
  const members = written.map((text) => {
    const read = parseFirstMember(text.trim());
    if (read !== null) return { ...read, name: `n${read.id}` };
    throw new UsageError(
      `--members ${text}: write id=peer-address/client-address, such as 1=10.0.0.1:7400/10.0.0.1:7401.`,
    );
  });
  members.sort((a, b) => a.id - b.id);
  if (new Set(members.map(({ id }) => id)).size < members.length) {
    throw new UsageError('--members: an id appears twice.');
  }
  return members;
}

function ownMember(members: readonly FirstMember[], id: string | undefined): FirstMember {
  const own =
    id === undefined && members.length === 1
      ? members[0]
      : members.find((member) => `${member.id}` === id);
  if (own !== undefined) return own;
  const ids = members.map((member) => member.id).join(', ');
  throw new UsageError(`--id: say for which of --members this directory is (${ids}).`);
}

function startLine(
  data: string,
  own: FirstMember,
  members: readonly FirstMember[],
  state: readonly string[],
): string {
  const listen = ['--peer-listen', own.peerAddress, '--client-listen', own.clientAddress];
  return commandLine(
    'serve',
    '--data',
    path.resolve(data),
    ...state,
    ...listen,
    ...metricsFlags(own, members),
  );
}

/**
 * Members on the same host would all use the default port for /metrics and /status, so each gets
 * one above its other ports.
 */
function metricsFlags(own: FirstMember, members: readonly FirstMember[]): string[] {
  const { host } = parseAddress(own.peerAddress)!;
  const sameHost = members.filter(({ peerAddress }) => parseAddress(peerAddress)!.host === host);
  if (sameHost.length === 1) return [];
  const taken = sameHost.flatMap(({ peerAddress, clientAddress }) => [peerAddress, clientAddress]);
  return metricsPortOf(taken, sameHost.indexOf(own));
}
