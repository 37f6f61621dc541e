/**
 * Proves that a member reports when it has reached its limit of client connections, and still
 * answers an operator's commands.
 */

import { expect, onTestFinished, test } from 'vitest';
import { listen } from '../../packages/api/src/listener.ts';
import { connectionGate } from '../../packages/server/src/serve/connection-gate.ts';
import { metricsText } from '../../packages/server/src/serve/metrics.ts';
import { encodeClient, WIRE_VERSION } from '../../packages/wire/src/index.ts';
import { runInProcess } from '../tools/in-process.ts';
import { NodeCluster } from '../tools/members.ts';
import { RawClient } from './raw.ts';

const REFUSED = { type: 'goodbye', code: 'OVERLOADED' };

async function fullPort() {
  const cluster = await NodeCluster.start(1, {
    limits: { maxClientConnections: 1, maxHandshakes: 1 },
  });
  const node = await cluster.leader();
  const open = [];
  onTestFinished(async () => {
    for (const { socket } of open) socket.destroy();
    await cluster.stop();
  });
  const greet = (client) => {
    const raw = new RawClient(node.clientAddress);
    open.push(raw);
    raw.send(
      encodeClient({ type: 'hello', version: WIRE_VERSION, clusterId: '', client, token: '' }),
    );
    return raw.message();
  };
  expect(await greet('first')).toMatchObject({ type: 'welcome' });
  expect(await greet('second')).toMatchObject(REFUSED);
  return { node, greet, open };
}

test('the metrics and `status` show the limit and the refusal', async () => {
  const { node } = await fullPort();
  expect((await metricsText(await node.metrics(), null)).split('\n')).toEqual(
    expect.arrayContaining([
      'seedraft_client_port_connections 1',
      'seedraft_client_port_connections_limit 1',
      'seedraft_client_connections_refused_total 1',
      'seedraft_problem{code="CLIENTS_REFUSED",subject=""} 1',
    ]),
  );

  const flags = ['--endpoints', node.clientAddress, '--timeout', '60s'];
  const { code, stdout } = await runInProcess({}, 'status', ...flags);
  expect(stdout.replace(/\s+/g, ' ')).toContain('the client port has reached its limit');
  expect(code).toBe(0);
});

test('the reserve for commands has a limit too', async () => {
  const { greet } = await fullPort();
  for (let count = 0; count < 32; count += 1)
    expect(await greet('seedraft command')).toMatchObject({ type: 'welcome' });
  expect(await greet('seedraft command')).toMatchObject(REFUSED);
});

const problemsOf = async (node) => JSON.stringify((await node.metrics()).problems);

test('too many connections without a hello are a problem', async () => {
  const { node, open } = await fullPort();
  const silent = Array.from({ length: 5 }, () => new RawClient(node.clientAddress));
  open.push(...silent);
  await Promise.race(silent.map((raw) => raw.closed()));
  expect(await problemsOf(node)).toContain('have not sent their hello yet');
});

test('a full port of another protocol is a problem', async () => {
  const { node, open } = await fullPort();
  const dialect = { accept: (socket) => socket.resume(), drain: async () => {}, close() {} };
  const limits = { maxConnections: 1, maxAllBacklogBytes: Infinity };
  const { port, stop } = await listen(
    { host: '127.0.0.1', port: 0 },
    dialect,
    limits,
    connectionGate(),
  );
  onTestFinished(() => stop(0));
  const both = [1, 2].map(() => new RawClient(`127.0.0.1:${port}`));
  open.push(...both);
  await Promise.race(both.map((raw) => raw.closed()));
  expect(await problemsOf(node)).toContain(`port ${port} has reached its limit of 1 connections`);
});
