/**
 * Proves: another class is refused at a start, between initial members, at a join and in a restore,
 * the right class then finds its data, and a deliberate change can be declared. Initial members also
 * refuse other lists and other restored states.
 */
import { cpSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { identityOf } from '../../../packages/replica/src/index.ts';
import { loadMachine } from '../../../packages/server/src/load-machine.ts';
import { importReleased, releasedBuild } from '../../released/build.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { planMembers } from '../../tools/members/cluster.ts';
import { serve } from '../../tools/members/process.ts';
import { freeAddress, startMember, temporaryFolder } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';
import { Counter } from './counter.ts';

class Tally extends Counter {}
const counter = () => new Counter();
const tally = () => new Tally();
const config = { electionTimeoutMin: 300, electionTimeoutMax: 600, heartbeatInterval: 50 };
const MISMATCH = {
  code: 'IDENTITY_MISMATCH',
  message: expect.stringMatching(/class Counter, not to .*`--previous-machine class:Counter`/),
};

const seedraft = (...words) => runInProcess({}, ...words);

const refusalAt = (node) => node.status().problems.find(({ subject }) => /^settings/.test(subject));

const contentsOf = (data) =>
  readdirSync(data, { recursive: true })
    .map((name) => path.join(data, name))
    .map((file) => [file, statSync(file).isFile() && readFileSync(file, 'hex')]);

/** Starts a member, adds 1, and stops it. Resolves to the total. */
async function add(options, create?) {
  const node = await startMember({ config, ...options }, create);
  const total = await node.propose(['add', 1]);
  await node.stop();
  return total;
}

test('a start with another machine changes nothing, unless the change is declared', async () => {
  const data = temporaryFolder();
  await add({ data, machine: counter });
  const before = contentsOf(data);
  for (const machine of [tally, undefined])
    await expect(startMember({ data, machine })).rejects.toMatchObject(MISMATCH);
  expect(contentsOf(data)).toEqual(before);
  expect(await add({ data, machine: counter })).toBe(2);

  const minified = () => Object.assign(tally(), { machineName: 'Counter' });
  expect(await add({ data, machine: minified })).toBe(3);
  const unfit = () => Object.assign(tally(), { restore: () => JSON.parse('') });
  const failing = await startMember({ data, machine: unfit, previousMachine: 'class:Counter' });
  expect((await failing.stopped).code).toBe('MACHINE_ERROR');
  await expect(startMember({ data, machine: tally })).rejects.toMatchObject(MISMATCH);
  expect(await add({ data, machine: tally, previousMachine: 'class:Counter' })).toBe(4);
  expect(await add({ data, machine: tally })).toBe(5);
  await expect(startMember({ data, machine: counter })).rejects.toThrow('the class Tally, not');

  writeFileSync(path.join(data, 'machine-identity'), '\0');
  await expect(startMember({ data, machine: tally })).rejects.toThrow('is damaged');
});

test('a machine that replays the log differently does not keep the directory', async () => {
  const [running, data] = [temporaryFolder(), temporaryFolder()];
  const node = await startMember({ data: running, machine: counter, config });
  await node.propose(['add', 1]);
  // The copy has no snapshot, as after a crash.
  cpSync(running, data, { recursive: true });
  await node.stop();

  const other = () => Object.assign(tally(), { apply: () => 7 });
  const wrong = await startMember({
    data,
    config,
    machine: other,
    previousMachine: 'class:Counter',
  });
  expect((await wrong.stopped).code).toBe('REPLAY_DIFFERS');
  expect(await add({ data, machine: counter })).toBe(2);
});

test('initial members refuse another machine, and are renamed one by one', async () => {
  const folder = temporaryFolder();
  const all = (await planMembers(2)).map(({ id, peerAddress, clientAddress }) => ({
    id,
    address: peerAddress,
    clientAddress,
  }));
  const start = (at, options) =>
    startMember({
      ...all[at],
      peers: [all[1 - at]],
      data: path.join(folder, `${at}`),
      config,
      ...options,
    });
  const nodes = await Promise.all([start(0, { machine: counter }), start(1, {})]);
  await until('both refuse', () => nodes.every(refusalAt));
  expect(refusalAt(nodes[0]).sentence).toMatch(/class Counter, and member 2 runs the key-value/);
  for (const node of nodes) expect(node.status().lastIndex).toBe(0);

  const restart = async (at, options) => {
    await nodes[at].stop();
    nodes[at] = await start(at, options);
    return nodes[at].propose(['add', 1], { timeout: 60_000 });
  };
  expect(await restart(1, { machine: counter })).toBe(1);
  expect(refusalAt(nodes[0])).toBeUndefined();
  const join = [all[0].clientAddress];
  await expect(startMember({ machine: tally, join })).rejects.toMatchObject(MISMATCH);

  const renamed = { machine: tally, previousMachine: 'class:Counter' };
  expect(await restart(0, renamed)).toBe(2);
  expect(await restart(1, renamed)).toBe(3);
  expect(await restart(0, { machine: tally })).toBe(4);
});

test.each(['Counter', 'Counter2'])('the class %s keeps its name in a bundle', async (name) => {
  const folder = temporaryFolder();
  const base = `export ${`${Counter}`.replace('Counter', name)}`;
  writeFileSync(path.join(folder, 'base.mjs'), base);
  const file = path.join(folder, 'app.mjs');
  writeFileSync(
    file,
    `import { ${name} as Base } from './base.mjs'; export default class ${name} extends Base {}`,
  );
  const machine = (await loadMachine(file)).create();
  expect(machine.constructor.name).not.toBe(name);
  expect(identityOf(machine).name).toBe(name);
});

async function backupOfCounter() {
  const folder = temporaryFolder();
  const file = path.join(folder, 'backup');
  const node = await startMember({ machine: counter, config });
  await node.propose(['add', 7]);
  expect((await seedraft('backup', file, '--endpoints', node.clientAddress)).code).toBe(0);
  const [address, clientAddress] = [await freeAddress(), await freeAddress()];
  const data = path.join(folder, 'data');
  const restore = ['restore', file, '--data', data, '--members', `1=${address}/${clientAddress}`];
  const member = { cluster: 'new', data, address, clientAddress };
  return { folder, file, restore: [...restore, '--cluster', 'new'], member };
}

test('a backup names its class, for the restore and for the restored directory', async () => {
  const { folder, restore, member } = await backupOfCounter();
  const file = path.join(folder, 'tally.mjs');
  writeFileSync(file, `${Counter}\nexport default class Tally extends Counter {}`);
  expect(await seedraft(...restore, '--machine', file)).toMatchObject({
    code: 64,
    stderr: MISMATCH.message,
  });
  expect(existsSync(member.data)).toBe(false);

  expect((await seedraft(...restore)).stdout).toContain('--machine FILE');
  await expect(startMember(member)).rejects.toMatchObject(MISMATCH);

  const data = path.join(folder, 'renamed');
  await seedraft(...restore, '--data', data, '--machine', file, '--previous-machine=class:Counter');
  expect(await add({ ...member, data, machine: tally })).toBe(8);
});

test('cluster up and serve take a declared change', async () => {
  const { folder, file, restore, member } = await backupOfCounter();
  const machine = path.join(folder, 'tally.mjs');
  writeFileSync(machine, `${Counter}\nexport default class Tally extends Counter {}`);
  const declared = ['--machine', machine, '--previous-machine', 'class:Counter'];

  const onOutput = (printed, interrupt) => printed.includes('A cluster of 1 runs') && interrupt();
  const up = ['cluster', 'up', '-n', '1', '--restore', file, ...declared];
  expect(await runInProcess({ cwd: folder, onOutput }, ...up)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('A cluster of 1 runs'),
  });

  await seedraft(...restore);
  const ports = ['--peer-listen', member.address, '--client-listen', member.clientAddress];
  const served = serve([...declared, '--data', member.data, ...ports], folder);
  onTestFinished(() => served.end('SIGKILL'));
  const record = path.join(member.data, 'machine-identity');
  await until('the new identity', () => readFileSync(record, 'utf8') === 'class:Tally\n');
});

test('0.10.0 reads the backups and directories, and its own adopt an identity', async (context) => {
  const released = await releasedBuild();
  if (released === null) return context.skip('the released version is not here');
  const { createNode } = await importReleased(released, 'packages/server/dist/index.js');
  const { readBackup } = await importReleased(released, 'packages/store/dist/level/index.js');
  expect(readBackup((await backupOfCounter()).file).outcome).toBe('ok');

  const ofStore = { data: temporaryFolder(), config };
  const store = await startMember(ofStore, createNode);
  await store.propose(['put', '', 'key', 1]);
  await store.snapshot();
  await store.stop();
  const unfit = () => Object.assign(tally(), { restore: () => JSON.parse('') });
  await (await startMember({ ...ofStore, machine: unfit })).stopped;
  expect(await (await startMember(ofStore)).query(['get', '', 'key'])).toMatchObject({
    item: { value: 1 },
  });

  const data = temporaryFolder();
  await add({ data, machine: counter }, createNode);
  await expect(startMember({ data })).rejects.toThrow('belongs to a class, not to the key-value');
  expect(await add({ data, machine: tally })).toBe(2);
  await expect(startMember({ data, machine: counter })).rejects.toThrow('class:Tally');
  expect(await add({ data, machine: counter, previousMachine: 'class:Tally' })).toBe(3);
  expect(await add({ data, machine: counter }, createNode)).toBe(4);
});

test.each([
  ['lists', /has the initial members 1,2, and member 2 has 1,2,3/],
  ['states', /only one of the members 1 and 2 was restored/],
])('initial members with different %s do not begin', async (kind, cause) => {
  const [one, two, three] = (await planMembers(3)).map(({ id, peerAddress, clientAddress }) => ({
    id,
    address: peerAddress,
    clientAddress,
  }));
  const data = path.join(temporaryFolder(), 'data');
  if (kind === 'states') {
    const { file } = await backupOfCounter();
    const members = [one, two].map((it) => `${it.id}=${it.address}/${it.clientAddress}`).join();
    await seedraft(
      'restore',
      file,
      '--data',
      data,
      '--cluster=new',
      '--id=1',
      '--members',
      members,
    );
  }
  const common = { cluster: 'new', machine: counter, config };
  const nodes = await Promise.all([
    startMember({ ...common, ...one, data, peers: [two] }),
    startMember({ ...common, ...two, peers: kind === 'lists' ? [one, three] : [one] }),
  ]);
  await until('both refuse', () => nodes.every(refusalAt));
  expect(refusalAt(nodes[0]).sentence).toMatch(cause);
  for (const node of nodes) expect(node.status().founding).toContain('waiting for');
});
