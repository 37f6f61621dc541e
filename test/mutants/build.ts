/** Bundles a program from the sources, with bugs planted in it. A build takes milliseconds. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { build, type Plugin } from 'esbuild';
import { fromSource } from '../tools/from-source.ts';
import { applyMutant, type Planted, patchesOf } from './mutant.ts';
import { ROOT } from './root.ts';

/** The patched files, by path. A bug in the core and one in a rule may be planted together. */
function patchedFiles(mutants: readonly Planted[]): Map<string, string> {
  const patched = new Map<string, string>();
  for (const mutant of mutants) {
    for (const file of new Set(patchesOf(mutant).map((patch) => patch.file))) {
      const absolute = path.join(ROOT, file);
      const text = patched.get(absolute) ?? readFileSync(absolute, 'utf8');
      patched.set(absolute, applyMutant(mutant, file, text));
    }
  }
  return patched;
}

/**
 * The path at which `change/sandbox.ts` stores a source file's instrumented copy. The original must
 * stay unchanged, or the patches of planted bugs would no longer apply.
 */
export const switchedFile = (file: string): string => `${file}.switched`;

/** Returns a plugin that bundles the source, with these mutants in it. */
export function sourceWith(mutants: readonly Planted[]): Plugin {
  const patched = patchedFiles(mutants);
  return fromSource((file) => {
    const switched = switchedFile(file);
    return patched.get(file) ?? (existsSync(switched) ? readFileSync(switched, 'utf8') : undefined);
  });
}

/**
 * Bundles the program at `entry`, with these mutants in it, into the ES module `outfile`.
 */
export async function buildWith(
  mutants: readonly Planted[],
  entry: string,
  outfile: string,
): Promise<void> {
  await build({
    entryPoints: [path.join(ROOT, entry)],
    outfile,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    // CommonJS parts of dependencies (yaml, seedrandom) ask for `require`. The bundle may import
    // `createRequire` under its own name.
    banner: {
      js: "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url);",
    },
    plugins: [sourceWith(mutants)],
    logLevel: 'error',
  });
}
