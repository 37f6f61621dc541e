/** Proves that `dev` fuzzes each save apart from its member, its rows and its effects. */
import { existsSync } from 'node:fs';
import { connect } from 'seedraft/browser';
import { expect, onTestFinished, test } from 'vitest';
import { describePass } from '../../../packages/seedraft/src/dev/search.ts';
import { DevProject } from './dev-project.ts';

test('a pass names the commands that hardly ran in all its seeds together', () => {
  const seed = {
    search: { operations: 2000, steps: 9 },
    handlers: [
      { kind: 'command', name: 'enrol', accepted: 1, rejected: 999 },
      { kind: 'command', name: 'leave', accepted: 15, rejected: 985 },
    ],
  };
  expect(describePass([seed, seed], '')).toContain('hardly tested: enrol (2 of 2000).');
});

test('a save gets a verdict, and a finding has its calls and a command that repeats it', async () => {
  const dev = new DevProject();
  onTestFinished(() => dev.stop().then(() => dev.remove()));
  dev.edit(
    "Promise.reject(new Error('no mail server'))",
    "process.getBuiltinModule('fs').writeFileSync('mailed', '')",
  );
  // At 50 ms for each call of this query, a whole seed would take minutes.
  const slow = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50) && GREETING';
  dev.edit('() => GREETING', `() => ${slow}`);
  dev.write('.env', 'WORD=hello\nKEY=a-secret-of-the-project');
  dev.write(
    'words.ts',
    "process.send?.('ready'); export const GREETING = process.env.WORD.trim();",
  );
  await dev.start('dev --port 0');
  await dev.printed(/fuzz: Nothing broke in [1-9].*% of a seed/);
  expect(existsSync(`${dev.path}/mailed`)).toBe(false);

  await dev.save(slow, 'GREETING');
  dev.write(
    'seedraft.config.ts',
    "import machine from './machine.ts'; import rules from './rules.ts'; export default { machine, rules };",
  );
  await dev.printed(/cannot run.*rules/);
  for (const name of ['first', 'second']) {
    dev.write('rules.ts', `export default { ['${name} ' + process.env.KEY]: () => false };`);
    await dev.printed(new RegExp(`fuzz: FAIL.*${name} <KEY>`));
  }
  dev.write('rules.ts', 'export default {};');
  const [finding, line] = await dev.save(
    'notes.set(state.last,',
    'notes.set(1,',
    /fuzz: FAIL[\s\S]*Repeat it: npx seedraft (.*)\n/,
  );
  expect(finding).toMatch(/each note has a number[\s\S]*write\([\s\S]*write\(/);
  expect(line).toContain('--config seedraft.config.ts');
  await dev.printed(/set these first.*: WORD/);
  expect((await dev.seedraft(line.split(' '), { WORD: 'hello' })).code).toBe(10);

  await dev.save('export default', 'process.exit(3); export default', /exit code 3/);
  const client = connect({ urls: [dev.api], token: 'ada', timeout: 120_000 });
  expect(await client.commands.write({ text: 'the first row' })).toBe(1);
});
