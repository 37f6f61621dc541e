/**
 * `seedraft debug force-configuration`: lets one survivor continue alone after a majority was lost.
 * Shows what may be lost, and asks for confirmation.
 */
import { createInterface } from 'node:readline/promises';
import { describeRanges } from 'seedraft/store';
import { type Forceable, type Forced, forceConfiguration } from 'seedraft/store/level';
import { forcedClusterId } from '../../server/restore.ts';
import { EXIT, UsageError } from '../../support/exit-codes.ts';
import { commandLine, shownPath } from '../../support/shell.ts';
import type { CliCommand } from '../command.ts';
import { note, out } from '../output.ts';
import { describeMembers } from '../shared/describe-members.ts';
import { addJumpOption, describeJump, type JumpFlag, parseJump } from '../shared/jump-flag.ts';
import { type MemberAddresses, refuseFlawedAddresses } from '../shared/member-addresses.ts';

interface ForceFlags extends MemberAddresses, JumpFlag {
  readonly also?: readonly string[];
  readonly yes?: boolean;
  readonly cluster?: string;
  readonly json?: boolean;
}

export function addForceConfiguration(debug: CliCommand): void {
  debug
    .command('force-configuration')
    .summary('a majority is gone or damaged for good: let the member of this directory go on alone')
    .description(
      'Use this on ONE stopped survivor when most voters and their disks are lost for good, or ' +
        'are damaged and wait for one another. The survivor keeps everything intact, names what ' +
        'is lost, and becomes the only voter of a cluster with a new name. Other members join it ' +
        'with empty directories. Writes that only the lost majority had are lost, though they may ' +
        'have been acknowledged. If a majority can still be brought back (a disk in another ' +
        'machine is enough), do that instead. Compare the survivors with `debug persisted`: the ' +
        'one with the highest term of the last entry, then the highest index, has lost least. ' +
        'Copy its directory first.',
    )
    .argument('<dir>', 'the data directory of the survivor; it must not run')
    .option(
      '--also <dir...>',
      'directories of other members of the cluster, stopped, or copies of them: what is damaged in <dir> is taken from there',
    )
    .option('--yes', 'do it; without this, at a terminal, the name of the cluster is asked for')
    .option('--cluster <text>', 'the new name (default: the old one and a random suffix)')
    .option('--peer <host:port>', 'where members will reach it, if that changes')
    .option('--client <host:port>', 'where clients will')
    .use(addJumpOption)
    .option('--json', 'print one JSON object on stdout')
    .examples(
      ['debug persisted data-n1', 'how far its log goes'],
      ['debug force-configuration data-n1', 'says what may be lost, and asks'],
      ['debug force-configuration data-n1 --yes', 'in a script'],
      [
        'debug force-configuration data-n1 --also copy-of-n2 copy-of-n3',
        'all are damaged, in different places',
      ],
    )
    .runs((directory: string, flags: ForceFlags) => force(directory, flags));
}

async function force(directory: string, flags: ForceFlags): Promise<number> {
  refuseFlawedAddresses(flags);
  const jump = parseJump(flags);
  let seen: Forceable | null = null;
  const decide = async (what: Forceable): Promise<string | null> => {
    seen = what;
    note(warning(directory, what));
    if (!(flags.yes === true || (await isTyped(what)))) return null;
    return flags.cluster ?? forcedClusterId(what.identity.clusterId);
  };
  const forced = await forceConfiguration(directory, decide, undefined, flags.also, jump);
  if (forced.outcome === 'refused') throw new UsageError(`${forced.code}: ${forced.sentence}.`);
  if (forced.outcome === 'left') {
    throw new UsageError('nothing was changed. Give --yes, or type the name of the cluster.');
  }
  report(directory, forced, seen!, flags);
  return EXIT.pass;
}

function report(
  directory: string,
  { identity: { clusterId, id, name }, kept }: Extract<Forced, { outcome: 'forced' }>,
  { identity, forcing, state }: Forceable,
  flags: ForceFlags,
): void {
  // A member without others records its own address at the next start.
  const was = forcing.configuration.members[0]!;
  const { peer: peerAddress = was.peerAddress, client: clientAddress = was.clientAddress } = flags;
  // '': the record with the address is damaged.
  const at = (address: string): string => address || 'HOST:PORT';
  const listen = ['--peer-listen', at(peerAddress), '--client-listen', at(clientAddress)];
  const kind = state === 'disk' ? ['--state', 'disk'] : [];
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
      `Member ${id} is the only voter of cluster ${clusterId} now. Start it, with your settings for security`,
      `(where they name the cluster or first members, take that out: its directory knows):`,
      `  ${start}`,
      'Then let others join it, each with an empty directory and addresses of its own:',
      `  ${join} --peer-listen HOST:PORT --client-listen HOST:PORT`,
      describeJump(jump),
      ...kept.map(
        (place) => `The damaged files are still in ${place}: remove them when all is well.`,
      ),
    ].join('\n'),
  );
}

function warning(directory: string, { identity, forcing, sentence }: Forceable): string {
  const { previously, committed, lastIndex, missing } = forcing;
  const gap =
    missing.length > 0
      ? [`- LOST: ${describeRanges(missing)}, damaged in every directory named (${sentence}).`]
      : [];
  return [
    `${shownPath(directory)}: member ${identity.id} (${identity.name}) of cluster ${identity.clusterId}; members: ${describeMembers(previously)}.`,
    'If it goes on alone:',
    `- kept: entries up to ${committed}, committed for certain${committed === 0 ? ' (none is known to be)' : ''}.`,
    lastIndex > committed
      ? `- kept: entries ${committed + 1}..${lastIndex}. Some may never have been committed: writes whose clients heard no answer can take effect now.`
      : '- its log holds nothing beyond that.',
    ...gap,
    '- lost: whatever only the others had, acknowledged or not; it cannot be seen from here how much that is.',
    '- shut out for good: every other member of the old cluster, with all it holds. Never start one of them again for its clients to find:',
    '  a majority of the old members would go on as the old cluster, beside this one.',
  ].join('\n');
}

/** Works only at a terminal; scripts must use --yes. */
async function isTyped({ identity }: Forceable): Promise<boolean> {
  if (!process.stdin.isTTY) return false;
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  try {
    const typed = await terminal.question(`Type the name of the cluster (${identity.clusterId}): `);
    return typed.trim() === identity.clusterId;
  } finally {
    terminal.close();
  }
}
