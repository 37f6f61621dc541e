// Decides which built files the package holds. The others stay in the checkout, where tests import
// them, and `.npmignore` files keep them out of the package.
import { posix } from 'node:path';
import { imports } from 'resolve.exports';

/** Matches a string that may name one of our modules, as in `new URL('./worker.js', base)`. */
const MODULE_NAME = /["'`](#[\w/-]+|[\w./-]+\.js)["'`]/g;
const TYPE_IMPORT = /\b(?:from |import |import\()["']([.#][^"']+)["']/g;

/** Resolves `specifier` as imported from `importer`. Returns undefined if it cannot be resolved. */
function pathOf(manifest, specifier, importer, conditions) {
  if (specifier.startsWith('.')) return posix.join(importer, '..', specifier);
  if (!specifier.startsWith('#')) return specifier;
  try {
    return posix.normalize(imports(manifest, specifier, { conditions })[0]);
  } catch {
    // Not every string that starts with # is an import: it may be a colour or a URL fragment.
    return undefined;
  }
}

/**
 * Returns the files that contain code, and the files that this code refers to. That omits nearly
 * all modules that only re-export or only declare types. `code` and `facades` map paths to
 * contents.
 */
export function shippedModules(manifest, code, facades) {
  const hasCode = (name) => name.endsWith('.js') && code.get(name).trim() !== '';
  const shipped = new Set([...code.keys()].filter(hasCode));
  // A subpath that exports only types has no code, but may still be imported.
  for (const { default: file } of Object.values(manifest.exports))
    if (file !== undefined) shipped.add(file.slice(2));
  for (const name of [...shipped]) {
    for (const [, specifier] of code.get(name).matchAll(MODULE_NAME)) {
      const file = pathOf(manifest, specifier, name, []);
      if (code.has(file) || facades.has(file)) shipped.add(file);
    }
  }
  return [...shipped].sort();
}

/**
 * Returns the .d.ts files that are reachable from the package's exports. `read` returns a file's
 * contents.
 */
export function shippedDeclarations(manifest, read) {
  const exported = Object.values(manifest.exports).flatMap(({ types }) => types?.slice(2) ?? []);
  const shipped = new Set(exported);
  for (const name of shipped) {
    // A sample in a comment can name a file that does not exist.
    for (const [, specifier] of (read(name) ?? '').matchAll(TYPE_IMPORT)) {
      const file = pathOf(manifest, specifier, name, ['types']);
      if (file !== undefined) shipped.add(file.replace(/(\.d)?\.[jt]s$/, '.d.ts'));
    }
  }
  return [...shipped];
}
