/** Proves that a run folder names its commit, and the lines of its sources, after the code has changed. */
import { execFileSync } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { writeProject } from '../programs/project.ts';
import { runInProcess } from '../tools/in-process.ts';

// The path of a CommonJS package is shortened in the saved bundle, which moves all code after it.
const jobs = (code) => `import { defineConfig, defineMachine, table } from 'seedraft';
import limit from 'limit';
// A comment with a private remark.
const machine = defineMachine({
  state: () => ({ rows: table() }),
  commands: { add() {
    throw new Error('planted ' + (limit + ${code}));
  } },
});
export default defineConfig({ machine, scenarios: [{ name: 'short', workload: { for: '400ms' } }] });`;

test('a replay after a later commit names the recorded commit and line', async () => {
  const top = writeProject({
    'node_modules/limit/index.js': 'module.exports = 1;',
    'apps/jobs/jobs.ts': jobs(1),
  });
  symlinkSync(ROOT, path.join(top, 'node_modules/seedraft'));
  const cwd = path.join(top, 'apps/jobs');
  const git = (line) => String(execFileSync('git', line.split(' '), { cwd })).trim();
  git('init -q');
  git('add jobs.ts');
  git('-c user.name=test -c user.email=test@example.com commit -qm first');
  const seedraft = async (line) => {
    const { stdout, stderr } = await runInProcess({ cwd }, ...line.split(' '));
    return (stdout + stderr).replace(/\s+/g, ' ');
  };

  expect(await seedraft('run short --seed 1 --config jobs.ts')).toContain('2 at jobs.ts:7:11');
  writeFileSync(path.join(cwd, 'jobs.ts'), `\n${jobs(2)}`);
  const folder = 'runs/short-seed-1';
  expect(await seedraft(`replay ${folder} --config jobs.ts`)).toContain(
    `at commit ${git('rev-parse HEAD').slice(0, 12)}.`,
  );
  const replay = `replay ${folder} --config ${folder}/config.mjs`;
  expect(await seedraft(replay)).toMatch(/2 at jobs\.ts:7:11.* agrees/);

  const map = path.join(cwd, folder, 'config.mjs.map');
  expect(readFileSync(map, 'utf8')).not.toMatch(/remark|planted/);
  writeFileSync(map, '{"vers');
  expect(await seedraft(replay)).toMatch(/2 at config\.mjs:.* agrees/);
});
