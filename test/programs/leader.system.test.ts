/**
 * Proves that faults can target the members of a `cluster()` by their Raft role. This also holds
 * for a cluster of a released version, which must run that version's code.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { VERSION } from '../../packages/node/src/index.ts';
import { PREVIOUS, releasedBuild } from '../released/build.ts';
import { simulate } from '../tools/struck.ts';
import { TempProject } from '../tools/temp-project.ts';
import { configOf, KINDS } from './proofs/kinds.ts';

const project = new TempProject('test/programs/proofs');
afterAll(() => project.remove());

writeFileSync(
  path.join(project.path, 'other.js'),
  "import { createServer } from 'node:http'; createServer((_, response) => response.end('{}')).listen(7002);",
);
writeFileSync(
  path.join(project.path, 'roles.js'),
  `import { setTimeout as sleep } from 'node:timers/promises';
  import { operation } from 'seedraft/programs';
  const roleOf = (host) => fetch('http://' + host + ':7002/status').then((one) => one.json()).then(({ role }) => role ?? 'up', () => 'down');
  const roles = () => Promise.all(['db-1', 'db-2', 'db-3', 'other-1', 'other-2'].map(roleOf));
  export default async function client({ iteration }) {
    if (iteration > 1) return;
    await sleep(800);
    await operation('before', roles);
    await operation('version', async () => (await (await fetch('http://db-1:7002/status')).json()).version);
    await sleep(800);
    await operation('after', roles);
  }`,
);

/** The cluster comes second, so the ids of its members differ from those of their machines. */
async function rolesAround(db: string) {
  const programs = `other: program('./other.js', { instances: 2 }), db: ${db}`;
  const config = await configOf(project, programs, "client: './roles.js'");
  return (target: string) => {
    const faults = [{ at: '1s', crash: target, disk: 'kept' }];
    const workload = { for: '1800ms', clients: 1, rate: 100 };
    const result = simulate(config, { name: 'roles', workload, faults }, 1);
    expect(result.verdict, result.sentence ?? result.reason).toBe('pass');
    const [before, version, after] = result.history.map(({ output }) => output);
    return { crashed: before.filter((_, at) => after[at] === 'down'), version, after };
  };
}

test('a crash strikes the leader, a follower or all followers, and no other program', async () => {
  const crash = await rolesAround(KINDS.cluster.db);
  expect(crash('leader')).toEqual({
    crashed: ['leader'],
    version: VERSION,
    after: expect.arrayContaining(['leader']),
  });
  expect(crash('follower').crashed).toEqual(['follower']);
  expect(crash('followers').crashed).toEqual(['follower', 'follower']);
});

test('a crash strikes the leader of the previous release', async ({ skip }) => {
  const released = await releasedBuild();
  if (released === null) skip();
  const crash = await rolesAround(KINDS.cluster.db.replace('{', `{ before: '${released}',`));
  expect(crash('leader')).toMatchObject({ crashed: ['leader'], version: PREVIOUS });
});
