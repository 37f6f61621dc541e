/**
 * Proves that `seedraft lock` and `seedraft elect`, against a real cluster, run one command at a
 * time, pass on its exit code, and show the elected candidate.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'seedraft/client';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { BIN } from '../../tools/command.ts';
import { NodeCluster } from '../../tools/members.ts';

let cluster;
let env;

beforeAll(async () => {
  cluster = await NodeCluster.start(1);
  const { clientAddress } = await cluster.leader();
  env = { ...process.env, SEEDRAFT_ENDPOINTS: clientAddress };
});
afterAll(() => cluster.stop());

function start(...args) {
  const child = spawn(process.execPath, [BIN, ...args], { env });
  const output = { out: '', err: '' };
  child.stdout.on('data', (bytes) => (output.out += bytes));
  child.stderr.on('data', (bytes) => (output.err += bytes));
  const ended = once(child, 'close').then(([code]) => ({ code, ...output }));
  return { child, said: output, ended };
}

test('the command runs under the lock, and its exit code is passed on', async () => {
  const holder = start('lock', 'job');
  await expect.poll(() => holder.said.out).toMatch(/^\d+\n$/);
  const refused = await start('lock', 'job', '--timeout', '2s', '--', 'echo', 'no').ended;
  expect(refused).toMatchObject({ code: 1, out: '' });
  expect(refused.err).toMatch(/LOCK_HELD: .* held the lock job/);
  const next = start('lock', 'job', '--', 'sh', '-c', 'echo $SEEDRAFT_LOCK_TOKEN; exit 3');
  holder.child.kill('SIGINT');
  expect(await holder.ended).toMatchObject({ code: 0 });
  const { code, out } = await next.ended;
  expect(code).toBe(3);
  expect(Number(out)).toBeGreaterThan(Number(holder.said.out));
});

test('the value of the elected candidate is shown until its command ends', async () => {
  const elected = start('elect', 'boss', 'a:80', '--', 'cat');
  await expect.poll(async () => (await start('elect', 'boss').ended).out).toBe('a:80\n');
  elected.child.kill('SIGTERM');
  await elected.ended;
  const json = await start('elect', 'boss', '--json').ended;
  expect(json).toMatchObject({ code: 1, out: '{"name":"boss","elected":null}\n' });
});

async function ownClient() {
  const client = await connect({ endpoints: [env.SEEDRAFT_ENDPOINTS] });
  onTestFinished(() => client.close());
  return client;
}

test('--timeout 0 makes one attempt', async () => {
  const attempt = () => start('lock', 'once', '--timeout', '0', '--', 'echo', 'ran').ended;
  expect(await attempt()).toMatchObject({ code: 0, out: 'ran\n' });
  await (await ownClient()).lock('once');
  expect(await attempt()).toMatchObject({ code: 1, out: '' });
});

test.each([
  ['kv watch w', (client) => client.kv().put('w', 1)],
  ['elect w --watch', async (client) => (await client.lock('w', { value: 'me' })).release()],
])('%s ends quietly at a change after its reader has gone', async (line, change) => {
  const { child, said, ended } = start(...line.split(' '));
  onTestFinished(() => child.kill('SIGKILL'));
  await Promise.race([once(child.stdout, 'data'), ended]);
  expect(child.exitCode, said.err).toBeNull();
  await once(child.stdout.destroy(), 'close');
  // One change may not do: a child of another test thread holds the pipe between fork and exec.
  const client = await ownClient();
  await expect.poll(() => change(client).then(() => child.exitCode)).not.toBeNull();
  expect(await ended).toMatchObject({ code: 0, err: expect.not.stringMatching(/error|warning/) });
});
