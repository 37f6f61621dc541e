import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { connect } from 'seedraft/client';
import type { MemberStatus } from 'seedraft/wire';
import { afterAll, afterEach, expect, test } from 'vitest';
import {
  LocalCluster,
  type LocalMember,
} from '../../packages/server/src/local-cluster/local-cluster.ts';
import { ProcessMember } from '../../packages/server/src/local-cluster/process-member.ts';
import { freePort, memberPorts } from '../node/free-ports.ts';
import { runInProcess } from '../tools/in-process.ts';
import { until } from '../tools/until.ts';

const root = mkdtempSync(path.join(tmpdir(), 'seedraft-disaster-'));
const running = new Set<ProcessMember>();
const clusters: LocalCluster[] = [];

afterEach(async () => {
  for (const member of running) member.signal('SIGKILL');
  await Promise.all([...running].map(({ exited }) => exited));
  running.clear();
  for (const cluster of clusters.splice(0)) {
    for (const member of cluster.members) cluster.processOf(member)?.signal('SIGKILL');
    await cluster.stop();
  }
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

const command = (...words: string[]) => runInProcess({ cwd: root }, ...words);

const TIMING = ['--election-timeout', '300ms', '--heartbeat-interval', '60ms'];
const ALONE = [...TIMING, '--http-listen', 'off'];

/** The output of `serve`, and its process. */
async function serve(
  flags: readonly string[],
): Promise<{ member: ProcessMember; lines: string[] }> {
  const lines: string[] = [];
  const member = new ProcessMember({
    flags: [...flags, ...ALONE],
    onLine: (line) => lines.push(line),
    onExit: () => {},
  });
  running.add(member);
  await member.ready;
  return { member, lines };
}

async function threeMembers(name: string, flags: readonly string[] = []): Promise<LocalCluster> {
  const cluster = await LocalCluster.plan({
    cluster: name,
    folder: path.join(root, name),
    size: 3,
    ports: await memberPorts(3),
    flags: [...TIMING, ...flags],
    onLine: () => {},
    onExit: () => {},
  });
  clusters.push(cluster);
  await Promise.all(cluster.members.map((member) => cluster.start(member).ready));
  return cluster;
}

const clientsOf = (cluster: LocalCluster) => cluster.members.map(({ client }) => client);

async function kill(cluster: LocalCluster, member: LocalMember): Promise<void> {
  const victim = cluster.processOf(member)!;
  victim.signal('SIGKILL');
  await victim.exited;
}

async function filled(endpoints: readonly string[], count: number): Promise<void> {
  const client = await connect({ endpoints });
  const kv = client.kv();
  await Promise.all(Array.from({ length: count }, (_, i) => kv.put(`k${i}`, `v${i}`)));
  await client.close();
}

async function statusOf(address: string): Promise<MemberStatus> {
  const client = await connect({ endpoints: [address] });
  const status = await client.status({ address });
  await client.close();
  return status;
}

/** What members say while they start is not yet it. */
const eventually = (what: string, holds: () => Promise<boolean>) =>
  until(what, () => holds().catch(() => false));

test('a backup of a running cluster is verified, and restores a new cluster with the same state', async () => {
  const old = await threeMembers('old');
  await filled(clientsOf(old), 300);
  const asked = ['--endpoints', clientsOf(old).join(',')];
  const taken = await command('backup', 'a.backup', ...asked, '--json');
  expect(taken).toMatchObject({ code: 0 });
  const { index, stateDigest, clusterId } = JSON.parse(taken.stdout);
  expect(clusterId).toBe('old');
  expect(existsSync(path.join(root, 'a.backup.partial'))).toBe(false);

  const bytes = readFileSync(path.join(root, 'a.backup'));
  expect(await command('backup', 'a.backup', ...asked)).toMatchObject({ code: 64 });
  expect(readFileSync(path.join(root, 'a.backup'))).toEqual(bytes);
  const checked = await command('backup', '--check', 'a.backup', '--json');
  expect(JSON.parse(checked.stdout)).toMatchObject({ whole: true, index, stateDigest });
  writeFileSync(path.join(root, 'bad.backup'), bytes.subarray(0, bytes.length - 9));
  const bad = await command('backup', '--check', 'bad.backup');
  expect(bad).toMatchObject({ code: 1 });
  expect(bad.stderr).toMatch(/BACKUP_DAMAGED.*ends before its last record/);

  const ports = await Promise.all(Array.from({ length: 6 }, () => freePort()));
  const addresses = [0, 1, 2].map((at) => ({
    peer: `127.0.0.1:${ports[2 * at]}`,
    client: `127.0.0.1:${ports[2 * at + 1]}`,
  }));
  const members = addresses.map(({ peer, client }, at) => `${at + 1}=${peer}/${client}`).join(',');
  const names = new Set<string>();
  const metricsAddresses = new Set<string>();
  const started: Promise<unknown>[] = [];
  for (const id of ['1', '2', '3']) {
    const flags = ['--data', `new/n${id}`, '--members', members, '--id', id, '--json'];
    const made = await command('restore', 'a.backup', ...flags);
    expect(made).toMatchObject({ code: 0 });
    const shown = JSON.parse(made.stdout);
    expect(shown).toMatchObject({ index, stateDigest, id: Number(id) });
    names.add(shown.clusterId);
    metricsAddresses.add(/ --http-listen (127\.0\.0\.1:\d+)$/.exec(shown.start)?.[1] ?? 'nowhere');
    if (id === '1') {
      const again = await command('restore', 'a.backup', ...flags);
      expect(again).toMatchObject({ code: 64 });
      expect(JSON.parse(again.stdout).error).toMatch(/DIRECTORY_NOT_EMPTY/);
    }
    const { peer, client } = addresses[Number(id) - 1]!;
    const listen = ['--peer-listen', peer, '--client-listen', client];
    started.push(serve(['--data', path.join(root, 'new', `n${id}`), ...listen]));
  }
  await Promise.all(started);
  expect(names.size).toBe(1);
  // On one machine, each start command names a different metrics port.
  expect(metricsAddresses.size).toBe(3);
  for (const at of metricsAddresses) expect(members).not.toContain(at);
  const [name] = [...names];
  expect(name).toMatch(/^old-restored-[0-9a-f]{8}$/);

  const endpoints = addresses.map(({ client }) => client);
  await eventually('one state on all three, the one of the backup', async () => {
    const all = await Promise.all(endpoints.map(statusOf));
    return all.every((one) => one.stateDigest === stateDigest && one.leader !== 0);
  });
  const client = await connect({ endpoints });
  expect(await client.kv().get('k299')).toMatchObject({ value: 'v299' });
  expect((await client.kv().put('new', 'x')).status).toBe('stored');
  expect(await client.status()).toMatchObject({ clusterId: name });
  await client.close();
});

test.each(['memory', 'disk'])(
  'two of three are killed and their disks gone: the survivor goes on, others join, the old are kept out (state: %s)',
  async (state) => {
    // The puts are few entries.
    const kind = ['--state', state, '--snapshot-entries', '3'];
    const cluster = await threeMembers(`blue-${state}`, kind);
    const [survivor, second, third] = cluster.members as [LocalMember, LocalMember, LocalMember];
    await filled(clientsOf(cluster), 200);
    const acknowledged = (await statusOf(survivor.client)).commitIndex;
    await eventually('the survivor has it all', async () => {
      const all = await Promise.all(clientsOf(cluster).map(statusOf));
      return new Set(all.map((one) => one.stateDigest)).size === 1;
    });
    const before = await statusOf(survivor.client);
    expect(before.commitIndex).toBeGreaterThanOrEqual(acknowledged);
    for (const member of [second, third]) await kill(cluster, member);
    const copyOfSecond = path.join(root, `copy-of-n2-${state}`);
    cpSync(second.data, copyOfSecond, { recursive: true });
    for (const member of [second, third]) cluster.wipe(member);
    const stuck = await command(
      'kv',
      'put',
      'x',
      'y',
      '--endpoints',
      survivor.client,
      '--timeout',
      '1s',
    );
    expect(stuck).toMatchObject({ code: 69 });
    const running = await command('debug', 'force-configuration', survivor.data, '--yes');
    expect(running).toMatchObject({ code: 64 });
    expect(running.stderr).toMatch(/DIRECTORY_LOCKED/);
    await kill(cluster, survivor);

    const undecided = await command('debug', 'force-configuration', survivor.data);
    expect(undecided).toMatchObject({ code: 64 });
    expect(undecided.stderr).toMatch(/lost: whatever only the other members had[\s\S]*Give --yes/);
    const forced = await command('debug', 'force-configuration', survivor.data, '--yes', '--json');
    expect(forced).toMatchObject({ code: 0 });
    const { clusterId, lastIndex } = JSON.parse(forced.stdout);
    expect(clusterId).toMatch(/^blue-(disk|memory)-forced-[0-9a-f]{8}$/);
    expect(lastIndex).toBeGreaterThanOrEqual(before.commitIndex);

    const listen = ['--peer-listen', survivor.peer, '--client-listen', survivor.client];
    const alone = await serve(['--data', survivor.data, ...listen, ...kind]);
    const client = await connect({ endpoints: [survivor.client], timeouts: { connect: 15_000 } });
    for (let i = 0; i < 200; i += 1)
      expect(await client.kv().get(`k${i}`)).toMatchObject({ value: `v${i}` });
    await client.kv().put('after', 'all');

    // An old member returns at an address that the new ones do not know. It contacts the survivor,
    // which rejects it.
    const back = await serve([
      '--data',
      copyOfSecond,
      '--peer-listen',
      second.peer,
      '--client-listen',
      second.client,
      ...kind,
    ]);
    await eventually('the old member is refused', async () =>
      [...alone.lines, ...back.lines].some((line) =>
        /belongs to cluster "blue[^"]*", not to "blue/.test(line),
      ),
    );
    expect((await statusOf(second.client)).role).not.toBe('leader');
    back.member.signal('SIGKILL');
    await back.member.exited;

    const joined: string[] = [];
    for (const name of ['n4', 'n5']) {
      const own = [await freePort(), await freePort()].map((port) => `127.0.0.1:${port}`);
      joined.push(own[1]!);
      const at = ['--peer-listen', own[0]!, '--client-listen', own[1]!, '--name', name];
      await serve([
        '--join',
        survivor.client,
        '--data',
        path.join(root, `${name}-${state}`),
        ...at,
        ...kind,
      ]);
    }
    await eventually('three voters with one state', async () => {
      const { members } = await client.members.configuration();
      const all = await Promise.all(members.map(({ clientAddress }) => statusOf(clientAddress)));
      expect(members.map(({ id }) => id)).toEqual([1, 4, 5]);
      // The new members can elect a leader only if they know of both promotions.
      const voters = all.map(({ configuration }) =>
        configuration.members.filter(({ role }) => role === 'voter'),
      );
      return (
        voters.every(({ length }) => length === 3) &&
        new Set(all.map((one) => one.stateDigest)).size === 1
      );
    });
    // The cluster tolerates the loss of one member again.
    alone.member.signal('SIGKILL');
    await alone.member.exited;
    await client.close({ within: 0 });
    const others = await connect({ endpoints: joined });
    expect(await others.kv().get('after')).toMatchObject({ value: 'all' });
    await others.close();
  },
);
