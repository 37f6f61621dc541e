/**
 * Proves that a member recovers when a stuck turn ends, and survives an error of the watchdog's
 * thread. The watchdog starts once in a process and removes its signal handlers, so a child runs
 * it.
 */
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { runProgram } from '../tools/command.ts';

const PROGRAM = `
  import { once } from 'node:events';
  import { stuckWatch } from './packages/node/dist/health/machine-guards.js';
  import { beginTurn, endTurn, startWatchdog } from './packages/node/dist/runtime/watchdog.js';

  startWatchdog();
  const [thread] = await once(process, 'worker');
  thread.emit('error', new Error('there is no inspector'));

  process.on('SIGTERM', () => {});
  const print = (what) => (code) => console.log(what, code, process.listenerCount('SIGTERM'));
  const problems = { raise: print('raised'), clear: print('cleared') };
  const replica = { running: { entry: '5' } };
  for (let turn = 0; turn < 2; turn += 1) {
    beginTurn(stuckWatch({ problems, options: {}, machine: {} }, () => replica));
    for (let second = 0; second < 5; second += 1) globalThis[Symbol.for('seedraft.watchdog')]();
    endTurn();
  }`;

test('the end of each stuck turn clears the problem and restores the signal handlers', async () => {
  const result = await runProgram(process.execPath, ['--input-type=module', '-e', PROGRAM], {
    cwd: ROOT,
  });
  expect(result).toEqual({
    code: 0,
    stdout: 'raised MACHINE_STUCK 0\ncleared MACHINE_STUCK 1\n'.repeat(2),
    stderr: '',
  });
});
