// Where the output of a source file lies. Paths are relative to the checkout, with forward slashes.
import { globSync, readFileSync } from 'node:fs';
import path, { posix } from 'node:path';

/** tsc writes here, in the same folders as the source. */
export const TSC_OUTPUT = '.tsc';

/** `sim/src/run/run.ts` is compiled to `.tsc/sim/src/run/run.js`. */
export const compiledFile = (source) => `${TSC_OUTPUT}/${source.replace(/\.ts$/, '.js')}`;

/** It then runs as `sim/dist/run/run.js`, and `test/soak/main.ts` as `test/dist/soak/main.js`. */
export const builtFile = (source) =>
  source
    .replace(/^(sim|packages\/\w+)\/src\//, '$1/dist/')
    .replace(/^test\//, 'test/dist/')
    .replace(/\.ts$/, '.js');

/** The reverse of `builtFile`, for the package's modules. */
export const sourceFile = (built) => built.replace('/dist/', '/src/').replace(/\.js$/, '.ts');

/** Returns the relative specifier with which `importer` imports `file`. */
export const specifierOf = (file, importer) =>
  posix.relative(`/${posix.dirname(importer)}`, `/${file}`).replace(/^(?!\.\.\/)/, './');

export const filesMatching = (root, pattern, exclude = []) =>
  globSync(pattern, { cwd: root, exclude })
    .map((file) => file.replaceAll(path.sep, '/'))
    .sort();

/** The source of the package's modules. The viewer has none, since Vite bundles it into pages. */
export const sourceFiles = (root) =>
  filesMatching(root, '{sim,packages/*}/src/**/*.ts', ['packages/viewer', '**/*.d.ts']);

/** Returns the name of each shared module in `imports` of package.json, by its source file. */
export function sharedModules(root) {
  const { imports } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
  const shared = Object.entries(imports).filter(([, target]) => typeof target === 'string');
  return new Map(shared.map(([name, target]) => [sourceFile(target.slice(2)), name]));
}

/** Returns the built modules that a manifest exports or shares. */
export const listedModules = ({ exports, imports = {} }) =>
  [...Object.values(exports), ...Object.values(imports)]
    .filter((target) => typeof target === 'string' && target.endsWith('.js'))
    .map((target) => target.slice(2));
