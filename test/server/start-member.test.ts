/** Proves that a member whose node has stopped starts again on the same ports. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { Credentials } from '../../packages/node/src/index.ts';
import { startMember } from '../../packages/server/src/start-member.ts';
import { memberPorts } from '../node/free-ports.ts';

// The stopped member's gateway retries until its timeout, which would disturb later fake timers.
afterAll(() => void process.send({ replaceWorker: true }));

test('a restart opens the ports of other protocols anew', async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'seedraft-start-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [peer, redis] = (await memberPorts(1)).map((port) => ({ host: '127.0.0.1', port }));
  const members = [{ id: 1, name: 'n1', peerAddress: `127.0.0.1:${peer.port}`, clientAddress: '' }];
  const first = await startMember({
    directory,
    peerListen: peer,
    clientListen: null,
    apis: [{ protocol: 'redis', listen: redis }],
    start: { how: 'bootstrap', clusterId: 'c', id: 1, members },
    credentials: new Credentials({}),
    insecure: false,
    log() {},
  });
  onTestFinished(() => first.stop());

  await first.node.stop();
  const second = await first.restart();
  expect(second).toMatchObject({ ok: true, apis: { addresses: first.apis.addresses } });
  onTestFinished(() => second.stop());
});
