/**
 * Proves over real sockets that clients, `status` and members distinguish their own cluster from
 * another of the same name (a "stranger"), and that a client follows its own cluster, and no
 * other. The members are of this version and of the previous one.
 */
import { cpSync, renameSync } from 'node:fs';
import path from 'node:path';
import { createNode, defineMachine, table } from 'seedraft';
import { connect } from 'seedraft/client';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { becomeVoter } from '../../packages/node/src/join/become-voter.ts';
import { leaderAsker } from '../../packages/server/src/serve/ask-leader.ts';
import { RAISE_LEVEL } from '../released/below-level.ts';
import { importReleased, releasedBuild } from '../released/build.ts';
import { terminal, terminalWithMember } from '../seedraft/cli/commands/terminal.ts';
import {
  startMember,
  startMembers,
  temporaryFolder,
  untilBound,
} from '../tools/members/embedded.ts';
import { freeAddress } from '../tools/members.ts';
import { until } from '../tools/until.ts';

const cluster = 'same';
const REFUSED = { code: 'WRONG_CLUSTER', outcome: 'not applied' };

async function clientOf(endpoints, more = {}) {
  const client = await connect({ endpoints, timeouts: { call: 60_000, connect: 60_000 }, ...more });
  onTestFinished(() => client.close({ within: 0 }));
  return client;
}

test("a stranger at a member's address gets no write, and status names it", async () => {
  const { nodes, client, endpoints } = await startMembers(undefined, 3, { cluster });
  await client.kv().put('first', 1);
  const { id } = await client.status();
  const [gone] = nodes.splice(id - 1, 1);
  const { clientAddress } = gone;
  await gone.stop();
  await untilBound(await startMember({ cluster, clientAddress }));
  await client.kv().put('second', 2);

  const { text, json } = terminal();
  const status = `status --timeout 1m --endpoints ${endpoints}`;
  await expect
    .poll(() => json(`${status} --json`).catch(() => null))
    .toMatchObject({ strangers: [clientAddress], voters: 3, answering: 2 });
  await expect
    .poll(() => text(status).then((shown) => shown.replaceAll(/\s+/g, ' ')))
    .toMatch(
      new RegExp(
        `n${id} stranger voter .* another cluster of the same name answers at ${clientAddress}`,
      ),
    );

  // Without a majority, the client searches every address.
  await nodes[0].stop();
  await expect
    .poll(() =>
      client
        .kv()
        .put('third', 3, { timeout: 500 })
        .catch(({ message }) => message),
    )
    .toContain(`${clientAddress}: it belongs to another cluster`);
  expect(await (await clientOf([clientAddress])).kv().count()).toBe(0);

  const misled = () => ({ ...nodes[1].status(), leaderAddress: clientAddress });
  const transfer = { type: 'TransferLeadership', target: 1 };
  expect(await leaderAsker(misled, () => ({}))(transfer, 60_000)).toMatchObject({
    code: 'NO_LEADER',
  });
});

test('a learner does not ask a stranger for its promotion', async () => {
  const [asked, logged] = [[], []];
  const joining = {
    clock: { after: (_, action) => action() },
    log: ({ step }) => logged.push(step),
    endpoints: [],
    dial: () => ({
      ask: async ({ type }) => asked.push(type) && { ok: true, reply: { type: 'Ok' } },
      close() {},
    }),
  };
  await becomeVoter(joining, {
    isOwn: () => false,
    role: () => 'learner',
    hasJoined: () => false,
    leaderAddress: () => 'a:1',
    isStopped: () => asked.length > 0,
  });
  expect([asked, logged]).toEqual([
    ['Status'],
    [expect.stringContaining('a:1 belongs to another')],
  ]);
});

test('a restore is refused under the same name too, and ends a watch', async () => {
  const { node, text, file } = await terminalWithMember({ cluster });
  const [address, clientAddress] = [await freeAddress(), node.clientAddress];
  const client = await clientOf([clientAddress]);
  await client.kv().put('order', 'paid');
  await text('backup saved');
  const watch = client.kv().watch();
  expect((await watch.next()).value.items).toHaveLength(1);

  await node.stop();
  // A restore must change the cluster's name, so restore twice to get the old name back.
  const restore = async (backup, name) => {
    const members = `1=${address}/${clientAddress}`;
    await text(`restore ${backup} --data ${name} --cluster ${name} --members ${members}`);
    const restored = await startMember({ cluster: name, address, clientAddress, data: file(name) });
    await untilBound(restored);
    await expect(client.kv().get('order')).rejects.toMatchObject(REFUSED);
    expect((await (await clientOf([clientAddress])).kv().get('order')).value).toBe('paid');
    return restored;
  };
  const renamed = await restore('saved', 'between');
  await expect(watch.next()).rejects.toMatchObject(REFUSED);
  await text(`backup again --endpoints ${clientAddress}`);
  await renamed.stop();
  await restore('again', cluster);
});

test('the live query of a typed client fails at a new cluster', async () => {
  const machine = defineMachine({
    state: () => ({ rows: table() }),
    commands: { add: ({ rows }) => void rows.set(rows.size, true) },
    queries: { count: ({ rows }) => rows.size },
  });
  const node = await startMember({ cluster, machine });
  const client = await clientOf([node.clientAddress], { machine });
  await client.commands.add();
  const live = client.live.count()[Symbol.asyncIterator]();
  expect((await live.next()).value).toBe(1);

  await node.stop();
  await startMember({ cluster, machine, clientAddress: node.clientAddress });
  await expect(live.next()).rejects.toMatchObject(REFUSED);
});

const build = await releasedBuild();
const released = build && (await importReleased(build, 'packages/seedraft/dist/index.js'));

describe.each([
  ['this version', createNode, true],
  ['the previous version', released?.createNode, true],
  ['the previous version below level 5', released?.createNode, false],
])('with members of %s, a client', (_, create, hasHistory) => {
  const sound = test.skipIf(create === undefined);
  const shared = {
    config: { heartbeatInterval: 50, electionTimeoutMin: 250, electionTimeoutMax: 500 },
    raiseLevelAfter: hasHistory ? 1 : Infinity,
  };
  const start = (options) => startMember({ ...shared, ...options }, create);

  beforeEach(async () => {
    if (hasHistory || build === null) return;
    const { RaiseLevel } = await importReleased(build, RAISE_LEVEL);
    const keepsLevel = vi.spyOn(RaiseLevel.prototype, 'dueAt', 'get').mockReturnValue(Infinity);
    return () => keepsLevel.mockRestore();
  });

  /** A cluster of one. Its client has written a key, and also knows the address of a successor. */
  async function started() {
    const [address, clientAddress, spare] = await Promise.all([1, 2, 3].map(() => freeAddress()));
    const place = { address, clientAddress, data: temporaryFolder() };
    const node = await start(place);
    await until('the level', () => !hasHistory || node.status().history);
    await untilBound(node);
    expect(node.status().history !== undefined).toBe(hasHistory);
    // A long session has no keep-alives, for which an idle client would connect again.
    const timeouts = { call: 60_000, connect: 60_000, session: 3_600_000 };
    const client = await clientOf([clientAddress, spare], { timeouts });
    await client.kv().put('order', 'paid');
    const read = async (options) => (await client.kv().get('order', options))?.value;
    return { node, place, spare, client, read };
  }

  async function replace(node, clientAddress) {
    const successor = await start({ join: [node.clientAddress], clientAddress });
    const admin = await clientOf([clientAddress, node.clientAddress]);
    const members = () => successor.status().configuration.members;
    await until('a voter', () => members().filter(({ role }) => role === 'voter').length === 2);
    await until('the removal', () =>
      admin.members.remove(1).then(
        () => true,
        () => members().length === 1,
      ),
    );
    await untilBound(successor);
    await node.stop();
  }

  sound('outlives the replacement of all members', async () => {
    const { node, client, read } = await started();
    await replace(node, await freeAddress());
    expect(await read()).toBe('paid');
    expect((await client.kv().put('next', 1)).status).toBe('stored');
  });

  sound('that was away meanwhile recognises the new members only by their history', async () => {
    const { node, place, spare, read } = await started();
    await node.stop();
    await replace(await start(place), spare);
    if (hasHistory) expect(await read()).toBe('paid');
    else {
      const code = () => read({ timeout: 500 }).catch((error) => error.code);
      await expect.poll(code).toBe('WRONG_CLUSTER');
    }
  });

  sound('refuses a new cluster, and outlives a move of all directories', async () => {
    const { node, place, spare, client, read } = await started();
    await node.stop();
    const others = await Promise.all(
      [place.clientAddress, spare].map((clientAddress) => start({ clientAddress })),
    );
    await expect(read()).rejects.toMatchObject(REFUSED);
    await expect(client.kv().put('next', 1)).rejects.toMatchObject(REFUSED);
    await Promise.all(others.map((other) => other.stop()));

    const data = path.join(temporaryFolder(), 'moved');
    renameSync(place.data, data);
    await start({ data, clientAddress: spare });
    expect(await read()).toBe('paid');
    expect((await client.kv().put('next', 1)).status).toBe('stored');
  });

  sound('ends at a rollback, and loses its lock', async () => {
    const { node, place, client, read } = await started();
    await node.stop();
    const data = temporaryFolder();
    cpSync(place.data, data, { recursive: true });
    const restarted = await start(place);
    for (let count = 0; count < 20; count += 1) await client.kv().put('order', 'sent');
    const lock = await client.lock('job', { ttl: 3000 });
    expect(await read()).toBe('sent');

    await restarted.stop();
    await start({ ...place, data });
    const ended = { ...REFUSED, message: expect.stringContaining('rolled back') };
    await expect(read()).rejects.toMatchObject(ended);
    await expect(read({ mode: 'stale' })).rejects.toMatchObject(ended);
    await until('the loss of the lock', () => lock.signal.aborted);
    expect((await (await clientOf([place.clientAddress])).kv().get('order')).value).toBe('paid');
  });
});
