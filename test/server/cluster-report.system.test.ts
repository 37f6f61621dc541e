/**
 * Proves that the status page leaves no client open, which would keep a stopped member's process.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Client } from 'seedraft/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { MonitoredMember } from '../../packages/server/src/serve/monitored-member.ts';
import { NodeCluster } from '../tools/members.ts';

test('the clients of requests before and after a stop are closed at once', async () => {
  const cluster = await NodeCluster.start(3);
  onTestFinished(() => cluster.stop());
  const node = await cluster.leader();
  const [asked, closed] = ['status', 'close'].map((name) => vi.spyOn(Client.prototype, name));
  onTestFinished(() => void vi.restoreAllMocks());
  const [early, late] = [new MonitoredMember(), new MonitoredMember()];
  for (const member of [early, late]) member.begin(node);
  const clients = () => [...new Set(asked.mock.contexts)];
  // On a busy host, the page may give up before it has connected.
  const untilAsked = (request) => {
    const before = clients().length;
    return expect.poll(() => request().then(() => clients().length)).toBeGreaterThan(before);
  };

  await untilAsked(() => Promise.all([early.report(), early.report()]));
  await node.stop();
  await untilAsked(() => late.report());
  await nextTurn();
  expect(clients().map((client) => closed.mock.contexts.includes(client))).toEqual([true, true]);
});
