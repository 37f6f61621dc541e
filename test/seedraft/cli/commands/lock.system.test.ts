/** Proves that `lock` and `elect` ask for the time to live that --ttl gives. */
import { expect, test } from 'vitest';
import { Client } from '../../../../packages/client/src/client.ts';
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
