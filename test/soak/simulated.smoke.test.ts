/** Proves that the campaigns in the simulator still start, do their work and pass. */
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { hasServer } from '../programs/servers/installed.ts';
import { PREVIOUS, releasedBuild } from '../released/build.ts';
import { runProgram } from '../tools/command.ts';
import { smoke } from '../tools/smoke.ts';
import { CAMPAIGNS } from './campaigns.ts';

const soak = (...args) =>
  runProgram(process.execPath, ['test/dist/soak/main.js', ...args], { cwd: ROOT });

test('the workflow gets the name of every campaign, and the exit code of one that fails', async () => {
  expect(JSON.parse((await soak('--list')).stdout)).toEqual(Object.keys(CAMPAIGNS));
  expect(await soak('swarm', '--seeds', 'many')).toMatchObject({
    code: 64,
    stderr: expect.stringContaining('swarm: exit code 64'),
  });
});

async function expectPassedRuns(campaign) {
  expect((await campaign).json().passed).toBeGreaterThan(0);
}

test('swarm', () => expectPassedRuns(smoke('swarm', '--json')));
test('bare', async () => {
  expect((await smoke('bare', '--json')).json().bare.clusters).toBeGreaterThan(10);
});
test('steady', async () => {
  const { judged, held } = (await smoke('steady', '--json')).json();
  expect(Math.min(judged, held['catch-up'])).toBeGreaterThan(4);
});
test('classes', async () => {
  const { upgrades, restores, hashedSnapshots, found } = (await smoke('classes', '--json')).json();
  expect(Math.min(upgrades, restores, hashedSnapshots, found)).toBeGreaterThan(0);
});
test('scenarios', () => expectPassedRuns(smoke('scenarios', '--json')));
test('counter', async () => {
  const { passed, ops } = (await smoke('counter', '--json')).json();
  expect(passed).toBeGreaterThan(0);
  expect(ops).toBeGreaterThan(100);
});
test('driver', () => expectPassedRuns(smoke('driver', '--json')));
test('paxos-mistakes', async () => {
  expect((await smoke('paxos-mistakes')).stdout).toMatch(/durability: 1?\d steps/);
});
test('correct-protocols', async () => {
  expect((await smoke('correct-protocols')).stdout).toMatch(/^\d\d+ runs .* 0 alarms/m);
});
test('tables', () => expectPassedRuns(smoke('tables', '--json')));
test('archive', () => expectPassedRuns(smoke('archive', '--json')));

test('applications', () => expectPassedRuns(smoke('applications', '--json')));

test('releases', async ({ skip }) => {
  if ((await releasedBuild(PREVIOUS)) === null) skip();
  const { first } = (await smoke('releases', '--json')).json();
  const writes = first.find(({ title }) => title === 'kv/leader-stop, write, failures');
  expect(writes).toMatchObject({ baseline: [0], candidate: [0] });
});

test('coverage', async () => {
  const { packages } = (await smoke('coverage', '--json')).json();
  expect(packages).toHaveLength(5);
  for (const { name, lines, reached } of packages) {
    expect(reached, name).toBeGreaterThan(lines / 10);
    expect(reached, name).toBeLessThan(lines);
  }
});

test.skipIf(!hasServer('postgres'))('servers', async () => {
  expect((await smoke('servers')).stdout).toMatch(/found by seed \d.* run twice; 0 problems/);
});

test('mutants', async () => {
  expect((await smoke('mutants')).stdout).toMatch(/^([1-9]\d*) of \1 mutants killed/m);
});
