/** Runs in the worker before each test file. */
import { existsSync, readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import type { Worker } from 'node:worker_threads';
import * as fc from 'fast-check';
import { afterAll, expect } from 'vitest';
import { SIMULATOR_FLAGS } from '../packages/support/src/simulator-flags.ts';
import { setV8Flags } from '../packages/support/src/v8-flags.ts';

/** A worker that is larger than this after a file is replaced. */
const MAX_WORKER_BYTES = 500 * 2 ** 20;

// These are set here, and not in `execArgv`, since threads that tests start would inherit them.
setV8Flags(SIMULATOR_FLAGS);

// Property tests get the same inputs on every machine, unless SEEDRAFT_PROPERTIES sets another
// seed.
fc.configureGlobal({ seed: Number(process.env.SEEDRAFT_PROPERTIES ?? 1) });

// Vitest compares bytes one by one, which is slow. It still judges those that Node finds different.
const areSameBytes = (one: unknown, other: unknown): true | undefined =>
  (one instanceof Uint8Array && isDeepStrictEqual(one, other)) || undefined;
const HAS_TESTER = Symbol.for('seedraft.hasTester');
if (!(HAS_TESTER in expect)) expect.addEqualityTesters([areSameBytes]);
Object.assign(expect, { [HAS_TESTER]: true });

// Under `npm run coverage`, each file has its own log of probes (test/coverage/recorder.ts).
if (process.env.PROBE_LOGS !== undefined) {
  const name = encodeURIComponent(expect.getState().testPath!);
  process.env.PROBE_LOG = `${process.env.PROBE_LOGS}/${name}`;
  (globalThis as { $probes?: { reopen(): void } }).$probes?.reopen();
}

/**
 * Vitest ends a worker with SIGTERM, at which Node runs no exit listeners. Those remove temporary
 * folders, such as the one of each bundled config, and kill the members that are left.
 */
function runExitListeners(): void {
  try {
    process.emit('exit', 0);
  } finally {
    process.kill(process.pid, 'SIGKILL');
  }
}
if (!process.listeners('SIGTERM').some(({ name }) => name === runExitListeners.name))
  process.on('SIGTERM', runExitListeners);

/** The CPU time of this process and, on Linux, of its descendants that have exited. */
function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  const own = (user + system) / 1e6;
  if (!existsSync('/proc/self/stat')) return own;
  // The fields are cutime and cstime of proc(5), in hundredths of a second.
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ');
  return own + (Number(fields[13]) + Number(fields[14])) / 100;
}

const before = cpuSeconds();
const threads: Worker[] = [];
const onThread = (thread: Worker): void => void threads.push(thread);
process.on('worker', onThread);

// biome-ignore lint/correctness/noEmptyPattern: Vitest demands a pattern as the first parameter.
afterAll(({}, file) => {
  process.off('worker', onThread);
  Object.assign(file.meta, { cpuSeconds: cpuSeconds() - before });
  // A config with programs keeps its threads, and with them its database servers.
  const hasThreads = threads.some(({ threadId }) => threadId !== -1);
  if (hasThreads || process.memoryUsage.rss() > MAX_WORKER_BYTES)
    process.send!({ replaceWorker: true });
});
