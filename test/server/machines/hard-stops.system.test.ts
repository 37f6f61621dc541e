/** Proves what `serve` does after a real hard stop, and that it reports a missing time limit. */
import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { statusAt } from '../../tools/members.ts';
import { serveMachine } from './serve-machine.ts';

const MACHINE = `
  import { AsyncResource } from 'node:async_hooks';
  import { existsSync } from 'node:fs';
  import { defineMachine, table } from 'seedraft';

  if (existsSync('throws')) throw new Error('no database');
  while (existsSync('blocks')) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
  const { open } = await import('node:inspector');
  const SAMPLE = \`
import { nothing } from "nowhere";
export { nothing };\`;
  let depth = 0;
  const loop = () => { depth += 1; try { for (;;); } finally { depth -= 1; } };

  export default defineMachine({
    state: () => ({ rows: table() }),
    commands: {
      loop,
      scoped: AsyncResource.bind(AsyncResource.bind(loop)),
      check() { if (depth !== 0 || !/nowhere.*export/s.test(SAMPLE)) throw new Error('damaged'); },
      late: () => void setImmediate(() => { throw new Error('late'); }),
      inspect: () => void setImmediate(open, 0, '127.0.0.1'),
    },
  });`;

const problemsAt = async (http) => (await statusAt(http)).problems.map(({ code }) => code);

test('each stop is logged, counted and undone, also inside an async scope', async () => {
  const { member, call, cwd, http } = await serveMachine(MACHINE);
  rmSync(path.join(cwd, 'machine.mjs'));
  for (const name of ['loop', 'scoped']) {
    await call(name);
    await expect.poll(() => member.output).toContain(`"HARD_STOP","handler":"The command ${name}"`);
    await expect.poll(() => call('check')).toBe(200);
  }
  expect(await problemsAt(http)).not.toContain('RESTART_NEEDED');
  const uncounted = async () => {
    const metrics = await (await fetch(`http://${http}/metrics`)).text();
    const [, count] = /^seedraft_hard_stops_total (\d+)/m.exec(metrics);
    return member.output.match(/"HARD_STOP"/g).length - count;
  };
  await expect.poll(uncounted).toBe(0);

  // The new code has its positions, and its uncaught errors are still handled.
  await call('late');
  await member.said(/nothing caught: Error: late.*machine.mjs:21:51/);

  expect(await problemsAt(http)).not.toContain('NO_TIME_LIMIT');
  await call('inspect');
  await member.said(/Handlers have no time limit, because the inspector is open/);
  await expect.poll(() => problemsAt(http)).toContain('NO_TIME_LIMIT');
});

test.each([
  ['blocks', /top-level code of the state machine's files has not finished within 5 s/],
  ['throws', /no database \(machine.mjs:6:/],
])('a member stops if its top level %s in a reload', async (file, error) => {
  const { member, call, cwd } = await serveMachine(MACHINE);
  writeFileSync(path.join(cwd, file), '');
  call('loop').catch(() => {});
  expect(await member.ended).toBe(1);
  expect(member.output).toMatch(error);
  expect(member.output).toMatch(/RESTART_NEEDED.*restart this member's process/);
});

test('the reload can be turned off', async () => {
  const { call, http } = await serveMachine(MACHINE, {}, 'serve --after-hard-stop continue');
  await call('loop');
  await expect.poll(() => call('check')).toBe(500);
  await expect.poll(() => problemsAt(http)).toContain('RESTART_NEEDED');
});
