/**
 * Proves that a job needs neither /proc, `ps` nor a shell, and survives the death of its shells.
 */
import childProcess from 'node:child_process';
import { once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { spawnGated } from '../../../packages/seedraft/src/cli/job/gate.ts';
import { Job } from '../../../packages/seedraft/src/cli/job/job.ts';
import { listProcesses } from '../../../packages/seedraft/src/cli/job/process-table.ts';

const { platform } = process;
const { spawn } = childProcess;
const setPlatform = (value) => Object.defineProperty(process, 'platform', { value });
const findProcess = (pid) => listProcesses().find((one) => one.pid === pid);

afterEach(() => {
  setPlatform(platform);
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

/** Kills a child and blocks until it is dead, so that Node has not yet closed its pipes. */
function killUnnoticed(child) {
  child.kill('SIGKILL');
  while (findProcess(child.pid));
  return child;
}

/** Runs a job whose watchdog is started by `start`, and returns the watchdog's process. */
async function runWithWatchdog(start) {
  const spy = vi.spyOn(childProcess, 'spawn').mockImplementationOnce(start);
  syncBuiltinESMExports();
  const job = new Job(['sh', '-c', 'exit 7'], {});
  await job.ended();
  expect(await job.exitCode).toBe(7);
  return spy.mock.results[0].value;
}

test('a job runs if the shell of its watchdog is missing', async () => {
  const shell = await runWithWatchdog((_, ...rest) => spawn('/missing/sh', ...rest));
  expect(shell.pid).toBeUndefined();
});

test('a job runs if its watchdog was killed', async () => {
  const shell = await runWithWatchdog((...args) => killUnnoticed(spawn(...args)));
  expect(shell.stdin.errored.code).toBe('EPIPE');
});

test('opening the gate of a killed command is harmless', async () => {
  const { child, open } = spawnGated(['true'], { env: {}, detached: false });
  killUnnoticed(child);
  open();
  expect(await once(child, 'close')).toEqual([null, 'SIGKILL']);
  expect(child.stdio[3].errored.code).toBe('EPIPE');
});

test('a job gets the variables that a shell would drop', async () => {
  const script = 'process.exit(process.env["exit.code"])';
  const job = new Job([process.execPath, '-e', script], { 'exit.code': '7' });
  await job.ended();
  expect(await job.exitCode).toBe(7);
});

test('ps gives the parent, the group and the start of a process', () => {
  const child = spawn('cat', { detached: true });
  onTestFinished(() => child.kill());
  setPlatform('darwin');
  const found = findProcess(child.pid);
  expect(found).toMatchObject({ parent: process.pid, group: child.pid });
  expect(found.started).toBeGreaterThan(Date.UTC(2020, 0));
});

test('without a process table, the first process of a job can still be terminated', async () => {
  setPlatform('darwin');
  vi.stubEnv('PATH', '/missing');
  expect(listProcesses()).toBeNull();
  const job = new Job(['sleep', '60'], {});
  expect(job.pids).toHaveLength(1);
  job.terminate();
  await job.ended();
  expect([await job.exitCode, job.pids]).toEqual([143, []]);
});
