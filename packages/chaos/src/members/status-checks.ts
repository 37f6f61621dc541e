/**
 * Checks that what healed members say about themselves is true. A wrong belief may hurt no client
 * until the next fault, but it misleads operators at once.
 */
import type { Member } from '../../../core/src/index.ts';
import { withClient } from './guarantees.ts';
import {
  assertFields,
  CLUSTERS,
  hostOf,
  inspect,
  leaderAmong,
  MACHINE_KIND,
  readPage,
  within,
} from './inspect.ts';
import {
  JOBS_CLIENT_PORT,
  JOBS_HTTP_PORT,
  JOBS_PORT,
  MACHINE_HTTP_PORT,
  MEMBERS,
  PEER_PORTS,
  PORTS,
} from './ports.ts';
import type { Inspection } from './preload.ts';

type Status = Inspection['status'];

/** TCP may need as long as the faults have lasted to notice a dead connection, in ms. */
const SETTLED_WITHIN = 30_000;
const ALARM_WITHIN = 5000;

/** The tables of machines.ts abandon effects on purpose, which members rightly report. */
const isPlanned = (code: string): boolean =>
  MACHINE_KIND === 'tables' && code.includes('EFFECT_FAILS');

const withoutPlanned = (status: Status): Status => ({
  ...status,
  problems: status.problems.filter(({ code }) => !isPlanned(code)),
});

export async function checkStatus(): Promise<void> {
  for (const cluster of CLUSTERS) {
    await within(SETTLED_WITHIN, async () => {
      const all = await inspect(cluster);
      const leader = leaderAmong(all);
      for (const one of all) {
        const who = `the member of ${cluster} on ${hostOf(one.status)}`;
        checkConnections(who, one);
        checkRaft(who, one, leader);
      }
      if (cluster === 'store') await Promise.all(all.map(checkPages));
    });
  }
}

const othersOf = ({ id, configuration }: Status): Member[] =>
  configuration.members.filter((other) => other.id !== id);

function checkRaft(
  who: string,
  { status, metrics, snapshotEntries }: Inspection,
  leader: Status,
): void {
  const { term, lastIndex, configuration, configurationIndex, stateDigest, level } = leader;
  const isLeader = status.id === leader.id;
  const log = {
    term,
    leader: leader.id,
    lastIndex,
    commitIndex: lastIndex,
    appliedIndex: lastIndex,
  };
  const caughtUp = { matchIndex: lastIndex, nextIndex: lastIndex + 1, state: 'replicate' };
  assertFields(`the status of ${who}`, withoutPlanned(status), {
    problems: [],
    damaged: null,
    founding: null,
    heldBack: null,
    isElectable: true,
    role: isLeader ? 'leader' : 'follower',
    ...log,
    ...(!isLeader && { leaderCommitIndex: lastIndex }),
    lastTerm: term,
    leaderAddress: configuration.members.find(({ id }) => id === leader.id)!.clientAddress,
    progress: isLeader ? othersOf(status).map(({ id }) => ({ id, ...caughtUp })) : [],
    configuration,
    configurationIndex,
    level,
    stateDigest,
  });
  assertFields(`the metrics of ${who}`, metrics.raft, {
    ...log,
    isLeader,
    voters: MEMBERS.length,
    learners: 0,
    followerLagEntries: 0,
    uncommittedBytes: 0,
    openRequests: 0,
  });
  if (status.rows !== undefined) {
    const { tables, version } = leader.rows!;
    assertFields(`the tables of ${who}`, status.rows, {
      tables,
      version,
      liveQueries: status.clusterId === 'jobs' ? 1 : 0,
    });
  }

  const sinceSnapshot = status.appliedIndex - status.snapshotIndex;
  if (sinceSnapshot > 2 * snapshotEntries)
    throw new Error(`${who} has taken no snapshot for ${sinceSnapshot} entries`);
}

/** Compares the connections that a member counts with those of its machine. */
function checkConnections(who: string, { status, metrics, sockets }: Inspection): void {
  const isStore = status.clusterId === 'store';
  const peerPorts = isStore ? PEER_PORTS : [JOBS_PORT];
  const others = othersOf(status);
  const hosts = MEMBERS.filter((host) => host !== hostOf(status));
  const peersBy = (isDialed: boolean): string[] =>
    sockets
      .filter((one) => one.isDialed === isDialed && peerPorts.includes(one.port))
      .map(({ peer, isWorking }) => (isWorking ? peer : `${peer} (dead)`))
      .sort();
  assertFields(
    `the sockets of ${who}`,
    { outgoing: peersBy(true), incoming: peersBy(false) },
    { outgoing: hosts, incoming: hosts },
  );

  const { peers, clients } = metrics.transport;
  const ids = peers.map(({ id }) => id).sort((one, other) => one - other);
  assertFields(`the peers of ${who}`, { ids }, { ids: others.map(({ id }) => id) });
  for (const peer of peers) {
    const healthy = { isConnected: true, hasIncoming: true, waitingBytes: 0 };
    assertFields(`peer ${peer.id} of ${who}`, peer, healthy);
  }
  if (!isStore) return;

  const acceptedAt = (ports: readonly number[]): Inspection['sockets'] =>
    sockets.filter(({ isDialed, port }) => !isDialed && ports.includes(port));
  // All members in one process share one connection count.
  const accepted = acceptedAt([
    ...Object.values(PORTS),
    JOBS_CLIENT_PORT,
    JOBS_HTTP_PORT,
    MACHINE_HTTP_PORT,
  ]);
  const dead = accepted.find(({ isWorking }) => !isWorking);
  if (dead !== undefined)
    throw new Error(`${who} keeps a dead connection from ${dead.peer} to port ${dead.port}`);
  assertFields(
    `the clients of ${who}`,
    { native: clients.connections, all: metrics.resources.places.connections },
    { native: acceptedAt([PORTS.native]).length, all: accepted.length },
  );
}

/** The port for monitoring must say the same as the member. */
async function checkPages({ status }: Inspection): Promise<void> {
  const { id, term, leader, role, configuration } = status;
  const host = hostOf(status);
  const [json, text, report] = await Promise.all([
    readPage(host, '/status'),
    readPage(host, '/metrics'),
    readPage(host, '/cluster'),
  ]);
  assertFields(`/status of ${host}`, withoutPlanned(JSON.parse(json)), {
    term,
    leader,
    role,
    problems: [],
  });

  const samples = [...text.matchAll(/^seedraft_(\S+) (\S+)$/gm)];
  const values = Object.fromEntries(samples.map(([, name, value]) => [name, Number(value)]));
  const problems = Object.keys(values).filter(
    (name) => name.startsWith('problem{') && !isPlanned(name),
  );
  assertFields(
    `/metrics of ${host}`,
    { ...values, problems },
    {
      problems: [],
      raft_term: term,
      raft_leader_id: leader,
      raft_is_leader: Number(id === leader),
      ...Object.fromEntries(
        othersOf(status).map((peer) => [`peer_is_connected{peer="${peer.id}"}`, 1]),
      ),
    },
  );

  const { members } = JSON.parse(report) as {
    readonly members: readonly { readonly id: number }[];
  };
  for (const other of configuration.members) {
    // The page cannot ask a member that advertises an address behind a forwarded port.
    if (!other.clientAddress.startsWith(hostOf(other))) continue;
    const shown = members.find((one) => one.id === other.id) ?? {};
    assertFields(`${other.name} on the page of ${host}`, shown, {
      role: other.id === leader ? 'leader' : 'follower',
    });
  }
}

/** Adds a member that does not exist, since a status that is always well would pass the rest. */
export function checkAlarms(): Promise<void> {
  return withClient(MEMBERS, ALARM_WITHIN, async ({ members }) => {
    const id = await members.add({ peerAddress: `client-1:${JOBS_PORT}`, clientAddress: '' });
    await within(ALARM_WITHIN, async () => {
      for (const { status, metrics } of await inspect('store')) {
        const said = {
          isAlarmed: status.problems!.some(
            ({ code, subject }) => code === 'PEER_UNREACHABLE' && subject === `${id}`,
          ),
          isConnected: metrics.transport.peers.find((peer) => peer.id === id)?.isConnected,
          seesLag: metrics.raft.followerLagEntries > 0,
        };
        const truth = { isAlarmed: true, isConnected: false, seesLag: status.role === 'leader' };
        assertFields(`what ${status.name} reports about a missing member`, said, truth);
      }
    });
    await members.remove(id);
  });
}
