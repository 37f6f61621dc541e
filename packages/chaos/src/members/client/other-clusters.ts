/**
 * The scenario `other-clusters`. Clients keep running while their cluster is recreated or rolled
 * back, or while another cluster of the same name takes over a member's address.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { expose } from 'seedraft/programs';
import {
  type Client,
  type ConnectOptions,
  connect,
  type SeedraftError,
} from '../../../../client/src/index.ts';
import { control, within } from '../inspect.ts';
import { MEMBERS, SPARE_CLIENT_PORT, SPARE_PEER_PORTS } from '../ports.ts';
import type { SpareCluster } from '../spare-members.ts';
import { pick } from './draw.ts';

/**
 * A recreated cluster issues session ids from the start again. With this many clients, a new client
 * gets an id that a client of the old cluster still uses.
 */
const CLIENTS = 5;
/**
 * The timeouts of one call and of one test case, in ms. The scenario runs for long enough that
 * either timeout can fire.
 */
const TIMEOUT = 20_000;
const CASE_TIMEOUT = 30_000;
const LOCK_TTL = 12_000;
/** Clients with this long backoff reconnect only after other clients have opened new sessions. */
const LATE = { backoff: { initial: 4000, max: 4000 } };

const opened: Client[] = [];
let directories = 0;

const clusterOn = (hosts: readonly string[], peerPort = SPARE_PEER_PORTS.own): SpareCluster => ({
  hosts,
  peerPort,
  data: `/spare-${++directories}`,
});

const onEach = (hosts: readonly string[], name: string, input?: unknown): Promise<unknown> =>
  Promise.all(hosts.map((host) => control(host, name, input)));
const start = (cluster: SpareCluster): Promise<unknown> =>
  onEach(cluster.hosts, 'startSpare', cluster);
const stop = (hosts: readonly string[]): Promise<unknown> => onEach(hosts, 'stopSpare');

async function clientOf(hosts: readonly string[], more?: Partial<ConnectOptions>): Promise<Client> {
  const endpoints = hosts.map((host) => `${host}:${SPARE_CLIENT_PORT}`);
  const timeouts = { connect: TIMEOUT, call: TIMEOUT, session: 600_000 };
  const client = await connect({ endpoints, timeouts, ...more });
  opened.push(client);
  return client;
}

/** Waits for a leader, and connects clients that each write `writes` times. */
async function writersOf(
  hosts: readonly string[],
  writes: number,
  more?: Partial<ConnectOptions>,
): Promise<Client[]> {
  await (await clientOf(hosts)).kv().count();
  const clients = await Promise.all(Array.from({ length: CLIENTS }, () => clientOf(hosts, more)));
  for (let count = 0; count < writes; count += 1)
    await Promise.all(clients.map((client) => client.kv().put('earlier', count)));
  return clients;
}

async function followersOf(client: Client): Promise<string[]> {
  const { leader } = await client.status();
  return MEMBERS.filter((_, at) => at + 1 !== leader);
}

/** Each client writes a key of its own. An outcome is `stored` or an error's code. */
const writeEach = (clients: readonly Client[], prefix: string): Promise<string[]> =>
  Promise.all(
    clients.map((client, at) =>
      client
        .kv()
        .put(`${prefix}-${at}`, at)
        .then(
          ({ status }) => status,
          ({ code }: SeedraftError) => code,
        ),
    ),
  );

/** Checks that each write has the expected outcome, and that only `stored` has left a key. */
async function assertOutcomes(
  hosts: readonly string[],
  prefix: string,
  outcomes: readonly string[],
  expected: 'stored' | 'WRONG_CLUSTER',
): Promise<void> {
  const kv = (await clientOf(hosts)).kv();
  for (const [at, outcome] of outcomes.entries()) {
    const isPresent = (await kv.get(`${prefix}-${at}`)) !== null;
    if (outcome === 'stored' && !isPresent)
      throw new Error('a write was acknowledged, but its key is absent');
    if (isPresent && expected !== 'stored')
      throw new Error(
        "a write was stored although the cluster's data had been replaced, so the write should have failed",
      );
    if (outcome !== expected)
      throw new Error(`a write ended with ${outcome} instead of ${expected}`);
  }
}

/**
 * A member of another cluster takes a follower's address, and then the leader is unavailable for a
 * while.
 */
async function meetStranger(): Promise<void> {
  const own = clusterOn(MEMBERS);
  await start(own);
  const clients = await writersOf(pick([MEMBERS, [pick(MEMBERS)]]), pick([0, 1]));
  const followers = await followersOf(clients[0]!);
  const leader = MEMBERS.filter((host) => !followers.includes(host));
  const taken = [pick(followers)];
  await stop(taken);
  await start(clusterOn(taken, SPARE_PEER_PORTS.stranger));
  const [theirs] = await writersOf(taken, 1);

  await stop(leader);
  const outcomes = writeEach(clients, 'later');
  await wait(pick([200, 2000]));
  await onEach(leader, 'startSpare', own);
  await outcomes;
  const { items } = await theirs!.kv().scan('later');
  if (items.length > 0)
    throw new Error(`${items.length} of ${CLIENTS} clients wrote to the other cluster`);
  await assertOutcomes(leader, 'later', await outcomes, 'stored');
}

/** All disks are lost, and the cluster is created again. */
async function createAgain(): Promise<void> {
  const hosts = pick([MEMBERS, [pick(MEMBERS)]]);
  await start(clusterOn(hosts));
  const clients = await writersOf(hosts, 1);
  const holder = await clientOf(hosts);
  const lock = await holder.lock('held', { ttl: LOCK_TTL });
  const watch = holder.kv().watch('watched');
  await watch.next();

  await stop(hosts);
  await start(clusterOn(hosts));
  await writersOf(hosts, 2);
  await assertOutcomes(hosts, 'later', await writeEach(clients, 'later'), 'WRONG_CLUSTER');
  const end = await watch.next().catch(({ code }: SeedraftError) => code);
  if (end !== 'WRONG_CLUSTER')
    throw new Error('a watch on the lost cluster does not fail with WRONG_CLUSTER');
  // The next renewal ends the lock, well before its ttl.
  await within(LOCK_TTL / 2, () => {
    if (!lock.signal.aborted) throw new Error('a lock of the lost cluster is still held');
  });
}

/** Starts a cluster, and returns a copy of its data made before any client opened a session. */
async function startWithCopy(hosts: readonly string[]): Promise<SpareCluster> {
  const [own, copy] = [clusterOn(hosts), clusterOn(hosts)];
  await start(own);
  await (await clientOf(hosts)).kv().count();
  await stop(hosts);
  await onEach(hosts, 'copySpare', [own.data, copy.data]);
  await start(own);
  return copy;
}

/**
 * Rolls the disks back while clients are idle. By the time that they write again, the new log is
 * longer than the old one, so they cannot notice the rollback.
 */
async function rollBackWhileIdle(): Promise<void> {
  const hosts = pick([MEMBERS, [pick(MEMBERS)]]);
  const copy = await startWithCopy(hosts);
  const clients = await writersOf(hosts, 1);
  await stop(hosts);
  await wait(100);
  await start(copy);
  await writersOf(hosts, 2);
  await assertOutcomes(hosts, 'later', await writeEach(clients, 'later'), 'stored');
}

/**
 * Rolls the disks back after the leader has accepted writes that it cannot commit. The new log
 * stays shorter than the old leader's log.
 */
async function rollBackUnderWrites(): Promise<void> {
  const copy = await startWithCopy(MEMBERS);
  const clients = await writersOf(MEMBERS, 1, LATE);
  await writersOf(MEMBERS, 4);
  await Promise.all(clients.map((client) => client.kv().count()));
  await stop(await followersOf(clients[0]!));
  const open = writeEach(clients, 'open');
  await wait(100);
  await stop(MEMBERS);
  await start(copy);
  await writersOf(MEMBERS, 2);

  await assertOutcomes(MEMBERS, 'open', await open, 'WRONG_CLUSTER');
  await assertOutcomes(MEMBERS, 'later', await writeEach(clients, 'later'), 'WRONG_CLUSTER');
}

/**
 * Each test case is `[title, finding, play]`. If `play` throws, the error is exposed under the name
 * `finding`, which makes a rule in ../config.ts fail.
 */
const CASES = [
  ['another cluster has taken the address of a member', 'strayed', meetStranger],
  ['the cluster was created again', 'strayed', createAgain],
  ['the volumes were rolled back under idle clients', 'foreignSession', rollBackWhileIdle],
  ['the volumes were rolled back under open writes', 'strayed', rollBackUnderWrites],
] as const;

export async function meetOtherClusters(): Promise<void> {
  const [title, finding, play] = pick(CASES);
  try {
    await within(TIMEOUT, () => stop(MEMBERS));
    const late = wait(CASE_TIMEOUT).then(() =>
      Promise.reject(new Error('a client is still waiting for an answer at the time limit')),
    );
    await Promise.race([play(), late]);
    expose('hasMetOtherCluster', title);
  } catch (error) {
    expose(finding, `${title}: ${(error as Error).message}`);
  }
  await Promise.all(opened.map((client) => client.close({ within: 0 })));
  await stop(MEMBERS);
}
