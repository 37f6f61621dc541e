/** A real Redis and a member with a Redis port, for comparisons. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createNode } from 'seedraft';
import { startRedisServer } from '../../api/redis-programs.ts';
import { freePort } from '../../node/free-ports.ts';
import { until } from '../../tools/until.ts';

/** `compare` gets the port of Redis, and then that of the member. */
export async function withServers(compare: (ports: number[]) => Promise<void>): Promise<void> {
  const [peerPort, port] = [await freePort(), await freePort()];
  const data = mkdtempSync(path.join(tmpdir(), 'scripts-'));
  const [address, apis] = [`127.0.0.1:${peerPort}`, { redis: `127.0.0.1:${port}` }];
  const member = await createNode({ id: 1, address, data, apis, log: () => {} });
  const server = await startRedisServer();
  try {
    await until('a leader', () => member.isLeader);
    await compare([server.port, port]);
  } finally {
    await Promise.all([server.stop(), member.stop()]);
    rmSync(data, { recursive: true });
  }
}
