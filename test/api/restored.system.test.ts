/**
 * Proves that a cluster restored from a backup never sends a client to the original cluster, which
 * still runs. Checks distraft's redirects, raftnode's peers and the native protocol, from the first
 * answer on and across a leader change.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { connect, openBackup } from 'seedraft/client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { MemberGateway, type OpenedApi, openApi } from '../../packages/api/src/index.ts';
import { KvMachine } from '../../packages/kv/src/index.ts';
import { type FirstMember, type RunningNode, startNode } from '../../packages/node/src/index.ts';
import { restoreMember } from '../../packages/server/src/restore.ts';
import { encodeBackup, readBackup, writeBackup } from '../../packages/store/src/level/index.ts';
import { freePort } from '../node/free-ports.ts';
import { RawClient } from '../node/raw.ts';
import { ApiCluster } from '../tools/members.ts';
import { until } from '../tools/until.ts';
import { ask } from './http-client.ts';
import { exchange } from './raftnode-client.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-restored-'));
const raft = { electionTimeoutMin: 200, electionTimeoutMax: 400, heartbeatInterval: 40 };
const form = (value: string) => new URLSearchParams({ value });

interface Restored {
  readonly node: RunningNode;
  readonly distraft: OpenedApi;
  readonly raftnode: OpenedApi;
}

let old: ApiCluster;
const restored: Restored[] = [];

beforeAll(async () => {
  old = await ApiCluster.start('distraft', 3);
  for (const member of old.members) await old.also(member, 'raftnode', {});
  for (const { gateway } of old.members) await old.announced('raftnode', gateway);
  const write = inOld('POST', '/colour', form('old'));
  await old.nodes.until('it is written', async () => {
    return ((await write()) as { value?: unknown }).value === 'old';
  });
});
afterAll(async () => {
  for (const { node, distraft, raftnode } of restored) {
    await Promise.all([distraft.stop(), raftnode.stop()]);
    await node.stop();
  }
  await old.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** Uses the current leader of the old cluster. */
const inOld = (method: string, key: string, body?: URLSearchParams) => async () =>
  (await ask((await old.leader()).api.address, method, key, body)).body;

async function backedUp() {
  const opened = await openBackup({ endpoints: [(await old.leader()).node.clientAddress] });
  const file = path.join(folder, 'backup');
  const bytes = encodeBackup({ ...opened.about, takenAt: 1 }, opened.chunks);
  expect(await writeBackup(file, bytes, { overwrite: false })).toMatchObject({ outcome: 'ok' });
  opened.close();
  const read = readBackup(file);
  if (read.outcome === 'refused') throw new Error(read.sentence);
  return read;
}

async function firstMembers(): Promise<FirstMember[]> {
  const address = async () => `127.0.0.1:${await freePort()}`;
  const members: FirstMember[] = [];
  for (const id of [1, 2, 3]) {
    const [peerAddress, clientAddress] = [await address(), await address()];
    members.push({ id, name: `n${id}`, peerAddress, clientAddress });
  }
  return members;
}

const listen = { host: '127.0.0.1', port: 0 };
const portOf = (address: string) => ({ host: '127.0.0.1', port: Number(address.split(':')[1]) });

async function start({ id, peerAddress, clientAddress }: FirstMember): Promise<Restored> {
  const started = await startNode({
    directory: path.join(folder, `n${id}`),
    machine: () => new KvMachine(),
    peerListen: portOf(peerAddress),
    clientListen: portOf(clientAddress),
    start: { how: 'existing' },
    raft: { ...raft, forwardProposals: true },
  });
  if (!started.ok) throw new Error(started.sentence);
  const { node } = started;
  const gateway = new MemberGateway(node);
  const distraft = await openApi({ protocol: 'distraft', gateway, listen });
  return {
    node,
    distraft,
    raftnode: await openApi({ protocol: 'raftnode', gateway, listen }),
  };
}

/**
 * Checks the addresses that every member gives out in every protocol. Returns the number of
 * redirects.
 */
async function whereTheySend(values: string): Promise<number> {
  let redirects = 0;
  const http = new Set(restored.map(({ distraft }) => distraft.address));
  const json = new Set(restored.map(({ raftnode }) => raftnode.address));
  for (const { distraft, raftnode } of restored) {
    for (const [method, body] of [['GET'], ['POST', form(values)]] as const) {
      const { status, headers } = await ask(distraft.address, method, '/colour', body);
      if (status !== 302 && status !== 307) continue;
      redirects += 1;
      expect(http).toContain(new URL(headers.get('location')!).host);
    }
    const { body } = await ask(distraft.address, 'GET', '/');
    const { members } = (body as { status: { members: Record<string, unknown[]> } }).status;
    for (const [, , host, port] of Object.values(members))
      expect(http).toContain(`${host}:${port}`);
    const { peers } = await exchange(portOf(raftnode.address).port, { type: 'peers' });
    for (const peer of peers as string[]) expect(json).toContain(peer);
  }
  return redirects;
}

test('no client is redirected to the cluster that the backup came from', async () => {
  const backup = await backedUp();
  const members = await firstMembers();
  for (const { id } of members) {
    await restoreMember(backup, path.join(folder, `n${id}`), 'new', id, members);
  }
  const wires: RawClient[] = [];
  for (const member of members) {
    restored.push(await start(member));
    wires.push(new RawClient(member.clientAddress));
    const welcome = await wires.at(-1)!.hello('', 'new');
    expect(welcome).toMatchObject({ type: 'welcome', clusterId: 'new' });
    // Check from the start: alone, without a leader, and with the old cluster's announcements in
    // its state.
    const { members: listed } = (
      (await ask(restored.at(-1)!.distraft.address, 'GET', '/')).body as {
        status: { members: object };
      }
    ).status;
    expect(Object.keys(listed).length).toBeLessThanOrEqual(restored.length);
  }
  const leads = () => restored.find(({ node }) => node.status().role === 'leader');
  await expect.poll(leads).toBeDefined();
  for (let round = 0; round < 3; round += 1) await whereTheySend('new');
  await expect.poll(() => whereTheySend('new')).toBeGreaterThan(3);
  await (await until('a leader', leads)).node.request({ type: 'TransferLeadership', target: 0 });
  await expect.poll(() => whereTheySend('newer')).toBeGreaterThan(3);

  const client = await connect({ endpoints: [members[0]!.clientAddress] });
  await client.kv().put('native', 'new');
  await client.close();
  const own = new Set(members.map(({ clientAddress }) => clientAddress));
  for (const wire of wires) {
    let news = 0;
    while (wire.frames.length > 0) {
      const frame = await wire.anything();
      if (frame?.type !== 'cluster') continue;
      news += 1;
      for (const at of [frame.leaderAddress, ...frame.addresses])
        if (at !== '') expect(own).toContain(at);
    }
    expect(news).toBeGreaterThan(0);
    wire.socket.destroy();
  }
  await expect.poll(inOld('GET', '/colour')).toMatchObject({ value: 'old' });
  await expect.poll(inOld('GET', '/native')).toMatchObject({ value: null });
  const inNew = async () =>
    (await ask(leads()!.distraft.address, 'POST', '/colour', form('newest'))).body;
  await expect.poll(inNew).toMatchObject({ value: 'newest' });
});
