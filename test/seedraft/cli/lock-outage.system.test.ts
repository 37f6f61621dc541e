/** Proves that long-running commands outlast the timeout of one call, and an outage. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'seedraft/client';
import { test } from 'vitest';
import { takeLock } from '../../../packages/kv/src/lock.ts';
import { BIN } from '../../tools/command.ts';
import { NodeCluster } from '../../tools/members.ts';

async function setUp({ onTestFinished }, members = 1) {
  const cluster = await NodeCluster.start(members);
  const { id, clientAddress } = await cluster.leader();
  const client = await connect({ endpoints: [clientAddress] });
  onTestFinished(async () => {
    await client.close({ within: 0 });
    await cluster.stop();
  });
  const seedraft = (...args) => {
    const env = { ...process.env, SEEDRAFT_ENDPOINTS: clientAddress };
    const child = spawn(process.execPath, [BIN, ...args], { env });
    onTestFinished(() => child.kill('SIGKILL'));
    const one = { child, text: '', code: once(child, 'close').then(([code]) => code) };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (it) => (one.text += it));
    return one;
  };
  return { cluster, client, seedraft, leader: id };
}

test.concurrent('a standby waits longer than the default timeout', async (context) => {
  const { client, seedraft } = await setUp(context);
  const dead = { namespace: 'locks', name: 'boss', holder: 'dead', value: 'a' };
  await client.command(takeLock(dead, 14_000));
  const standby = seedraft('elect', 'boss', 'b', '--', 'echo', 'works');
  context.expect([await standby.code, standby.text]).toEqual([0, 'works\n']);
});

test.concurrent('watches and a candidate last through an outage', async (context) => {
  const { expect } = context;
  const { cluster, client, seedraft } = await setUp(context);
  const keys = seedraft('kv', 'watch', 'k', '--timeout', '2s');
  const elected = seedraft('elect', 'boss', '--watch', '--timeout', '2s');
  await expect.poll(() => keys.text).toMatch(/@\d+ now/);
  await expect.poll(() => elected.text).toMatch(/nobody/);

  await cluster.node(1).stop();
  const candidate = seedraft('elect', 'boss', 'b:80', '--', 'cat');
  // It says so after 5 s, which is more than the watches' timeout.
  await expect.poll(() => candidate.text).toMatch(/still trying/);
  await cluster.boot(1);

  await client.kv().put('k1', 'after');
  await expect.poll(() => keys.text).toMatch(/k1\t.*after/);
  await expect.poll(() => elected.text).toMatch(/^b:80$/m);
  for (const { child } of [keys, elected, candidate]) child.kill('SIGHUP');
  expect(await Promise.all([keys.code, elected.code, candidate.code])).toEqual([0, 0, 143]);
});

test.concurrent('a one-off query for the elected value ends at its timeout', async (context) => {
  const { cluster, seedraft, leader } = await setUp(context, 2);
  await cluster.node(3 - leader).stop();
  const asked = seedraft('elect', 'boss', '--timeout', '3s');
  context.expect(await asked.code).toBe(69);
  context.expect(asked.text).toMatch(/TIMEOUT/);
});
