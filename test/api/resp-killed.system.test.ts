/**
 * Proves that users of each Redis library survive the loss of the leader: all continue, and nothing
 * is lost, duplicated or half applied unless the library reported it. They run against three member
 * processes, and the leader is killed under load.
 */
import { Redis } from 'ioredis';
import { afterAll, expect, test } from 'vitest';
import { type Member, ProcessCluster } from '../tools/members.ts';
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
let cluster: ProcessCluster | null = null;
afterAll(() => cluster?.end());

/**
 * Resolves when all users have done this many iterations. Rejects on a wrong answer, or with the
 * errors of those that are late.
 */
async function work(users: readonly RedisUser[]): Promise<void> {
  const reports = new Map<string, string>();
  const all = users.map(async (user) => {
    reports.set(user.name, 'nothing');
    for (let done = 0; done < TURNS;) {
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

test('clients of every library at every member survive the leader being killed', async () => {
  cluster = await ProcessCluster.start({ size: 3, options: { raft }, protocols: ['redis'] });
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
  for (const member of cluster.members) expect(await problems(member, shared)).toEqual([]);
});

async function problems(member: Member, { counts }: Shared): Promise<string[]> {
  const redis = new Redis(member.port('redis'), '127.0.0.1');
  const found = await redis.mget(...counts.keys());
  redis.disconnect();
  return [...counts].flatMap(([key, tally], at) => {
    const problem = tally.check(Number(found[at]));
    return problem === null ? [] : [`${key}: ${problem}`];
  });
}
