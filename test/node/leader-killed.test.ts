/**
 * Three processes with real sockets and data directories, built from the sources. The leader is
 * killed amid writes: no acknowledged write is lost or repeated, and it catches up after a restart.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { build } from 'esbuild';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { until } from '../tools/until.ts';
import { freePort } from './free-ports.ts';

const MEMBER = `
import { KvMachine } from 'seedraft/kv';
import { startNode } from 'seedraft/node';
const started = await startNode({ ...JSON.parse(process.argv[2]), machine: () => new KvMachine() });
if (!started.ok) throw new Error(JSON.stringify(started));
process.on('disconnect', () => process.exit());
process.send('started');
`;

/** Bundles the program of a member into `folder`, and returns its path. */
async function buildMember(folder: string): Promise<string> {
  const outfile = path.join(folder, 'member.mjs');
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));
  await build({
    stdin: { contents: MEMBER, resolveDir: ROOT },
    outfile,
    bundle: true,
    format: 'esm',
    platform: 'node',
    conditions: ['@seedraft/source'],
    external: ['classic-level'],
  });
  return outfile;
}

async function kill(child: ChildProcess): Promise<void> {
  if (child.kill('SIGKILL')) await once(child, 'exit');
}

test('the leader is killed amid writes, and each of them is applied once', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-killed-'));
  const processes = new Map<number, ChildProcess>();
  onTestFinished(async () => {
    await Promise.all([...processes.values()].map(kill));
    rmSync(folder, { recursive: true });
  });

  const program = await buildMember(folder);
  const address = async () => `127.0.0.1:${await freePort()}`;
  const members = [];
  for (const id of [1, 2, 3]) {
    members.push({
      id,
      name: `n${id}`,
      peerAddress: await address(),
      clientAddress: await address(),
    });
  }
  const start = async (id: number) => {
    const listen = (at: string) => ({ host: '127.0.0.1', port: Number(at.split(':')[1]) });
    const options = {
      directory: path.join(folder, `n${id}`),
      peerListen: listen(members[id - 1].peerAddress),
      clientListen: listen(members[id - 1].clientAddress),
      start: { how: 'bootstrap', clusterId: 'test', id, members },
    };
    const child = spawn(process.execPath, [program, JSON.stringify(options)], {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    processes.set(id, child);
    const [first] = await Promise.race([once(child, 'message'), once(child, 'exit')]);
    expect(first).toBe('started');
  };
  await Promise.all([1, 2, 3].map(start));

  const endpoints = members.map(({ clientAddress }) => clientAddress);
  const client = await connect({ endpoints, timeouts: { call: 60_000, connect: 60_000 } });
  onTestFinished(() => client.close());
  const statuses = () => Promise.all(endpoints.map((at) => client.status({ address: at })));
  const increment = () => Array.from({ length: 50 }, () => client.kv().increment('count'));
  await Promise.all(increment());

  const leader = await until('a leader', async () =>
    (await statuses()).find(({ role }) => role === 'leader'),
  );
  const inFlight = increment();
  await inFlight[0];
  await Promise.all([...inFlight, ...increment(), kill(processes.get(leader.id)!)]);
  await Promise.all(increment());
  expect(Number((await client.kv().get('count'))?.value)).toBe(200);

  await start(leader.id);
  await until('the same state everywhere, in a later term', async () => {
    const all = await statuses().catch(() => []);
    const states = new Set(all.map((one) => `${one.appliedIndex} ${one.stateDigest}`));
    return states.size === 1 && all.every(({ term }) => term > leader.term);
  });
});
