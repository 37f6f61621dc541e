/**
 * Three tiers of tests, told apart by file name:
 *
 * - `x.test.ts` is quick, and needs only what `npm ci` installs and builds.
 * - `x.sim.test.ts` has long seeded runs.
 * - `x.system.test.ts` needs processes, servers, browsers or compilers. `x.alone.system.test.ts`
 *   runs after all other files.
 *
 * `npm run check` runs the `x.bookkeeping.test.ts` files. They check that the README and lists,
 * such as those of exports and error codes, still match the code.
 * `x.ci.test.ts` runs a command that needs a package registry, or a tool that .ci/setup installs.
 * `x.smoke.test.ts` tests only the program of a campaign or a benchmark, and is not part of CI.
 */
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { SIMULATOR_FLAGS } from '../packages/support/src/simulator-flags.ts';
import { isCheap, RECORDED, readCosts } from '../scripts/costs.mjs';
import { CostReporter } from './vitest.costs.ts';
import { FailureReporter } from './vitest.failures.ts';
import { replaceableForks } from './vitest.pool.ts';

const root = fileURLToPath(new URL('..', import.meta.url));

/**
 * Set by a program that has made or patched the build itself, such as `test:changed` or `coverage`.
 * All tiers then run on that build as it is, and print less.
 */
const usesBuild = process.env.USE_BUILD !== undefined;

const part = process.env.TESTS_PART;

/** A `runs` folder holds the tests that shrinking wrote for local failures. */
const EXCLUDED = ['**/node_modules/**', '**/runs/**'];

const COSTS: Record<string, number> = readCosts(root, RECORDED);

const SHORT_LIVED = path.join(root, 'test/tools/short-lived.cjs');

/** The options of every tier. With `extends: true`, a tier would also ignore `--maxWorkers`. */
const SHARED = {
  env: {
    // CI services ask for colours, and tests read the output of processes.
    NO_COLOR: '1',
    // Some tests start Vitest for files of their own choice.
    TESTS_PART: '',
    // Node parses these certificates at every start, which takes three times as long as the rest
    // of it. Only the tools that reach a registry need them, and take them from the second
    // variable.
    NODE_EXTRA_CA_CERTS: '',
    REGISTRY_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS ?? '',
    NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --require ${JSON.stringify(SHORT_LIVED)}`,
    // Compilers, package managers and test runners have as much lukewarm code as the simulator.
    SHORT_LIVED_FLAGS: SIMULATOR_FLAGS.join(' '),
  },
  // This builds first, so that a stale build cannot pass.
  globalSetup: usesBuild ? [] : path.join(root, '.config/vitest.build.ts'),
  setupFiles: path.join(root, '.config/vitest.setup.ts'),
  pool: replaceableForks,
  // Modules hold no state, so files share them. Importing them anew would double the run time.
  isolate: false,
  // These limits only end what hangs. A busy machine is many times slower than an idle one.
  testTimeout: 480_000,
  hookTimeout: 480_000,
  expect: { poll: { timeout: 60_000, interval: 20 } },
};

/** Redirects relative imports of a package's `src` to its `dist`. */
const importsFromDist = {
  name: 'imports from dist',
  enforce: 'pre',
  resolveId(id: string, importer?: string): string | null {
    if (importer === undefined || !/^\.{1,2}\/.*\.ts$/.test(id)) return null;
    const file = path.relative(root, path.resolve(path.dirname(importer), id));
    const [, folder, name] = /^(packages\/(?!viewer\/)[a-z]+|sim)\/src\/(.+)\.ts$/.exec(file) ?? [];
    return folder === undefined ? null : path.join(root, folder, 'dist', `${name}.js`);
  },
} as const;

/** CI runs the slower tiers in two parts: TESTS_PART is `cheap`, and then `costly`. */
function filesOfPart(include: string[], exclude: string[]): Record<string, string[]> {
  const costly = Object.keys(COSTS).filter(
    (test) => !isCheap(COSTS, test) && include.some((glob) => path.matchesGlob(test, glob)),
  );
  if (part === 'cheap') return { include, exclude: [...exclude, ...costly] };
  return { include: part === 'costly' ? costly : include, exclude };
}

/**
 * A tier that runs on the compiled package, as users do. Code that Vitest transforms reaches every
 * import through an object, which makes the simulator a third slower.
 */
function compiledTier(
  name: string,
  include: string[],
  exclude: string[] = [],
): TestProjectInlineConfiguration {
  return {
    root,
    plugins: [importsFromDist],
    test: {
      ...SHARED,
      name,
      ...filesOfPart(include, [...EXCLUDED, ...exclude]),
      server: { deps: { external: [/\/(packages\/[a-z]+|sim)\/dist\//] } },
    },
  };
}

/** For a test that allows no election, which other files could cause by starving its members. */
function afterAllOthers(tier: TestProjectInlineConfiguration): TestProjectInlineConfiguration {
  return { ...tier, test: { ...tier.test, sequence: { groupOrder: 1 } } };
}

/** Campaigns take the problems of starved members for failures, so each needs the whole host. */
function oneAtATime(tier: TestProjectInlineConfiguration): TestProjectInlineConfiguration {
  return { ...tier, test: { ...tier.test, fileParallelism: false, sequence: { groupOrder: 2 } } };
}

/**
 * The longest files start first, so that no worker is left alone with one at the end. The others
 * follow by their tier, since a worker can only go on with a file of the same tier.
 *
 * Tests of programs stay together. Most of them end their worker (vitest.setup.ts), and between
 * other files they would discard a simulator that V8 has already optimised.
 */
const ORDER = [
  /docs\/pages\.system/,
  /\.ci\.test/,
  /\.system\.test/,
  /programs\/.*\.sim\.test/,
  /\.sim\.test/,
  /known-answers\//,
  /\.test/,
];
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number =>
      ORDER.findIndex((pattern) => pattern.test(path.relative(root, moduleId)));
    const cost = ({ moduleId }: TestSpecification): number =>
      COSTS[path.relative(root, moduleId)] ?? 0;
    return (await super.sort(files)).toSorted(
      (one, other) => rank(one) - rank(other) || cost(other) - cost(one),
    );
  }
}

export default defineConfig({
  root,
  test: {
    projects: [
      compiledTier(
        'quick',
        ['test/**/*.test.ts'],
        ['**/*.{sim,system,bookkeeping,ci,smoke}.test.ts'],
      ),
      compiledTier('bookkeeping', ['test/**/*.bookkeeping.test.ts']),
      compiledTier('ci', ['test/**/*.ci.test.ts']),
      compiledTier('sim', ['test/**/*.sim.test.ts', 'examples/**/*.test.ts']),
      compiledTier('system', ['test/**/*.system.test.ts'], ['**/*.alone.system.test.ts']),
      oneAtATime(compiledTier('smoke', ['test/**/*.smoke.test.ts'])),
      afterAllOthers(compiledTier('alone', ['test/**/*.alone.system.test.ts'])),
    ],
    reporters: [
      ...(usesBuild ? ['dot' as const] : ['default' as const, new CostReporter()]),
      new FailureReporter(),
    ],
    sequence: { sequencer: LongestFirst },
    // More workers than cores: files wait for processes, elections and disks a third of the time.
    maxWorkers: Math.ceil(1.5 * availableParallelism()),
  },
});
