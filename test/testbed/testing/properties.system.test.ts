/**
 * Runs the failing property tests of docs/fuzzing/properties.md, and one that uses the Vitest
 * matcher `toPass`. Proves for each test that its scenario shrinks to the one fault that causes the
 * failure, and passes without that fault. Each test leaves one run folder, which the printed
 * command replays.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { read } from '../../docs/manual.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { Project } from '../regression-tests/project.ts';

const project = new Project();
afterAll(() => project.remove());
const seedraft = (line: string) => runInProcess({ cwd: project.path }, ...line.split(' '));

let failures: string[];
beforeAll(async () => {
  const blocks = read('docs/fuzzing/properties.md').matchAll(/^```ts (\S+)\n(.*?)^```/gms);
  const { 'store.test.ts': _, ...files } = Object.fromEntries(
    Array.from(blocks, ([, name, text]) => [name, text]),
  );
  files['bugs.test.ts'] += `
import 'seedraft/vitest';
import { expect } from 'vitest';
test('matcher', () => fc.assert(
  fc.property(scenarios({ config: failover, seconds: 2 }), (one) => void expect(simulate(failover, one, 1)).toPass()),
  { seed: 1 },
), 400_000);
test('soft', () => {
  const rules = [{ name: 'never', definition: 'None.', watch: () => ({ end: () => 'broken' }) }];
  const member = () => ({ step() {}, state: () => null });
  const protocol = { name: 'idle', members: 1, messages: ['None'], member, rules };
  for (const name of ['one', 'two'])
    expect.soft(simulate({ protocol }, { name, workload: { for: '1s' } }, 1)).toPass();
}, 400_000);`;
  project.write('bugs', files);
  failures = (await project.vitest('bugs')).output.split(/ FAIL .*bugs\.test\.ts > /).slice(1);
}, 480_000);

test.each([
  ['failover', 'partition', 'both are primaries'],
  ['greeting', 'drop', 'a greeting is missing'],
  ['feed', 'wall-clock-step', 'Likely cause: clock skew'],
  ['matcher', 'partition', 'both are primaries'],
])('%s needs only %s', async (name, cause, sentence) => {
  const failure = failures.find((one) => one.split('\n')[0].includes(name));
  expect(failure).toContain(sentence);
  expect(failure).not.toContain('Serialized Error');
  const [, replay, config] = /Replay it: .*? (replay \S+ (.*))/.exec(failure);
  expect(await seedraft(replay)).toMatchObject({
    code: 10,
    stdout: expect.stringContaining('replayed: hash'),
  });

  const [scenario, seed = 1] = new Function(`return ${/Counterexample: (.*)/.exec(failure)[1]}`)();
  const { network = [], clocks = [], faults, ...calm } = scenario;
  expect([network, clocks, faults].flat().map((one) => cause in one)).toEqual([true]);
  project.write('.', { 'calm.json': JSON.stringify(calm) });
  expect(await seedraft(`run calm.json --seed ${seed} ${config}`)).toMatchObject({ code: 0 });
});

test('shrinking leaves one folder for each test, and each soft failure keeps its own', () => {
  expect(readdirSync(path.join(project.path, 'runs'))).toHaveLength(4 + 2);
});
