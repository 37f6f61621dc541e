/** Lists the test files, and guesses without running them which ones test a source file. */
import { readdirSync, readFileSync } from 'node:fs';
import path, { posix } from 'node:path';
import { sourceFiles } from '../../../scripts/link/paths.mjs';
import { keysOf, prefixesOf } from './test-map.ts';

export interface TestFile {
  /** The path from the repository's root. */
  readonly name: string;
  /** The recorded CPU time, or a guess for a new file. */
  readonly seconds: number;
}

/** These tests check the repository and its tools, and not the product. */
const OF_REPOSITORY =
  /\.(ci|bookkeeping|smoke)\.test\.ts$|^test\/(coverage|mutants\/(change|generated)|tools)\//;

const filesIn = (root: string, folder: string): string[] =>
  readdirSync(path.join(root, folder), { recursive: true, encoding: 'utf8' })
    .map((name) => `${folder}/${name}`)
    .filter((name) => name.endsWith('.ts') && !/\/(dist|node_modules|runs)\//.test(name));

export function testFiles(root: string): TestFile[] {
  const costs = JSON.parse(readFileSync(path.join(root, 'test/costs.json'), 'utf8')) as Record<
    string,
    number
  >;
  return [...filesIn(root, 'test'), ...filesIn(root, 'examples')]
    .filter((name) => name.endsWith('.test.ts') && !OF_REPOSITORY.test(name))
    .sort()
    .map((name) => ({ name, seconds: costs[name] ?? (/\.(sim|system)\./.test(name) ? 8 : 1) }));
}

/** How much each signal adds to a test's relevance to a source file. Only the ratios matter. */
const WEIGHTS = {
  /** The test imports the source file. Each module between them divides this by 4. */
  imported: 16,
  /**
   * The test was changed in the same commit as the source file. All such tests share this weight.
   */
  sameCommit: 24,
  changed: 1,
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

const wordsOf = (file: string): string[] =>
  posix
    .basename(file)
    .split('.')[0]!
    .split('-')
    .map((word) => word.replace(/s$/, ''));

/**
 * Returns a function that says how likely a test is to notice a mistake in a source file: 0 if
 * nothing relates them. `commits` lists the files of each commit of the change.
 */
export function relevanceIn(
  root: string,
  commits: readonly (readonly string[])[],
): (test: string, source: string) => number {
  const distancesFrom = importDistances(root);
  const changed = new Set(commits.flat());
  return (test, source) => {
    const distance = distancesFrom(test).get(source);
    const imported = distance === undefined ? 0 : WEIGHTS.imported / 4 ** (distance - 1);
    const mapped = keysOf(source).map((key, depth) =>
      prefixesOf(key).some((prefix) => test.startsWith(prefix)) ? WEIGHTS.mapped * 4 ** depth : 0,
    );
    const together = commits
      .filter((files) => files.includes(test) && files.includes(source))
      .map(
        (files) => WEIGHTS.sameCommit / files.filter((name) => name.endsWith('.test.ts')).length,
      );

    const related = imported + Math.max(0, ...mapped) + Math.max(0, ...together);
    const hasSameWord = wordsOf(source).some((word) => wordsOf(test).includes(word));
    return (
      related +
      (related > 0 && hasSameWord ? WEIGHTS.sameWord : 0) +
      (changed.has(test) ? WEIGHTS.changed : 0)
    );
  };
}

/** Only relative imports are followed, since the name of a package stands for all of its files. */
function importDistances(root: string): (test: string) => ReadonlyMap<string, number> {
  const files = [...sourceFiles(root), ...filesIn(root, 'test')];
  const imports = new Map(
    files.map((file) => {
      const found = readFileSync(path.join(root, file), 'utf8').matchAll(/from '(\.[^']*\.ts)'/g);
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
