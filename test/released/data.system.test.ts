import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import { KvMachine, scan } from '#kv';
import { startNode } from '#node';
import { runProgram } from '../tools/command.ts';
import { runInProcess } from '../tools/in-process.ts';
import { until } from '../tools/until.ts';

const here = (name: string) => fileURLToPath(new URL(name, import.meta.url));
const place = mkdtempSync(path.join(tmpdir(), 'seedraft-data-'));
afterAll(() => rmSync(place, { recursive: true }));

async function expectKeys(directory: string, state: 'memory' | 'disk' = 'memory'): Promise<void> {
  const started = await startNode({
    directory,
    state,
    machine: () => new KvMachine(),
    peerListen: { host: '127.0.0.1', port: 0 },
    clientListen: null,
    start: { how: 'existing' },
  });
  if (!started.ok) throw new Error(started.sentence);
  const { node } = started;
  try {
    const query = scan('default', '', 9);
    const read = () => node.request({ type: 'Query', mode: 'linearizable', query });
    // A restored member is elected once more after its index jump, so any one read may be refused.
    const { items } = await until('an answer', async () => (await read()).value);
    const found = items.map(({ key, value, revision }) => [key, value, revision]);
    expect(found).toEqual([
      ['k1', 'again', 15],
      ['k2', 'v2', 6],
      ['k3', 'v3', 9],
      ['k4', 'v4', 12],
    ]);
    expect(node.status()).toMatchObject({ level: 1, damaged: null });
  } finally {
    await node.stop();
  }
}

test.each(['memory', 'disk'] as const)(
  'a data directory of a released version opens (state: %s)',
  async (state) => {
    const data = path.join(place, state);
    cpSync(here('data'), data, { recursive: true });
    await expectKeys(data, state);
    await expectKeys(data, state);
  },
);

test('a data directory whose state moves to the disk, with a kill after every step', async () => {
  let steps = 0;
  for (let isKilled = true; isKilled; ) {
    steps += 1;
    const data = path.join(place, `killed-${steps}`);
    cpSync(here('data'), data, { recursive: true });
    const args = [here('killed-upgrade.mjs'), data, `${steps}`];
    const { code, stderr } = await runProgram(process.execPath, args, { cwd: place });
    expect(stderr).toBe('');
    isKilled = code === -1;
    await expectKeys(data, 'disk');
  }
  expect(steps).toBeGreaterThan(10);
});

test('a backup of a released version is restored', async () => {
  const data = path.join(place, 'restored');
  const members = ['--members', '1=127.0.0.1:1/127.0.0.1:2', '--id', '1'];
  const restore = ['restore', here('released.backup'), '--data', data, ...members];
  expect(await runInProcess({}, ...restore)).toMatchObject({ code: 0 });
  await expectKeys(data);
});
