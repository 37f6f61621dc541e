/**
 * Runs deploy/haproxy.cfg in front of three real members. Proves: a Redis client that knows one
 * address continues when the member that serves it is killed.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Redis } from 'ioredis';
import { afterAll, expect, test } from 'vitest';
import { Tally } from '../api/redis-users.ts';
import { freePorts } from '../node/free-ports.ts';
import { isReady, type MemberProcess, serve } from '../tools/members.ts';
import { until } from '../tools/until.ts';
import { hasProgram } from './required.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-balancer-'));
const members: MemberProcess[] = [];
let balancer: ChildProcess | undefined;
afterAll(async () => {
  balancer?.kill('SIGKILL');
  await Promise.all(members.map((member) => member.end('SIGKILL')));
  rmSync(folder, { recursive: true, force: true });
});

test.skipIf(!hasProgram('haproxy', 'haproxy'))(
  'a client with one address outlives its member',
  async () => {
    const first = await freePorts(13);
    /** Ports for members, clients, metrics and Redis. */
    const at = (member: number, kind: number) => `127.0.0.1:${first + 4 * member + kind}`;
    const all = [0, 1, 2].map((one) => `${one + 1}=${at(one, 0)}/${at(one, 1)}`).join();
    for (const one of [0, 1, 2]) {
      const begin = ['--bootstrap', '--cluster', 'b', '--id', `${one + 1}`, '--members', all];
      const listen = ['--peer-listen', at(one, 0), '--client-listen', at(one, 1)];
      const more = ['--http-listen', at(one, 2), '--api', `redis=${at(one, 3)}`];
      members.push(serve(['--data', `${one}`, ...begin, ...listen, ...more], folder));
    }
    for (const one of [0, 1, 2]) await until(`${one} is ready`, () => isReady(at(one, 2)));

    const own = first + 12;
    const settings = readFileSync(new URL('../../deploy/haproxy.cfg', import.meta.url), 'utf8')
      .replace('bind :6379', `bind 127.0.0.1:${own}`)
      .replace(' port 7402', '')
      .replaceAll(/server (\w) \w:6379/g, (_, host: string) => {
        const one = 'abc'.indexOf(host);
        return `server ${host} ${at(one, 3)} port ${at(one, 2).split(':')[1]}`;
      });
    const file = path.join(folder, 'haproxy.cfg');
    writeFileSync(file, settings);
    balancer = spawn('haproxy', ['-f', file], { stdio: 'inherit' });

    const redis = new Redis(own, '127.0.0.1', { maxRetriesPerRequest: 0 });
    redis.on('error', () => {});
    const tally = new Tally();
    const count = () => tally.count(() => redis.incr('n')).catch(() => 0);
    await until('it is served', async () => (await count()) > 10);
    const info = await until('its member', () => redis.info('raft').catch(() => null));
    const match = /raft_id:(\d)/.exec(info)!;
    const before = count();
    await members[Number(match[1]) - 1]!.end('SIGKILL');
    const reached = Math.max(await before, 10);
    await until('it goes on', async () => (await count()) > reached + 10);
    const total = await until('the total', () => redis.get('n').catch(() => null));
    expect(tally.check(Number(total))).toBeNull();
    redis.disconnect();
  },
);
