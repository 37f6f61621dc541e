// Decides which built files the package holds. The other modules stay in the checkout, where tests
// import them, and `.npmignore` files keep them out of the package.
import { resolve } from './graph.mjs';
import { listedModules } from './paths.mjs';

/** Matches a string that may name one of our modules, as in `new URL('./worker.js', base)`. */
const MODULE_NAME = /["'`]([\w./-]+\.js)["'`]/g;
const TYPE_IMPORT = /\b(?:from |import |import\()["']([.#][^"']+)["']/g;

/**
 * Returns the files that contain code, and the files that this code or the manifest refers to. That
 * omits nearly all modules that only re-export or only declare types. `code` and `facades` map
 * paths to contents.
 */
export function shippedModules(manifest, code, facades) {
  const hasCode = (name) => name.endsWith('.js') && code.get(name).trim() !== '';
  const withCode = [...code.keys()].filter(hasCode);
  const named = withCode.flatMap((name) =>
    Array.from(
      code.get(name).matchAll(MODULE_NAME),
      ([, specifier]) => resolve(specifier, name) ?? specifier,
    ),
  );
  // A subpath that exports only types has no code, but may still be imported.
  const listed = listedModules(manifest);
  const isBuilt = (name) => code.has(name) || facades.has(name);
  return [...new Set([...withCode, ...named.filter(isBuilt), ...listed])].sort();
}

/**
 * Returns the contents of the .d.ts files that the package's exports lead to, by path.
 * `declarationOf` returns the declaration of a built module.
 */
export function shippedDeclarations({ exports, imports }, declarationOf) {
  const declarations = new Map();
  const reached = new Set(listedModules({ exports }));
  for (const name of reached) {
    const text = declarationOf(name);
    // A sample in a comment can name a file that does not exist.
    if (text === undefined) continue;
    declarations.set(name.replace(/js$/, 'd.ts'), text);
    for (const [, specifier] of text.matchAll(TYPE_IMPORT))
      reached.add(resolve(specifier, name)?.replace(/ts$/, 'js') ?? imports[specifier]?.slice(2));
  }
  return declarations;
}
