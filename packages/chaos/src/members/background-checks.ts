/**
 * Checks that the work which no request asks for goes on after the faults. The checks only watch
 * while they wait, since a write could wake up what has fallen asleep.
 */
import { objects, uploads } from './bucket.ts';
import { withClient } from './guarantees.ts';
import {
  assertFields,
  CLUSTERS,
  control,
  hostOf,
  inspect,
  leaderAmong,
  readPage,
  within,
} from './inspect.ts';
import { MEMBERS } from './ports.ts';
import type { ClusterName, Inspection } from './preload.ts';

/** The members' `backup-every` in ms, and their `backup-keep`. */
export const BACKUPS = { every: 1500, keep: 2 } as const;
/** In ms. It allows for a request that the faults have left to its timeout. */
const TIMEOUT = 8000;
const TTL = 300;

/**
 * Most of the work is the leader's, and a member may have dropped it in any earlier term. So each
 * leads in turn, and the first one twice.
 */
export async function checkBackgroundWork(): Promise<void> {
  for (let turn = 0; turn <= MEMBERS.length; turn += 1) {
    if (turn > 0) await Promise.all(CLUSTERS.map(handOver));
    await Promise.all([checkBackups(), checkExpiry(`key-${turn}`), checkJobs(turn)]);
  }
}

const leaderOf = async (cluster: ClusterName): Promise<Inspection['status']> =>
  leaderAmong(await inspect(cluster));

async function handOver(cluster: ClusterName): Promise<void> {
  const first = await within(TIMEOUT, () => leaderOf(cluster));
  const { members } = first.configuration;
  const next = members.find(({ id }) => id > first.id) ?? members[0]!;
  await within(TIMEOUT, async () => {
    const leader = await leaderOf(cluster);
    if (leader.id === next.id) return;
    const reply = JSON.stringify(await control(hostOf(leader), 'transfer', [cluster, next.id]));
    throw new Error(`${hostOf(next)} does not become the leader of ${cluster}: ${reply}`);
  });
}

async function checkBackups(): Promise<void> {
  const leader = hostOf(await within(TIMEOUT, () => leaderOf('store')));
  const before = uploads.length;
  await within(TIMEOUT, () => {
    if (!uploads.includes(leader, before))
      throw new Error(`the leader ${leader} does not make its scheduled backup`);
  });
  await within(TIMEOUT, async () => {
    const { backup } = JSON.parse(await readPage(leader, '/status'));
    const newest = [...objects.values()].at(-1)!;
    assertFields(`the last backup of ${leader}`, backup, {
      failure: '',
      url: `s3://backups/${newest.Key}`,
      bytes: newest.Size,
    });
    if (objects.size > BACKUPS.keep) throw new Error(`${leader} keeps ${objects.size} backups`);
  });
}

function checkExpiry(key: string): Promise<void> {
  return withClient(MEMBERS, TIMEOUT, async (client) => {
    const kv = client.kv('expiring');
    let isDeleted = false;
    const watch = async (): Promise<void> => {
      let isPut = false;
      for await (const event of kv.watch()) {
        if (!isPut) await kv.put(key, '', { ttl: TTL });
        else if (event.type === 'reset' ? event.items.length === 0 : event.type === 'delete') break;
        isPut = true;
      }
      isDeleted = true;
    };
    const expired = within(TIMEOUT, () => {
      if (!isDeleted) throw new Error(`a watch does not see a key expire after ${TTL} ms`);
    });
    await Promise.all([watch(), expired]);
  });
}

/** The jobs from before must end first, and then a new one. Live queries must show both. */
async function checkJobs(turn: number): Promise<void> {
  const drained = (member: string, after: number): Promise<number> =>
    within(TIMEOUT, async () => {
      const { results, open } = await control<{ results: number; open: string[] }>(member, 'live');
      if (results <= after) throw new Error(`a live query on ${member} gets no new result`);
      if (open.length > 0)
        throw new Error(`a live query on ${member} still shows that job ${open[0]}`);
      return results;
    });
  const before = await Promise.all(MEMBERS.map((member) => drained(member, 0)));
  await within(TIMEOUT, () => control(MEMBERS[turn % MEMBERS.length]!, 'add', `check-${turn}`));
  await Promise.all(MEMBERS.map((member, at) => drained(member, before[at]!)));
}
