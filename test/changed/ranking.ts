/** Guesses, without running them, which test files a change breaks. */
import { readFileSync } from 'node:fs';
import path, { posix } from 'node:path';
import { allTestFiles, relevanceIn, type TestFile } from '../mutants/change/test-files.ts';
import type { Change } from './change.ts';

/** How much each signal adds, beside those of `relevanceIn`. Only the ratios matter. */
const WEIGHTS = {
  /** The test itself was edited, or it is the smoke run of a folder that was. */
  edited: 1_000_000,
  /** The test quotes words that the source no longer has. */
  quotes: 200,
  /** A changed file of `test` or `examples`, such as a fixture, lies in or below the test's folder. */
  beside: 4,
  /** A test of `npm test`, after any change of code. */
  quick: 0.05,
};

/** The tests of the files that are not source, by the beginning of their paths. */
const OTHER_FILES: readonly (readonly [changed: RegExp, tests: RegExp])[] = [
  [/\.md$/, /^test\/docs\/(?!pages)/],
  [/^docs\//, /^test\/docs\/pages/],
  [/^docs\/recipes\//, /recipes/],
  [/^examples\//, /^test\/examples\//],
  [/^scenarios\//, /^test\/(sim\/scenarios|mutants\/regressions)\//],
  [/^deploy\//, /^test\/deploy\//],
  [/^packages\/viewer\//, /^test\/viewer\//],
  [
    /^(scripts\/|\.config\/|[\w-]+\.json$)/,
    /^test\/(scripts\/|docs\/dependencies|released\/version)/,
  ],
];
const WEIGHT_OF_OTHER_FILES = 8;

const isCode = (file: string): boolean => /^(packages|sim|test)\/.*\.[cm]?[jt]sx?$/.test(file);
const isBelow = (file: string, test: string): boolean => file.startsWith(`${posix.dirname(test)}/`);

export interface RankedTest extends TestFile {
  /** Whether the file itself has changed, or the folder of a smoke run. */
  readonly isEdited: boolean;
}

/**
 * Returns the test files that have to do with the change. Those that promise most for their cost come
 * first. A costlier file also checks more, so only the square root of its cost counts against it.
 * `npm run check` runs the bookkeeping tests, and so they are not among them.
 */
export function rankTests(root: string, { files, lostPhrases, history }: Change): RankedTest[] {
  const relevance = relevanceIn(root, history);
  const changed = new Set(files);
  const others = files.filter((file) => !file.endsWith('.test.ts'));
  const code = others.filter(isCode);
  const mapped = OTHER_FILES.filter(([pattern]) => others.some((file) => pattern.test(file)));

  function likelihoodOf(test: string): number {
    const isBeside = others.some((file) => isBelow(file, test));
    if (changed.has(test)) return WEIGHTS.edited;
    if (test.endsWith('.smoke.test.ts'))
      return files.some((file) => isBelow(file, test)) ? WEIGHTS.edited : 0;
    if (test.endsWith('.ci.test.ts')) return 0;

    const text = lostPhrases.length === 0 ? '' : readFileSync(path.join(root, test), 'utf8');
    // The squares keep many weak ties to a large change from outweighing one strong tie.
    const ties = Math.sqrt(code.reduce((sum, file) => sum + relevance(test, file) ** 2, 0));
    return (
      ties +
      (lostPhrases.some((phrase) => text.includes(phrase)) ? WEIGHTS.quotes : 0) +
      (isBeside ? WEIGHTS.beside : 0) +
      (mapped.some(([, tests]) => tests.test(test)) ? WEIGHT_OF_OTHER_FILES : 0) +
      (code.length > 0 && !/\.(sim|system)\.test\.ts$/.test(test) ? WEIGHTS.quick : 0)
    );
  }

  return allTestFiles(root)
    .filter(({ name }) => !name.endsWith('.bookkeeping.test.ts'))
    .map((test) => ({ test, likelihood: likelihoodOf(test.name), weight: Math.sqrt(costOf(test)) }))
    .filter(({ likelihood }) => likelihood > 0)
    .sort((one, other) => other.likelihood / other.weight - one.likelihood / one.weight)
    .map(({ test, likelihood }) => ({ ...test, isEdited: likelihood === WEIGHTS.edited }));
}

/** A recorded cost leaves out what Vitest itself spends on a file. */
export const costOf = ({ seconds }: TestFile): number => seconds + 0.3;
