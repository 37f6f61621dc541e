/**
 * Three processes with real sockets and data directories, built from the sources. The leader is
 * killed amid writes: no acknowledged write is lost or repeated, and it catches up after a restart.
 */
import { symlinkSync } from 'node:fs';
import path from 'node:path';
import { build } from 'esbuild';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };
import { ROOT } from '../mutants/root.ts';
import { fromSource } from '../tools/from-source.ts';
import { ProcessCluster, temporaryFolder } from '../tools/members.ts';

/** Bundles the program of a member into `folder`, and returns its path. */
async function buildMember(folder: string): Promise<string> {
  const outfile = path.join(folder, 'member.mjs');
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));
  await build({
    entryPoints: [path.join(ROOT, 'test/tools/members/program.ts')],
    outfile,
    bundle: true,
    format: 'esm',
    platform: 'node',
    plugins: [fromSource()],
    external: Object.keys(manifest.dependencies),
  });
  return outfile;
}

test('the leader is killed amid writes, and each of them is applied once', async () => {
  const program = await buildMember(temporaryFolder());
  const cluster = await ProcessCluster.start({ size: 3, program });
  onTestFinished(cluster.end);

  const { endpoints } = cluster;
  const client = await connect({ endpoints, timeouts: { call: 60_000, connect: 60_000 } });
  onTestFinished(() => client.close());
  const increment = () => Array.from({ length: 50 }, () => client.kv().increment('count'));
  await Promise.all(increment());

  const leader = await cluster.leader();
  const { term } = await leader.status();
  const inFlight = increment();
  await inFlight[0];
  await Promise.all([...inFlight, ...increment(), leader.killed()]);
  await Promise.all(increment());
  expect(Number((await client.kv().get('count'))?.value)).toBe(200);

  await leader.start();
  await cluster.converged();
  for (const member of cluster.members) expect((await member.status()).term).toBeGreaterThan(term);
});
