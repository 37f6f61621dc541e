/** Proves: a command that starts from cached bytecode does what one does that Node loads. */
import { appendFileSync, readdirSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { runSeedraft } from '../tools/command.ts';
import { writeProject } from './project.ts';

function projectWith(app: string): string {
  return writeProject({
    'package.json': '{ "type": "module" }',
    'seedraft.config.js': `import { program } from 'seedraft/programs';
      import { violation } from 'seedraft';
      // The simulator would not recognise the violation of a second copy of itself.
      export default {
        programs: { app: program('./app.js') },
        scenarios: [{ name: 'calm', workload: { for: '1s' } }],
        always: { quiet: ({ log }) => log.length === 0 || violation('quiet', \`one copy \${log[0].line}\`) },
      };`,
    'app.js': app,
    'node_modules/word/index.js': "module.exports = 'old';",
  });
}

test('a run is the same cold and warm, and sees an upgrade of a package', async () => {
  // The stack has frames of the shims.
  const cwd = projectWith(
    `import word from 'word';
    try { setTimeout(1); } catch ({ stack }) { console.log(word, stack.replaceAll('\\n', '')); }`,
  );
  const XDG_CACHE_HOME = path.join(cwd, 'cache');
  const run = async (NODE_OPTIONS = '') => {
    const options = { cwd, env: { XDG_CACHE_HOME, NODE_OPTIONS } };
    const { stdout } = await runSeedraft(options, 'run', 'calm', '--seed', '1', '--json');
    const { rule, sentence, hash } = JSON.parse(stdout) as Record<string, string>;
    return { rule, sentence, hash };
  };
  const folder = path.join(XDG_CACHE_HOME, 'seedraft/code');
  const files = () => readdirSync(folder).map((name) => statSync(path.join(folder, name)).ino);

  const cold = await run();
  expect(cold).toMatchObject({
    rule: 'quiet',
    sentence: expect.stringMatching(/one copy old .*seedraft:shims/),
  });
  const written = files();
  // For seedraft, and for the project.
  expect(written).toHaveLength(2);
  expect([await run(), files()]).toEqual([cold, written]);

  // With conditions, Node loads seedraft.
  expect(await run('--conditions=any')).toEqual(cold);

  const file = path.join(cwd, 'node_modules/word/index.js');
  const { mtime } = statSync(file);
  writeFileSync(file, "module.exports = 'new';");
  utimesSync(file, mtime, mtime);
  expect((await run()).sentence).toBe(cold.sentence.replace('old', 'new'));
});

test('a config may import seedraft/vitest, which only Node can load', async () => {
  const cwd = projectWith("console.log('up');");
  appendFileSync(path.join(cwd, 'seedraft.config.js'), "import 'seedraft/vitest';");
  const { stdout, stderr } = await runSeedraft({ cwd }, 'run', 'calm', '--seed', '1');
  expect(stdout, stderr).toContain('one copy up');
});

test('a campaign ends a program that never returns', async () => {
  const cwd = projectWith('for (;;);');
  const words = ['fuzz', '--seeds', '1', '--workers', '1', '--unit-timeout', '1s'];
  const { stdout } = await runSeedraft({ cwd }, ...words);
  expect(stdout.replace(/\s+/g, ' ')).toContain('it had not ended after 1 s of real time');
});
