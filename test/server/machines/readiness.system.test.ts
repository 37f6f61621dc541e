/** Proves that `/readyz` and `status` report a real member that cannot serve, and why. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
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

test('the state is limited to a part of its volume, and a full disk is not ready', async () => {
  const volume = { bsize: 1e6, blocks: 3600, bavail: 3000 };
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
  await start(define('last'));
  await expect.poll(() => get('readyz')).toMatch(/^200/);
  expect(await get('metrics')).toMatch(/^seedraft_state_limit_bytes\S* 1000000000$/m);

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

test('a follower is not ready while it cannot use an index, and tells the leader', async () => {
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
  await expect.poll(() => follower().get('readyz')).toMatch(/^503 .*the index rows.name/);

  for (const keyOf of keysOf) keyOf.mockReturnValue('same');
  await expect.poll(() => follower().get('readyz')).toMatch(/^200/);
});
