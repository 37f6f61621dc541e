/**
 * Proves that `kv scan` and `kv watch` page through more keys than one response holds, and that the
 * printed command for continuing works.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { connect } from 'seedraft/client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { BIN } from '../../tools/command.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { NodeCluster } from '../../tools/members.ts';

const KEYS = 10_500;
let cluster: NodeCluster;
let environment: NodeJS.ProcessEnv;
let watching: ChildProcess | null = null;

beforeAll(async () => {
  cluster = await NodeCluster.start(1);
  const endpoints = [cluster.node(1).clientAddress];
  environment = { ...process.env, SEEDRAFT_ENDPOINTS: endpoints[0], NO_COLOR: '1' };
  const client = await connect({ endpoints });
  const kv = client.kv('default');
  for (let from = 0; from < KEYS; from += 500) {
    const steps = Array.from({ length: 500 }, (_, at) => ['put', keyOf(from + at), 'v'] as const);
    await kv.batch(steps);
  }
  await client.close();
});
afterAll(async () => {
  watching?.kill('SIGKILL');
  await cluster.stop();
});

const keyOf = (n: number): string => `user ${`${n}`.padStart(5, '0')}`;

async function scan(...words: readonly string[]) {
  const { stdout, stderr } = await runInProcess({ env: environment }, 'kv', 'scan', ...words);
  return { lines: stdout.trimEnd().split('\n'), error: stderr };
}

test('a scan continues to the limit or the end, and says how to get the rest', async () => {
  const all = await scan('user', '--limit', '1000000');
  expect(all.lines).toEqual(Array.from({ length: KEYS }, (_, n) => `${keyOf(n)}\tv`));
  expect(all.error).toBe('');
  const some = await scan('--limit', '10100');
  expect(some.lines).toHaveLength(10_100);
  const [, after] = /--after '(.*)'/.exec(some.error)!;
  const rest = await scan('--after', after!, '--json');
  const { items, more } = JSON.parse(rest.lines[0]!);
  expect([items.length, items[0].key, more]).toEqual([KEYS - 10_100, keyOf(10_100), false]);
});

test('a watch says at once what it is about to read', async () => {
  watching = spawn(process.execPath, [BIN, 'kv', 'watch', 'user'], { env: environment });
  const [first] = await new Promise<string[]>((resolve) => {
    createInterface({ input: watching!.stderr! }).once('line', (line) => resolve([line]));
  });
  expect(first).toMatch(/the namespace has 10500 keys/);
  await new Promise((resolve) => {
    const lines = createInterface({ input: watching!.stdout! });
    lines.on('line', (line) => line.includes(keyOf(KEYS - 1)) && resolve(null));
  });
});
