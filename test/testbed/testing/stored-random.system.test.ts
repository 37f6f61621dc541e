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

test('each message names the call that escaped', async () => {
  project.write('stored', filesOf('stored', ''));
  const cause = /stored.config\.ts fails in another way: .*crypto\.getRandomValues was called/s;
  expect((await project.vitest('stored')).output).toMatch(cause);
  for (const command of ['replay', 'explain']) {
    const { code, stderr } = await seedraft(
      `${command} runs/stored-seed-1 --config stored/config.ts`,
    );
    expect([code, stderr.replace(/\s+/g, ' ')]).toEqual([64, expect.stringMatching(cause)]);
  }
});

test('with the remedy of the manual, the printed command replays the failure', async () => {
  project.write('fixed', filesOf('fixed', "import './fixed-random.ts';"));
  const [, replay] = /Replay it: .*? (replay .*)/.exec((await project.vitest('fixed')).output);
  expect(await seedraft(replay)).toMatchObject({
    code: 10,
    stdout: expect.stringContaining('replayed: hash'),
  });
});
