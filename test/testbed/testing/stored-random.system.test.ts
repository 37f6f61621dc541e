/**
 * A library stores `crypto.getRandomValues` when it loads, and so escapes the traps in a test.
 * Proves: the test's failure, `replay` and `explain` all name that call, and the remedy in
 * docs/fuzzing/properties.md makes the failure replay.
 */
import { afterAll, expect, test } from 'vitest';
import { read } from '../../docs/manual.ts';
import { runProgram } from '../../tools/command.ts';
import { Project } from '../regression-tests/project.ts';

const project = new Project();
afterAll(() => project.remove());
const seedraft = (line: string) =>
  runProgram(
    process.execPath,
    ['node_modules/seedraft/packages/seedraft/bin/seedraft.js', ...line.split(' ')],
    { cwd: project.path },
  );

const [, remedy] = /^```ts fixed-random\.ts\n(.*?)^```/ms.exec(read('docs/fuzzing/properties.md'));

const filesOf = (name, firstLine) => ({
  'fixed-random.ts': remedy,
  'library.ts': `import { webcrypto } from 'node:crypto';
const random = webcrypto.getRandomValues.bind(webcrypto);
export const newId = () => random(new Uint32Array(1))[0];`,
  'config.ts': `${firstLine}
import { newId } from './library.ts';
const rules = [{ name: 'never', definition: 'None.', watch: () => ({ end: () => 'broken' }) }];
const member = () => ({ id: newId(), step() {}, state: () => null });
export default { protocol: { name: 'idle', members: 1, messages: ['None'], member, rules } };`,
  'one.test.ts': `import { assertPass, simulate } from 'seedraft';
import { test } from 'vitest';
import config from './config.ts';
test('one', () => assertPass(simulate(config, { name: '${name}', workload: { for: '1s' } }, 1)), 400_000);`,
});

const DEFINITION = `import { defineMachine } from 'seedraft';
import { newId } from './library.ts';
export default defineMachine({
  state: () => ({ count: 0 }),
  commands: { add: (state) => void (state.count += 1 + 0 * newId()) },
  invariants: { 'stays small': ({ count }) => count < 3 },
});`;

test.each([
  ['protocol', {}],
  ['definition', { 'config.ts': DEFINITION }],
])('each message names the call that escaped from a %s', async (name, files) => {
  project.write(name, { ...filesOf(name, ''), ...files });
  const cause = /YOUR_CONFIG.*config\.ts fails in another way: .*crypto\.getRandomValues/s;
  expect((await project.vitest(name)).output).toMatch(cause);
  for (const command of ['replay', 'explain']) {
    const { code, stderr } = await seedraft(
      `${command} runs/${name}-seed-1 --config ${name}/config.ts`,
    );
    expect([code, stderr.replace(/\s+/g, ' ')]).toEqual([64, expect.stringMatching(cause)]);
  }
});

test('`explain` refuses a config that repeats the events but breaks another rule', async () => {
  const files = filesOf('inline', "import './fixed-random.ts';");
  const renamed = files['config.ts'].replace("'never'", "'other'");
  const inline = files['one.test.ts'].replace(
    "import config from './config.ts';",
    files['config.ts'].replace('export default', 'const config ='),
  );
  project.write('inline', { ...files, 'renamed.ts': renamed, 'one.test.ts': inline });
  await project.vitest('inline');
  const explain = (file) => seedraft(`explain runs/inline-seed-1 --config inline/${file}`);
  expect((await explain('renamed.ts')).code).toBe(64);
  expect((await explain('config.ts')).code).not.toBe(64);
});

test('with the remedy of the manual, the printed command replays the failure', async () => {
  project.write('fixed', filesOf('fixed', "import './fixed-random.ts';"));
  const [, replay] = /Replay it: .*? (replay .*)/.exec((await project.vitest('fixed')).output);
  expect(await seedraft(replay)).toMatchObject({
    code: 10,
    stdout: expect.stringContaining('replayed: hash'),
  });
});
