/** The benchmark of interfaces still runs. No time is asserted. */
import path from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { runProgram } from '../tools/command.ts';

const LIMIT_MS = 600_000;

async function smoke(groups: string) {
  const main = path.join(ROOT, 'test/dist/bench/main.js');
  const { code, stdout, stderr } = await runProgram(
    process.execPath,
    [main, ...['interfaces', '--smoke', '--json', '--only', groups]],
    { timeout: LIMIT_MS },
  );
  expect(code, stderr).toBe(0);
  return JSON.parse(stdout).interfaces;
}

test('every feature answers through every interface, beside its peer', async () => {
  const results = await smoke('keys,redis,tables,check');
  const interfaces = new Set(results.map(({ name }) => name.split(':')[0]));
  expect([...interfaces].sort().join()).toBe(
    'HTTP,JSON,Redis,WebSocket,command,native,tables,tables over HTTP',
  );
  const required = (process.env.SEEDRAFT_REQUIRE ?? '').split(',');
  const compared = results.filter(({ peer }) => peer.length > 0).map(({ peerName }) => peerName);
  const peers = { etcd: 'etcd', redis: 'Redis', postgres: 'PostgreSQL' };
  for (const [tool, peer] of Object.entries(peers)) {
    if (required.includes(tool)) expect(compared).toContain(peer);
  }
});

test(
  'every command of the testbed runs on every project',
  async () => {
    const names = (await smoke('testbed')).map(({ name }) => name);
    for (const subject of ['tables', 'class', 'replayed', 'protocol', 'service']) {
      expect(names).toContain(`${subject} project: shrink`);
    }
  },
  LIMIT_MS,
);
