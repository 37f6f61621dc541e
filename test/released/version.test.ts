/** Proves: the version is the same everywhere it appears. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { VERSION } from '../../packages/node/src/index.ts';
import { LEVELS } from '../../packages/replica/src/contract/levels.ts';
import { PREVIOUS } from './build.ts';
import { RECORDED_RELEASES } from './fixtures.mjs';

const top = new URL('../../', import.meta.url);
const read = (file: string) => readFileSync(new URL(file, top), 'utf8');

test('the package and the lock file have the current version', () => {
  const lock = JSON.parse(read('package-lock.json'));
  expect(JSON.parse(read('package.json')).version).toBe(VERSION);
  expect([lock.version, lock.packages[''].version]).toEqual([VERSION, VERSION]);
});

test('the tests that mix versions run the release before this one, which CI builds', () => {
  // The changelog's first section is the work in progress, or the release that this commit makes.
  // So the second section is the previous release.
  expect(read('CHANGELOG.md').match(/(?<=^## )\S+/gm)[1]).toBe(PREVIOUS);
  expect(read('.ci/setup')).toContain(PREVIOUS);
});

test('every earlier release has fixtures', () => {
  const [, ...earlier] = read('CHANGELOG.md').match(/(?<=^## )\S+/gm);
  expect(RECORDED_RELEASES).toEqual(earlier.toReversed());
});

test('images have the current version', () => {
  const files = readdirSync(new URL('deploy', top), { withFileTypes: true })
    .filter((file) => file.isFile())
    .map(({ name }) => `deploy/${name}`);
  const tags = [...files, 'docs/operating/deployment.md'].flatMap(
    (file) => read(file).match(/\bseedraft:\d+\.\d+\.\d+/g) ?? [],
  );
  expect(tags.length).toBeGreaterThan(3);
  expect(new Set(tags)).toEqual(new Set([`seedraft:${VERSION}`]));
});

test('the table of feature levels', () => {
  const page = read('docs/upgrades.md');
  for (const { level, since, brings } of LEVELS) {
    expect(page).toContain(`| ${level} | ${since} | ${brings} |`);
  }
});
