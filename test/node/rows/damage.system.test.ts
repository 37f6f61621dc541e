/**
 * Proves: a running member whose state on disk is damaged fetches it from the others, in the same
 * process; a cluster of one names the backup it needs. Commands that examine or force a directory
 * see such damage, and lose nothing by it.
 */
import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createNode } from 'seedraft';
import { type Client, connect } from 'seedraft/client';
import { afterEach, expect, test } from 'vitest';
import {
  LocalCluster,
  type LocalMember,
} from '../../../packages/server/src/local-cluster/local-cluster.ts';
import { forceConfiguration, inspectDirectory } from '../../../packages/store/src/level/index.ts';
import { until } from '../../tools/until.ts';
import { memberPorts } from '../free-ports.ts';

const root = mkdtempSync(path.join(tmpdir(), 'seedraft-damage-'));
let cluster: LocalCluster;
const lines: string[] = [];
const exits: unknown[] = [];

afterEach(async () => {
  await cluster.stop();
  rmSync(root, { recursive: true, force: true });
});

const statuses = (client: Client) =>
  Promise.all(cluster.members.map((member) => client.status({ address: member.client })));

async function agree(client: Client): Promise<boolean> {
  const all = await statuses(client).catch(() => []);
  return all.length > 0 && new Set(all.map(({ stateDigest }) => stateDigest)).size === 1;
}

/** LevelDB moves the rows of its log to a table when it opens. */
async function withTables(size: number, isCompacted = true): Promise<void> {
  cluster = await LocalCluster.plan({
    cluster: `of-${size}`,
    folder: path.join(root, `${size}`),
    size,
    ports: await memberPorts(size),
    flags: ['--state', 'disk', '--election-timeout', '300ms', '--heartbeat-interval', '60ms'],
    onLine: (_member, line) => lines.push(line),
    onExit: (_member, exit) => exits.push(exit),
  });
  await start();

  const client = await connect({ endpoints: cluster.members.map((member) => member.client) });
  await client.kv().put('name', 'a value that is damaged');
  // More than the log keeps, which could otherwise rebuild the state.
  const large = new Uint8Array(isCompacted ? 500_000 : 500);
  for (let n = 0; n < 10; n += 1) await client.kv().put('large', large);
  await until('one state', () => agree(client));

  // The rows are written then.
  for (const { client: address } of cluster.members) await client.snapshot({ address });
  // The next write compacts the log before the snapshots, and the one after it deletes that part.
  for (const last of [1, 2]) {
    await client.kv().put('last', last);
    await until('one state', () => agree(client));
  }

  await client.close();
  await stop();
  exits.length = 0;
  await start();
}

const start = () => Promise.all(cluster.members.map((member) => cluster.start(member).ready));

async function stop(): Promise<void> {
  for (const member of cluster.members) {
    const running = cluster.processOf(member)!;
    running.signal('SIGTERM');
    await running.exited;
  }
}

/** Changes the value in the open tables of a member. */
function damage(member: LocalMember): void {
  const rows = path.join(member.data, readdirSync(member.data).find((name) => /^rows/.test(name))!);
  let flipped = 0;
  for (const name of readdirSync(rows).filter((one) => one.endsWith('.ldb'))) {
    const at = readFileSync(path.join(rows, name)).indexOf('a value that is damaged');
    if (at === -1) continue;
    const file = openSync(path.join(rows, name), 'r+');
    writeSync(file, 'X', at);
    closeSync(file);
    flipped += 1;
  }
  expect(flipped).toBe(1);
}

const connected = () => connect({ endpoints: cluster.members.map((member) => member.client) });

test('a leader of three continues as a follower that fetches its state', async () => {
  await withTables(3);
  const client = await connected();
  const leads = await until('a leader', async () =>
    (await statuses(client)).find(({ role }) => role === 'leader'),
  );
  damage(cluster.members[leads.id - 1]!);
  // Each member reads the old value.
  await client.kv().append('name', ' no more');
  expect(await client.kv().get('name')).toMatchObject({ value: 'a value that is damaged no more' });
  await until('one state', () => agree(client));
  // The check of all rows that follows a start may find the damage before the read does.
  await expect
    .poll(() => lines.join('\n'))
    .toMatch(/row "[^"]+" fails its checksum|a row in .+ is damaged/);
  expect(exits).toEqual([]);
  await client.close();
});

test('a cluster of one stops, names the backup that it needs, and keeps the damaged rows', async () => {
  await withTables(1);
  const client = await connected();
  damage(cluster.members[0]!);
  client
    .kv()
    .get('name')
    .catch(() => {});
  await until('it ends', () => exits.length > 0);
  expect(lines.join('\n')).toMatch(
    /A cluster of one member must be restored from a backup: `npx seedraft restore --help`/,
  );
  await client.close({ within: 1 });

  const [member] = cluster.members;
  lines.length = 0;
  cluster.start(member!).ready.catch(() => {});
  await expect
    .poll(() => lines.join('\n'))
    .toMatch(/rows-\*.*restore a backup into a new directory/);
  expect(lines.join('\n')).not.toContain('force-configuration');
  expect(readdirSync(path.join(member!.data, 'rows-000001.old')).join()).toContain('.ldb');
});

const contentsOf = ({ data }: LocalMember) =>
  path.join(data, 'rows-000001', 'contents', '00000000000000');

function damageContents(member: LocalMember): void {
  const file = openSync(contentsOf(member), 'r+');
  writeSync(file, 'X', 200);
  closeSync(file);
}

const force = (member: LocalMember, ...others: LocalMember[]) =>
  forceConfiguration(
    ...([member.data, async () => 'forced', undefined, others.map(({ data }) => data)] as const),
  );

async function valueAfterForcing({ position: id, data, peer, client: clientAddress }: LocalMember) {
  const place = { id, data, address: peer, clientAddress };
  const node = await createNode({ ...place, cluster: 'forced', state: 'disk' });
  const client = await connect({ endpoints: [clientAddress] });
  try {
    return await client.kv().get('name');
  } finally {
    await client.close();
    await node.stop();
  }
}

const VALUE = { value: 'a value that is damaged' };

test('of three stopped members, the one with intact rows is found and continues', async () => {
  await withTables(3);
  await stop();
  const [first, second, third] = cluster.members as [LocalMember, LocalMember, LocalMember];
  damage(first);
  damageContents(second);
  expect(cluster.members.map(({ data }) => inspectDirectory(data))).toMatchObject([
    { verdict: 'repairable', sentence: expect.stringContaining('the state on disk') },
    { verdict: 'repairable', sentence: expect.stringContaining('the state on disk') },
    { verdict: 'intact' },
  ]);
  expect(await force(first)).toMatchObject({ code: 'DIRECTORY_DAMAGED' });
  const remedy = `force-configuration ${third.data} --also ${first.data} ${second.data}`;
  expect(await force(first, second, third)).toMatchObject({
    sentence: expect.stringContaining(remedy),
  });
  expect(await force(third, first, second)).toMatchObject({ outcome: 'forced', kept: [] });
  expect(await valueAfterForcing(third)).toMatchObject(VALUE);
});

test('a forced member whose rows are damaged keeps the log that rebuilds them', async () => {
  await withTables(1, false);
  await stop();
  const member = cluster.members[0]!;
  damageContents(member);
  const kept = ['store-000001.old', 'rows-000001.old'].map((name) => path.join(member.data, name));
  expect(await force(member)).toMatchObject({ outcome: 'forced', kept });
  expect(await valueAfterForcing(member)).toMatchObject(VALUE);
});

test('damaged rows stay until a leader replaces them', async () => {
  await withTables(3);
  await stop();
  const member = cluster.members[0]!;
  damageContents(member);
  lines.length = 0;
  cluster.start(member).ready.catch(() => {});
  await expect.poll(() => lines.join('\n')).toContain('the state on disk');
  const running = cluster.processOf(member)!;
  running.signal('SIGTERM');
  await running.exited;
  expect(existsSync(contentsOf(member))).toBe(true);
  await start();
  await until('they are deleted', () => !existsSync(contentsOf(member)));
});
