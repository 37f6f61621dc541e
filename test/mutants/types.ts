/**
 * Type-checks files with planted bugs, in memory.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import ts from 'typescript';
import { applyMutant, type Planted, patchesOf } from './mutant.ts';
import { ROOT } from './root.ts';

const filesOf = (planted: Planted): string[] => [
  ...new Set(patchesOf(planted).map(({ file }) => path.join(ROOT, file))),
];

/** A person who made a generated change would also remove the names that it leaves unused. */
export const LENIENT: ts.CompilerOptions = { noUnusedLocals: false, noUnusedParameters: false };

/**
 * Returns whether the mutant compiles. It throws if the file has errors by itself, since none of
 * its mutants would seem to compile.
 */
export function compiles(types: TypeChecker, mutant: Planted): boolean {
  if (types.errorsWith(mutant).length === 0) return true;
  const [error] = types.errorsWith({ ...mutant, replace: mutant.find });
  if (error !== undefined) throw new Error(`without a mutation: ${error}`);
  return false;
}

export class TypeChecker {
  /** All files that any of the bugs changes. */
  readonly #files: readonly string[];
  readonly #patched = new Map<string, { readonly text: string; readonly version: string }>();
  readonly #service: ts.LanguageService;
  #versions = 0;

  /** `overrides` replaces options of the repository's tsconfig.json. */
  constructor(bugs: readonly Planted[], overrides: ts.CompilerOptions = {}) {
    this.#files = [...new Set(bugs.flatMap(filesOf))];
    this.#service = ts.createLanguageService(this.#host(overrides));
  }

  /**
   * Returns the errors, as `file: message`, in the files that these bugs change. No two of the bugs
   * may change the same file.
   */
  errorsWith(...planted: readonly Planted[]): string[] {
    this.#patched.clear();
    for (const bug of planted) {
      for (const file of filesOf(bug)) {
        const relative = path.relative(ROOT, file).replaceAll(path.sep, '/');
        const text = applyMutant(bug, relative, readFileSync(file, 'utf8'));
        this.#patched.set(file, { text, version: String(++this.#versions) });
      }
    }
    return [...this.#patched.keys()].flatMap((file) =>
      [
        ...this.#service.getSyntacticDiagnostics(file),
        ...this.#service.getSemanticDiagnostics(file),
      ].map(({ messageText }) => `${file}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`),
    );
  }

  #host(overrides: ts.CompilerOptions): ts.LanguageServiceHost {
    const { sys } = ts;
    const text = readFileSync(path.join(ROOT, 'tsconfig.json'), 'utf8');
    const { compilerOptions } = JSON.parse(text) as { compilerOptions: object };
    const alone = { ...compilerOptions, noEmit: true };
    const { options } = ts.convertCompilerOptionsFromJson(alone, ROOT);
    const textOf = (file: string): string | undefined =>
      this.#patched.get(file)?.text ?? sys.readFile(file);
    return {
      getCompilationSettings: () => ({ ...options, ...overrides }),
      getScriptFileNames: () => [...this.#files],
      getScriptVersion: (file) => this.#patched.get(file)?.version ?? '0',
      getScriptSnapshot: (file) => {
        const found = textOf(file);
        return found === undefined ? undefined : ts.ScriptSnapshot.fromString(found);
      },
      getCurrentDirectory: () => ROOT,
      getDefaultLibFileName: (given) => ts.getDefaultLibFilePath(given),
      fileExists: sys.fileExists,
      readFile: sys.readFile,
      directoryExists: sys.directoryExists,
      getDirectories: sys.getDirectories,
    };
  }
}
