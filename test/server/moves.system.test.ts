/**
 * Proves that members can restart at new addresses with their data, one by one under load or all at
 * once. Peers, the log and clients learn each address from the member itself. If all move, they
 * find each other by host name, or one is given the addresses of the others.
 */
import dns from 'node:dns';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type Client, connect } from 'seedraft/client';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { freePorts } from '../node/free-ports.ts';
import { isReady, type MemberProcess, serve, statusAt } from '../tools/members.ts';
import { until } from '../tools/until.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-moves-'));
const running: MemberProcess[] = [];
const ids = [1, 2, 3];
afterAll(async () => {
  await Promise.all(running.map((member) => member?.end('SIGKILL')));
  rmSync(folder, { recursive: true, force: true });
});

/** Writes sequentially. Returns the number of writes and the longest latency in milliseconds. */
function load(client: Client) {
  const seen = { writes: 0, longest: 0 };
  let isOver = false;
  const work = (async () => {
    while (!isOver) {
      const began = performance.now();
      await client.kv().put('key', `${seen.writes}`);
      seen.writes += 1;
      seen.longest = Math.max(seen.longest, performance.now() - began);
      // Members that start need the processor more.
      await pause(5);
    }
  })();
  const goesOn = async (what: string): Promise<void> => {
    const before = seen.writes;
    await until(what, () => seen.writes > before + 1);
  };
  const end = (): Promise<void> => {
    isOver = true;
    return work;
  };
  return { seen, goesOn, end };
}

test('members can move to new addresses one by one, and all at once', async () => {
  const base = await freePorts(90);
  /** Returns a member's peer, client and metrics addresses at its `home`th location. */
  const at = (id: number, home: number, kind: number) =>
    `127.0.0.1:${base + 30 * home + 10 * (id - 1) + kind}`;
  const flagsAt = (id: number, home: number) => [
    '--peer-listen',
    at(id, home, 0),
    '--client-listen',
    at(id, home, 1),
    '--http-listen',
    at(id, home, 2),
  ];
  const start = (id: number, home: number, ...more: string[]): void => {
    running[id] = serve(['--data', `${id}`, ...flagsAt(id, home), ...more], folder);
  };
  /** Waits until the log has all three members at that location. */
  const known = (home: number) =>
    until(`all are known to be at home ${home}`, async () => {
      const statuses = await Promise.all(ids.map((id) => statusAt(at(id, home, 2))));
      return statuses.every((status) =>
        status?.configuration.members.every(
          ({ id, peerAddress, clientAddress }) =>
            peerAddress === at(id, home, 0) && clientAddress === at(id, home, 1),
        ),
      );
    });

  const members = ids.map((id) => `${id}=${at(id, 0, 0)}/${at(id, 0, 1)}`).join();
  for (const id of ids) {
    start(id, 0, '--bootstrap', '--cluster', 'moving', '--id', `${id}`, '--members', members);
  }
  await until('it has begun', () => isReady(at(1, 0, 2)));
  const client = await connect({
    endpoints: ids.map((id) => at(id, 0, 1)),
    timeouts: { call: 120_000 },
  });
  const { seen, goesOn, end } = load(client);
  await goesOn('the first writes');
  seen.longest = 0;
  for (const id of ids) {
    await running[id]!.end(id === 1 ? 'SIGKILL' : 'SIGTERM');
    start(id, 1);
    await until(`${id} is back`, () => isReady(at(id, 1, 2)));
  }
  await known(1);
  await goesOn('the client goes on, at addresses that it was never given');
  await end();
  console.log(`one by one: ${seen.writes} writes, the longest took ${seen.longest.toFixed(0)} ms`);

  await Promise.all(ids.map((id) => running[id]!.end('SIGKILL')));
  const began = performance.now();
  start(1, 2, '--peers', `2=${at(2, 2, 0)},3=${at(3, 2, 0)}`);
  for (const id of [2, 3]) start(id, 2);
  await known(2);
  console.log(`all at once: known after ${(performance.now() - began).toFixed(0)} ms`);
  const lost = client.kv().get('key', { timeout: 2000 });
  const tried = ids.map((id) => at(id, 1, 1));
  await expect(lost).rejects.toThrow(new RegExp(tried.map((one) => `(?=.*${one})`).join('')));
  await client.close();
  const again = await connect({ endpoints: [at(3, 2, 1)] });
  expect((await again.kv().get('key'))?.value).toBe(`${seen.writes - 1}`);
  await again.close();

  // A copy of a data directory, elsewhere: the second process is refused, the first one goes on.
  await running[3]!.end('SIGTERM');
  cpSync(path.join(folder, '3'), path.join(folder, 'copy'), { recursive: true });
  start(3, 2);
  await until('3 is back', () => isReady(at(3, 2, 2)));
  running[4] = serve(['--data', 'copy', ...flagsAt(3, 0)], folder);
  expect(await running[4].ended).not.toBe(0);
  expect(running[4].output).toContain(
    'two processes run as member 3; was its data directory copied?',
  );
  await until('3 goes on', () => isReady(at(3, 2, 2)));
});

test('members and clients find the new addresses by host name when all members move at once', async () => {
  const base = await freePorts(40);
  const hosts = path.join(folder, 'hosts.json');
  vi.stubEnv('TEST_HOSTS', hosts);
  writeFileSync(hosts, '{}');
  const { lookup } = dns;
  onTestFinished(() => {
    dns.lookup = lookup;
    vi.unstubAllEnvs();
  });
  await import('./names.mjs');
  const named = (id: number, kind: number) => `n${id}.test:${base + 10 * id + kind}`;
  const members = ids.map((id) => `${id}=${named(id, 0)}/${named(id, 1)}`).join();
  const from = (id: number, host: string, kind: number) => `${host}:${base + 10 * id + kind}`;
  /** The same arguments at each start, except for the machine's address. */
  const startAllOn = async (host: string): Promise<void> => {
    writeFileSync(
      hosts,
      JSON.stringify(Object.fromEntries(ids.map((id) => [`n${id}.test`, host]))),
    );
    for (const id of ids) {
      running[id] = serve(
        [
          '--data',
          `named-${id}`,
          '--bootstrap',
          '--cluster',
          'named',
          '--id',
          `${id}`,
          '--members',
          members,
          '--peer-listen',
          from(id, host, 0),
          '--client-listen',
          from(id, host, 1),
          '--http-listen',
          from(id, host, 2),
          '--peer-advertise',
          named(id, 0),
          '--client-advertise',
          named(id, 1),
        ],
        folder,
        { NODE_OPTIONS: `--import ${new URL('./names.mjs', import.meta.url)}` },
      );
    }
    for (const id of ids) await until(`${id} is ready`, () => isReady(from(id, host, 2)));
  };
  await Promise.all(running.map((member) => member?.end('SIGKILL')));
  await startAllOn('127.0.0.2');
  const client = await connect({ endpoints: [named(1, 1)], timeouts: { call: 120_000 } });
  const { goesOn, end } = load(client);
  await goesOn('the first writes');
  await Promise.all(ids.map((id) => running[id]!.end('SIGKILL')));
  await startAllOn('127.0.0.3');
  await goesOn('the client goes on');
  await end();
  await client.close();
});
