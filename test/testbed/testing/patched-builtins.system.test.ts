/**
 * Libraries replace functions of Node with ones that read the clock: graceful-fs, which Jest and
 * Playwright load, does so with `fs.closeSync`. Proves that the user's machine is not blamed when
 * the testbed itself calls such a function, and is still blamed for its own use of the clock.
 */
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { runProgram } from '../../tools/command.ts';

const TOP = fileURLToPath(new URL('../../..', import.meta.url));

const PROGRAM = `
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const called = new Set();
function patch(owner, name) {
  const original = owner[name];
  owner[name] = Object.assign(function (...given) {
    called.add(name);
    Date.now();
    return original.apply(this, given);
  }, original);
}
for (const name of Object.keys(fs)) if (name.endsWith('Sync') && fs[name]) patch(fs, name);
patch(process, 'cwd');
patch(process.stdout, 'write');
syncBuiltinESMExports();

const { defineMachine, simulate } = await import('seedraft');
const { runCommands } = await import('seedraft/fast-check');
const adding = (amount) =>
  defineMachine({
    state: () => ({ count: 0 }),
    commands: { add: (state) => void (state.count += amount()) },
  });
const commands = [{ ask: 0, draws: [] }];
const outcomeOf = (action) => {
  try {
    return action();
  } catch ({ message }) {
    return message;
  }
};

called.clear();
const printing = adding(() => (process.stdout.write('printed\\n'), 1));
const operations = outcomeOf(() => runCommands(printing, commands).length);
const isStruck = called.has('closeSync') && called.has('write');
const { verdict } = simulate(adding(() => 1), { name: 'short', workload: { for: '1s' } }, 1);
const blamed = outcomeOf(() => runCommands(adding(() => Date.now()), commands));
console.error(JSON.stringify({ operations, isStruck, verdict, blamed }));
`;

test('replaced functions of Node that read the clock fail no correct machine', async () => {
  const words = ['--input-type=module', '--eval', PROGRAM];
  const { stdout, stderr } = await runProgram(process.execPath, words, { cwd: TOP });
  expect(JSON.parse(stderr)).toEqual({
    operations: 1,
    isStruck: true,
    verdict: 'pass',
    blamed: expect.stringContaining('Date.now'),
  });
  expect(stdout).toContain('printed');
});
