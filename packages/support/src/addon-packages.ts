/**
 * Keeps packages with a native addon out of a bundle. They search for their binary beside their own
 * files, in ways that no bundler can follow.
 */
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Plugin } from 'esbuild';

const PACKAGE_NAME = /^(?:@[^/]+\/)?[^/]+/;
/** This reaches `lib/binding/napi-v3/linux-x64/addon.node`. */
const MAX_DEPTH = 4;
const NAMESPACE = 'addon';

/** With `keepsPaths` the bundle loads such a package from its path here, and otherwise by name. */
export function addonPackages(keepsPaths: boolean): Plugin {
  return {
    name: 'packages with addons',
    setup(build) {
      const known = new Map<string, boolean>();
      const isAddon = (name: string, from: string): boolean => {
        const folder = findPackage(PACKAGE_NAME.exec(name)?.[0] ?? name, from);
        // A project that imports itself by name is still the user's code.
        if (folder === null || `${from}${path.sep}`.startsWith(folder + path.sep)) return false;
        if (!known.has(folder)) known.set(folder, hasAddon(folder));
        return known.get(folder)!;
      };

      build.onResolve({ filter: /^[^./#]/, namespace: 'file' }, async (asked) => {
        const { path: name, kind, resolveDir, pluginData } = asked;
        if (pluginData || kind === 'entry-point' || !isAddon(name, resolveDir)) return null;
        const found = await build.resolve(name, { kind, resolveDir, pluginData: true });
        if (!/\.([cm]?js|node)$/.test(found.path)) return null;
        if (!keepsPaths) return { path: name, external: true };
        if (kind !== 'require-call' && isModule(found.path))
          return { path: pathToFileURL(found.path).href, external: true };
        return { path: found.path, namespace: NAMESPACE };
      });
      // A CommonJS module in the bundle passes the exports on, since Node finds only some names.
      build.onLoad({ filter: /./, namespace: NAMESPACE }, ({ path: file }) => ({
        contents: `module.exports = require(${JSON.stringify(file)});`,
      }));
      build.onResolve({ filter: /./, namespace: NAMESPACE }, ({ path: file }) => ({
        path: file,
        external: true,
      }));
    },
  };
}

function* upwards(folder: string): Generator<string> {
  for (let one = folder; ; one = path.dirname(one)) {
    yield one;
    if (one === path.dirname(one)) return;
  }
}

function findPackage(name: string, from: string): string | null {
  for (const parent of upwards(from)) {
    const folder = path.join(parent, 'node_modules', name);
    if (existsSync(path.join(folder, 'package.json'))) return realpathSync(folder);
  }
  return null;
}

function readManifest(folder: string): { type?: string; optionalDependencies?: object } {
  try {
    return Object(JSON.parse(readFileSync(path.join(folder, 'package.json'), 'utf8')));
  } catch {
    // esbuild reports a broken manifest.
    return {};
  }
}

/** Many packages have their binaries in optional dependencies, one for each platform. */
function hasAddon(folder: string): boolean {
  const optional = Object.keys(readManifest(folder).optionalDependencies ?? {});
  const folders = [folder, ...optional.map((name) => findPackage(name, folder))];
  return folders.some((one) => one !== null && hasBinary(one, MAX_DEPTH));
}

function hasBinary(folder: string, depth: number): boolean {
  try {
    return readdirSync(folder, { withFileTypes: true }).some((entry) =>
      entry.isDirectory()
        ? depth > 0 &&
          entry.name !== 'node_modules' &&
          hasBinary(path.join(folder, entry.name), depth - 1)
        : entry.name.endsWith('.node'),
    );
  } catch {
    // Nothing can be loaded from a folder that cannot be read.
    return false;
  }
}

function isModule(file: string): boolean {
  if (!file.endsWith('.js')) return file.endsWith('.mjs');
  const folders = [...upwards(path.dirname(file))];
  const owner = folders.find((folder) => existsSync(path.join(folder, 'package.json')));
  return owner !== undefined && readManifest(owner).type === 'module';
}
