/**
 * Proves that a member can move its state from disk back to memory. After one start with the state
 * in memory, the previous release can open the directory and find all keys. The member logs when
 * the move is done. A state that does not fit in memory is refused with a remedy that works, and the
 * CLI commands print that remedy.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { count, KvMachine, put } from '../../../packages/kv/src/index.ts';
import { startNode } from '../../../packages/node/src/index.ts';
import { encodeBackup, writeBackup } from '../../../packages/store/src/level/index.ts';
import { importReleased, releasedBuild } from '../../released/build.ts';
import { runSeedraft } from '../../tools/command.ts';
import { command, serve } from '../../tools/members.ts';

const root = mkdtempSync(path.join(tmpdir(), 'seedraft-back-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const TODAY = { startNode, KvMachine };

async function previousRelease() {
  const folder = await releasedBuild();
  if (folder === null) return null;
  const node = await importReleased(folder, 'packages/node/dist/index.js');
  const kv = await importReleased(folder, 'packages/kv/dist/index.js');
  return { startNode: node.startNode, KvMachine: kv.KvMachine };
}

/** Starts a single member, and resolves once it serves reads. */
async function start(version, name: string, state = 'memory') {
  const moves: string[] = [];
  const members = [{ id: 1, name: 'n1', peerAddress: '127.0.0.1:1', clientAddress: '' }];
  const started = await version.startNode({
    directory: path.join(root, name),
    state,
    machine: () => new version.KvMachine(),
    peerListen: { host: '127.0.0.1', port: 0 },
    clientListen: null,
    start: { how: 'bootstrap', clusterId: 'c', id: 1, members },
    raft: { electionTimeoutMin: 100, electionTimeoutMax: 200, heartbeatInterval: 20 },
    log: (event) => event.type === 'StateMove' && moves.push(event.step),
  });
  if (!started.ok) throw new Error(started.sentence);
  const { node } = started;
  const keys = async () =>
    (await node.request({ type: 'Query', mode: 'linearizable', query: count('') })).value?.count;
  await expect.poll(keys).toBeDefined();
  return { node, moves, keys };
}

/** Leaves 30 keys, and records of the state on disk before, between and after their entries. */
async function fillOnDisk(version, name: string): Promise<void> {
  const { node } = await start(version, name, 'disk');
  for (let key = 1; key <= 30; key += 1) {
    await node.request(command(put('', `k${key}`, key)));
    if (key % 9 === 0) await node.request({ type: 'Snapshot' });
  }
  await node.stop();
}

test('back to the previous release, and to disk again', async (context) => {
  const name = 'back';
  const earlier = await previousRelease();
  if (earlier === null) context.skip('the released version is not here');
  // A cluster that this version founds may be at a level which the earlier one cannot read.
  await (await start(earlier, name)).node.stop();
  await fillOnDisk(TODAY, name);
  const moving = await start(TODAY, name);
  await moving.node.stop();
  expect(moving.moves).toEqual(['toMemory', 'inMemory']);

  const old = await start(earlier, name);
  expect(await old.keys()).toBe(30);
  await old.node.request(command(put('', 'by the old one', 1)));
  await old.node.stop();

  for (const [state, moves] of [
    ['memory', []],
    ['disk', ['toDisk']],
  ] as const) {
    const again = await start(TODAY, name, state);
    expect(await again.keys()).toBe(31);
    await again.node.stop();
    expect(again.moves).toEqual(moves);
  }
});

test('a state larger than the heap is refused at the start, and commands print the flag', async () => {
  const { node } = await start(TODAY, 'large', 'disk');
  for (let from = 0; from < 4000; from += 200) {
    const commands = Array.from({ length: 200 }, (_, at) =>
      put('', `${from + at}`.padEnd(4000, '.'), 1),
    );
    expect((await node.request({ ...command(null), type: 'Batch', commands })).type).toBe('Ok');
  }
  const { about, chunks } = await node.backup();
  const bytes = encodeBackup({ ...about, takenAt: 0 }, chunks);
  await writeBackup(path.join(root, 'large.backup'), bytes, { overwrite: false });
  await node.stop();

  const env = { NODE_OPTIONS: '--max-old-space-size=56 --max-semi-space-size=2' };
  const run = async (...words: string[]) => {
    const { code, stdout, stderr } = await runSeedraft({ cwd: root, env }, ...words, '--json');
    expect(code, stderr).toBe(0);
    return JSON.parse(stdout);
  };
  const restored = await run(
    'restore',
    'large.backup',
    '--data',
    'restored',
    '--members',
    '1=127.0.0.1:1/127.0.0.1:2',
  );
  expect(restored.start).toContain('--state disk');
  const listen = [
    '--peer-listen',
    '127.0.0.1:0',
    '--client-listen',
    '127.0.0.1:0',
    '--http-listen',
    'off',
  ];
  for (const data of ['large', 'restored']) {
    const refused = serve(['--data', data, ...listen], root, env);
    expect(await refused.ended).toBe(64);
    expect(refused.output).toMatch(/does not fit into memory.*with --state disk/);
  }

  const again = await start(TODAY, 'large', 'disk');
  expect(await again.keys()).toBe(4000);
  await again.node.stop();

  const force = ['debug', 'force-configuration', 'large', '--yes', '--json'];
  const forced = JSON.parse((await runSeedraft({ cwd: root }, ...force)).stdout);
  expect([forced.start, forced.join]).toEqual(
    Array(2).fill(expect.stringContaining('--state disk')),
  );
});
