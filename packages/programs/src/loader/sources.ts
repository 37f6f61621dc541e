/**
 * The code that a machine can load: the project's, which is resolved and compiled once for all
 * runs, and files that only this machine has.
 */
import { posix } from 'node:path';
import type { SimulatedFileSystem } from '../kernel/file-system.ts';
import type { Image } from '../kernel/image.ts';
import { BuiltFile } from './built-files.ts';
import { type Compiled, compile, urlOf } from './compiler.ts';
import { DecoratorCompiler } from './decorators.ts';
import type { PackageSettings } from './packages.ts';
import { isOutside, PROJECT } from './paths.ts';
import type { Project } from './project.ts';
import { notSimulated } from './refusal.ts';
import { type ImportKind, Resolver, textOf } from './resolver.ts';
import { ScriptCache } from './script-cache.ts';
import { registerBuilt } from './stack-traces.ts';

type Files = Image & Partial<Pick<Project, 'tool' | 'realPath'>>;

/** A project's files, with what all machines and runs share. */
export class ProjectCode {
  readonly image: Files;
  readonly resolver: Resolver;
  /** The real files of modules that seedraft does not export, such as `seedraft` for programs. */
  readonly ownModules: Readonly<Record<string, string>>;
  readonly packages: PackageSettings;
  readonly scripts: ScriptCache;
  readonly #compiled = new Map<string, { readonly source: string; readonly code: Compiled }>();
  readonly #decorators: DecoratorCompiler;
  readonly #texts = new Map<string, string>();

  constructor(
    image: Files,
    ownModules: ProjectCode['ownModules'] = {},
    packages: PackageSettings = { configFolder: PROJECT },
    scripts = new ScriptCache(),
  ) {
    this.scripts = scripts;
    this.image = image;
    this.resolver = new Resolver(image);
    this.#decorators = new DecoratorCompiler(
      image,
      (from, name) => image.tool?.(from, name) ?? null,
    );
    this.ownModules = ownModules;
    this.packages = packages;
  }

  /** Returns the same code, to be read anew through `image`. */
  on(image: Image): ProjectCode {
    const tools: Omit<Files, keyof Image> = {
      tool: (from, name) => this.image.tool?.(from, name) ?? null,
      realPath: (path) => this.image.realPath?.(path) ?? null,
    };
    return new ProjectCode({ ...tools, ...image }, this.ownModules, this.packages, this.scripts);
  }

  text(file: string): string {
    return this.#texts.getOrInsertComputed(file, () => textOf(this.image.read(file)));
  }

  /** Compiles a file unless its source is unchanged. Throws SyntaxError if it is invalid. */
  compile(file: string, source = this.text(file), resolver = this.resolver): Compiled {
    const known = this.#compiled.get(file);
    if (known?.source === source) return known.code;
    const code = compile(
      file,
      source,
      resolver,
      this.#decorators,
      // What a program generates may differ in every run.
      resolver === this.resolver && source === this.#texts.get(file)
        ? this.scripts
        : new ScriptCache(),
    );
    if (/\.[cm]?js$/.test(file) && !file.includes('/node_modules/'))
      registerBuilt(code.format === 'module' ? urlOf(file) : file, new BuiltFile(this.image, file));
    this.#compiled.set(file, { source, code });
    return code;
  }
}

export class Sources {
  readonly project: ProjectCode;
  readonly #files: SimulatedFileSystem;

  constructor(project: ProjectCode, files: SimulatedFileSystem) {
    this.project = project;
    this.#files = files;
  }

  /** The project comes first: a file that the program creates hides none of its modules. */
  resolve(specifier: string, folder: string, kind: ImportKind): string | null {
    const { resolver, image } = this.project;
    const file = resolver.resolve(specifier, folder, kind);
    if (file === null || this.#files.isChanged(file)) {
      const found = new Resolver(this.#files.view).resolve(specifier, folder, kind);
      if (found === null) this.#refusePlugAndPlay(specifier);
      return found;
    }

    // Of the folders above the project, a machine only has the packages that its program loads.
    if (isOutside(file)) {
      const home = posix.dirname(file);
      this.#files.mount(resolver.packageOf(home)?.folder ?? home, image);
    }
    return file;
  }

  #refusePlugAndPlay(specifier: string): void {
    if (/^[./#]/.test(specifier) || this.project.image.stat(`${PROJECT}/.pnp.cjs`) === null) return;
    throw notSimulated(
      `loads ${specifier} with Yarn's Plug'n'Play`,
      'Run `yarn config set nodeLinker node-modules`, and then `yarn install`.',
    );
  }

  isOfProject(file: string): boolean {
    return !this.#files.isChanged(file) && this.project.image.stat(file)?.kind === 'file';
  }

  text(file: string): string {
    return this.isOfProject(file) ? this.project.text(file) : textOf(this.#files.view.read(file));
  }

  bytes(file: string): Uint8Array {
    return (this.isOfProject(file) ? this.project.image : this.#files.view).read(file);
  }

  compile(file: string, source = this.text(file)): Compiled {
    if (this.isOfProject(file)) return this.project.compile(file, source);
    return this.project.compile(file, source, new Resolver(this.#files.view));
  }
}
