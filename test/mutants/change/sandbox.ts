/** A copy of the repository, in which tests run against one mutant at a time. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import ts from 'typescript';
import { compiledFile } from '../../coverage/build.ts';
import type { TestRecord } from '../../coverage/records.ts';
import { copyRepository, linkCopy } from '../../tools/repository-copy.ts';
import { applyMutant, type Planted } from '../mutant.ts';

export type TestOutcome = 'passed' | 'failed' | 'timed out';

const VITEST = ['node_modules/vitest/vitest.mjs', 'run', '-c', '.config/vitest.config.ts'];
const USER_CACHE = process.env.XDG_CACHE_HOME || path.join(homedir(), '.cache');
/** This code decides what is cached, so its mutants must neither read nor leave a cache. */
const FILLS_CACHE = /^packages\/programs\/src\/(servers\/real|loader)\//;

const compilerOptions: ts.CompilerOptions = {
  target: ts.ScriptTarget.ES2023,
  module: ts.ModuleKind.ESNext,
  verbatimModuleSyntax: true,
  rewriteRelativeImportExtensions: true,
};

export class Sandbox {
  readonly #copy: string;
  readonly #cache: string;

  constructor(folder: string) {
    this.#copy = path.join(folder, 'repository');
    this.#cache = path.join(folder, 'cache');
    copyRepository(this.#copy);
    this.#emptyCache();
  }

  /** Runs one test file, with the mutant if there is one. The source stays as it is. */
  async run(test: TestRecord, mutant?: Planted): Promise<TestOutcome> {
    if (mutant === undefined) return await this.#vitest(test);

    const { file } = mutant;
    const compiled = path.join(this.#copy, compiledFile(file));
    const original = readFileSync(compiled);
    const source = applyMutant(mutant, file, readFileSync(path.join(this.#copy, file), 'utf8'));
    writeFileSync(compiled, ts.transpileModule(source, { compilerOptions }).outputText);
    if (FILLS_CACHE.test(file)) this.#emptyCache();
    const outcome = await this.#vitest(test);
    if (FILLS_CACHE.test(file)) this.#emptyCache();
    writeFileSync(compiled, original);
    return outcome;
  }

  /** The builds of released versions are shared, since no mutant changes them. */
  #emptyCache(): void {
    const released = 'seedraft/released';
    rmSync(this.#cache, { recursive: true, force: true });
    mkdirSync(path.join(this.#cache, 'seedraft'), { recursive: true });
    mkdirSync(path.join(USER_CACHE, released), { recursive: true });
    symlinkSync(path.join(USER_CACHE, released), path.join(this.#cache, released));
  }

  async #vitest({ test, realSeconds }: TestRecord): Promise<TestOutcome> {
    await linkCopy(this.#copy);
    const child = spawn(process.execPath, [...VITEST, '--bail=1', path.join(this.#copy, test)], {
      cwd: this.#copy,
      env: { ...process.env, USE_BUILD: '1', XDG_CACHE_HOME: this.#cache },
      stdio: 'ignore',
      // A process group of its own lets us end the members that a failed test leaves behind.
      detached: true,
    });
    const killGroup = (): void => {
      try {
        process.kill(-child.pid!, 'SIGKILL');
      } catch {
        // Every process of the group has exited.
      }
    };
    const timer = setTimeout(killGroup, 1000 * (60 + 3 * realSeconds));
    process.prependListener('exit', killGroup);
    const [code] = await once(child, 'exit');
    clearTimeout(timer);
    process.off('exit', killGroup);
    killGroup();
    if (code === null) return 'timed out';
    return code === 0 ? 'passed' : 'failed';
  }
}
