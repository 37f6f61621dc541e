/**
 * Proves that a run goes on after a known rule or invariant: the campaign tests what follows, a
 * later bug is found and replayed, and a single run still shows the known one.
 */
import { afterAll, expect, test } from 'vitest';
import { runInProcess } from '../../tools/in-process.ts';
import { TempProject } from '../../tools/temp-project.ts';
import { shareSimulatorThread } from '../../tools/warm-thread.ts';

shareSimulatorThread();

const project = new TempProject('test/testbed/regression-tests/muted');
afterAll(() => project.remove());

async function seedraft(line: string) {
  const { code, stdout } = await runInProcess({ cwd: project.path }, ...line.split(' '));
  return { code, ...JSON.parse(stdout) };
}

test.each(['protocol', 'tables', 'replayed', 'service'])('in the config %s', async (kind) => {
  const fuzz = (name) => seedraft(`fuzz ${name} --seeds 1 --workers 1 --config ${kind}.mjs --json`);
  const name = ({ invariant, rule }) => invariant ?? rule;

  const brief = await fuzz('brief');
  expect(brief).toMatchObject({ code: 0, knownRuns: 1, writtenFaults: [{ struck: 1 }] });
  const single = await seedraft(`run brief --seed 1 --config ${kind}.mjs --json`);
  expect([single.code, name(single.identity)]).toEqual([10, 'early']);

  const { code, failures } = await fuzz('long');
  expect([code, name(failures[0].identity)]).toEqual([10, 'late']);
  const replayed = await seedraft(`replay ${failures[0].folder} --config ${kind}.mjs --json`);
  expect([replayed.code, name(replayed.identity)]).toEqual([10, 'late']);
});
