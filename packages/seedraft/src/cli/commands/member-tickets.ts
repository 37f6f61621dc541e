/**
 * `seedraft member ticket`, `join`, `leave-joint`: reserve ids, start members with them, and make
 * all of them voters in one change.
 */

import type { Client } from '../../../../client/src/index.ts';
import { formatAddress, parseAddress } from '../../../../node/src/net/address.ts';
import { commandLine, UsageError } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { type ConnectFlags, withClient } from '../shared/connect.ts';
import { describeMembers } from '../shared/describe-members.ts';
import { metricsPortOf } from '../shared/metrics-port.ts';

/** Adds a subcommand of `member`, with the options of commands that connect to a cluster. */
type AddCommand = (line: string, summary: string) => CliCommand;

interface TicketFlags extends ConnectFlags {
  readonly client?: string;
  readonly name?: string;
  readonly lostDisk?: boolean;
}

export function addTickets(command: AddCommand): void {
  command('ticket', 'reserve an id for a new member, for a later `member join`')
    .description(
      'Reserves an id for an address and prints the command that starts the new member, which ' +
        'stays a learner until `member join`. An address keeps its id unless its disk was lost. ' +
        "A running voter's address is refused.",
    )
    .argument('<host:port>', 'address for other members')
    .option('--client <host:port>', 'address for clients (default: the next port)')
    .option('--name <text>', 'name of the member')
    .option('--lost-disk', 'the previous member at this address has lost its data')
    .runs((address: string, flags: TicketFlags) =>
      withClient(flags, (client) => ticket(client, address, flags)),
    );
  command('join', 'promote these learners to voters in one joint-consensus change')
    .description(
      'Waits until the learners have caught up, then promotes all of them at once, within ' +
        '--timeout. The same change removes members that they replace after a lost disk.',
    )
    .argument('<id...>')
    .option('--stay-joint', 'stay in the joint configuration until `member leave-joint`')
    .examples(
      ['member ticket 10.0.0.4:7400', 'reserves an id; repeat for 10.0.0.5'],
      ['member join 4 5 --timeout 2m', 'both become voters, or neither'],
    )
    .runs((ids: readonly string[], flags: ConnectFlags & { stayJoint?: boolean }) =>
      withClient(flags, (client, timeout) => joinMembers(client, ids, timeout, flags)),
    );
  command('leave-joint', 'leave the joint configuration after --stay-joint').runs(
    (flags: ConnectFlags) =>
      withClient(flags, async (client) => {
        await client.members.leaveJoint();
        return configurationOutput(client);
      }),
  );
}

async function ticket(client: Client, address: string, flags: TicketFlags) {
  const at = parseAddress(address);
  if (at === null) throw new UsageError(`${address}: give host:port, where members will reach it.`);
  if (flags.client !== undefined && parseAddress(flags.client) === null) {
    throw new UsageError(`--client ${flags.client}: give host:port, where clients will reach it.`);
  }

  const { client: clients = formatAddress({ host: at.host, port: at.port + 1 }), name } = flags;
  const lostDisk = flags.lostDisk === true;
  const reserved = await client.members.requestId(address, {
    lostDisk,
    ...(name !== undefined && { name }),
  });

  const id = reserved.reservedId;
  // `leaderAddr` may be empty. If the address already has a member id, `requestId` succeeds even
  // while the cluster has no leader.
  const others = reserved.peers.flatMap(({ clientAddress }) => clientAddress || []);
  const line = commandLine(
    'serve',
    '--join',
    reserved.leaderAddr || others.join(','),
    '--id',
    `${id}`,
    '--learner',
    '--peer-listen',
    address,
    '--client-listen',
    clients,
    ...metricsPortOf([address, clients]),
    '--data',
    `data-n${id}`,
  );
  const next = commandLine('member', 'join', `${id}`);
  return {
    text: `member ${id} is reserved for ${address}. Start it with:\n  ${line}\nMake it a voter, alone or with others:\n  ${next}`,
    json: { ...reserved, start: line },
  };
}

async function joinMembers(
  client: Client,
  ids: readonly string[],
  timeout: number,
  flags: { readonly stayJoint?: boolean },
) {
  const tickets = ids.map((id) => ({ reservedId: idOf(id) }));
  await client.members.join(tickets, { timeout, stayJoint: flags.stayJoint === true });
  return configurationOutput(client);
}

async function configurationOutput(client: Client) {
  const configuration = await client.members.configuration();
  return { text: describeMembers(configuration), json: configuration };
}

export function idOf(text: string): number {
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text);
  throw new UsageError(
    `${text}: give the number of a member, as \`${commandLine('member', 'list')}\` shows it.`,
  );
}
