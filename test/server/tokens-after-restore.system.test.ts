/**
 * Proves, on real directories: after a restore or a forced configuration, fencing tokens and
 * revisions are above all that were given out, also by an earlier restore of the same backup, while
 * stored revisions keep their meaning; the commands say by how much, and take a larger amount.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { connect } from 'seedraft/client';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { KvMachine } from '../../packages/kv/src/index.ts';
import { parseAddress } from '../../packages/node/src/index.ts';
import { restoreMember } from '../../packages/server/src/restore.ts';
import {
  encodeBackup,
  forceConfiguration,
  openDirectory,
  readBackup,
  writeBackup,
} from '../../packages/store/src/level/index.ts';
import { freePort } from '../node/free-ports.ts';
import { runInProcess } from '../tools/in-process.ts';
import { startAgain } from '../tools/members.ts';

const JUMP = 1e9;
const root = mkdtempSync(path.join(tmpdir(), 'seedraft-tokens-'));
const place = (name: string) => path.join(root, name);
const raft = { electionTimeoutMin: 300, electionTimeoutMax: 600, heartbeatInterval: 60 };
const members = [];
const running = [];
let backup;
/** The revision of the key `kept` in the backup, and the last token of the old cluster. */
let revision;
let oldToken;

async function start(name: string, id = 1, options = {}) {
  const { peerAddress, clientAddress } = members[id - 1];
  const started = await startAgain({
    directory: place(name),
    machine: () => new KvMachine(),
    peerListen: parseAddress(peerAddress),
    clientListen: parseAddress(clientAddress),
    start: { how: 'existing' },
    raft,
    ...options,
  });
  if (!started.ok) throw new Error(started.sentence);
  running.push(started.node);
  return started.node;
}

const stopAll = () => Promise.all(running.splice(0).map((node) => node.stop()));

async function withClient(use) {
  const client = await connect({ endpoints: running.map(({ clientAddress }) => clientAddress) });
  try {
    return await use(client);
  } finally {
    await client.close();
  }
}

const nextToken = () =>
  withClient(async (client) => {
    const lock = await client.lock('nightly');
    await lock.release();
    expect(await client.kv().get('kept')).toMatchObject({ value: 'v', revision });
    return lock.token;
  });

beforeAll(async () => {
  for (const id of [1, 2, 3]) {
    const [peerAddress, clientAddress] = [await freePort(), await freePort()].map(
      (port) => `127.0.0.1:${port}`,
    );
    members.push({ id, name: `n${id}`, peerAddress, clientAddress });
  }
  const bootstrap = { how: 'bootstrap', clusterId: 'old', id: 1, members: members.slice(0, 1) };
  const old = await start('old', 1, { start: bootstrap });
  await withClient((client) => client.kv().put('kept', 'v'));
  ({ revision } = await withClient((client) => client.kv().get('kept')));
  const { about, chunks } = await old.backup();
  const bytes = encodeBackup({ ...about, takenAt: Date.now() }, chunks);
  await writeBackup(place('a.backup'), bytes, { overwrite: false });
  backup = readBackup(place('a.backup'));
  oldToken = await nextToken();
  await stopAll();
});
afterEach(stopAll);
afterAll(() => rmSync(root, { recursive: true, force: true }));

test('tokens increase when three members are restored one by one, twice, and one is then forced', async () => {
  const kinds = ['disk', 'memory', 'disk'];
  const restoreAll = async (name: string) => {
    for (const { id } of members) await restoreMember(backup, place(name + id), 'new', id, members);
    for (const { id } of members) await start(name + id, id, { state: kinds[id - 1] });
  };
  await restoreAll('first');
  expect(await nextToken()).toBeGreaterThan(oldToken + JUMP);
  const first = await nextToken();
  await stopAll();

  await restoreAll('second');
  const second = await nextToken();
  expect(second).toBeGreaterThan(first);
  const states = () =>
    running.map((node) => `${node.status().appliedIndex} ${node.status().stateDigest}`);
  await expect.poll(() => new Set(states()).size).toBe(1);
  await running.shift().stop();
  const lost = await nextToken();
  expect(lost).toBeLessThan(second + 100);
  await stopAll();

  await forceConfiguration(place('second1'), async () => 'forced');
  await start('second1', 1, { state: 'disk' });
  expect(await nextToken()).toBeGreaterThan(lost + JUMP / 2);
  await withClient(async (client) => {
    expect(await client.kv().cas('kept', ['revision', revision + 1], 'w')).toMatchObject({
      status: 'conflict',
    });
    expect(await client.kv().cas('kept', ['revision', revision], 'w')).toMatchObject({
      status: 'stored',
    });
  });
});

test.each([
  ['memory', 'started'],
  ['disk', 'started'],
  ['memory', 'forced'],
  ['disk', 'forced'],
] as const)('a member (%s) that ends in the middle of the jump is %s', async (state, next) => {
  const directory = place(`${state}-${next}`);
  await restoreMember(backup, directory, 'new', 1, members.slice(0, 1));
  let isCutOff = false;
  const open = async (events, onFailure) => {
    const opened = await openDirectory({
      directory,
      durability: 'default',
      state,
      events,
      onFailure,
    });
    const persist = (write) => {
      isCutOff ||= write.snapshot !== null;
      if (!isCutOff) opened.store.persist(write);
    };
    const store = new Proxy(opened.store, {
      get: (real, name) => (name === 'persist' ? persist : real[name]),
    });
    return { ...opened, store };
  };
  await start(`${state}-${next}`, 1, { state, storage: { open } });
  await expect.poll(() => isCutOff).toBe(true);
  await stopAll();

  if (next === 'forced') await forceConfiguration(directory, async () => 'forced');
  const node = await start(`${state}-${next}`, 1, { state });
  expect(await nextToken()).toBeGreaterThan(oldToken + JUMP);
  expect(node.status()).toMatchObject({ damaged: null });
});

test('the commands state the amount, take a larger one, and refuse an impossible one', async () => {
  const run = (...words: string[]) => runInProcess({ cwd: root }, ...words);
  const [{ peerAddress, clientAddress }] = members;
  const restore = [
    'restore',
    'a.backup',
    '--data',
    'raised',
    '--members',
    `1=${peerAddress}/${clientAddress}`,
  ];
  for (const jump of ['far', '8e15']) {
    expect(await run(...restore, '--jump', jump)).toMatchObject({
      code: 64,
      stderr: expect.stringMatching(/give (--jump )?a whole number/),
    });
  }
  const before = 1000 * Date.now();
  expect((await run(...restore, '--jump', '1e14')).stdout).toMatch(
    /jump ahead by at least 100000000000000 /,
  );
  await start('raised');
  const raised = await nextToken();
  expect(raised).toBeGreaterThan(before + 1e14);
  await stopAll();

  const forced = await run('debug', 'force-configuration', 'raised', '--yes', '--json');
  expect(JSON.parse(forced.stdout)).toMatchObject({
    jump: JUMP,
    start: expect.not.stringContaining('--state'),
  });
  await start('raised');
  expect(await nextToken()).toBeGreaterThan(raised + JUMP);
});
