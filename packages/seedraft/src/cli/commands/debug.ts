/**
 * `seedraft debug`: inspects a data directory or a member. Only force-configuration changes
 * anything.
 */

import { machineOfDirectory } from '../../../../node/src/index.ts';
import { describeMachine } from '../../../../replica/src/index.ts';
import { latestConfiguration, readMachineMark } from '../../../../store/src/level/index.ts';
import { EXIT, withLocalCommands } from '../../../../support/src/index.ts';
import { facts } from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { out } from '../output.ts';
import { describeMembers } from '../shared/describe-members.ts';
import { type OpenedDirectory, openDirectory } from '../shared/open-directory.ts';
import { addDebugEntries } from './debug-entries.ts';
import { addDebugNode } from './debug-node.ts';
import { addForceConfiguration } from './force-configuration.ts';

export function addDebug(program: CliCommand): void {
  const debug = program.command('debug');
  debug
    .command('persisted')
    .summary('what a data directory holds')
    .description(
      "Shows the member's identity, recovery verdict, hard state, log range and configuration. " +
        'It reads a copy, so the member may be running.',
    )
    .argument('<dir>')
    .option('--json', 'print one JSON object on stdout')
    .examples(['debug persisted seedraft-data', 'check a directory before discarding it'])
    .runs((directory: string, flags: { json?: boolean }) =>
      persisted(directory, flags.json === true),
    );
  addDebugEntries(debug);
  addDebugNode(debug);
  addForceConfiguration(debug);
}

function persisted(directory: string, json: boolean): number {
  const inspection = openDirectory(directory);
  const machine = readMachineMark(directory);
  const identity = machineOfDirectory(directory);
  const isKnown = identity !== null && identity.kind !== 'unknown';
  const owner: Facts = isKnown ? [['belongs to', describeMachine(identity)]] : [];
  out(
    json
      ? JSON.stringify({ ...directoryJson(inspection), machine })
      : facts([...identityFacts(inspection), ...owner, ...logFacts(inspection)]),
  );
  return EXIT.pass;
}

function directoryJson({
  place,
  bytesOnDisk,
  identity,
  verdict,
  sentence,
  member,
}: OpenedDirectory) {
  const core = member?.core ?? null;
  const { hardState = null, snapshot = null, repairUntil = 0 } = core ?? {};
  const log = core && logOf(core);
  const configuration = member && latestConfiguration(member);
  const start = { place, bytesOnDisk, identity, verdict, sentence };
  return { ...start, hardState, log, snapshot, repairUntil, configuration };
}

type Core = NonNullable<OpenedDirectory['member']>['core'];
type Facts = Parameters<typeof facts>[0];

function identityFacts({
  place,
  bytesOnDisk,
  identity,
  verdict,
  sentence,
}: OpenedDirectory): Facts {
  return [
    ['directory', `${place}, ${bytesOnDisk} bytes`],
    [
      'member',
      identity === null
        ? 'IDENTITY cannot be read'
        : `${identity.id} (${identity.name}) of cluster ${identity.clusterId}, incarnation ${identity.incarnation}`,
    ],
    ['a start finds', sentence === '' ? verdict : `${verdict}: ${withLocalCommands(sentence)}`],
  ];
}

/** Describes the readable part of the log. */
function logFacts({ member }: OpenedDirectory): Facts {
  if (member === null) return [];
  const { core } = member;
  const { hardState, snapshot, repairUntil } = core;
  const { first, last, lastTerm, entries } = logOf(core);
  const log =
    entries === 0
      ? 'no entries'
      : `${first}..${last}, ${entries} entries, the last of term ${lastTerm}`;
  const where = snapshot?.size === 0 ? 'in the state on disk' : `${snapshot?.size} bytes`;
  const snapshotText =
    snapshot === null
      ? 'none'
      : `${snapshot.lastIncludedIndex}@${snapshot.lastIncludedTerm}, ${where}`;
  const repair = `the member neither votes nor acknowledges entries until it has recovered its log up to entry ${repairUntil}`;

  return [
    ['hard state', `term ${hardState.term}, vote for ${hardState.votedFor || 'nobody'}`],
    ['log', log],
    ['snapshot', snapshotText],
    ['members', describeMembers(latestConfiguration(member))],
    ...(repairUntil > 0 ? [['repair', repair] as const] : []),
  ];
}

function logOf({ entries, snapshot }: Core) {
  const newest = entries.at(-1);
  return {
    first: entries[0]?.index ?? null,
    last: newest?.index ?? snapshot?.lastIncludedIndex ?? null,
    lastTerm: newest?.term ?? snapshot?.lastIncludedTerm ?? null,
    entries: entries.length,
  };
}
