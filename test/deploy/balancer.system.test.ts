/**
 * Runs deploy/haproxy.cfg in front of three real members. Proves: a Redis client that knows one
 * address finds members that have moved, and continues when the member that serves it is killed.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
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

/** A name server that answers each question for an IPv4 address with `addressNow()`. */
async function serveNames(addressNow) {
  const server = createSocket('udp4');
  server.prependListener('message', (query, from) => {
    const end = query.indexOf(0, 12) + 5;
    const isIpv4 = query.readUInt16BE(end - 4) === 1;
    const header = [query[0], query[1], 0x81, 0x80, 0, 1, 0, Number(isIpv4), 0, 0, 0, 0];
    const answer = isIpv4 ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 1, 0, 4, ...addressNow()] : [];
    server.send(
      Buffer.from([...header, ...query.subarray(12, end), ...answer]),
      from.port,
      from.address,
    );
  });
  await once(server.bind(0, '127.0.0.1'), 'listening');
  return server;
}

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

    // Each name leads to an address without a member at first.
    let address = [127, 0, 0, 2];
    const nameServer = await serveNames(() => address);
    const own = first + 12;
    const settings = readFileSync(new URL('../../deploy/haproxy.cfg', import.meta.url), 'utf8')
      .replace('bind :6379', `bind 127.0.0.1:${own}`)
      .replace(' port 7402', '')
      .replace('parse-resolv-conf', `nameserver test 127.0.0.1:${nameServer.address().port}`)
      .replace('last,libc,none', 'none')
      .replaceAll(/server (\w) \w\.example\.internal:6379/g, (_, host: string) => {
        const one = 'abc'.indexOf(host);
        return `server ${host} ${at(one, 3).replace('127.0.0.1', `${host}.test`)} port ${at(one, 2).split(':')[1]}`;
      });
    const file = path.join(folder, 'haproxy.cfg');
    writeFileSync(file, settings);
    balancer = spawn('haproxy', ['-f', file], { stdio: 'inherit' });

    await once(nameServer, 'message');
    address = [127, 0, 0, 1];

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
    nameServer.close();
  },
);
