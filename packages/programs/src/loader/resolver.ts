/**
 * Finds the file of a module as Node does. Like bundlers and tsx, it also accepts imports without
 * an extension, `.js` for a `.ts` file, and the `paths` of tsconfig.json.
 */
import { posix } from 'node:path';
import { codedError } from '../kernel/errors.ts';
import type { Image } from '../kernel/image.ts';
import { findTargets, subpathMap } from './export-maps.ts';
import { isOutside, parentOf, resolvePath } from './paths.ts';
import { aliasesOf, readTsconfig, type Tsconfig } from './tsconfig.ts';

export type ImportKind = 'import' | 'require';

/** Whether to find the files that run, or those that declare their types. */
type Purpose = 'code' | 'types';

export interface Manifest {
  readonly name?: string;
  readonly version?: string;
  readonly type?: string;
  readonly main?: unknown;
  readonly types?: unknown;
  readonly typings?: unknown;
  readonly exports?: unknown;
  readonly imports?: unknown;
  readonly optionalDependencies?: object;
}

export interface Package {
  readonly folder: string;
  readonly manifest: Manifest;
}

const EXTENSIONS = ['.js', '.json', '.node', '.ts', '.tsx', '.mjs', '.cjs', '.mts', '.cts', '.jsx'];
const RELATIVE = /^(\.\.?(\/|$)|\/)/;
const PACKAGE_NAME = /^((?:@[^/]+\/)?[^/]+)(.*)$/;
const UTF_8 = new TextDecoder();

/** Decodes a text file as Node does: as UTF-8, without a byte order mark. */
export const textOf = (bytes: Uint8Array): string => UTF_8.decode(bytes);

/** Keeps its results, so the files must not change. */
export class Resolver {
  readonly #image: Image;
  readonly #purpose: Purpose;
  /** By folder, and then by specifier. */
  readonly #found: Record<ImportKind, Map<string, Map<string, string | null>>> = {
    import: new Map(),
    require: new Map(),
  };
  readonly #modulePaths = new Map<string, readonly string[]>();
  readonly #packages = new Map<string, Package | null>();
  readonly #realPaths = new Map<string, string>();
  readonly #manifests = new Map<string, Manifest | null>();
  readonly #tsconfigs = new Map<string, Tsconfig | null>();

  constructor(image: Image, purpose: Purpose = 'code') {
    this.#purpose = purpose;
    this.#image = image;
  }

  /** Returns the real path of a module that a file in `folder` names, or null if there is none. */
  resolve(specifier: string, folder: string, kind: ImportKind): string | null {
    const found = this.#found[kind].getOrInsertComputed(folder, () => new Map());
    return found.getOrInsertComputed(specifier, () => {
      const file = this.#find(specifier, folder, kind);
      return file === null ? null : this.#realPath(file);
    });
  }

  /** Returns the package that contains a folder. */
  packageOf(folder: string): Package | null {
    return this.#packages.getOrInsertComputed(folder, () => {
      for (const at of this.#ancestors(folder)) {
        if (posix.basename(at) === 'node_modules') break;
        const manifest = this.#manifest(at);
        if (manifest !== null) return { folder: at, manifest };
      }
      return null;
    });
  }

  /** Returns the nearest tsconfig.json. Those of dependencies do not apply. */
  tsconfigOf(folder: string): Tsconfig | null {
    if (folder.includes('/node_modules/')) return null;
    return this.#tsconfigs.getOrInsertComputed(folder, () => {
      // The files that it extends are resolved like code.
      if (this.#purpose === 'types') return new Resolver(this.#image).tsconfigOf(folder);
      const files = this.#ancestors(folder).map((at) => posix.join(at, 'tsconfig.json'));
      const file = files.find((one) => this.#kindOf(one) === 'file');
      if (file === undefined) return null;
      return readTsconfig(file, {
        read: (path) => textOf(this.#image.read(this.#realPath(path))),
        resolve: (name, from) => {
          const names = [`${name}.json`, `${name}/tsconfig.json`, name];
          const found = names.map((one) => this.#findQuietly(one, from));
          return found.find((path) => path?.endsWith('.json')) ?? null;
        },
      });
    });
  }

  /** Lists the folders in which packages are looked up. */
  modulePaths(folder: string): readonly string[] {
    return this.#modulePaths.getOrInsertComputed(folder, () =>
      this.#ancestors(folder)
        .filter((at) => posix.basename(at) !== 'node_modules')
        .map((at) => posix.join(at, 'node_modules')),
    );
  }

  #ancestors(folder: string): string[] {
    const all = [folder];
    for (let at = folder; at !== '/'; all.push(at)) {
      at = parentOf(at);
      if (isOutside(at) && this.#image.stat(at) === null) at = '/';
    }
    return all;
  }

  #findQuietly(specifier: string, folder: string): string | null {
    try {
      if (RELATIVE.test(specifier)) return this.#asFile(resolvePath(folder, specifier));
      return this.#inPackages(specifier, folder, 'require');
    } catch {
      return null;
    }
  }

  #find(specifier: string, folder: string, kind: ImportKind): string | null {
    if (RELATIVE.test(specifier)) {
      const path = resolvePath(folder, specifier);
      const isFolder = /(^|\/)\.{0,2}$/.test(specifier);
      return (isFolder ? null : this.#asFile(path)) ?? this.#asFolder(path);
    }

    const { paths, baseUrl } = aliasesOf(this.tsconfigOf(folder), specifier);
    return (
      this.#first(paths) ??
      (specifier.startsWith('#')
        ? this.#inImports(specifier, folder, kind)
        : this.#inPackages(specifier, folder, kind)) ??
      this.#first(baseUrl)
    );
  }

  #first(paths: readonly string[]): string | null {
    for (const path of paths) {
      const file = this.#asFile(path) ?? this.#asFolder(path);
      if (file !== null) return file;
    }
    return null;
  }

  #inImports(specifier: string, folder: string, kind: ImportKind): string | null {
    const own = this.packageOf(folder);
    if (!own?.manifest.imports) return null;
    const [target] = targetsOf('imports', own, specifier, kind, this.#purpose);
    return target === undefined ? null : this.#find(target, own.folder, kind);
  }

  #inPackages(specifier: string, folder: string, kind: ImportKind): string | null {
    const [, name = '', subpath = ''] = PACKAGE_NAME.exec(specifier) ?? [];
    const own = this.packageOf(folder);
    if (own?.manifest.name === name && own.manifest.exports) {
      return this.#inExports(own, `.${subpath}`, kind);
    }

    for (const modules of this.modulePaths(folder)) {
      if (this.#kindOf(modules) !== 'folder') continue;
      const home = `${modules}/${name}`;
      const manifest = this.#manifest(home);
      if (manifest?.exports) {
        return this.#inExports({ folder: home, manifest }, `.${subpath}`, kind);
      }
      const path = resolvePath(home, `.${subpath}`);
      const file = (subpath.endsWith('/') ? null : this.#asFile(path)) ?? this.#asFolder(path);
      if (file !== null) return file;
    }
    return null;
  }

  #inExports(found: Package, subpath: string, kind: ImportKind): string | null {
    const targets = targetsOf('exports', found, subpath, kind, this.#purpose);
    return this.#first(targets.map((target) => resolvePath(found.folder, target)));
  }

  #asFile(path: string): string | null {
    if (this.#purpose === 'types')
      return declaringFiles(path).find((name) => this.#kindOf(name) === 'file') ?? null;
    if (this.#kindOf(path) === 'file') return path;
    const source = path.replace(/\.([cm]?)js(x?)$/, '.$1ts$2');
    const names = [...EXTENSIONS.map((extension) => path + extension), source, `${source}x`];
    return names.find((name) => this.#kindOf(name) === 'file') ?? null;
  }

  #asFolder(folder: string): string | null {
    if (this.#kindOf(folder) !== 'folder') return null;
    const { main: code, types, typings } = this.#manifest(folder) ?? {};
    const main = this.#purpose === 'types' ? (types ?? typings ?? code) : code;
    const named = typeof main === 'string' && main !== '' ? resolvePath(folder, main) : null;
    const file = named === null ? null : (this.#asFile(named) ?? this.#asFile(`${named}/index`));
    return file ?? this.#asFile(posix.join(folder, 'index'));
  }

  #manifest(folder: string): Manifest | null {
    return this.#manifests.getOrInsertComputed(folder, () => {
      const file = posix.join(folder, 'package.json');
      if (this.#kindOf(file) !== 'file') return null;
      const text = textOf(this.#image.read(this.#realPath(file)));
      try {
        return Object(JSON.parse(text)) as Manifest;
      } catch (error) {
        const message = `Invalid package config ${file}: ${(error as Error).message}`;
        throw codedError(Error, 'ERR_INVALID_PACKAGE_CONFIG', message);
      }
    });
  }

  #kindOf(path: string): string | undefined {
    return this.#image.stat(this.#realPath(path))?.kind;
  }

  #realPath(path: string, links = 0): string {
    if (path === '/' || links > 40) return path;
    return this.#realPaths.getOrInsertComputed(path, () => {
      const file = posix.join(this.#realPath(posix.dirname(path), links), posix.basename(path));
      const { target } = this.#image.stat(file) ?? {};
      return target === undefined ? file : this.#realPath(target, links + 1);
    });
  }
}

function declaringFiles(path: string): string[] {
  if (/\.[cm]?tsx?$/.test(path)) return [path];
  const [, base = path, format = ''] = /^(.*)\.([cm]?)jsx?$/.exec(path) ?? [];
  return [`${base}.${format}ts`, `${base}.tsx`, `${base}.d.${format}ts`, `${base}.d.ts`];
}

/** Looks up a name in `exports` or `imports`. */
function targetsOf(
  field: 'exports' | 'imports',
  { folder, manifest }: Package,
  name: string,
  kind: ImportKind,
  purpose: Purpose,
): readonly string[] {
  const map = field === 'exports' ? subpathMap(manifest.exports) : manifest.imports;
  const conditions = ['default', 'node', kind, purpose === 'types' ? 'types' : 'module-sync'];
  const targets = findTargets(map, name, conditions);
  if (targets.length > 0) return targets;

  const file = `${folder}/package.json`;
  if (field === 'imports') {
    const message = `Package import specifier "${name}" is not defined in package ${file}`;
    throw codedError(TypeError, 'ERR_PACKAGE_IMPORT_NOT_DEFINED', message);
  }
  const message = `Package subpath '${name}' is not defined by "exports" in ${file}`;
  throw codedError(Error, 'ERR_PACKAGE_PATH_NOT_EXPORTED', message);
}
