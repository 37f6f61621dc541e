/**
 * Proves that TEST_MAP, which lists the tests for each part of the source, matches the files in the
 * repository, and that tests are ranked by their relevance to a source file.
 */
import { expect, test } from 'vitest';
import { sourceFiles } from '../../../scripts/link/paths.mjs';
import { ROOT } from '../root.ts';
import { relevanceIn, testFiles } from './test-files.ts';
import { keysOf, prefixesOf, TEST_MAP } from './test-map.ts';

const tests = testFiles(ROOT).map(({ name }) => name);

test('every source file has a key in the map, and every key has a source file', () => {
  const sources = sourceFiles(ROOT);
  expect(sources.filter((file) => keysOf(file).length === 0)).toEqual([]);
  expect(new Set(sources.flatMap(keysOf))).toEqual(new Set(Object.keys(TEST_MAP)));
});

test('every path in the map leads to a test file', () => {
  const prefixes = Object.keys(TEST_MAP).flatMap(prefixesOf);
  expect(prefixes.filter((prefix) => !tests.some((name) => name.startsWith(prefix)))).toEqual([]);
});

test('a test ranks higher if it changed with a source file, imports it, or is in the map', () => {
  const source = 'packages/testbed/src/histories/find.ts';
  const ranked = [
    'test/wire/peer.test.ts',
    'test/check/command.test.ts',
    'test/testbed/layout.test.ts',
    'test/wire/frames.test.ts',
  ];
  const relevance = relevanceIn(ROOT, [[source, ranked[0]]]);
  const [together, importing, mapped, unrelated] = ranked.map((name) => relevance(name, source));
  expect(together).toBeGreaterThan(importing);
  expect(importing).toBeGreaterThan(4 * mapped);
  expect(mapped).toBeGreaterThan(0);
  expect(unrelated).toBe(0);
});
