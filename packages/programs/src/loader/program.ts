/** The two forms of a program: a file of a project, and a bundle. */
import type { ProjectCode } from './sources.ts';
import { registerBundle } from './stack-traces.ts';

/** A file of the user's project, which loads its modules as in Node. */
export interface ProjectProgram {
  readonly project: ProjectCode;
  /** Paths on the machine. */
  readonly file: string;
  readonly cwd: string;
  readonly args: readonly string[];
  /** Runs in place of `file`: a member, which then loads its state machine from the project. */
  readonly bundle?: Program;
}

const AsyncFunction = (async () => {}).constructor as new (
  ...source: string[]
) => (...values: unknown[]) => Promise<unknown>;

type Values = Readonly<Record<string, unknown>>;

/**
 * A file and all its imports, bundled and compiled to one function. Only seedraft's own code
 * runs this way. Each start calls the function again.
 */
export class Program {
  readonly #run: (...values: unknown[]) => Promise<unknown>;
  readonly #names: readonly string[];

  /** `extras` are additional names in the program's scope. */
  constructor(text: string, extras: readonly string[] = []) {
    this.#names = ['require', 'module', 'exports', 'SHARED', ...extras];
    this.#run = new AsyncFunction(...this.#names, registerBundle(text));
  }

  /**
   * Runs the program with these values for the names in its scope. `loaded` settles with its
   * top-level awaits, and is rejected if its code throws.
   */
  start(values: Values): { readonly exports: Values; readonly loaded: Promise<unknown> } {
    const module = { exports: {} };
    const all: Values = { ...values, module, exports: module.exports };
    const loaded = this.#run(...this.#names.map((name) => all[name]));
    return { exports: module.exports, loaded };
  }
}
