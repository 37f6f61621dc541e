/**
 * Runs the code blocks of every manual page in order, in a folder where seedraft is installed:
 *
 * - `sh`: each line must succeed, or end in a comment such as `# exit 10`.
 * - `sh terminal`: runs in the background until the page ends.
 * - `sh clone`: needs a clone of the repository, and is left to scripts/readme.mjs.
 * - `ts file.ts` (any language, with a name): writes the file.
 * - `diff file.ts`: changes the file.
 * - `text output`: must equal the stdout of the command before it. `text output head` is only its
 *   first paragraph, `text output tail` its last line. There are no wildcards, so show no wall
 *   times or ports.
 *
 * Ports are replaced by free ones, and a passing campaign of `machine` gets a shorter load. `-u`
 * rewrites the output blocks, and `-t docs/fuzzing/testing.md` selects one page.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { EXAMPLES, MANUAL, README, RUNNABLE, read, SHORT_PATH, SOAKED } from './manual.ts';
import { OUTPUT_BLOCK, runBlocks, runPage, TOP } from './run-page.ts';

const root = mkdtempSync(path.join(tmpdir(), 'seedraft-pages-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const folderOf = (page) =>
  path.join(root, SHORT_PATH.includes(page) ? 'short-path' : page.replaceAll('/', '-'));

test(`the short path: ${SHORT_PATH.join(', ')}`, async () => {
  for (const page of SHORT_PATH) {
    const run = page === SHORT_PATH[0] ? runPage : runBlocks;
    const { code, output, updated } = await run(read(page), folderOf(page));
    expect(code, `${page}\n${output}`).toBe(0);
    await expect(updated).toMatchFileSnapshot(path.join(TOP, page));
  }
});

test('the short path, with the README, has at most 8,000 words', () => {
  const words = [README, ...SHORT_PATH].flatMap((page) => read(page).split(/\s+/));
  expect(words.length).toBeLessThanOrEqual(8000);
});

test.each(RUNNABLE.filter((page) => !SHORT_PATH.includes(page)))('%s', async (page) => {
  if (EXAMPLES.includes(page)) {
    cpSync(path.join(TOP, path.dirname(page)), folderOf(page), { recursive: true });
  }
  const { code, output, updated } = await runPage(read(page), folderOf(page));
  expect(code, output).toBe(0);
  await expect(updated).toMatchFileSnapshot(path.join(TOP, page));
});

test('no page shows output that is not compared', () => {
  const compared = [README, ...RUNNABLE, ...SOAKED];
  const uncompared = [...MANUAL, ...EXAMPLES].filter((page) =>
    hasPlainBlock(compared.includes(page) ? read(page).replaceAll(OUTPUT_BLOCK, '') : read(page)),
  );
  expect(uncompared).toEqual([]);
});

test('getting-started.md has the same install commands as the README, where they are tested', () => {
  const [install] = /^```sh clone\n[^`]*```$/m.exec(read('docs/getting-started.md'));
  expect(read(README)).toContain(install);
});

test('the TypeScript samples compile under strict settings', () => {
  // A page that runs tsc itself has its own settings.
  const pages = RUNNABLE.filter((page) => MANUAL.includes(page) && !/^npx tsc$/m.test(read(page)));
  const files = [...new Set(pages.map(folderOf))].flatMap((folder) =>
    readdirSync(folder)
      .filter((name) => name.endsWith('.ts'))
      .map((name) => path.join(folder, name)),
  );
  const checks = ['--strict', '--noUncheckedIndexedAccess', '--skipLibCheck'];
  const flags = ['--noEmit', '--allowImportingTsExtensions', ...checks];
  const target = ['--module', 'nodenext', '--target', 'esnext', '--types', 'node'];
  const tsc = path.join(TOP, 'node_modules/@typescript/native/bin/tsc');
  const roots = ['--typeRoots', path.join(TOP, 'node_modules/@types')];

  const args = [tsc, ...flags, ...target, ...roots, ...files];
  const { status, stdout } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' });
  expect({ status, stdout }).toEqual({ status: 0, stdout: '' });
});

test.each([
  [
    'a failing command',
    '```sh\ntrue\nfalse\n```',
    { code: 1, output: 'page, line 3: exit code 1\n' },
  ],
  [
    'a different exit code',
    '```sh\ntrue # exit 3\n```',
    { code: 1, output: 'exit code 0; the page says 3\n' },
  ],
  [
    'a diff that does not fit',
    '```js a.js\none\n```\n```diff a.js\n-two\n+three\n```',
    { code: 1, output: expect.stringContaining('the diff does not fit a.js') },
  ],
  [
    'a different number in the output',
    '```sh\necho 3 cats\necho 2 cats\n```\n```text output\n3 cats\n```',
    { code: 0, updated: '```sh\necho 3 cats\necho 2 cats\n```\n```text output\n2 cats\n```' },
  ],
])('%s is detected', async (name, page, expected) => {
  expect(await runPage(page, folderOf(name))).toMatchObject(expected);
});

test('output outside an output block is detected', () => {
  expect(['', 'text', 'console'].map((kind) => hasPlainBlock(`\`\`\`${kind}\nok\n\`\`\``))).toEqual(
    [true, true, true],
  );
  expect(hasPlainBlock('```sh\ntrue\n```\n\n```ts a.ts\n```')).toBe(false);
});

/** Whether a page has a fenced block that is not source code or data, and thus is output. */
function hasPlainBlock(text) {
  return [...text.matchAll(/^```(\w*).*\n[\s\S]*?^```$/gm)].some(
    ([, language]) =>
      !['sh', 'ts', 'tsx', 'js', 'html', 'json', 'sql', 'yaml', 'edn', 'diff', 'mermaid'].includes(
        language,
      ),
  );
}
