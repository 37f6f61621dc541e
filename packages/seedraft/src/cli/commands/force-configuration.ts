/**
 * `seedraft debug force-configuration`: lets one survivor continue alone after a majority was lost.
 * Shows what may be lost, and asks for confirmation.
 */

import { createInterface } from 'node:readline/promises';
import { machineOfDirectory } from '../../../../node/src/index.ts';
import { isUsersMachine } from '../../../../replica/src/index.ts';
import { forcedClusterId } from '../../../../server/src/index.ts';
import { describeRanges } from '../../../../store/src/index.ts';
import {
  type Forceable,
  type Forced,
  forceConfiguration,
} from '../../../../store/src/level/index.ts';
import { commandLine, EXIT, shownPath, UsageError } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { note, out } from '../output.ts';
import { describeMembers } from '../shared/describe-members.ts';
import { addJumpOption, describeJump, type JumpFlag, parseJump } from '../shared/jump-flag.ts';
import { machineWords } from '../shared/machine-flag.ts';
import { assertValidAddresses, type MemberAddresses } from '../shared/member-addresses.ts';

interface ForceFlags extends MemberAddresses, JumpFlag {
  readonly also?: readonly string[];
  readonly yes?: boolean;
  readonly cluster?: string;
  readonly json?: boolean;
}

export function addForceConfiguration(debug: CliCommand): void {
  debug
    .command('force-configuration')
    .summary('force a new cluster from one survivor after a majority is lost')
    .description(
      'A last resort when a majority of the voters is permanently lost or damaged. Run it on ONE ' +
        'stopped survivor, which becomes the only voter of a new cluster; others then join with ' +
        'empty directories. Acknowledged writes may be lost, so restore a majority instead if you ' +
        'can (moving a disk to another host is enough). Use `debug persisted` to pick the ' +
        'survivor whose last entry has the highest term, then the highest index, and copy its ' +
        'directory first.',
    )
    .argument('<dir>', 'the data directory of the stopped survivor')
    .option(
      '--also <dir...>',
      'directories of other stopped members, or copies, from which to repair damage in <dir>',
    )
    .option('--yes', 'do not ask for confirmation')
    .option('--cluster <text>', 'the new name (default: the old one and a random suffix)')
    .option('--peer <host:port>', 'new address for other members')
    .option('--client <host:port>', 'new address for clients')
    .use(addJumpOption)
    .option('--json', 'print one JSON object on stdout')
    .examples(
      ['debug persisted data-n1', 'how far its log goes'],
      ['debug force-configuration data-n1', 'shows what may be lost, and asks'],
      ['debug force-configuration data-n1 --yes', 'in a script'],
      [
        'debug force-configuration data-n1 --also copy-of-n2 copy-of-n3',
        'all are damaged, in different places',
      ],
    )
    .runs((directory: string, flags: ForceFlags) => force(directory, flags));
}

async function force(directory: string, flags: ForceFlags): Promise<number> {
  assertValidAddresses(flags);
  const jump = parseJump(flags);

  let seen: Forceable | null = null;
  const decide = async (what: Forceable): Promise<string | null> => {
    seen = what;
    note(lossWarning(directory, what));
    if (!(flags.yes === true || (await confirm(what)))) return null;
    return flags.cluster ?? forcedClusterId(what.identity.clusterId);
  };
  const forced = await forceConfiguration(directory, decide, undefined, flags.also, jump);
  if (forced.outcome === 'refused') throw new UsageError(`${forced.code}: ${forced.sentence}.`);
  if (forced.outcome === 'left') {
    throw new UsageError('nothing was changed. Give --yes, or type the name of the cluster.');
  }

  printResult(directory, forced, seen!, flags);
  return EXIT.pass;
}

function printResult(
  directory: string,
  { identity: { clusterId, id, name }, kept }: Extract<Forced, { outcome: 'forced' }>,
  { identity, forcing, state }: Forceable,
  flags: ForceFlags,
): void {
  // A member without others records its own address at the next start.
  const was = forcing.configuration.members[0]!;
  const { peer: peerAddress = was.peerAddress, client: clientAddress = was.clientAddress } = flags;
  // An address is empty if the record that held it is damaged.
  const at = (address: string): string => address || 'HOST:PORT';
  const listen = ['--peer-listen', at(peerAddress), '--client-listen', at(clientAddress)];
  const owner = machineOfDirectory(directory);
  const kind = machineWords(null, owner !== null && isUsersMachine(owner));
  if (state === 'disk') kind.push('--state', 'disk');
  const jump = parseJump(flags);
  const start = commandLine('serve', '--data', shownPath(directory), ...kind, ...listen);
  const join = commandLine('serve', '--join', at(clientAddress), '--data', 'NEW_DIR', ...kind);

  if (flags.json) {
    const { lastIndex, committed, lostUntil, missing, hardState } = forcing;
    const log = { lastIndex, committed, lostUntil, missing };
    const old = { oldClusterId: identity.clusterId, ...log, kept };
    out(JSON.stringify({ clusterId, id, name, ...old, term: hardState.term, jump, start, join }));
    return;
  }

  out(
    [
      `Member ${id} is the only voter of cluster ${clusterId} now. Start it, with your settings for security, backups and the archive`,
      '(remove any that name the cluster or its initial members; the directory records both):',
      `  ${start}`,
      'Then let others join it, each with an empty directory and addresses of its own:',
      `  ${join} --peer-listen HOST:PORT --client-listen HOST:PORT`,
      describeJump(jump),
      ...kept.map(
        (folder) => `The damaged files are still in ${folder}: remove them when all is well.`,
      ),
    ].join('\n'),
  );
}

function lossWarning(directory: string, { identity, forcing, sentence }: Forceable): string {
  const { previously, committed, lastIndex, missing } = forcing;
  const gap =
    missing.length > 0
      ? [`- LOST: ${describeRanges(missing)}, damaged in every directory named (${sentence}).`]
      : [];
  return [
    `${shownPath(directory)}: member ${identity.id} (${identity.name}) of cluster ${identity.clusterId}; members: ${describeMembers(previously)}.`,
    'If this member continues as the only voter:',
    `- kept: entries up to ${committed}, committed for certain${committed === 0 ? ' (none is known to be)' : ''}.`,
    lastIndex > committed
      ? `- kept: entries ${committed + 1}..${lastIndex}. Some may never have been committed: unacknowledged writes can take effect now.`
      : '- its log holds no later entries.',
    ...gap,
    '- lost: whatever only the other members had, acknowledged or not; the amount cannot be determined here.',
    '- excluded permanently: every other member of the old cluster, with its data. Never restart them where clients can reach them:',
    '  a majority of the old members would continue as a second cluster.',
  ].join('\n');
}

/** Asks the user to type the cluster's name. Without a terminal it returns false. */
async function confirm({ identity }: Forceable): Promise<boolean> {
  if (!process.stdin.isTTY) return false;
  using terminal = createInterface({ input: process.stdin, output: process.stderr });
  const typed = await terminal.question(`Type the name of the cluster (${identity.clusterId}): `);
  return typed.trim() === identity.clusterId;
}
