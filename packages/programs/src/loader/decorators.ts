/**
 * Compiles decorators with the project's own TypeScript. esbuild cannot emit the types by which
 * NestJS injects values and TypeORM chooses columns, and those types may come from other files.
 */
import { posix } from 'node:path';
import { outside } from '../kernel/context.ts';
import type { Image } from '../kernel/image.ts';
import { keyOf } from './cache-folder.ts';
import { keepCode, knownCode } from './code-cache.ts';
import { Resolver, textOf } from './resolver.ts';
import { type TypeFiles, TypeImports } from './type-imports.ts';
import type { SyntaxNode, TypeScript } from './typescript.ts';

type Output = [code: string, map: string];

/** An entry of the code cache, which is valid while its imports lead to the same contents. */
interface Entry {
  readonly output: Output;
  readonly imports: readonly (readonly [specifier: string, importer: string, digest: string])[];
}

/** Loads a module that the project of a file has installed, or returns null. */
type Tool = (file: string, name: string) => object | null;

const FIXED_OPTIONS = {
  emitDecoratorMetadata: true,
  // The other files are compiled one by one, so constant enums must exist at run time.
  isolatedModules: true,
  allowJs: true,
  sourceMap: true,
  lib: ['es2022'],
  libReplacement: false,
  types: [],
};
const TYPESCRIPT_FILE = /(\.d)?\.[cm]?tsx?$/;

export class DecoratorCompiler {
  readonly #image: Image;
  readonly #tool: Tool;
  readonly #resolver: Resolver;
  readonly #digests = new Map<string, string>();
  /** The packages of a workspace may have different versions of TypeScript. */
  readonly #parsed = new Map<TypeScript, Map<string, SyntaxNode>>();

  constructor(image: Image, tool: Tool) {
    this.#image = image;
    this.#tool = tool;
    this.#resolver = new Resolver(image, 'types');
  }

  /** Returns null if the project lacks TypeScript 5 or 6. A cached file does not load it. */
  compile(file: string, source: string, options: object): Output | null {
    return outside(() => {
      const manifest: { version?: string } | null = this.#tool(file, 'typescript/package.json');
      const key = ['decorated', String(manifest?.version), JSON.stringify(options), file, source];
      const known = knownCode<Entry>(key);
      if (known?.imports.every(([name, from, digest]) => this.#digest(name, from) === digest))
        return known.output;

      const ts: Partial<TypeScript> | null = this.#tool(file, 'typescript');
      if (ts?.createProgram === undefined) return null;
      const entry = this.#compile(ts as TypeScript, file, source, options);
      keepCode(key, entry);
      return entry.output;
    });
  }

  #resolve(specifier: string, importer: string): string | null {
    const find = (name: string): string | null => {
      try {
        return this.#resolver.resolve(name, posix.dirname(importer), 'import');
      } catch {
        // The type then stays unknown. If the import is also needed at run time, it fails there.
        return null;
      }
    };
    if (specifier.startsWith('.')) return find(specifier);
    return find(specifier) ?? find(`@types/${specifier.replace(/^@(.+?)\//, '$1__')}`);
  }

  #digest(specifier: string, importer: string): string {
    const file = this.#resolve(specifier, importer);
    if (file === null) return '';
    return this.#digests.getOrInsertComputed(file, () =>
      keyOf(file, textOf(this.#image.read(file))),
    );
  }

  #parse(ts: TypeScript, file: string): SyntaxNode {
    return this.#parsed.getOrInsert(ts, new Map()).getOrInsertComputed(file, () => {
      const text = isLibrary(ts, file) ? ts.sys.readFile(file) : textOf(this.#image.read(file));
      return ts.createSourceFile(file, text ?? '', ts.ScriptTarget.Latest);
    });
  }

  #compile(ts: TypeScript, root: string, source: string, options: object): Entry {
    const syntax = ts.createSourceFile(root, source, ts.ScriptTarget.Latest);
    const imports = new Map<string, Entry['imports'][number]>();
    const files: TypeFiles = {
      parse: (file) => (file === root ? syntax : this.#parse(ts, file)),
      resolve: (name, importer) => {
        imports.set(`${importer} ${name}`, [name, importer, this.#digest(name, importer)]);
        return this.#resolve(name, importer);
      },
    };

    const converted = ts.convertCompilerOptionsFromJson({ ...options, ...FIXED_OPTIONS }, '/');
    const settings = { ...converted.options, noCheck: true, suppressOutputPathCheck: true };
    const output: Output = ['', ''];
    ts.createProgram([root], settings, compilerHost(ts, files, root)).emit(syntax, (name, text) => {
      output[name.endsWith('.map') ? 1 : 0] = text;
    });
    return { output, imports: [...imports.values()] };
  }
}

function isLibrary(ts: TypeScript, file: string): boolean {
  return posix.dirname(file) === posix.dirname(ts.getDefaultLibFilePath({}));
}

/** Shows the compiler only the files that the metadata of `root` depends on. */
function compilerHost(ts: TypeScript, files: TypeFiles, root: string): object {
  const { needed } = new TypeImports(ts, files, root);
  const shown = new Set([root, ...[...needed.values()].flatMap((one) => [...one.values()])]);
  return {
    getSourceFile: (file: string) =>
      shown.has(file) || isLibrary(ts, file) ? files.parse(file) : undefined,
    resolveModuleNames: (names: readonly string[], importer: string) =>
      names.map((name) => {
        const file = needed.get(importer)?.get(name);
        return file && { resolvedFileName: file, extension: TYPESCRIPT_FILE.exec(file)![0] };
      }),
    getDefaultLibFileName: () => ts.getDefaultLibFilePath({}),
    getCurrentDirectory: () => '/',
    getCanonicalFileName: (file: string) => file,
    useCaseSensitiveFileNames: () => true,
    getNewLine: () => '\n',
    directoryExists: () => false,
    fileExists: () => false,
    readFile: () => undefined,
  };
}
