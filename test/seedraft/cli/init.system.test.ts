/**
 * Proves that `seedraft init` writes all of its files or none, and never overwrites existing ones.
 * The tests of the examples run the generated files.
 */
import { execSync } from 'node:child_process';
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { runInProcess } from '../../tools/in-process.ts';

const TOP = fileURLToPath(new URL('../../..', import.meta.url));
const place = mkdtempSync(path.join(tmpdir(), 'seedraft-init-'));
afterAll(() => rmSync(place, { recursive: true }));

async function init(cwd: string) {
  const { code, stderr } = await runInProcess({ cwd }, 'init');
  return { code, stderr };
}

describe('a package of a larger repository', () => {
  const inRepository = async (files: Record<string, string>) => {
    const top = mkdtempSync(path.join(place, 'repository-'));
    const folder = path.join(top, 'apps/shop');
    mkdirSync(path.join(top, '.git'));
    mkdirSync(folder, { recursive: true });
    mkdirSync(path.join(top, 'node_modules'));
    symlinkSync(TOP, path.join(top, 'node_modules/seedraft'));
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(path.dirname(path.join(top, name)), { recursive: true });
      writeFileSync(path.join(top, name), text);
    }
    expect(await init(folder)).toEqual({ code: 0, stderr: '' });
    return (name: string) => readFileSync(path.join(top, name), 'utf8');
  };

  test('gets its workflow at the repository root, with the package manager and Node of the project', async () => {
    const read = await inRepository({ 'pnpm-lock.yaml': '', '.nvmrc': 'v28.3.0\n' });
    const { jobs } = parse(read('.github/workflows/seedraft-apps-shop.yml'));
    expect(jobs.fuzz.defaults.run).toEqual({ 'working-directory': 'apps/shop' });
    const [, enable, setup, install, ...rest] = jobs.fuzz.steps;
    expect([enable.run, setup.with]).toEqual([
      'corepack enable',
      { 'node-version': 28, cache: 'pnpm' },
    ]);
    expect(install).toEqual({
      run: 'pnpm install --frozen-lockfile',
      'working-directory': '.',
      id: 'install',
      'timeout-minutes': 10,
    });
    const [fuzz, tests, nightly, upload] = rest;
    expect(fuzz.run).toBe('pnpm exec seedraft fuzz --for 2m');
    expect(tests.run).toBe('pnpm exec vitest run');
    for (const later of [tests, nightly]) expect(later.if).toContain('!cancelled()');
    expect(upload.if).toBe('always()');
    const minutes = [fuzz, tests, nightly].reduce((sum, step) => sum + step['timeout-minutes'], 0);
    expect(jobs.fuzz['timeout-minutes']).toBeGreaterThan(minutes);
    expect(rest.at(-1).with.path).toBe('apps/shop/runs');
    const [first] = read('apps/shop/scenarios/leader-crashes.yaml').split('\n');
    const [, schema] = /^# yaml-language-server: \$schema=(\S+)$/.exec(first!) ?? [];
    expect(JSON.parse(read(path.join('apps/shop/scenarios', schema!)))).toHaveProperty('$schema');
  });

  test.each([
    [{ 'package.json': '{ "engines": { "node": ">=18" } }' }, 26],
    [{ 'package.json': '{ "engines": { "node": "^24.1 || ^28.2" } }' }, 28],
    [{ '.nvmrc': '# since 2024\nlts/iron\n' }, 26],
    [{ '.node-version': '27.1.0' }, 27],
  ])('with %j gets a Node on which seedraft and its tests run', async (files, node) => {
    const read = await inRepository(files);
    expect(read('.github/workflows/seedraft-apps-shop.yml')).toContain(`node-version: ${node} `);
  });

  test('keeps the lockfile of Yarn 1, which ignores --immutable', async () => {
    const read = await inRepository({ 'yarn.lock': '# yarn lockfile v1\n' });
    expect(read('.github/workflows/seedraft-apps-shop.yml')).toContain(
      'yarn install --frozen-lockfile',
    );
  });

  test('gets a GitLab job if the repository is hosted there', async () => {
    const config = '[remote "origin"]\n\turl = git@gitlab.com:me/shop.git\n';
    const own = await inRepository({ '.git/config': config, 'yarn.lock': '' });
    expect(parse(own('.gitlab-ci.yml')).seedraft.script).toEqual([
      'npm install --global --force corepack && corepack enable',
      'yarn install --immutable',
      'cd "$CI_PROJECT_DIR/apps/shop"',
      'timeout -k 1m 10m yarn seedraft fuzz --for 2m || failed=$?',
      expect.stringContaining('timeout -k 1m 15m yarn vitest run || failed='),
      expect.stringMatching(/^exit .*failed/),
    ]);
    expect(parse(own('.gitlab-ci.yml')).seedraft.artifacts.when).toBe('always');
    const beside = await inRepository({ '.gitlab-ci.yml': 'test: {}\n' });
    expect(beside('.gitlab-ci.yml')).toBe('test: {}\n');
    expect(parse(beside('.gitlab/seedraft.yml')).seedraft.image).toBe('node:26');
  });
});

/** Every name in it; links are not followed. */
const namesIn = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort();

const ALL = [
  '.github',
  '.github/workflows',
  '.github/workflows/seedraft.yml',
  '.gitignore',
  'machine.ts',
  'scenarios',
  'scenarios/leader-crashes.yaml',
  'seedraft.config.ts',
  'seedraft.test.ts',
];

/** Each obstacle, its expected message, and how to remove it. */
const OBSTACLES: readonly [string, (folder: string) => void, RegExp, (folder: string) => void][] = [
  [
    'a file where a folder goes',
    (folder) => writeFileSync(path.join(folder, 'scenarios'), 'mine'),
    /scenarios is not a folder, so scenarios\/leader-crashes\.yaml cannot be created; nothing was written/,
    (folder) => unlinkSync(path.join(folder, 'scenarios')),
  ],
  [
    'a link to nowhere where a folder goes',
    (folder) => symlinkSync('nowhere', path.join(folder, '.github')),
    /\.github is not a folder, so \.github\/workflows\/seedraft\.yml cannot be created/,
    (folder) => unlinkSync(path.join(folder, '.github')),
  ],
  [
    'a link to nowhere where a file goes',
    (folder) => symlinkSync('nowhere', path.join(folder, 'seedraft.test.ts')),
    /seedraft\.test\.ts exists already; nothing was written/,
    (folder) => unlinkSync(path.join(folder, 'seedraft.test.ts')),
  ],
  [
    'a folder where a file goes',
    (folder) => mkdirSync(path.join(folder, 'seedraft.config.ts')),
    /seedraft\.config\.ts exists already/,
    (folder) => rmSync(path.join(folder, 'seedraft.config.ts'), { recursive: true }),
  ],
];

describe.each(OBSTACLES)('%s', (_, put, sentence, remove) => {
  test('is reported, and nothing is written until it is removed', async () => {
    const folder = mkdtempSync(path.join(place, 'project-'));
    put(folder);
    const before = namesIn(folder);
    expect(await init(folder)).toEqual({ code: 64, stderr: expect.stringMatching(sentence) });
    expect(namesIn(folder)).toEqual(before);
    remove(folder);
    expect(await init(folder)).toEqual({ code: 0, stderr: '' });
    expect(namesIn(folder)).toEqual(ALL);
  });
});

test('git ignores every .env but the example', async () => {
  const cwd = mkdtempSync(path.join(place, 'project-'));
  await init(cwd);
  const names = ['.env', 'api/.env.production', '.env.example'];
  const ignored = execSync(`git init -q && git check-ignore ${names.join(' ')}`, { cwd });
  expect(String(ignored)).toBe('.env\napi/.env.production\n');
});

test("writes the manual's machine, and leaves a .gitignore as it is", async () => {
  const folder = mkdtempSync(path.join(place, 'project-'));
  const read = (name) => readFileSync(path.resolve(folder, name), 'utf8');
  writeFileSync(path.join(folder, '.gitignore'), 'mine\n');
  expect(await init(folder)).toEqual({ code: 0, stderr: '' });
  expect([read('.gitignore'), read('runs/.gitignore')]).toEqual(['mine\n', '*\n']);

  expect(read('machine.ts').split('\n').length).toBeLessThanOrEqual(20);
  expect(read(path.join(TOP, 'docs/getting-started.md'))).toContain(read('machine.ts'));
});

test.skipIf(process.platform !== 'linux')(
  'a failed init leaves no new files, and keeps existing ones',
  async () => {
    const folder = mkdtempSync(path.join(place, 'project-'));
    mkdirSync(path.join(folder, 'scenarios'));
    writeFileSync(path.join(folder, 'scenarios/mine.yaml'), 'name: mine\n');
    // Nobody, not even root, can make a folder there: the last file fails.
    symlinkSync('/proc', path.join(folder, '.github'));
    expect(await init(folder)).toEqual({
      code: 64,
      stderr: expect.stringMatching(
        /\.github\/workflows\/seedraft\.yml cannot be written: .+\. Nothing was written/,
      ),
    });
    expect(readdirSync(folder).sort()).toEqual(['.github', 'scenarios']);
    expect(readdirSync(path.join(folder, 'scenarios'))).toEqual(['mine.yaml']);
    expect(readFileSync(path.join(folder, 'scenarios/mine.yaml'), 'utf8')).toBe('name: mine\n');
    expect(lstatSync(path.join(folder, '.github')).isSymbolicLink()).toBe(true);
  },
);
