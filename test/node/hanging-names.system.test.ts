/**
 * Proves on real members that hanging names keep no sound members apart. The stand-in for the C
 * library's resolver has libuv's two slots, and a hanging lookup ends only when the test ends it.
 */
import dns from 'node:dns';
import { expect, onTestFinished, test, vi } from 'vitest';
import { startMember, temporaryFolder } from '../tools/members.ts';
import { until } from '../tools/until.ts';
import { freePorts } from './free-ports.ts';

function fakeResolver(addressOf) {
  const [hanging, waiting] = [[], []];
  const begin = ([name, options, done]) => {
    const address = addressOf(name);
    if (address === null) hanging.push(done);
    else if (options.all) process.nextTick(done, null, [{ address, family: 4 }]);
    else process.nextTick(done, null, address, 4);
  };
  const { lookup } = dns;
  const spy = vi.spyOn(dns, 'lookup').mockImplementation((...args) => {
    if (!args[0].endsWith('.test')) lookup(...args);
    else if (hanging.length < 2) begin(args);
    else waiting.push(args);
  });
  onTestFinished(() => spy.mockRestore());
  return {
    hanging,
    waiting,
    timeOut() {
      for (const done of hanging.splice(0)) done(Object.assign(new Error(), { code: 'EAI_AGAIN' }));
      while (hanging.length < 2 && waiting.length > 0) begin(waiting.shift());
    },
  };
}

test('three of five members find each other after restarts, although two names hang', async () => {
  const addresses = new Map([1, 2, 3, 4, 5].map((id) => [`n${id}.test`, '127.0.0.1']));
  const resolver = fakeResolver((name) => addresses.get(name));
  const first = await freePorts(5);
  const all = [1, 2, 3, 4, 5].map((id) => ({ id, address: `n${id}.test:${first + id - 1}` }));
  const folders = all.map(() => temporaryFolder());
  const start = (at) =>
    startMember({
      id: all[at].id,
      address: `${addresses.get(`n${at + 1}.test`)}:${first + at}`,
      advertise: { peer: all[at].address },
      peers: all.filter((_, other) => other !== at),
      data: folders[at],
      secret: 'a secret of sixteen characters',
    });
  const nodes = await Promise.all(all.map((_, at) => start(at)));
  const write = (node) => node.propose(['put', 'default', 'key', 1], { timeout: 120_000 });
  for (const node of nodes) await write(node);

  for (const at of [3, 4]) {
    addresses.set(`n${at + 1}.test`, null);
    await nodes[at].stop();
  }
  const isUnreachable = ({ code }) => code === 'PEER_UNREACHABLE';
  await until('both names hang', () => resolver.hanging.length === 2);
  await until('a report', () => nodes.some((node) => node.status().problems.some(isUnreachable)));
  expect(resolver.waiting).toEqual([]);
  resolver.timeOut();

  // The member comes back at another address, while a name hangs again.
  await until('the next lookup that hangs', () => resolver.hanging.length > 0);
  await nodes[0].stop();
  addresses.set('n1.test', process.platform === 'linux' ? '127.0.0.2' : '127.0.0.1');
  nodes[0] = await start(0);
  expect(await write(nodes[0])).toMatchObject({ status: 'stored' });
  expect([resolver.hanging.length, resolver.waiting.length]).toEqual([1, 0]);
});
