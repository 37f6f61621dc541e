/**
 * `seedraft compat`: starts a member from the command line of another system. server/compat
 * interprets the arguments.
 */
import { Option } from 'commander';
import {
  distraftLaunch,
  launch,
  type RaftifyFlags,
  type RaftnodeFlags,
  raftifyLaunch,
  raftnodeLaunch,
  type UringFlags,
  uringLaunch,
} from '../../../../server/src/index.ts';
import type { CliCommand } from '../command.ts';

export function addCompat(program: CliCommand): void {
  const compat = program
    .command('compat')
    .description(
      'Accepts the command lines of raftnode, distraft, uring and raftify. As in those systems, ' +
        'members are unauthenticated, unless SEEDRAFT_CLUSTER_SECRET is set.',
    );
  addRaftnode(compat);
  addDistraft(compat);
  addUring(compat);
  addRaftify(compat);
}

function addRaftnode(compat: CliCommand): void {
  compat
    .command('raftnode')
    .summary('JSON over TCP')
    .requiredOption('--ip <host:port>', 'address of this member, for members and clients')
    .option('--peers <host:port,...>', 'addresses of the other members')
    .addOption(new Option('--store <kind>', 'memory or database').choices(['memory', 'database']))
    .option('-d, --database [name]', 'keep the data under this name')
    .option('-v, --volume <dir>', 'keep the data here')
    .option('-t, --timeout <seconds>', 'ignored; requests time out after 5 s')
    .examples([
      'compat raftnode --ip 127.0.0.1:5001 --peers 127.0.0.1:5002,127.0.0.1:5003',
      'one of three; reads LOW_TIMEOUT, HIGH_TIMEOUT, HB_TIME (ms) and LOG_LEVEL',
    ])
    .runs((flags: RaftnodeFlags) => launch(raftnodeLaunch(flags, process.env)));
}

function addDistraft(compat: CliCommand): void {
  compat
    .command('distraft')
    .summary('HTTP; configured only by DISTRAFT_* variables')
    .addHelpText(
      'after',
      '\nReads DISTRAFT_CLUSTER (name=peer_host:peer_port:client_host:client_port,...), DISTRAFT_NAME, DISTRAFT_HOST,\n' +
        'DISTRAFT_UDP_PORT, DISTRAFT_CLIENT_HOST, DISTRAFT_TCP_PORT, DISTRAFT_LOG_PATH, DISTRAFT_DATA_PATH, DISTRAFT_RESET_LOGS,\n' +
        'DISTRAFT_HEARTBEAT_TIMEOUT, DISTRAFT_ELECTION_TIMEOUT, DISTRAFT_TIMEOUT_SPREAD_RATIO and DISTRAFT_LOG_LEVEL.',
    )
    .runs(() => launch(distraftLaunch(process.env)));
}

function addUring(compat: CliCommand): void {
  const collect = (text: string, before: readonly string[] = []) => [...before, ...text.split(',')];
  compat
    .command('uring')
    .summary('REST, WebSocket and a ring of vnodes')
    .requiredOption('-i, --id <n>', "this member's number")
    .requiredOption('-e, --endpoint <host:port>', 'address of this member, for members and clients')
    .option('-b, --bootstrap', 'bootstrap a new cluster')
    .addOption(
      new Option('-p, --peers <host:port>', 'address of another member; may be repeated').argParser(
        collect,
      ),
    )
    .option('-r, --ring-size <n>', 'with -b: the size of the ring')
    .option('--http <host:port>', 'address for clients, if it is not the endpoint')
    .option(
      '--answers <form>',
      "reply like uring's latest code (head) or its documentation (doc)",
      'head',
    )
    .examples(
      [
        'compat uring -i 1 -b -e 127.0.0.1:8081 -p 127.0.0.1:8082',
        'the first member; POST /node/2 to it adds the second',
      ],
      ['compat uring -i 2 -e 127.0.0.1:8082 -p 127.0.0.1:8081', 'waits until member 1 adds it'],
    )
    .runs((flags: UringFlags) => launch(uringLaunch(flags)));
}

function addRaftify(compat: CliCommand): void {
  compat
    .command('raftify')
    .summary('the HTTP store of its examples')
    .requiredOption('--raft-addr <host:port>', 'address for other members')
    .requiredOption('--web-server <host:port>', 'address for HTTP')
    .option('--peer-addr <host:port>', 'join the cluster of this member')
    .examples(
      [
        'compat raftify --raft-addr 127.0.0.1:60061 --web-server 127.0.0.1:8001',
        'the first member',
      ],
      [
        'compat raftify --raft-addr 127.0.0.1:60062 --web-server 127.0.0.1:8002 --peer-addr 127.0.0.1:60061',
        'another member',
      ],
    )
    .runs((flags: RaftifyFlags) => launch(raftifyLaunch(flags)));
}
