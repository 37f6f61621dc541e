/** Applies the config's `replace` and `addons` to the packages that one thread loads. */
import { posix } from 'node:path';
import type { ProgramsConfig } from '../define.ts';
import { NotSimulated, notSimulated, refusal, SKIP } from './refusal.ts';
import type { ProjectCode, Sources } from './sources.ts';
import { withProjectPaths } from './stack-traces.ts';

export interface PackageSettings extends Pick<ProgramsConfig, 'replace' | 'addons'> {
  /** The folder from which replacements are resolved. */
  readonly configFolder: string;
}

export interface Addons {
  /** Whether the addon of a package is known to only compute. */
  isKnown(name: string): boolean;
  /** Returns the exports of a package's addon. Throws what `dlopen` throws. */
  open(name: string, realFile: string): unknown;
}

/** Begins the name of the module that stands in for a package that is left out. */
export const LEFT_OUT = 'left-out:';

const PACKAGE_NAME = /^(?:node:)?((?:@[^/]+\/)?[^./][^/]*)(.*)$/s;
const INSTALLED = /^.*\/node_modules\/((?:@[^/]+\/)?[^/]+)\//;
/** Such a package only holds the binary of another. */
const OF_PLATFORM = /\blinux(musl)?-x64\b/;
const NOT_BUILT = /Cannot find module|native (binding|build)|bindings file|Could not load the/;

const remedyFor = (name: string): string =>
  `If that stops the program, add replace: { '${name}': false } to the config to leave it out, or name a file or package in place of false.`;

/**
 * Replaces the refusals of addons that programs only probed for by one short note. `limits` has
 * true for a probe. This suits a run in which the programs have worked without those addons.
 */
export function withAddonsSummarized(limits: ReadonlyMap<string, boolean>): string[] {
  const names = new Set<string>();
  const others: string[] = [];
  for (const [limit, isProbe] of limits) {
    const [, name] = /^\S+ loads the native addon of (\S+),/.exec(limit) ?? [];
    if (isProbe && name !== undefined) names.add(name);
    else others.push(limit);
  }
  if (names.size === 0) return others;
  return [...others, `optional native addons were not loaded: ${[...names].sort().join(', ')}`];
}

export class Packages {
  /** The addons that were refused, by package. */
  readonly #refusals = new Map<string, NotSimulated>();
  /** The first file that has imported each package. */
  readonly #importers = new Map<string, string>();
  readonly #project: ProjectCode;
  readonly #sources: Sources;
  readonly #addons: Addons;

  constructor(sources: Sources, addons: Addons) {
    this.#project = sources.project;
    this.#sources = sources;
    this.#addons = addons;
  }

  /** Notes an import. Returns the specifier to load from the config's folder instead, or null. */
  replacementOf(specifier: string, importer: string): string | null {
    if (specifier.startsWith('.')) return null;
    const [, name, subpath = ''] = PACKAGE_NAME.exec(specifier) ?? [];
    if (name === undefined) return null;
    if (!this.#importers.has(name)) this.#importers.set(name, importer);

    const { replace = {}, configFolder } = this.#project.packages;
    if (Object.keys(replace).length === 0) return null;
    const key = [name + subpath, name]
      .flatMap((one) => [one, `node:${one}`])
      .find((one) => Object.hasOwn(replace, one));
    if (key === undefined) return null;
    const target = replace[key]!;
    if (target === false) return LEFT_OUT + key;
    if (!target.startsWith('.')) return key.endsWith(subpath) ? target : target + subpath;
    // A replacement may wrap the original.
    const file = this.#project.resolver.resolve(target, configFolder, 'import');
    return file === importer ? null : target;
  }

  #nameOf(file: string): string | undefined {
    const { resolver } = this.#project;
    return INSTALLED.exec(file)?.[1] ?? resolver.packageOf(posix.dirname(file))?.manifest.name;
  }

  /** The package that programs import to get this addon. `loaders` are the files that load it. */
  #ownerOf(file: string, loaders: readonly string[]): string | undefined {
    const name = this.#nameOf(file);
    if (name === undefined || !OF_PLATFORM.test(name)) return name;
    const others = loaders.map((loader) => this.#nameOf(loader) ?? name);
    return others.find((other) => other !== name && !other.startsWith('node-gyp-build')) ?? name;
  }

  /** Returns the exports of a native addon. */
  addon(file: string, loaders: readonly string[]): unknown {
    const name = this.#ownerOf(file, loaders) ?? '';
    const { image, packages, resolver } = this.#project;
    if (name === 'leveldown' && !packages.addons?.includes(name)) {
      const { version } = resolver.packageOf(posix.dirname(file))?.manifest ?? {};
      const remedy = `Or use level 8 to 10, whose LevelDB is simulated, in place of leveldown ${version}.`;
      throw this.#refuse(name, file, remedy);
    }
    if (!this.#addons.isKnown(name) && !packages.addons?.includes(name)) {
      throw this.#refuse(name, file, `Or, if it only computes, add addons: ['${name}'].`);
    }

    const real = this.#sources.isOfProject(file) ? image.realPath?.(file) : null;
    if (!real) throw this.#refuse(name, file, 'It cannot run, as it is no file of the project.');
    // The run depends on it, so a run folder and the cache of a setup have to know.
    image.read(file);
    try {
      return this.#addons.open(name, real);
    } catch (error) {
      const reason = (error as Error).message.replaceAll(real, posix.basename(file));
      throw this.#refuse(name, file, `It does not load on this computer: ${reason}.`);
    }
  }

  #refuse(name: string, file: string, more: string): NotSimulated {
    const importer = this.#importers.get(name);
    const own = name === '' ? SKIP : `${SKIP} ${more}`;
    const error =
      importer === undefined
        ? notSimulated(`loads the native addon ${withProjectPaths(file)}`, own)
        : refusal(
            `loads the native addon of ${name}, imported by ${withProjectPaths(importer)}`,
            `${remedyFor(name)} ${more}`,
          );
    this.#refusals.set(name, error);
    return error;
  }

  /** A package that catches the refusal of its addon fails with an error that hides the cause. */
  causeOf(file: string, thrown: unknown): unknown {
    const name = this.#nameOf(file);
    if (thrown instanceof NotSimulated || !this.#importers.has(name ?? '')) return thrown;
    if (thrown instanceof Error && this.#lacksAddon(file, thrown)) {
      const importer = withProjectPaths(this.#importers.get(name!)!);
      thrown.message += `\n${name}, imported by ${importer}, has no native addon for Linux on x64. ${remedyFor(name!)}`;
    }
    return this.#refusals.get(name!) ?? thrown;
  }

  /** Whether the error is about an addon that was not built or installed. */
  #lacksAddon(file: string, { message }: Error): boolean {
    if (!NOT_BUILT.test(message) || message.includes('replace: {')) return false;
    const { resolver, image } = this.#project;
    const found = resolver.packageOf(posix.dirname(file));
    if (found === null) return false;
    const optional = Object.keys(found.manifest.optionalDependencies ?? {});
    return (
      optional.some((one) => OF_PLATFORM.test(one)) ||
      image.stat(`${found.folder}/binding.gyp`) !== null
    );
  }
}

/**
 * Returns a module that has every export. Modules may set it up while they load, to no effect; a
 * later call is refused.
 */
export function standInFor(name: string, isLoading: () => boolean): unknown {
  const use = (): object => {
    if (isLoading()) return standIn();
    throw notSimulated(
      `uses the left-out package ${name}`,
      `Write a file that stands in for it, and name it in the config: replace: { '${name}': './stand-in.js' }.`,
    );
  };
  const has = (key: string | symbol): boolean =>
    typeof key === 'string' && key !== 'then' && key !== '__esModule';
  const standIn = (): object =>
    new Proxy(function leftOut() {}, {
      apply: use,
      construct: use,
      has: (target, key) => key in target || has(key),
      get: (target, key) => (key in target || !has(key) ? Reflect.get(target, key) : standIn()),
    });
  return standIn();
}
