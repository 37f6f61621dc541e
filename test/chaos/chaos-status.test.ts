/**
 * Proves that `chaos` ignores the status of a member that is still starting. Faults choose their
 * targets by the status, and a starting member has no configuration.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { statusOf } from '../../packages/chaos/src/cluster.ts';

test('only a running member yields a status, not a starting or stopped one', async () => {
  // On a busy host, a request can take longer than the timeout of `statusOf`.
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockReturnValue(new AbortController().signal);
  onTestFinished(() => timeout.mockRestore());
  let [code, page] = [503, { starting: 'the directory is being opened' } as object];
  const member = createServer((_, response) => {
    response.writeHead(code).end(JSON.stringify(page));
  });
  await once(member.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(member.address() as AddressInfo).port}`;
  expect(await statusOf(address)).toBeNull();
  [code, page] = [200, { role: 'follower' }];
  expect(await statusOf(address)).toEqual({ role: 'follower' });
  member.closeAllConnections();
  await new Promise((resolve) => member.close(resolve));
  expect(await statusOf(address)).toBeNull();
});
