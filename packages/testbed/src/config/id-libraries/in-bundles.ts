/** Adds the simulator's hooks to the libraries for ids that a config's bundle contains. */
import { readFileSync } from 'node:fs';
import type { Plugin } from 'esbuild';
import { isIdPackage } from '../../../../../sim/src/index.ts';
import { packageAround } from '../../../../basics/src/index.ts';
import { HOOKS, type HookCall, hookCallsIn } from './hook-calls.ts';

/** The bundler's own loader must see a file that looks for its neighbours. */
const USES_LOCATION = /import\.meta|__dirname|__filename/;

export const hookedIdLibraries: Plugin = {
  name: 'libraries for ids',
  setup(build) {
    build.onLoad(
      { filter: /node_modules.*(id|bson).*\.[cm]?js$/, namespace: 'file' },
      ({ path }) => {
        const name = packageAround(path);
        if (!isIdPackage(name)) return null;
        const source = readFileSync(path, 'utf8');
        if (USES_LOCATION.test(source)) return null;
        // A saved bundle must not contain the paths of this host.
        const file = path.slice(path.lastIndexOf('node_modules')).replaceAll('\\', '/');
        const hooked = withHooks(source, hookCallsIn(file, source));
        return {
          contents: `${hooked}\n;${HOOKS}?.noteHooked(${JSON.stringify(name)});`,
          loader: 'js',
        };
      },
    );
  },
};

/** Lets each function tell when it begins and ends, since a bundle's stack may not name the library. */
function withHooks(source: string, calls: readonly HookCall[]): string {
  const insertions = calls.flatMap(({ body, code, isAsync }) => {
    const [before, after] = [
      `${code}; ${HOOKS}?.enter(); try {`,
      `} finally { ${HOOKS}?.leave(); }`,
    ];
    if (body.type !== 'BlockStatement') {
      return [
        { at: body.start, text: `(${isAsync ? 'async ' : ''}() => { ${before} return (` },
        { at: body.end, text: `); ${after} })()` },
      ];
    }
    const directive = body.body.findLast((one) => 'directive' in one && one.directive);
    if (directive === body.body.at(-1)) return [];
    return [
      { at: directive?.end ?? body.start + 1, text: `; ${before}` },
      { at: body.end - 1, text: after },
    ];
  });
  // The sort is stable, so at one position an outer function's end follows that of an inner one.
  const inOrder = insertions.sort((one, other) => other.at - one.at);
  return inOrder.reduce((all, { at, text }) => all.slice(0, at) + text + all.slice(at), source);
}
