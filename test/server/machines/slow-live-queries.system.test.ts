/**
 * Tests the order in which a member sends replies and the results of live queries to a client whose
 * link is busy. The client imitates a busy link by not acknowledging the bytes that it receives, so
 * nothing depends on real time.
 */
import { defineMachine, table } from 'seedraft';
import { expect, onTestFinished, test } from 'vitest';
import { encodeRequest, resultOf } from '../../../packages/machine/src/index.ts';
import { encodeClient } from '../../../packages/wire/src/index.ts';
import { SlowClient } from '../../node/raw.ts';
import { command, NodeCluster } from '../../tools/members.ts';

const machine = defineMachine({
  state: () => ({ rows: table() }),
  commands: { add: ({ rows }) => void rows.set(rows.size, true), nothing: () => {} },
  queries: { small: () => 0, large: ({ rows }) => [rows.size, 'x'.repeat(400_000)] },
});
const LIVE = { call: encodeRequest('large', undefined), after: 0 };
const WATCH = { type: 'Watch', query: LIVE };
const READ = { type: 'Query', mode: 'linearizable', query: LIVE };
const batch = (...commands) => ({
  type: 'Batch',
  sessionId: 0,
  sequence: 0,
  firstIncomplete: 0,
  commands,
});
const call = (name) => command(encodeRequest(name, undefined));

/**
 * Starts a member, and sends it `requests` from a slow client, with ids counted from 1. Returns
 * once the member has sent part of the first large query result.
 */
async function busyLink(requests = [WATCH], clientQueueBytes = 2 ** 25) {
  const cluster = await NodeCluster.start(1, {
    machine,
    limits: { stall: 600_000, clientQueueBytes },
  });
  const node = await cluster.leader();
  const client = await SlowClient.connect(node.clientAddress);
  onTestFinished(async () => {
    client.socket.destroy();
    await cluster.stop();
  });
  await node.request(call('nothing'));
  for (const [n, request] of requests.entries()) client.ask(n + 1, request);
  await client.until(() => client.socket.bytesRead > 50_000);

  /** Changes the result, and waits until the member has run the query again. */
  async function change() {
    const { index } = await node.request(call('add'));
    let cancel;
    await new Promise((resolve) => {
      cancel = node.watch({ ...LIVE, after: index }, resolve, () => {});
    });
    cancel();
  }

  const indexes = [];
  /** Lets the client acknowledge bytes, and returns the next `count` query results and replies. */
  async function receive(count) {
    const received = [];
    while (received.length < count) {
      const [{ type, requestId, index, value, reply }] = await client.receive(1);
      if (value === null) continue;
      indexes.push(index ?? reply.index);
      received.push(
        type === 'reply' ? `reply ${requestId}` : `result ${resultOf('large', value)[0]}`,
      );
    }
    return received;
  }

  /** Sends a write, and waits until it is applied. */
  async function write(requestId, request) {
    const { lastIndex } = node.status();
    client.ask(requestId, request);
    await cluster.until('the write', () => node.status().appliedIndex > lastIndex);
  }
  return { node, client, change, receive, write, indexes };
}

test.each([call('nothing'), batch(encodeRequest('nothing', undefined))])(
  'the reply to a $type stays behind a result that is leaving, while reads and renewals overtake it',
  async (request) => {
    const { client, receive, write } = await busyLink();
    await write(2, request);
    client.ask(3, { type: 'Query', mode: 'stale', query: encodeRequest('small', undefined) });
    await write(4, batch());

    const received = await receive(4);
    expect(received.slice(0, 2).sort()).toEqual(['reply 3', 'reply 4']);
    expect(received.slice(2)).toEqual(['result 0', 'reply 2']);
  },
);

test('a reply stays behind the read that begins a live query', async () => {
  const { receive, write } = await busyLink([READ]);
  await write(2, call('nothing'));
  expect(await receive(2)).toEqual(['reply 1', 'reply 2']);
});

test('a reply passes the results that wait, which then have its index', async () => {
  const { node, change, receive, write, indexes } = await busyLink(Array(8).fill(WATCH));
  await change();
  await write(99, call('nothing'));

  expect(await receive(10)).toEqual(['result 0', 'reply 99', ...Array(8).fill('result 1')]);
  expect(Math.min(...indexes.slice(2))).toBeGreaterThanOrEqual(indexes[1]);
  expect((await node.metrics()).transport.clients.eventBytes).toBe(0);
});

test('the reads of tables wait for room too, and are all answered', async () => {
  const large = { ...READ, query: encodeRequest('large', undefined) };
  const { node, client, write } = await busyLink(Array(60).fill(large), 4_000_000);
  await write(99, call('nothing'));
  const replyBytes = async () => (await node.metrics()).transport.clients.replyBytes;
  await expect.poll(replyBytes, { timeout: 60_000 }).toBeGreaterThan(900_000);
  expect(await replyBytes()).toBeLessThan(1_500_000);
  expect((await client.receive(61)).filter(({ reply }) => reply.type !== 'Ok')).toEqual([]);
});

test('a newer result takes the place of one that waits, but not of one that is partly sent', async () => {
  const { change, receive } = await busyLink();
  await change();
  await change();

  expect(await receive(2)).toEqual(['result 0', 'result 2']);
});

test('the end of a live query takes the place of a result that waits', async () => {
  const { client, change, receive } = await busyLink();
  await change();
  client.send(encodeClient({ type: 'cancel', requestId: 1 }));

  expect(await receive(2)).toEqual(['result 0', 'reply 1']);
});
