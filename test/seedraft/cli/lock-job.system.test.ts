/**
 * `seedraft lock` and `elect` own their job: no process of it outlives the lock, whatever ends
 * it; the job keeps its terminal; and the exit code is the job's.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'seedraft/client';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { listProcesses } from '../../../packages/seedraft/src/cli/job/process-table.ts';
import { BIN } from '../../tools/command.ts';
import { NodeCluster } from '../../tools/members.ts';

let cluster;
let client;
let endpoint;
let count = 0;
const started = [];

beforeAll(async () => {
  cluster = await NodeCluster.start(1);
  endpoint = (await cluster.leader()).clientAddress;
  client = await connect({ endpoints: [endpoint] });
});
afterEach(() => {
  for (const child of started.splice(0)) child.kill('SIGKILL');
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
});

/** In a session of its own, so that it has no terminal even if the tests have one. */
function run(file, args, env = {}) {
  const child = spawn(file, args, {
    env: { ...process.env, SEEDRAFT_ENDPOINTS: endpoint, ...env },
    detached: true,
  });
  started.push(child);
  const one = { child, text: '', code: once(child, 'exit').then(([code]) => code) };
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (it) => (one.text += it));
  const says = async (pattern) => {
    await expect.poll(() => one.text).toMatch(pattern);
    return pattern.exec(one.text)[1];
  };
  return Object.assign(one, { says, pid: async () => Number(await says(/pid (\d+)\s/)) });
}

const seedraft = (...args) => run(process.execPath, [BIN, ...args]);

function locked(script, ...flags) {
  const name = `job-${++count}`;
  return Object.assign(seedraft('lock', name, ...flags, '--', 'sh', '-c', script), { name });
}

function atTerminal(script) {
  const name = `job-${++count}`;
  const line = `exec "$NODE" "$BIN" lock ${name} -- sh -c "$JOB"`;
  const env = { NODE: process.execPath, BIN, JOB: script, SHELL: '/bin/sh' };
  return Object.assign(run('script', ['-qec', line, '/dev/null'], env), { name });
}

const isRunning = (pid) => listProcesses().some((one) => one.pid === pid);
const isHeld = async (name) => (await client.kv('locks').get(name)) !== null;
const waiters = async () => (await client.kv('$waiters').scan()).items.map((one) => one.value);
const WORKER = `sh -c 'echo pid $$; exec sleep 600'`;
const STUBBORN = `sh -c 'trap "" TERM; echo pid $$; exec sleep 600'`;

describe.runIf(process.platform === 'linux')('the job', () => {
  test.each(['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR2'])(
    '%s ends the program that a script has called, and releases the lock',
    async (signal) => {
      const job = locked(`${WORKER}; echo finished`);
      const pid = await job.pid();
      job.child.kill(signal);
      expect(await job.code).toBe(143);
      expect([isRunning(pid), await isHeld(job.name)]).toEqual([false, false]);
    },
  );

  test('a process that ignores SIGTERM keeps the lock until a second signal kills it', async () => {
    const job = locked(`${STUBBORN}; echo finished`);
    const pid = await job.pid();
    job.child.kill('SIGTERM');
    await job.says(/a second signal kills it/);
    expect([isRunning(pid), await isHeld(job.name)]).toEqual([true, true]);
    job.child.kill('SIGHUP');
    await job.code;
    expect([isRunning(pid), await isHeld(job.name)]).toEqual([false, false]);
  });

  test.concurrent.each([
    ['in its group, without its environment', () => locked(`env -i ${WORKER} & exit 3`)],
    ['in a session of its own', () => locked(`setsid ${WORKER} & exit 3`)],
    ['at a terminal', () => atTerminal(`${WORKER} & exit 3`)],
  ])('a process that is left behind %s keeps the lock', async (_, start) => {
    const job = start();
    // The hook after another of these tests must not end it.
    started.pop();
    const pid = await job.pid();
    await job.says(new RegExp(`until these processes have ended: ${pid}\\s`));
    expect(await isHeld(job.name)).toBe(true);
    process.kill(pid);
    expect(await job.code).toBe(3);
    expect(await isHeld(job.name)).toBe(false);
  });

  test('a lost lock kills even a process that ignores SIGTERM and has left the group', async () => {
    const job = locked(`setsid ${STUBBORN}; echo finished`, '--ttl', '5s');
    const pid = await job.pid();
    await client.kv('locks').delete(job.name);
    expect(await job.code).toBe(69);
    expect(isRunning(pid)).toBe(false);
    await job.says(/LOCK_LOST/);
  });

  test('SIGKILL to seedraft kills the job, and leaves the lock to expire', async () => {
    const job = locked(`${STUBBORN}; echo finished`, '--ttl', '5s');
    const pid = await job.pid();
    process.kill(-job.child.pid, 'SIGKILL');
    await expect.poll(() => isRunning(pid)).toBe(false);
  });

  const KILLER = `sh -c 'trap "" HUP; echo pid $$; kill -9 $0; exec sleep 600' $PPID`;
  const withEnvironment = (env, ...command) =>
    run(process.execPath, [BIN, 'lock', `job-${++count}`, '--', ...command], env);

  test.each([
    ['without its environment', () => locked(`exec env -i ${KILLER}`)],
    ['in a session of its own', () => locked(`setsid ${KILLER} & wait`)],
    ['at a terminal', () => atTerminal(`${KILLER} & wait`)],
    ['that no shell may start', () => withEnvironment({ 'a.b': '1' }, 'sh', '-c', KILLER)],
  ])('SIGKILL to seedraft in the first moment kills a job %s', async (_, start) => {
    const pid = await start().pid();
    await expect.poll(() => isRunning(pid)).toBe(false);
  });

  test('gets variables whose names a shell would drop', async () => {
    await withEnvironment({ 'a.b': 'kept' }, 'printenv', 'a.b').says(/kept/);
  });

  test('reads its terminal and /dev/tty, and gets Ctrl-C', async () => {
    const job = atTerminal(
      `trap 'echo interrupted; exit 7' INT; echo ready; read a; read b </dev/tty; ` +
        `echo "got $a $b" >/dev/tty; ${WORKER}`,
    );
    await job.says(/ready/);
    job.child.stdin.write('one\ntwo\n');
    await job.says(/got one two/);
    const pid = await job.pid();
    job.child.stdin.write('\x03');
    expect(await job.code).toBe(7);
    expect([isRunning(pid), await isHeld(job.name)]).toEqual([false, false]);
  });

  test('a closed terminal ends a job that ignores SIGHUP, and releases the lock', async () => {
    const job = atTerminal(`trap '' HUP; ${WORKER}; echo finished`);
    const pid = await job.pid();
    job.child.kill('SIGKILL');
    await expect.poll(() => isHeld(job.name)).toBe(false);
    expect(isRunning(pid)).toBe(false);
  });
});

describe('the exit code', () => {
  test('is 128 plus the signal that ended the job', async () => {
    expect(await locked('kill -KILL $$').code).toBe(137);
  });

  test('is 64 if the command cannot be run, and the lock is released', async () => {
    const job = seedraft('lock', 'absent', '--', 'no-such-program');
    expect(await job.code).toBe(64);
    expect(await isHeld('absent')).toBe(false);
  });

  test('is 130 without a trace for a waiter that is interrupted', async () => {
    const lock = await client.lock('busy');
    const waiter = seedraft('elect', 'busy', 'standby', '--', 'echo', 'ran');
    await expect.poll(waiters).toEqual(['busy']);
    waiter.child.kill('SIGHUP');
    expect([await waiter.code, waiter.text]).toEqual([130, '']);
    expect(await waiters()).toEqual([]);
    await lock.release();
  });

  test("is the job's if the lock cannot be released", async () => {
    const own = await NodeCluster.start(1);
    const { clientAddress } = await own.leader();
    const job = locked('echo ready; read line', '--endpoints', clientAddress, '--ttl', '60s');
    await job.says(/ready/);
    await own.stop();
    job.child.stdin.write('\n');
    expect(await job.code).toBe(0);
    await job.says(/could not be released \(TIMEOUT\)/);
  });
});
