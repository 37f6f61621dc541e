/**
 * Proves that the proxies of `seedraft chaos` enforce a link's bandwidth limit, and lose no data.
 */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { LinkRules, ruleOf } from '../../packages/chaos/src/link-rules.ts';
import { ProxyConnection } from '../../packages/chaos/src/proxy-connection.ts';

test('connections share the bandwidth of their link', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => server.close());
  await once(server, 'listening');
  const rules = new LinkRules();
  rules.add(1, 2, ruleOf({ bandwidth: 8_000_000, queueBytes: 1000 }));
  const shared = {
    port: server.address().port,
    link: { freeAt: 0 },
    state: () => rules.stateOf(1, 2),
    watch: (listener) => rules.watch(listener),
  };

  const began = performance.now();
  const transfers = [];
  for (const fill of ['one', 'other']) {
    const received = Buffer.alloc(150_000, fill);
    const incoming = Object.assign(new PassThrough().end(), { destroySoon: () => {} });
    new ProxyConnection({ ...shared, incoming, received });
    expect(incoming.isPaused()).toBe(true);
    const [socket] = await once(server, 'connection');
    transfers.push(socket.toArray().then((chunks) => Buffer.concat(chunks).equals(received)));
  }
  expect(await Promise.all(transfers)).toEqual([true, true]);
  // The bound allows for the last 20 ms slice, which the proxy forwards without waiting.
  expect(performance.now() - began).toBeGreaterThan(270);
});
