/**
 * Proves that a member recovers when a stuck call ends, that only such a call is interrupted, and
 * that it survives an error of the watchdog's thread. The watchdog starts once in a process and
 * removes its signal handlers, so a child runs it.
 */
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { runProgram } from '../tools/command.ts';

const PROGRAM = `
  import { once } from 'node:events';
  import { stuckWatch } from './packages/node/dist/health/machine-guards.js';
  import { beginCall, endCall, startWatchdog } from './packages/node/dist/runtime/watchdog.js';

  startWatchdog();
  const [thread] = await once(process, 'worker');
  thread.emit('error', new Error('there is no inspector'));

  process.on('SIGTERM', () => {});
  const print = (what) => (code) => console.log(what, code, process.listenerCount('SIGTERM'));
  const problems = { raise: print('raised'), clear: print('cleared') };
  const replica = { running: { entry: '5' } };
  const watched = stuckWatch({ problems, options: {}, machine: {} }, () => replica);
  const HOOK = Symbol.for('seedraft.watchdog');
  const interrupt = globalThis[HOOK];
  beginCall(watched);
  interrupt(1);
  endCall();

  let interrupts = 0;
  Object.defineProperty(globalThis, HOOK, { value: (call) => interrupt(call, (interrupts += 1)) });
  const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
  for (let call = 0; call < 100; call += 1) {
    beginCall(watched);
    block();
  }
  // This interrupt comes after its call has ended.
  interrupt(2);
  const before = interrupts;
  while (interrupts === before) block();
  for (let step = 0; step < 30; step += 1) block();
  endCall();
  console.log(interrupts, 'interrupt');`;

test('the end of each stuck call clears the problem and restores the signal handlers', async () => {
  const result = await runProgram(process.execPath, ['--input-type=module', '-e', PROGRAM], {
    cwd: ROOT,
  });
  expect(result).toEqual({
    code: 0,
    stdout: 'raised MACHINE_STUCK 0\ncleared MACHINE_STUCK 1\n'.repeat(2).concat('1 interrupt\n'),
    stderr: '',
  });
});
