/**
 * Every page of the manual does what it says. Its blocks run in their order, in a folder where
 * seedraft is installed:
 *
 * - ```sh: a shell runs the lines. Each must succeed, or end in the comment `# exit 10`.
 * - ```sh terminal: in a terminal of its own, beside all that follows; stopped when the page ends.
 * - ```ts file.ts (any language, and a name): the file is written.
 * - ```text output: the commands have printed these lines, with other figures perhaps.
 * - ```text and any other block: for people only.
 *
 * Ports become free ones. One page alone: add `-t docs/testing.md`.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { runPage, TOP } from './run-page.ts';

/** Pages that need several hosts, certificates or a store, and who runs them. */
const ELSEWHERE = {
  'docs/development.md': '.ci/run',
  'docs/deployment.md': 'test/seedraft/server/recipes.system.test.ts',
  'docs/disaster-recovery.md': 'test/seedraft/server/recipes.system.test.ts',
  'docs/operations.md': 'test/seedraft/server/recipes.system.test.ts',
  'docs/security.md': 'test/seedraft/server/recipes.system.test.ts',
  'docs/upgrades.md': 'test/released',
};

const place = mkdtempSync(path.join(tmpdir(), 'seedraft-pages-'));
afterAll(() => rmSync(place, { recursive: true, force: true }));

const textOf = (page) => readFileSync(path.join(TOP, page), 'utf8');
const docs = readdirSync(path.join(TOP, 'docs')).filter((name) => name.endsWith('.md'));
const pages = ['README.md', ...docs.map((name) => `docs/${name}`)]
  .filter((page) => !(page in ELSEWHERE))
  .filter((page) => /^```sh/m.test(textOf(page)));

test.each(pages)('%s', async (page) => {
  const folder = path.join(place, path.basename(page, '.md'));
  const { code, output, neverPrinted } = await runPage(textOf(page), folder);
  expect(code, output).toBe(0);
  expect(neverPrinted, output).toEqual([]);
});

test('what the pages write in TypeScript has the right types', () => {
  const files = readdirSync(place).flatMap((page) =>
    readdirSync(path.join(place, page))
      .filter((name) => name.endsWith('.ts'))
      .map((name) => path.join(page, name)),
  );
  const flags = ['--noEmit', '--strict', '--skipLibCheck', '--allowImportingTsExtensions'];
  const target = ['--module', 'nodenext', '--target', 'es2023', '--types', 'node'];
  const tsc = path.join(TOP, 'node_modules/@typescript/native/bin/tsc');
  const roots = ['--typeRoots', path.join(TOP, 'node_modules/@types')];
  const words = [tsc, ...flags, ...target, ...roots, ...files];
  const { stdout } = spawnSync(process.execPath, words, { cwd: place, encoding: 'utf8' });
  expect(stdout).toBe('');
});

test.each([
  [
    'a command that fails',
    '```sh\ntrue\nfalse\n```',
    { code: 1, output: 'page, line 3: exit code 1\n' },
  ],
  [
    'another exit code',
    '```sh\ntrue # exit 3\n```',
    { code: 1, output: 'exit code 0; the page says 3\n' },
  ],
  [
    'output that is not there',
    '```sh\necho 2 cats\n```\n```text output\n3 cats\n1 dog\n```',
    { code: 0, neverPrinted: ['1 dog'] },
  ],
])('%s is noticed', async (name, page, found) => {
  expect(await runPage(page, path.join(place, name))).toMatchObject(found);
});
