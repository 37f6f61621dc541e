/** Proves that `/readyz` and `status` report a real member that cannot serve, and why. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import path from 'node:path';
import { defineMachine, table } from 'seedraft';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runInProcess } from '../../tools/in-process.ts';
import { freeAddress, startMember, temporaryFolder } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';

const PATIENT = { timeout: 60_000 };

const define = (field, more = {}, keyOf = (row) => row) =>
  defineMachine({
    state: () => ({ rows: table().set(1, 'Ada').index('name', keyOf), [field]: 0 }),
    commands: { next: (state) => ++state[field] },
    ...more,
  });

async function plan() {
  const [address, clientAddress, httpAddress] = [
    await freeAddress(),
    await freeAddress(),
    await freeAddress(),
  ];
  const data = path.join(temporaryFolder(), 'data');
  return {
    place: { address, clientAddress },
    start: (machine, more) =>
      startMember({ address, clientAddress, httpAddress, data, machine, ...more }),
    seedraft: (...words) =>
      runInProcess({}, ...words, '--endpoints', clientAddress, '--timeout', '60s'),
    async get(route) {
      const response = await fetch(`http://${httpAddress}/${route}`, {
        headers: { connection: 'close' },
      });
      return `${response.status} ${await response.text()}`;
    },
  };
}

test('a nearly full disk accepts only deletions, and a full one is not ready', async () => {
  const volume = { bsize: 1e6, frsize: 1e6, blocks: 3600, bavail: 3000 };
  const { statfsSync } = fs;
  const spy = vi
    .spyOn(fs, 'statfsSync')
    .mockImplementation((at) => ({ ...statfsSync(at), ...volume }));
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  const { start, get, seedraft } = await plan();
  const member = await start(
    define('last', {
      commands: {
        add: ({ rows }) => void rows.set(rows.size + 1, 'Bob'),
        remove: ({ rows }) => rows.delete(1),
      },
    }),
  );
  const { commands } = member;
  const add = () =>
    commands.add(undefined, PATIENT).then(
      () => 'added',
      ({ code }) => code,
    );
  expect(await add()).toBe('added');
  expect(await get('metrics')).toMatch(/^seedraft_state_limit_bytes\S* 9007199254740991$/m);

  // The member caches its measurement. Even a status from just before the disk fills up must not
  // hide the problem once a write has been refused.
  const measuredAt = performance.now();
  await until('the cached measurement to expire', () => performance.now() - measuredAt > 100);
  member.status();
  volume.bavail = 200;
  await expect.poll(add).toBe('STATE_LIMIT');
  expect(member.status().problems.map(({ code }) => code)).toContain('STATE_LIMIT');
  expect(await get('readyz')).toMatch(/^200 .*The volume of .*data is nearly full/s);
  expect(await commands.remove(undefined, PATIENT)).toBe(true);
  // The same free space is plenty on a small volume.
  volume.blocks = 300;
  await expect.poll(add).toBe('added');

  volume.bavail = 1;
  expect(await get('readyz')).toMatch(/^503 The disk is full/);
  expect(await seedraft('status')).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('Nothing can be written'),
  });
});

test('a lost field is reported, and can be dropped once it is declared as removed', async () => {
  const { start, get, seedraft } = await plan();
  const first = await start(define('last'));
  await first.commands.next(undefined, PATIENT);
  expect((await seedraft('rows', 'drop', 'last')).stderr).toContain('still declares the field');
  await first.stop();

  const lost = await start(define('count'));
  await expect.poll(() => get('readyz')).toMatch(/^503 .*lacks the stored field last/);
  expect(lost.status().problems.map(({ code }) => code)).toContain('FIELDS_CONFLICT');
  expect(await seedraft('status')).toMatchObject({
    code: 1,
    stdout: expect.not.stringContaining('rows drop'),
  });
  await lost.stop();

  const node = await start(define('count', { removed: ['last'] }));
  expect(await node.commands.next(undefined, PATIENT)).toBe(1);
  expect((await seedraft('status')).stdout).toContain('no running member declares the field last');
  expect((await seedraft('rows', 'drop', 'last')).stdout).toBe('Dropped the field last.\n');
  expect(node.status().rows.fields).toEqual(['count']);
});

test('a follower that cannot use an index stays ready, reports it, and tells the leader', async () => {
  const members = [await plan(), await plan()];
  const keysOf = [vi.fn(() => 'one'), vi.fn(() => 'other')];
  const nodes = await Promise.all(
    members.map(({ start }, at) =>
      start(define('last', {}, keysOf[at]), {
        id: at + 1,
        peers: [{ id: 2 - at, ...members[1 - at].place }],
      }),
    ),
  );
  await until('a leader', () => nodes.some((node) => node.isLeader));
  const follower = () => members[nodes.findIndex((node) => !node.isLeader)];
  await expect.poll(() => follower().get('readyz')).toMatch(/^200 .*the index rows.name/s);

  for (const keyOf of keysOf) keyOf.mockReturnValue('same');
  await expect.poll(() => follower().get('readyz')).not.toContain('rows.name');
});

test('status fails while duplicates stop the rebuild of an index', async () => {
  const { start, get, seedraft } = await plan();
  const uniqueBy = (keyOf) =>
    define('last', {
      state: () => ({ rows: table().unique('name', keyOf) }),
      commands: { next: ({ rows }) => void rows.set(1, 'Ada').set(2, 'ada') },
    });
  const first = await start(uniqueBy((row) => row));
  await first.commands.next(undefined, PATIENT);
  await first.stop();
  await start(uniqueBy((row) => row.toLowerCase()));
  await expect.poll(() => get('readyz')).toContain('The migration of rows fails');
  // The leader raises the problem before the entry that begins the rebuild is applied.
  await expect
    .poll(() => seedraft('status'))
    .toMatchObject({
      code: 1,
      stdout: expect.stringContaining('Operations that need the index rows.name'),
    });
});

test('rows drop refuses while a member accepts connections but does not answer', async () => {
  const members = [await plan(), await plan()];
  const nodes = await Promise.all(
    members.map(({ start }, at) =>
      start(define('last'), { id: at + 1, peers: [{ id: 2 - at, ...members[1 - at].place }] }),
    ),
  );
  await nodes[0].commands.next(undefined, PATIENT);
  await nodes[1].stop();
  const drop = async () => (await members[0].seedraft('rows', 'drop', 'last')).stderr;
  expect(await drop()).toContain('member 1 still declares');

  const { clientAddress } = members[1].place;
  const [host, port] = clientAddress.split(':');
  const silent = net.createServer((socket) => socket.destroy());
  onTestFinished(() => void silent.close());
  await new Promise((resolve) => silent.listen(Number(port), host, resolve));
  expect(await drop()).toContain(`the member at ${clientAddress} does not answer`);
});
