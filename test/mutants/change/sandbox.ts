/**
 * Creates the copy of the repository in which mutants are tested. All mutants are compiled into it,
 * and a test run switches on at most one.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import ts from 'typescript';
import { link } from '../../../scripts/link/link.mjs';
import { compiledFile } from '../../../scripts/link/paths.mjs';
import { readReached } from '../../coverage/recorder.ts';
import { copyRepository } from '../../tools/repository-copy.ts';
import { switchedFile } from '../build.ts';
import { type FileMutation, withSwitches } from '../generated/mutations.ts';
import type { RunTest, TestRun } from './trials.ts';

const VITEST = ['node_modules/vitest/vitest.mjs', 'run', '-c', '.config/vitest.config.ts'];
const USER_CACHE = process.env.XDG_CACHE_HOME || path.join(homedir(), '.cache');
/** This code decides what is cached, so its mutants must neither read nor leave a cache. */
const FILLS_CACHE = /^packages\/programs\/src\/(servers\/real|loader)\//;

const compilerOptions: ts.CompilerOptions = {
  target: ts.ScriptTarget.ESNext,
  module: ts.ModuleKind.ESNext,
  verbatimModuleSyntax: true,
  rewriteRelativeImportExtensions: true,
};

/**
 * Builds the copy once. Several tests can then run in it concurrently, each with its own mutant.
 */
export async function createSandbox(
  folder: string,
  mutants: readonly FileMutation[],
): Promise<RunTest> {
  // Database servers run as another user, who must reach the cache.
  chmodSync(folder, 0o755);
  const copy = path.join(folder, 'repository');
  copyRepository(copy);
  for (const { file, replace } of await withSwitches(mutants)) {
    const { outputText } = ts.transpileModule(replace, { compilerOptions });
    writeFileSync(path.join(copy, compiledFile(file)), outputText);
    writeFileSync(switchedFile(path.join(copy, file)), replace);
  }
  await link(copy);

  const sharedCache = emptyCache(path.join(folder, 'cache'));
  let runs = 0;
  return async (test, mutant, maxSeconds) => {
    runs += 1;
    const log = path.join(folder, `reached-${runs}`);
    writeFileSync(log, '');
    chmodSync(log, 0o666);
    const fillsCache = mutant !== null && FILLS_CACHE.test(mutants[mutant]!.file);
    const began = performance.now();
    const outcome = await vitest(copy, test, maxSeconds, {
      PROBE_LOG: log,
      MUTANT_NUMBER: String(mutant),
      XDG_CACHE_HOME: fillsCache ? emptyCache(path.join(folder, `cache-${runs}`)) : sharedCache,
    });
    return { outcome, reached: readReached(log), seconds: (performance.now() - began) / 1000 };
  };
}

/** The builds of released versions are shared, since no mutant changes them. */
function emptyCache(cache: string): string {
  const released = 'seedraft/released';
  mkdirSync(path.join(cache, 'seedraft'), { recursive: true });
  mkdirSync(path.join(USER_CACHE, released), { recursive: true });
  symlinkSync(path.join(USER_CACHE, released), path.join(cache, released));
  return cache;
}

async function vitest(
  copy: string,
  test: string,
  maxSeconds: number,
  env: NodeJS.ProcessEnv,
): Promise<TestRun['outcome']> {
  const child = spawn(process.execPath, [...VITEST, '--bail=1', path.join(copy, test)], {
    cwd: copy,
    env: { ...process.env, USE_BUILD: '1', ...env },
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
  const timer = setTimeout(killGroup, 1000 * maxSeconds);
  process.prependListener('exit', killGroup);
  const [code] = await once(child, 'exit');
  clearTimeout(timer);
  process.off('exit', killGroup);
  killGroup();
  if (code === null) return 'timed out';
  return code === 0 ? 'passed' : 'failed';
}
