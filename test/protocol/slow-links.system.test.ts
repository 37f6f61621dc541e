/** Proves that a protocol's client sends a request once over a slow or distant link. */
import { expect, onTestFinished, test } from 'vitest';
import { SlowLink, slowProxy } from '../node/slow-proxy.ts';
import { clusterOf } from './cluster.ts';

async function proxied(port, megabits, delay) {
  const links = [0, 1].map(() => new SlowLink(megabits, delay, 4 << 20));
  const proxy = await slowProxy(port, links);
  onTestFinished(() => proxy.close());
  return { address: proxy.address, links };
}

/**
 * The client's delay each way, in ms. It gives an attempt about 2 s, which a pause of a busy host
 * does not use up. A value of 1 MB takes twice as long at 2 Mbit/s.
 */
const DELAY = 100;

test.each([
  ['a large request and its answer at 2 Mbit/s', DELAY, 1e6],
  ['a small request at a round trip of 600 ms', 300, 1],
])('the client sends its request only once, despite %s', async (_, delay, length) => {
  const cluster = await clusterOf(1);
  await cluster.serve('n1');
  const { address } = await proxied(cluster.port, 2, delay);
  const client = await cluster.connect({ members: { n1: address } });
  const input = 'x'.repeat(length);
  expect(await client.call({ f: 'echo', input, retry: true })).toHaveLength(length);
  expect(cluster.seen('Request')).toHaveLength(1);
});

test('a request is not repeated while its member passes it on over a slow link', async () => {
  const member = ({ name }) => ({
    state: () => null,
    step({ type, request, message }) {
      if (type === 'Request') {
        requests += 1;
        return {
          send: [{ to: 'n2', message: { type: 'Note', id: request.id, text: request.input } }],
        };
      }
      if (type !== 'Receive') return undefined;
      return name === 'n1'
        ? { replies: [{ request: message.id, output: 'stored' }] }
        : { send: [{ to: 'n1', message: { type: 'Note', id: message.id } }] };
    },
  });
  let requests = 0;
  const cluster = await clusterOf(2, undefined, { member });
  await cluster.serve('n2');
  const { address, links } = await proxied(cluster.port + 1, 2, 10);
  await cluster.serve('n1', { members: { ...cluster.members, n2: address } });
  const fast = await proxied(cluster.port, Infinity, DELAY);
  const client = await cluster.connect({ members: { n1: fast.address } });
  expect(await client.call({ f: 'put', input: 'x'.repeat(1e6), retry: true })).toBe('stored');
  expect([requests, Math.round(links[0].bytes / 1e6)]).toEqual([1, 1]);
});

test('a late answer to the first attempt is accepted after a retry', async () => {
  const cluster = await clusterOf(1, () => {
    const [first, second] = cluster.seen('Request');
    return second && { replies: [{ request: first.request.id, output: 'late' }] };
  });
  await cluster.serve('n1');
  const client = await cluster.connect({ timeout: 10_000 });
  expect(await client.call({ f: 'get', readOnly: true })).toBe('late');
});
