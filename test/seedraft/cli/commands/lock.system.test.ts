/** Proves that `lock` and `elect` ask for the time to live that --ttl gives, and end at Ctrl-C. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Client } from '../../../../packages/client/src/client.ts';
import { BIN } from '../../../tools/command.ts';
import { spyOn, terminalWithMember } from './terminal.ts';

test.each([
  ['lock job --ttl 2m', { ttl: 120_000 }],
  ['elect job me --ttl 3m', { ttl: 180_000, value: 'me' }],
])('%s holds the lock until Ctrl-C', async (line, options) => {
  const { seedraft } = await terminalWithMember();
  const lock = spyOn(Client.prototype, 'lock');
  const onOutput = (text, interrupt) => /^\d+\n$/.test(text) && interrupt();
  expect((await seedraft(line, { onOutput })).code).toBe(0);
  expect(lock).toHaveBeenCalledWith('job', expect.objectContaining(options));
});

test('a timer keeps the holder of a lock alive, until Ctrl-C', async () => {
  const { seedraft } = await terminalWithMember();
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => vi.useRealTimers());
  let timers;
  const onOutput = (_, interrupt) => {
    timers ??= vi.runOnlyPendingTimers().getTimerCount();
    interrupt();
  };
  const { code } = await seedraft('lock job --ttl 2m', { onOutput });
  expect([code, timers, vi.getTimerCount()]).toEqual([0, 1, 0]);
});

test('Ctrl-C ends a lock command that is still connecting', async () => {
  const silent = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
  onTestFinished(() => silent.close());
  await once(silent, 'listening');
  const env = { ...process.env, SEEDRAFT_ENDPOINTS: `127.0.0.1:${silent.address().port}` };
  const child = spawn(process.execPath, [BIN, 'lock', 'job'], { env });
  onTestFinished(() => child.kill('SIGKILL'));
  silent.once('connection', () => child.kill('SIGINT'));
  expect(await once(child, 'exit')).toEqual([130, null]);
});
