/**
 * Tests mutations of code that no swarm seed runs. Each is planted in a copy of the repository,
 * where one of the test files of its area must fail.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import ts from 'typescript';
import { applyMutant, type Patch } from '../mutant.ts';
import { copyRepository } from '../program-trials.ts';
import { ROOT } from '../root.ts';
import type { Mutation, PackageName } from './mutations.ts';
import { hasProbe, probePatches } from './probes.ts';
import { ALIVE, type Fate, fateOf, NEVER_ENDS } from './trial.ts';

const inFolder = (folder: string, names: string): string[] =>
  names.split(/\s+/).map((name) => `test/${folder}/${name}.test.ts`);

/** The test files of each area. Those that find most for their time come first. */
export const SUITES: Partial<Record<PackageName, readonly string[]>> = {
  machine: inFolder(
    'machine',
    'edges formats machine values guards upgrades.sim counts.sim hosts.sim mistakes.sim',
  ),
  servers: inFolder(
    'servers',
    'options sessions transcript redis.sim commit-cut.sim postgres.sim native.system findings.sim',
  ),
  kernel: inFolder(
    'programs',
    `steps fs/power-loss net-like-node tcp socket-calls protocols-like-node fs/like-node.system
    fs/generated.system faults.sim services.system files.system fs/state-file.sim
    level-like-real.system environment.system`,
  ),
};

/** Mutations here change what is cached, so they must start without a cache. */
const FILLS_CACHE = 'packages/programs/src/servers/real/';

/** The probes of a test run append the ids of mutations to a file, from any thread or process. */
const probesWritingTo = (file: string): string => `
  const probes = ((append, met) => ({
    reach(id) {
      if (met.has(id)) return;
      met.add(id);
      try { append(${JSON.stringify(file)}, id + '\\n'); } catch {}
    },
    compare(id, value, mutated) {
      try { if (!Object.is(value, mutated())) this.reach(id); } catch { this.reach(id); }
      return value;
    },
  }))(process.getBuiltinModule?.('node:fs').appendFileSync, new Set());`;

interface Baseline {
  readonly file: string;
  readonly millis: number;
  /** The ids of the mutations that change anything while this file runs. */
  readonly met: ReadonlySet<string>;
}

interface TestRun {
  /** The exit code, or null if the CPU time ran out. */
  readonly code: number | null;
  /** The end of stderr, where Vitest reports failures. */
  readonly output: string;
}

const MAX_OUTPUT = 8000;

export class SuiteTrials {
  readonly #copy: string;
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
    this.#copy = path.join(folder, 'repository');
    // Real servers run as another user, who must reach the cache.
    chmodSync(folder, 0o755);
    copyRepository(this.#copy);
    // `#write` compiles the one file that changes.
    writeFileSync(path.join(this.#copy, '.config/vitest.build.ts'), 'export default () => {};');
  }

  /** `mutations` are of one area. Throws if a test fails without them. */
  async *fatesOf(mutations: readonly Mutation[]): AsyncGenerator<Fate> {
    if (mutations.length === 0) return;
    const baselines = await this.#probe(mutations);
    for (const mutation of mutations) {
      const began = performance.now();
      const reaching = baselines.filter(({ met }) => !hasProbe(mutation) || met.has(mutation.id));
      const rule = await this.#firstFailure(mutation, reaching);
      const seconds = Math.round((performance.now() - began) / 1000);
      yield fateOf(mutation, { ...ALIVE, rule }, reaching.length, seconds);
    }
  }

  #probe(mutations: readonly Mutation[]): Promise<Baseline[]> {
    const log = path.join(this.#folder, 'met.txt');
    return this.#with(probePatches(mutations, probesWritingTo(log)), async () => {
      const baselines: Baseline[] = [];
      for (const file of SUITES[mutations[0]!.room]!) {
        writeFileSync(log, '');
        const began = performance.now();
        const { code, output } = await this.#run(file, 'cache', 3_600_000);
        if (code !== 0) throw new Error(`${file} fails without a mutation:\n${output}`);
        const met = new Set(readFileSync(log, 'utf8').split('\n'));
        baselines.push({ file, millis: performance.now() - began, met });
      }
      return baselines;
    });
  }

  /** Returns the first test file that fails with the mutation, or null. */
  async #firstFailure(mutation: Mutation, files: readonly Baseline[]): Promise<string | null> {
    if (files.length === 0) return null;
    const cache = path.join(this.#folder, 'mutated-cache');
    rmSync(cache, { recursive: true, force: true });
    if (!mutation.file.startsWith(FILLS_CACHE))
      cpSync(path.join(this.#folder, 'cache'), cache, { recursive: true });

    return await this.#with([mutation], async () => {
      for (const { file, millis } of files) {
        const { code } = await this.#run(file, 'mutated-cache', 15_000 + 2 * millis);
        if (code !== 0) return code === null ? `${file} ${NEVER_ENDS}` : file;
      }
      return null;
    });
  }

  async #with<T>(patches: readonly Patch[], run: () => Promise<T>): Promise<T> {
    const sourceOf = (file: string): string => readFileSync(path.join(ROOT, file), 'utf8');
    for (const patch of patches) {
      const { file } = patch;
      this.#write(file, applyMutant({ ...patch, id: file, title: '' }, file, sourceOf(file)));
    }
    const result = await run();
    for (const { file } of patches) this.#write(file, sourceOf(file));
    return result;
  }

  /** Writes a source file and its compiled form, since the tiers of tests use both. */
  #write(file: string, text: string): void {
    const { outputText } = ts.transpileModule(text, {
      compilerOptions: {
        target: ts.ScriptTarget.ES2023,
        module: ts.ModuleKind.ESNext,
        verbatimModuleSyntax: true,
        rewriteRelativeImportExtensions: true,
      },
    });
    writeFileSync(path.join(this.#copy, file), text);
    writeFileSync(path.join(this.#copy, file.replace(/\/src\/(.+)ts$/, '/dist/$1js')), outputText);
  }

  /**
   * Limits CPU time, since real time would blame a mutation for a busy machine. A test that waits
   * for ever is ended by Vitest.
   */
  async #run(file: string, cache: string, cpuMillis: number): Promise<TestRun> {
    const XDG_CACHE_HOME = path.join(this.#folder, cache);
    mkdirSync(XDG_CACHE_HOME, { recursive: true });
    const vitest = ['node_modules/vitest/vitest.mjs', 'run', '-c', '.config/vitest.config.ts'];
    const limited = `ulimit -t ${Math.ceil(cpuMillis / 1000)}; exec "$@" --bail=1 --maxWorkers=1`;
    const child = spawn('sh', ['-c', limited, 'sh', process.execPath, ...vitest, file], {
      cwd: this.#copy,
      // A skipped test would let its mutations survive.
      env: { ...process.env, XDG_CACHE_HOME, SEEDRAFT_REQUIRE: 'postgres,redis' },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    let output = '';
    child.stderr.on('data', (chunk: Buffer) => {
      output = (output + chunk.toString()).slice(-MAX_OUTPUT);
    });
    const [code, signal] = (await once(child, 'exit')) as [number | null, string | null];
    return { code: signal === 'SIGKILL' ? null : (code ?? 1), output };
  }
}
