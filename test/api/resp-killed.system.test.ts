/**
 * Users of each library at each of three members, in processes of their own, of which the one that
 * leads is killed amid their work. Proves: all of them go on, and nothing is lost, done twice or
 * half done that the library did not report.
 */
import { Redis } from 'ioredis';
import { afterAll, expect, test } from 'vitest';
import { Cluster, type Member } from '../soak/cluster.ts';
import { isMissing } from './redis-programs.ts';
import { PYTHON, type RedisUser, redisPyUser, Shared, usersAt, Wrong } from './redis-users.ts';

const TURNS = 8;
const LATE_MS = 75_000;
const raft = {
  electionTimeoutMin: 250,
  electionTimeoutMax: 500,
  heartbeatInterval: 50,
  forwardProposals: true,
};
let cluster: Cluster | null = null;
afterAll(() => cluster?.end());

/**
 * Resolves when all have done so many turns; rejects at a wrong answer, or with what the late ones
 * were told.
 */
async function work(users: readonly RedisUser[]): Promise<void> {
  const reports = new Map<string, string>();
  const all = users.map(async (user) => {
    reports.set(user.name, 'nothing');
    for (let done = 0; done < TURNS; ) {
      try {
        await user.turn();
        done += 1;
      } catch (error) {
        if (error instanceof Wrong) throw error;
        reports.set(user.name, String(error));
        // Libraries fail at once while they are not connected.
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
    }
    reports.delete(user.name);
  });
  const late = new Promise((_, reject) => {
    const say = (): void => reject(new Error(`late: ${JSON.stringify([...reports])}`));
    setTimeout(say, LATE_MS).unref();
  });
  await Promise.race([Promise.all(all), late]);
}

test('the leader is killed amid the work of users of every library at every member', async () => {
  cluster = await Cluster.start({ size: 3, options: { raft }, protocols: ['redis'] });
  const addresses = cluster.members.map((member) => ({
    host: '127.0.0.1',
    port: member.port('redis'),
  }));
  const shared = new Shared();
  const noPython = isMissing(PYTHON, ['-c', 'import redis'], 'apt-get install python3-redis');
  const users: RedisUser[] = [];
  for (const at of addresses.keys()) {
    const nearestFirst = [...addresses.slice(at), ...addresses.slice(0, at)];
    users.push(...(await usersAt(nearestFirst, shared)));
    if (!noPython) users.push(redisPyUser(nearestFirst, shared));
  }
  await work(users);
  const leader = await cluster.leader();
  const working = work(users);
  await Promise.all([working, leader.killed()]);
  await Promise.all([work(users), leader.start()]);
  await Promise.all(users.map((user) => user.end()));
  for (const member of cluster.members) expect(await flaws(member, shared)).toEqual([]);
});

async function flaws(member: Member, { counts }: Shared): Promise<string[]> {
  const redis = new Redis(member.port('redis'), '127.0.0.1');
  const found = await redis.mget(...counts.keys());
  redis.disconnect();
  return [...counts].flatMap(([key, tally], at) => {
    const flaw = tally.flaw(Number(found[at]));
    return flaw === null ? [] : [`${key}: ${flaw}`];
  });
}
