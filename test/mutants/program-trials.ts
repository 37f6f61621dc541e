/**
 * Trials of bugs in code that uses real sockets or files. A bug is planted in a copy of the
 * repository, where its test must fail; or it is hunted among whole members on simulated machines.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { copyRepository } from '../tools/repository-copy.ts';
import type { Outcome } from './checkers.ts';
import type { MembersFinding, MembersHunt } from './members-hunt.ts';
import { applyMutant, type ProgramMutant, patchesOf } from './mutant.ts';
import { PROGRAMS } from './planted/programs.ts';

/** With some bugs a test waits forever. Without a bug, each of these tests takes far less. */
const TEST_TIMEOUT_MS = 120_000;
/** This includes the build. */
const TIMEOUT_MS = 480_000;

export const PROGRAM_IDS: readonly string[] = PROGRAMS.map(({ id }) => id);
/** The bugs that `seedraft fuzz members` can find. */
export const MEMBER_IDS: readonly string[] = PROGRAMS.filter(({ rule }) => rule !== undefined).map(
  ({ id }) => id,
);

/**
 * The bug is caught when its test fails with it. `npm run test:all` shows that it passes without.
 */
export async function tryProgram(id: string, folder: string): Promise<Outcome> {
  return await trial(id, async (mutant) => {
    const copy = path.join(folder, id);
    copyRepository(copy);
    plant(mutant, copy);
    return await failedTest(mutant, copy);
  });
}

/** The bug is caught when a seed of `seedraft fuzz members` breaks its rule. */
export async function tryAmongMembers(id: string, seeds: number): Promise<Outcome> {
  return await trial(id, async (bug) => {
    const worker = new Worker(new URL('members-hunt.js', import.meta.url), {
      workerData: { bug, seeds } satisfies MembersHunt,
    });
    const [found] = (await once(worker, 'message')) as [MembersFinding | null];
    if (found === null) return null;
    const text = `${found.rule} (${found.where})`;
    return found.rule === bug.rule ? text : new Error(`not by ${bug.rule}, but by ${text}`);
  });
}

/**
 * Times a hunt. `hunt` returns what caught the bug, null if nothing did, or an error if the wrong
 * rule did or the hunt proves nothing.
 */
async function trial(
  id: string,
  hunt: (mutant: ProgramMutant) => Promise<string | Error | null>,
): Promise<Outcome> {
  const began = performance.now();
  const mutant = PROGRAMS.find((known) => known.id === id);
  if (mutant === undefined) throw new Error(`unknown program bug: ${id}`);
  const by = await hunt(mutant);
  const seconds = Math.round(performance.now() - began) / 1000;
  const message = by instanceof Error ? by.message : by;
  const caught = typeof by === 'string';
  return { id, title: mutant.title, caught, by: message === null ? [] : [message], seconds };
}

function plant(mutant: ProgramMutant, copy: string): void {
  for (const file of new Set(patchesOf(mutant).map((patch) => patch.file))) {
    const absolute = path.join(copy, file);
    writeFileSync(absolute, applyMutant(mutant, file, readFileSync(absolute, 'utf8')));
  }
}

interface Report {
  readonly testResults: readonly {
    readonly message: string;
    readonly assertionResults: readonly {
      readonly title: string;
      readonly status: string;
      readonly duration?: number;
    }[];
  }[];
}

/**
 * Runs the mutant's test, and returns its name if it failed. Returns an error if the test did not
 * run, because a compile error proves nothing.
 */
async function failedTest({ test }: ProgramMutant, copy: string): Promise<string | Error | null> {
  const output = path.join(copy, 'tests.json');
  const vitest = path.join(copy, 'node_modules/vitest/vitest.mjs');
  const args = ['run', '-c', '.config/vitest.config.ts', test.file, '-t', asPattern(test.name)];
  const options = [`--testTimeout=${TEST_TIMEOUT_MS}`, '--reporter=json', `--outputFile=${output}`];
  const streams = await outputOf(copy, [vitest, ...args, ...options], TIMEOUT_MS);

  const results = reportIn(output).testResults.flatMap((file) => file.assertionResults);
  const named = results.filter(({ title }) => new RegExp(asPattern(test.name)).test(title));
  const failed = named.find(({ status }) => status === 'failed');
  if (failed !== undefined)
    return (failed.duration ?? 0) < TEST_TIMEOUT_MS ? failed.title : `${failed.title} (timed out)`;
  if (named.some(({ status }) => status === 'passed')) return null;
  return new Error(`"${test.name}" in ${test.file} was not run:\n${streams.join('').slice(-2000)}`);
}

/** Runs Node, and returns its standard output and standard error. */
async function outputOf(cwd: string, args: readonly string[], timeout = 0): Promise<string[]> {
  const child = spawn(process.execPath, args, {
    cwd,
    timeout,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const streams = ['', ''];
  for (const [at, stream] of [child.stdout, child.stderr].entries()) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      streams[at] += text;
    });
  }
  await new Promise((resolve) => child.once('close', resolve));
  return streams;
}

function reportIn(file: string): Report {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as Report;
  } catch {
    return { testResults: [] };
  }
}

/** Matches the titles that contain `name`, with any value for a placeholder of `test.each`. */
const asPattern = (name: string): string =>
  name.replace(/[.*+?^${}()|[\]\\]/g, '\\$&').replace(/%[sdi]/g, '.+');
