/**
 * Proves over real sockets that clients, `status` and members distinguish their own cluster from
 * another of the same name (a "stranger"), and that clients switch to a cluster that replaces
 * theirs.
 */
import { cpSync } from 'node:fs';
import { defineMachine, table } from 'seedraft';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { becomeVoter } from '../../packages/node/src/join/become-voter.ts';
import { leaderAsker } from '../../packages/server/src/serve/ask-leader.ts';
import { terminal, terminalWithMember } from '../seedraft/cli/commands/terminal.ts';
import {
  startMember,
  startMembers,
  temporaryFolder,
  untilBound,
} from '../tools/members/embedded.ts';
import { freeAddress } from '../tools/members.ts';

const cluster = 'same';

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

test('after a restore under the same name, a watch resets, and only restored locks stay', async () => {
  const { node, text, file } = await terminalWithMember({ cluster });
  const [address, clientAddress] = [await freeAddress(), node.clientAddress];
  const client = await clientOf([clientAddress]);
  const restored = await client.lock('restored', { ttl: 600_000 });
  await text('backup saved');
  const lost = await client.lock('lost', { ttl: 600_000 });
  await client.kv().put('lost', 1);
  const watch = client.kv().watch();
  expect((await watch.next()).value.items).toHaveLength(1);

  await node.stop();
  // A restore must change the cluster's name, so restore twice to get the old name back.
  const between = { cluster: 'between', address, clientAddress: await freeAddress() };
  await text(
    `restore saved --data between --cluster between --members 1=${address}/${between.clientAddress}`,
  );
  const renamed = await startMember({ ...between, data: file('between') });
  await untilBound(renamed);
  await text(`backup again --endpoints ${between.clientAddress}`);
  await renamed.stop();
  await text(
    `restore again --data new --cluster ${cluster} --members 1=${address}/${clientAddress}`,
  );
  await startMember({ cluster, address, clientAddress, data: file('new') });
  expect((await watch.next()).value).toMatchObject({ type: 'reset', items: [] });
  expect(await restored.write([['put', 'key', 1]])).toMatchObject([{ status: 'stored' }]);
  await expect(lost.write([['put', 'key', 2]])).rejects.toMatchObject({ code: 'LOCK_LOST' });
});

test.each(['created again', 'rolled back'])(
  'a typed client and its live query follow a cluster that is %s',
  async (how) => {
    const machine = defineMachine({
      state: () => ({ rows: table() }),
      commands: { add: ({ rows }) => void rows.set(rows.size, true) },
      queries: { count: ({ rows }) => rows.size },
    });
    const [data, next] = [temporaryFolder(), temporaryFolder()];
    const options = {
      cluster,
      machine,
      address: await freeAddress(),
      clientAddress: await freeAddress(),
    };
    await (await startMember({ ...options, data })).stop();
    if (how === 'rolled back') cpSync(data, next, { recursive: true });
    const node = await startMember({ ...options, data });
    const client = await clientOf([options.clientAddress], { machine });
    for (let count = 0; count < 20; count += 1) await client.commands.add();
    const live = client.live.count()[Symbol.asyncIterator]();
    expect((await live.next()).value).toBe(20);

    await node.stop();
    await startMember({ ...options, data: next });
    expect((await live.next()).value).toBe(0);
    await client.commands.add();
    expect((await live.next()).value).toBe(1);
  },
);
