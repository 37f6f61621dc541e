/** Lets esbuild bundle the package's source in place of its build, so that a bug can be planted. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { Plugin } from 'esbuild';
import { importRewriter } from '../../scripts/link/imports.mjs';
import { sharedModules, sourceFile } from '../../scripts/link/paths.mjs';
import { ROOT } from '../mutants/root.ts';

/** The source imports what the build does: shared modules by their names, and no whole packages. */
const rewrite = importRewriter(ROOT, (file: string) => file);
const SHARED = sharedModules(ROOT);
const SHARED_IMPORT = new RegExp(
  Array.from(SHARED.keys(), (file) => file.replace('packages', '')).join('|'),
);
const rewritten = new Map<string, string>();

const nameOf = (file: string): string => path.relative(ROOT, file).replaceAll(path.sep, '/');

/** `replacementOf` returns the text that a source file has instead of its own, if any. */
export function fromSource(
  replacementOf: (file: string) => string | undefined = () => undefined,
): Plugin {
  return {
    name: 'from source',
    setup(build) {
      // This is for the files that are not rewritten below.
      build.onResolve({ filter: SHARED_IMPORT }, ({ path: name, resolveDir, kind }) => {
        const shared = SHARED.get(nameOf(path.resolve(resolveDir, name)));
        return name.startsWith('.') && shared
          ? build.resolve(shared, { resolveDir, kind })
          : undefined;
      });
      build.onLoad({ filter: /[/\\]dist[/\\].*\.js$/ }, ({ path: file }) => {
        if (!/^(sim|packages\/\w+)\/dist\//.test(nameOf(file))) return undefined;
        const source = path.join(ROOT, sourceFile(nameOf(file)));
        return { contents: `export * from ${JSON.stringify(source)};` };
      });
      build.onLoad({ filter: /\.ts$/ }, ({ path: file }) => {
        const name = nameOf(file);
        if (!/^(sim|packages|test)\//.test(name)) return undefined;
        const own = readFileSync(file, 'utf8');
        const text = replacementOf(file) ?? own;
        // `bundleProgram` must load a file that starts a thread, to bundle that thread too.
        if (text === own && own.includes('new Worker(')) return undefined;
        const contents = rewritten.getOrInsertComputed(name + text, () => rewrite(text, name));
        // Later plugins get the files that stay as they are.
        return contents === own ? undefined : { contents, loader: 'ts' };
      });
    },
  };
}
