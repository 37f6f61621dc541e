/** Lists the test files, and guesses without running them which ones test a source file. */
import { readFileSync } from 'node:fs';
import path, { posix } from 'node:path';
import { RECORDED, readCosts } from '../../../scripts/costs.mjs';
import { importRewriter } from '../../../scripts/link/imports.mjs';
import { filesMatching, sourceFiles } from '../../../scripts/link/paths.mjs';
import { keysOf, prefixesOf } from './test-map.ts';

export interface TestFile {
  /** The path from the repository's root. */
  readonly name: string;
  /** The recorded CPU time, or a guess for a new file. */
  readonly seconds: number;
}

/** These tests check the repository and its tools, and not the product. */
const OF_REPOSITORY =
  /\.(ci|bookkeeping|smoke)\.test\.ts$|^test\/(changed|coverage|mutants\/(change|generated)|tools)\//;

const LEFT_OUT = ['**/{dist,node_modules,runs}'];

export function allTestFiles(root: string): TestFile[] {
  const costs: Record<string, number> = readCosts(root, RECORDED);
  return filesMatching(root, '{test,examples}/**/*.test.ts', LEFT_OUT).map((name: string) => ({
    name,
    seconds: costs[name] ?? (/\.(sim|system)\./.test(name) ? 8 : 1),
  }));
}

/** Returns the tests of the product. */
export const testFiles = (root: string): TestFile[] =>
  allTestFiles(root).filter(({ name }) => !OF_REPOSITORY.test(name));

/** How much each signal adds to a test's relevance to a source file. Only the ratios matter. */
const WEIGHTS = {
  /** The test imports the source file. Each module between them divides this by 4. */
  imported: 16,
  /**
   * The test was changed in the same commit as the source file. All such tests share this weight.
   */
  sameCommit: 24,
  /** The names of the test and of the source file have a word in common. */
  sameWord: 4,
  /**
   * TEST_MAP lists the test for the source file's package. An entry for a narrower path in that
   * package adds four times as much.
   */
  mapped: 1,
};
/** How many imports deep to look. Beyond that, most tests reach most of the source. */
const MAX_DISTANCE = 3;
/** A larger commit, such as a renaming, says nothing about which of its files belong together. */
const MAX_COMMIT_FILES = 100;

const wordsOf = (file: string): string[] =>
  posix
    .basename(file)
    .split('.')[0]!
    .split('-')
    .map((word) => word.replace(/s$/, ''));

/**
 * Returns a function that says how likely a test is to notice a mistake in a source file: 0 if
 * nothing relates them. `commits` lists the files of each commit that counts.
 */
export function relevanceIn(
  root: string,
  commits: readonly (readonly string[])[],
): (test: string, source: string) => number {
  const distancesFrom = importDistances(root);
  const together = sharedCommits(commits);
  const prefixes = new Map<string, string[][]>();
  return (test, source) => {
    const distance = distancesFrom(test).get(source);
    const imported = distance === undefined ? 0 : WEIGHTS.imported / 4 ** (distance - 1);
    const depth = prefixes
      .getOrInsertComputed(source, () => keysOf(source).map(prefixesOf))
      .findLastIndex((list) => list.some((prefix) => test.startsWith(prefix)));
    const mapped = depth === -1 ? 0 : WEIGHTS.mapped * 4 ** depth;

    const related = imported + mapped + (together.get(source)?.get(test) ?? 0);
    const hasSameWord = related > 0 && wordsOf(source).some((word) => wordsOf(test).includes(word));
    return related + (hasSameWord ? WEIGHTS.sameWord : 0);
  };
}

/** Returns, by file and then by test, the weight of the smallest commit that changed both. */
function sharedCommits(commits: readonly (readonly string[])[]): Map<string, Map<string, number>> {
  const weights = new Map<string, Map<string, number>>();
  for (const files of commits.filter(({ length }) => length <= MAX_COMMIT_FILES)) {
    const tests = files.filter((name) => name.endsWith('.test.ts'));
    for (const file of files) {
      const byTest = weights.getOrInsertComputed(file, () => new Map());
      for (const test of tests)
        byTest.set(test, Math.max(byTest.get(test) ?? 0, WEIGHTS.sameCommit / tests.length));
    }
  }
  return weights;
}

/** An import of a package's entry counts for the modules that define the imported names. */
function importDistances(root: string): (test: string) => ReadonlyMap<string, number> {
  const rewrite = importRewriter(root, (file: string) => file, new Map());
  const files: string[] = [
    ...sourceFiles(root),
    ...filesMatching(root, '{test,examples}/**/*.ts', LEFT_OUT),
  ];
  const imports = new Map(
    files.map((file) => {
      const text = readFileSync(path.join(root, file), 'utf8');
      const direct: string = text.includes('/index.ts') ? rewrite(text, file) : text;
      const found = direct.matchAll(/from '(\.[^']*\.ts)'/g);
      return [file, Array.from(found, ([, name]) => posix.join(file, '..', name!))];
    }),
  );
  const known = new Map<string, Map<string, number>>();
  return (test) => {
    if (known.has(test)) return known.get(test)!;
    const distances = new Map([[test, 0]]);
    for (const [file, distance] of distances) {
      for (const one of distance < MAX_DISTANCE ? (imports.get(file) ?? []) : [])
        if (!distances.has(one)) distances.set(one, distance + 1);
    }
    known.set(test, distances);
    return distances;
  };
}
