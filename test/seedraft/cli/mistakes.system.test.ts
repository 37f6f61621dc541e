/**
 * Proves that a mistake in a config ends a command with its cause, a remedy and exit code 64, even
 * if only the run reveals it.
 */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { shopWith } from '../../programs/races/shop.ts';
import { hasServer } from '../../programs/servers/installed.ts';
import { runInProcess } from '../../tools/in-process.ts';

const ASKS = `import { operation } from 'seedraft/programs';
  export default () => operation('ask', () => 1);`;

function projectWith(client, database, more = "client: './client.js'") {
  const files = {
    'app.js': 'setInterval(() => {}, 1000);',
    'seedraft.config.ts': `import { program, redis } from 'seedraft/programs';
      export default { programs: { app: program('./app.js'), ${database} }, ${more} };`,
  };
  return { cwd: shopWith(client, { files }).path };
}

async function expectMistake(project, words, message) {
  const { code, stdout, stderr } = await runInProcess(project, ...words, '--json');
  expect([code, stderr]).toEqual([64, expect.stringMatching(message)]);
  expect(JSON.parse(stdout)).toEqual({ exitCode: 64, error: expect.stringMatching(message) });
  expect(existsSync(path.join(project.cwd, 'runs/races-seed-1'))).toBe(false);
}

test('races and explain name a missing database, in every format', async () => {
  const project = projectWith(ASKS, '');
  const message = /the config has no database\. Add one to programs: db: postgres\(\)/;
  await expectMistake(project, ['races'], message);
  await expectMistake(project, ['explain', 'races', '--seed', '1'], message);
  expect(
    await runInProcess(project, 'explain', 'races', '--seed', '1', '--format', 'ndjson'),
  ).toMatchObject({ code: 64, stderr: expect.stringMatching(message) });
});

test.skipIf(!hasServer('redis'))('races names a misspelled step', async () => {
  const project = projectWith(
    ASKS,
    'db: redis()',
    "client: './client.js', races: { retry: ['aks'] }",
  );
  expect(await runInProcess(project, 'races')).toEqual({
    code: 64,
    stdout: '',
    stderr: expect.stringMatching(/^error: races.retry names "aks", .* Use one of: ask\.$/m),
  });
});

test('races asks for a config with programs, a seed, and a folder that it can write', async () => {
  const { cwd } = projectWith(ASKS, '');
  await expectMistake({ cwd }, ['races', '--seed', ''], /--seed: give some text/);
  await expectMistake({ cwd }, ['races', '--out', 'app.js/runs'], /app\.js/);
  await expectMistake({ cwd }, ['races', '--config', 'none.ts'], /none\.ts does not exist/);
  await expectMistake({ cwd: import.meta.dirname }, ['races'], /needs a seedraft\.config\.ts with/);
});
