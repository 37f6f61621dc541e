/**
 * Proves, on the real LevelDB: a member finds an old row that is back by itself, gives its rows up
 * only for sound ones, and can be backed up meanwhile; `backup --check` and `restore` see the fault.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { KvMachine } from '../../../packages/kv/src/index.ts';
import { whyNotReady } from '../../../packages/server/src/serve/readiness.ts';
import { openDatabase } from '../../../packages/store/src/level/database.ts';
import { readBackup } from '../../../packages/store/src/level/index.ts';
import { locationOf, newestIn } from '../../../packages/store/src/level/row-folders.ts';
import { handlers } from '../../machine/tables/alone.ts';
import { Ledger } from '../../replica/ledger.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { planMembers } from '../../tools/members/cluster.ts';
import { startMember, temporaryFolder } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';

const seedraft = (...words) => runInProcess({}, ...words);
const problemOf = (node) => node.status().problems.find(({ code }) => code === 'STATE_CORRUPT');

/** Members that can be restarted, with their rows edited in between. */
async function startCluster(count, options = {}) {
  const folder = temporaryFolder();
  const all = (await planMembers(count)).map(({ id, peerAddress, clientAddress }) => ({
    id,
    address: peerAddress,
    clientAddress,
  }));
  const [nodes, events] = [[], []];
  const dataOf = (at) => path.join(folder, `n${at}`);
  async function start(at) {
    const peers = all.filter((other) => other !== all[at]);
    const log = (event) => events.push({ ...event, at });
    nodes[at] = await startMember({
      ...all[at],
      peers,
      data: dataOf(at),
      state: 'disk',
      log,
      ...options,
    });
  }
  async function edit(at, change) {
    await nodes[at].snapshot();
    await nodes[at].stop();
    const database = await openDatabase(locationOf(dataOf(at), newestIn(dataOf(at))), 'existing');
    const { rows } = await database.read('m', 'n', 100_000);
    await database.write({ deletes: [], puts: change(rows) });
    await database.close();
    await start(at);
  }
  await Promise.all(all.map((_, at) => start(at)));
  return { nodes, events, folder, dataOf, start, edit };
}

/** Deletes the key `gone`, and puts its row back on these members. */
async function bringBack({ nodes, edit }, wrong) {
  const read = (node) => node.query(['get', 'default', 'gone']);
  await nodes[0].propose(['put', 'default', 'kept', 'value']);
  await nodes[0].propose(['put', 'default', 'gone', 'old']);
  let puts;
  await edit(0, (rows) => {
    puts = rows.filter(({ key }) => key.endsWith('gone'));
    return [];
  });
  await nodes[0].propose(['delete', 'default', 'gone']);
  for (const at of wrong) {
    expect((await read(nodes[at])).item).toBeUndefined();
    await edit(at, () => puts);
  }
  expect(puts).toHaveLength(1);
}

async function restored(file, options = {}) {
  const data = path.join(temporaryFolder(), 'restored');
  const [{ peerAddress: address, clientAddress }] = await planMembers(1);
  const words = ['restore', file, '--data', data, '--cluster', 'copy'];
  words.push('--members', `1=${address}/${clientAddress}`);
  const refused = await seedraft(...words);
  expect([refused.code, existsSync(data)]).toEqual([64, false]);
  expect(refused.stderr).toContain('--ignore-digests');
  const restore = await seedraft(...words, '--ignore-digests');
  expect(restore.stderr).toMatch(/^warning: the state in .* does not match its digest/);
  expect(restore.code).toBe(0);
  expect(restore.stdout).not.toContain(readBackup(file).about.stateDigest);
  return startMember({ data, cluster: 'copy', address, clientAddress, state: 'disk', ...options });
}

test('two wrong members of three find it out, and take the rows of the third', async () => {
  const cluster = await startCluster(3);
  const { nodes, events } = cluster;
  await bringBack(cluster, [0, 1]);
  const logged = (type) =>
    new Set(
      events.filter((e) => e.type === type && e.code === 'STATE_CORRUPT').map(({ at }) => at),
    );
  // A repair takes several turns of the event loop, in which nobody writes.
  while (!nodes[1].status().whyNoReads?.includes('being replaced')) await turn();
  expect(whyNotReady({ ...nodes[1].status(), problems: [] })).not.toBeNull();
  await until('both repairs', () => logged('ProblemRaised').size === 2 && !nodes.some(problemOf));

  expect(logged('ProblemRaised')).toEqual(new Set([0, 1]));
  for (const node of nodes) {
    expect((await node.query(['get', 'default', 'gone'])).item).toBeUndefined();
    expect((await node.query(['get', 'default', 'kept'])).item.value).toBe('value');
  }
  expect(events.filter(({ code }) => code === 'STATE_DIVERGED' || code === 'DAMAGED')).toEqual([]);
});

test('a lone member keeps its rows, is backed up and restored, and accepts them when told', async () => {
  const cluster = await startCluster(1);
  const { nodes, folder, dataOf } = cluster;
  const order = path.join(dataOf(0), 'accept-state');
  // An order from before the report must have no effect.
  writeFileSync(order, '');
  await bringBack(cluster, [0]);
  await until('the report', () => problemOf(nodes[0]));
  expect(problemOf(nodes[0]).sentence).toContain(`create the file ${order} while that member runs`);
  expect(existsSync(order)).toBe(false);

  const file = path.join(folder, 'wrong.backup');
  const backup = await seedraft('backup', file, '--at', nodes[0].clientAddress);
  expect(backup).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('does not match its digest'),
  });
  const earlier = path.join(folder, 'earlier.backup');
  writeFileSync(earlier, 'sound');
  const forced = await seedraft('backup', earlier, '--force', '--at', nodes[0].clientAddress);
  expect([forced.code, readFileSync(earlier, 'utf8')]).toEqual([1, 'sound']);
  const check = await seedraft('backup', '--check', file, '--json');
  expect([check.code, JSON.parse(check.stdout).error.code]).toEqual([1, 'BACKUP_DAMAGED']);
  const copy = await restored(file);
  expect((await copy.query(['count', 'default'])).count).toBe(2);

  expect(problemOf(nodes[0]).sentence).toContain(
    'This member keeps its rows, and serves no commands or reads. No other member',
  );
  await nodes[0].stop();
  await cluster.start(0);
  expect(problemOf(nodes[0])).toBeDefined();
  const status = await seedraft('status', '--endpoints', nodes[0].clientAddress);
  expect(status).toMatchObject({ code: 1, stdout: expect.stringContaining('STATE_CORRUPT') });
  writeFileSync(order, '');
  await until('the end of the problem', () => !problemOf(nodes[0]));
  const both = [nodes[0].clientAddress, copy.clientAddress].join();
  const mixed = await seedraft('backup', earlier, '--force', '--endpoints', both);
  expect([mixed.code, mixed.stderr]).toEqual([64, expect.stringContaining('WRONG_CLUSTER')]);
  for (const { clientAddress } of [nodes[0], copy]) {
    await seedraft('backup', file, '--force', '--at', clientAddress);
    const { stdout } = await seedraft('backup', '--check', file, '--json');
    expect(JSON.parse(stdout)).toMatchObject({ whole: true, isDigestVerified: true });
  }
});

test('two members that have diverged serve nothing, also after a restart, until one is accepted', async () => {
  // The clean stop of an upgraded definition usually takes no snapshot.
  const machine = defineMachine({
    version: 2,
    state: () => ({ ids: [] }),
    commands: { draw: ({ ids }) => ids.push(crypto.randomUUID()) && ids.at(-1) },
    queries: { ids: ({ ids }) => ids },
  });
  const { nodes, start, dataOf } = await startCluster(2, { machine, state: 'memory' });
  const verdictOf = (node) =>
    node.status().problems.find((one) => one.code === 'STATE_DIVERGED' && +one.subject === node.id);
  const tasks = [];
  for (const node of nodes) node.whileLeader((signal) => tasks.push(signal));
  await until('the task', () => tasks.length > 0);
  await nodes[0].commands.draw();
  const chosen = await nodes[1].queries.ids();
  await until('both verdicts', () => nodes.every(verdictOf));
  await until('the end of the task', () => tasks.every(({ aborted }) => aborted));
  await until('the snapshots', () => nodes.every((node) => node.status().snapshotIndex > 0));
  await nodes[1].stop();
  await start(1);
  const order = path.join(dataOf(1), 'accept-state');
  expect(verdictOf(nodes[1]).sentence).toContain(`create the file ${order} while the member runs`);
  await expect(nodes[0].queries.ids(undefined, { timeout: 300 })).rejects.toThrow(/STATE_DIVERGED/);
  const file = path.join(temporaryFolder(), 'disputed.backup');
  const backup = await seedraft('backup', file, '--stale', '--at', nodes[1].clientAddress);
  expect([backup.code, backup.stderr, existsSync(file)]).toEqual([
    1,
    expect.stringContaining('STATE_DIVERGED'),
    true,
  ]);

  writeFileSync(order, '');
  await until('the end of both verdicts', () => !nodes.some(verdictOf));
  expect(await Promise.all(nodes.map((node) => node.queries.ids()))).toEqual([chosen, chosen]);
});

test('a lone member with a stale page of a table is backed up, and that backup is restored', async () => {
  const machine = defineMachine({
    state: () => ({ notes: table() }),
    commands: handlers({
      write: ({ notes }, text) => void [1, 2].map((id) => notes.set(id, text + id)),
    }),
    queries: handlers({ read: ({ notes }, id) => notes.get(id) }),
  });
  const { nodes, edit, start, folder } = await startCluster(1, { machine });
  await nodes[0].commands.write('old');
  let leaves;
  await edit(0, (rows) => {
    leaves = rows.filter(({ key }) => key === 'mb');
    return [];
  });
  await nodes[0].commands.write('new');
  const stop = await edit(0, () => leaves).then(
    () => nodes[0].stopped,
    (error) => error,
  );
  expect(stop.code).toBe('STATE_DAMAGED');

  await start(0);
  expect(problemOf(nodes[0]).sentence).toContain('serves no commands or reads');
  const file = path.join(folder, 'wrong.backup');
  expect((await seedraft('backup', file, '--stale', '--at', nodes[0].clientAddress)).code).toBe(1);
  expect((await seedraft('backup', '--check', file)).code).toBe(1);
  const copy = await restored(file, { machine });
  expect(await copy.queries.read(2)).toBe('old2');
  await copy.commands.write('newest');
  expect(await copy.queries.read(1)).toBe('newest1');
});

test('a class that extends the store, with a digest of its own, is backed up', async () => {
  const digest = () => ({ hi: 1, lo: 2 });
  const machine = () => Object.assign(new (class extends KvMachine {})(), { digest });
  const node = await startMember({ id: 1, machine });
  await node.propose(['put', 'n', 'key', 1]);
  const file = path.join(temporaryFolder(), 'class.backup');
  expect(await seedraft('backup', file, '--at', node.clientAddress)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('--ignore-digests'),
  });
});

test.each([
  ['its own snapshots', () => new Ledger(), { add: 1, to: 'a' }],
  [
    'keys, but no digest',
    () => Object.assign(new (class extends KvMachine {})(), { digest: undefined }),
    ['put', 'n', 'key', 1],
  ],
])(
  '--check says that it cannot compute the digest of a class with %s',
  async (_, machine, command) => {
    const node = await startMember({ id: 1, machine });
    await node.propose(command);
    const file = path.join(temporaryFolder(), 'class.backup');
    await seedraft('backup', file, '--at', node.clientAddress);
    const check = await seedraft('backup', '--check', file);
    expect(check).toMatchObject({ code: 0, stdout: expect.stringMatching(/digest +not computed/) });
  },
);
