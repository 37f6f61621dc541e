/** Commands for operators: `member`, `leader`, `snapshot`, `level`. */

import type { Client } from '../../../../client/src/index.ts';
import { commandLine, UsageError } from '../../../../support/src/index.ts';
import { table } from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { addConnectOptions, type ConnectFlags, withClient } from '../shared/connect.ts';
import { assertValidAddresses, type MemberAddresses } from '../shared/member-addresses.ts';
import { metricsPortOf } from '../shared/metrics-port.ts';
import { addTickets, idOf } from './member-tickets.ts';

interface ForceFlags extends ConnectFlags {
  readonly force?: boolean;
}

const FORCE = 'make the change even if no majority of the voters could store entries afterwards';

export function addMember(program: CliCommand): void {
  const member = program.command('member');
  const command = (line: string, summary: string): CliCommand =>
    member.command(line).summary(summary).description(summary).use(addConnectOptions);
  command('list', 'print the members').runs((flags: ConnectFlags) => withClient(flags, list));
  command('add', 'add a learner and print how to start it')
    .description(
      'Adds a new member as a learner and prints the command that starts it. ' +
        '`serve --join` does both in one step.',
    )
    .requiredOption('--peer <host:port>', 'address for other members')
    .requiredOption('--client <host:port>', 'address for clients')
    .option('--name <text>', 'name of the member')
    .runs((flags: ConnectFlags & { peer: string; client: string; name?: string }) =>
      withClient(flags, add(flags)),
    );
  command('promote', 'make a learner a voter, once it has caught up')
    .argument('<id>')
    .runs((id: string, flags: ConnectFlags) =>
      withClient(
        flags,
        changeAction(`member ${id} is a voter`, (client) => client.members.promote(idOf(id))),
      ),
    );
  command('remove', 'remove a member permanently')
    .argument('<id>')
    .option('--force', FORCE)
    .runs((id: string, { force = false, ...flags }: ForceFlags) =>
      withClient(
        flags,
        changeAction(`member ${id} is removed`, (client) =>
          client.members.remove(idOf(id), { force }),
        ),
      ),
    );
  command('update', "change a member's addresses or name")
    .description(
      'Changes the recorded addresses or name of a member. A member that restarts at a new ' +
        'address announces it itself; use this if it cannot.',
    )
    .argument('<id>')
    .option('--peer <host:port>', 'address for other members')
    .option('--client <host:port>', 'address for clients')
    .option('--name <text>', 'name of the member')
    .runs((id: string, flags: ConnectFlags & UpdateFlags) =>
      withClient(flags, changeAction(`member ${id} is changed`, update(idOf(id), flags))),
    );
  command('replace', 'replace a voter by a learner that has caught up, in one change')
    .argument('<old>')
    .argument('<learner>')
    .examples(['member replace 2 5', 'member 5 votes instead of member 2, which is removed'])
    .option('--force', FORCE)
    .runs((old: string, learner: string, { force = false, ...flags }: ForceFlags) =>
      withClient(
        flags,
        changeAction(`member ${learner} has replaced member ${old}`, (client) =>
          client.members.replace(idOf(old), idOf(learner), { force }),
        ),
      ),
    );
  addTickets(command);
}

async function list(client: Client) {
  const { members, outgoing } = await client.members.configuration();
  const rows = members.map((one) => [
    `${one.id}`,
    one.name,
    one.role,
    one.peerAddress,
    one.clientAddress,
    one.incarnation,
  ]);
  const note = outgoing === null ? '' : `\n(joint with the previous voters ${outgoing.join(', ')})`;
  return {
    text:
      table(['id', 'name', 'role', 'peer address', 'client address', 'incarnation'], rows) + note,
    json: { members, outgoing },
  };
}

function add(flags: { readonly peer: string; readonly client: string; readonly name?: string }) {
  return async (client: Client) => {
    assertValidAddresses(flags);
    const { peer: peerAddress, client: clientAddress } = flags;
    const named = flags.name === undefined ? {} : { name: flags.name };
    const id = await client.members.add({ ...named, peerAddress, clientAddress });

    const { name = `n${id}` } = flags;
    const { leaderAddress } = await client.status();
    const line = commandLine(
      'serve',
      '--join',
      leaderAddress,
      '--id',
      `${id}`,
      '--name',
      name,
      '--peer-listen',
      peerAddress,
      '--client-listen',
      clientAddress,
      ...metricsPortOf([peerAddress, clientAddress]),
      '--data',
      `data-${name}`,
    );
    return {
      text: `member ${id} is recorded. Start it with:\n  ${line}`,
      json: { id, start: line },
    };
  };
}

interface UpdateFlags extends MemberAddresses {
  readonly name?: string;
}

function update(id: number, flags: UpdateFlags) {
  const { peer, client: clients, name } = flags;
  assertValidAddresses(flags);
  if ((peer ?? clients ?? name) === undefined) {
    throw new UsageError('Nothing to change: give --peer, --client or --name.');
  }
  return async (client: Client): Promise<void> => {
    const { members } = await client.members.configuration();
    const known = members.find((member) => member.id === id);
    if (known === undefined) {
      throw new UsageError(
        `There is no member ${id}: \`${commandLine('member', 'list')}\` shows all members.`,
      );
    }
    await client.members.update({
      ...known,
      ...(peer !== undefined && { peerAddress: peer }),
      ...(clients !== undefined && { clientAddress: clients }),
      ...(name !== undefined && { name }),
    });
  };
}

function changeAction(text: string, action: (client: Client) => Promise<void>) {
  return async (client: Client) => {
    await action(client);
    return { text, json: await client.members.configuration() };
  };
}

// --- leader, snapshot, level

export function addLeader(program: CliCommand): void {
  const leader = program.command('leader');
  leader
    .command('transfer')
    .summary('transfer leadership to another member')
    .description(
      'Transfers leadership to the given member, or to the one with the longest log, without ' +
        'waiting for an election timeout.',
    )
    .use(addConnectOptions)
    .argument('[id]')
    .runs((id: string | undefined, flags: ConnectFlags) =>
      withClient(flags, async (client) => {
        const to = await client.transfer(id === undefined ? 0 : idOf(id));
        return { text: `member ${to} leads`, json: { leader: to } };
      }),
    );
}

export function addSnapshot(program: CliCommand): void {
  program
    .command('snapshot')
    .description(
      'Takes a snapshot on the leader, or on the member given by --at, and prints its index once ' +
        'it is durable.',
    )
    .use(addConnectOptions)
    .option('--at <host:port>', "the member's client address")
    .runs((flags: ConnectFlags & { at?: string }) =>
      withClient(
        flags.at === undefined ? flags : { endpoints: flags.at, ...flags },
        async (client) => {
          const index = await client.snapshot(flags.at === undefined ? {} : { address: flags.at });
          return { text: `the snapshot covers everything up to entry ${index}`, json: { index } };
        },
      ),
    );
}

export function addLevel(program: CliCommand): void {
  const level = program.command('level');
  level
    .command('raise')
    .summary('enable the features of the newer version')
    .description(
      'Raises the feature level without waiting for --raise-level-after. Versions that lack the new ' +
        'level can no longer run in the cluster. It is refused while any member is older or disconnected.',
    )
    .use(addConnectOptions)
    .runs((flags: ConnectFlags) =>
      withClient(flags, async (client) => {
        const raised = await client.raiseLevel();
        return { text: `the cluster is at feature level ${raised}`, json: { level: raised } };
      }),
    );
}
