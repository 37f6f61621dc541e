/** Adds the simulator's hooks to the libraries for ids that a config's bundle contains. */
import { readFileSync } from 'node:fs';
import type { Plugin } from 'esbuild';
import { packageAround } from '#frames';
import { isIdPackage } from '#simulator/results';
import { withPrologues } from '../../function-source.ts';
import { hookCallsIn } from './hook-calls.ts';

/** The bundler's own loader must see a file that looks for its neighbours. */
const USES_LOCATION = /import\.meta|__dirname|__filename/;

export const hookedIdLibraries: Plugin = {
  name: 'libraries for ids',
  setup(build) {
    build.onLoad({ filter: /node_modules.*id.*\.[cm]?js$/, namespace: 'file' }, ({ path }) => {
      if (!isIdPackage(packageAround(path))) return null;
      const source = readFileSync(path, 'utf8');
      if (USES_LOCATION.test(source)) return null;
      // A saved bundle must not contain the paths of this host.
      const file = path.slice(path.lastIndexOf('node_modules')).replaceAll('\\', '/');
      return { contents: withPrologues(source, hookCallsIn(file, source)), loader: 'js' };
    });
  },
};
