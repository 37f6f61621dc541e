/**
 * Proves that a member limits the total work and memory that it spends on clients, and reports when
 * it does. Slow clients are imitated by withholding flow control receipts, so that nothing depends
 * on real time.
 */

import { expect, onTestFinished, test } from 'vitest';
import { get, KvMachine, put, watch } from '../../packages/kv/src/index.ts';
import { ClientOutput } from '../../packages/node/src/clients/client-output.ts';
import { ReplyMemory } from '../../packages/node/src/clients/reply-memory.ts';
import { metricsText } from '../../packages/server/src/serve/metrics.ts';
import { command, NodeCluster } from '../tools/members.ts';
import { SlowClient } from './raw.ts';

const SIZE = 200_000;
const read = (key, mode = 'stale') => ({ type: 'Query', mode, query: get('', key) });
const times = (length, make) => Array.from({ length }, (_, n) => make(n));

/** The memory limits are 250 kB per connection, 4 MB for all replies, and 2 MB for all events. */
async function member({ onQuery = () => {}, ...limits } = {}) {
  const asked = [];
  class Counting extends KvMachine {
    query(query, { index }) {
      asked.push(query[2]);
      onQuery();
      // Pass a fixed time, because a query that reads the member's time may run twice, and would
      // then be counted twice.
      return super.query(query, { index, time: 0 });
    }
  }
  const cluster = await NodeCluster.start(1, {
    machine: () => new Counting(),
    limits: { stall: 600_000, clientQueueBytes: 1_000_000, ...limits },
  });
  const node = await cluster.leader();
  const clients = [];
  onTestFinished(async () => {
    for (const { socket } of clients) socket.destroy();
    await cluster.stop();
  });
  const write = (key, size = SIZE) => node.request(command(put('', key, 'x'.repeat(size))));
  await write('large');
  const slow = async () => {
    const client = await SlowClient.connect(node.clientAddress);
    clients.push(client);
    return client;
  };
  const watcher = async (prefix) => {
    const client = await slow();
    client.ask(1, { type: 'Watch', query: watch('', prefix) });
    expect(await client.take()).toMatchObject({ type: 'event', value: null });
    return client;
  };
  const metrics = async () => (await node.metrics()).transport.clients;
  const page = async () => metricsText(await node.metrics(), null);
  return { asked, write, slow, watcher, metrics, page };
}

const poll = (get) => expect.poll(get, { timeout: 60_000 });

test.each(['stale', 'linearizable'])(
  '%s reads wait for earlier replies, while commands and probes do not',
  async (mode) => {
    const { asked, slow, page } = await member();
    const client = await slow();
    for (let id = 1; id <= 50; id += 1) client.ask(id, read('large', mode));
    client.ask(51, command(put('', 'small', 1)));
    expect(await client.take()).toMatchObject({ requestId: 51 });
    client.ask(52, { type: 'Status' });
    expect(await client.take()).toMatchObject({ requestId: 52 });
    expect(asked.length).toBeLessThanOrEqual(3);
    expect(await page()).toMatch(/^seedraft_reads_deferred_total [1-9]/m);

    const replies = await client.receive(50);
    expect(replies).toMatchObject(times(50, (n) => ({ requestId: n + 1, reply: { type: 'Ok' } })));
    expect(asked).toHaveLength(50);
  },
);

test('the deferred reads of a client that is cut off never run, and the operator sees the cut', async () => {
  const { asked, slow, metrics, page } = await member({ stall: 500 });
  const client = await slow();
  for (let id = 1; id <= 50; id += 1) client.ask(id, read('large'));
  await client.closed();
  await poll(page).toMatch(/^seedraft_requests_open 0$/m);
  expect(asked.length).toBeLessThanOrEqual(3);
  await poll(metrics).toMatchObject({ replyBytes: 0, slowClients: 1 });
  expect(await page()).toContain('seedraft_problem{code="CLIENTS_SLOW"');
});

test('slow reads leave the thread to other work, and connections take turns', async () => {
  let onFirst = () => other.ask(1, read('other'));
  const { asked, slow } = await member({
    onQuery() {
      onFirst();
      onFirst = () => {};
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 21);
    },
  });
  const [greedy, other] = [await slow(), await slow()];
  greedy.socket.cork();
  for (let id = 1; id <= 30; id += 1) greedy.ask(id, read('greedy'));
  greedy.socket.uncork();
  await Promise.all([greedy.receive(30), other.receive(1)]);
  expect(asked.indexOf('other')).toBeLessThan(20);
});

test('large answers of many connections wait for memory, while small ones go on', async () => {
  const { asked, write, slow, metrics, page } = await member();
  await write('large', 900_000);
  await write('medium', 40_000);
  const clients = await Promise.all(times(12, slow));
  for (const client of clients) client.ask(1, read('large'));
  await poll(() => asked.length).toBeGreaterThanOrEqual(12);
  await poll(page).toContain('seedraft_problem{code="CLIENTS_SLOW"');
  const modest = await slow();
  modest.ask(1, read('medium'));
  expect(await modest.receive(1)).toMatchObject([{ reply: { type: 'Ok' } }]);
  expect((await metrics()).replyBytes).toBeLessThan(5_000_000);

  const replies = await Promise.all(clients.map((client) => client.receive(1)));
  expect(replies.flat().map(({ reply }) => reply.type)).toEqual(times(12, () => 'Ok'));
});

test('a value counts once for all its watchers, and reaches each of them', async () => {
  const { write, watcher, metrics } = await member();
  const clients = await Promise.all(times(20, () => watcher('key')));
  await write('key', 400_000);
  await write('key', 400_001);
  expect((await metrics()).eventBytes / 800_000).toBeCloseTo(1, 1);
  for (const client of clients) {
    const events = await client.receive(2);
    expect(events.map(({ value }) => value.item.value.length)).toEqual([400_000, 400_001]);
  }
  expect(await metrics()).toMatchObject({ eventBytes: 0, slowWatches: 0 });
});

test('at the budget of memory, the connection furthest behind loses its watches, with no gap', async () => {
  const { write, watcher, metrics, page } = await member();
  const keys = ['a', 'b', 'c', 'd'];
  const [first, furthest, ...others] = await Promise.all(keys.map(watcher));
  for (const key of keys) await write(key, 300_000);
  for (const key of ['b', 'a', 'b', 'c', 'd']) await write(key);

  expect(await furthest.receive(2)).toMatchObject([
    { type: 'event' },
    { reply: { code: 'WATCH_LOST' } },
  ]);
  for (const client of [first, ...others])
    expect(await client.receive(2)).toMatchObject([{ type: 'event' }, { type: 'event' }]);
  expect(await metrics()).toMatchObject({ eventBytes: 0, slowWatches: 1, slowClients: 0 });
  expect(await page()).toContain('seedraft_problem{code="CLIENTS_SLOW"');
});

test('tiny replies cut a client off only if many of them find its socket over the limit', () => {
  const limits = { stall: 600_000, clientQueueBytes: 1_000_000 };
  const clock = { now: () => 0, after: () => () => {} };
  const replies = new ReplyMemory(limits.clientQueueBytes, () => {});
  const socket = { backlog: 0, stalledFor: 0, isClosing: false, send: () => {} };
  const output = new ClientOutput({ limits, clock, replies }, socket, null, () => {
    socket.isClosing = true;
  });
  const isCutOffAfter = (count) => {
    for (let n = 0; n < count; n += 1) output.send(new Uint8Array(16));
    return socket.isClosing;
  };
  expect(isCutOffAfter(20_000)).toBe(false);
  socket.backlog = limits.clientQueueBytes + 1;
  expect([isCutOffAfter(1_000), isCutOffAfter(20_000)]).toEqual([false, true]);
});
