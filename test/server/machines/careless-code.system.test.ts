import { expect, test } from 'vitest';
import { runSeedraft } from '../../tools/command.ts';
import { statusAt } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';
import { serveMachine } from './serve-machine.ts';

const MACHINE = `
  import { pbkdf2Sync } from 'node:crypto';
  import { existsSync } from 'node:fs';
  import { defineMachine, table } from 'seedraft';

  const fail = (what) => { throw new Error(what); };
  const schema = (check) => ({ '~standard': { version: 1, vendor: 'test', validate: (value) => (check?.(), { value }) } });
  const never = new Promise(() => {});
  const effect = (run, timeout) => ({ input: schema(), idempotent: true, run, timeout });
  let breakPool;
  new Promise((resolve) => { breakPool = resolve; }).then(() => fail('pool'));

  const forVisitors = (commands) => process.env.REPLAYED ? commands : Object.fromEntries(
    Object.entries(commands).map(([name, one]) => [name, { access: 'public', ...(one.run ? one : { run: one }) }]));

  export default defineMachine({
    state: () => ({ rows: process.env.REPLAYED ? {} : table() }),
    commands: forVisitors({
      callback: () => [1].forEach(async () => fail('callback')),
      timeout: () => void setTimeout(fail, 0, 'timeout'),
      microtask: () => queueMicrotask(() => fail('microtask')),
      unprintable: () => void Promise.reject(Object.defineProperty(new Error(), 'stack', { get: fail })),
      pool: () => breakPool(),
      refined: { input: schema(async () => fail('refined')), run() {} },
      emit: { input: schema(), run: (_, name, { emit }) => void emit[name](null) },
      // The listener runs as the member's code, which has begun to listen for this signal.
      sabotage: () => void process.on('SIGHUP', () => fail('internal')),
      hash: () => void pbkdf2Sync('', '', 2e9, 64, 'sha512'),
      chain: () => void (async () => { for (;;) await null; })(),
      exit: () => process.exit(3),
    }),
    ...(!process.env.REPLAYED && {
      effects: {
        open: effect(async () => { await null; setImmediate(fail, 'open'); await never; }, 3_600_000),
        aborted: effect((_, { signal }) => { signal.onabort = () => fail('aborted'); return never; }, 1),
        greedy: effect(async () => {
          await null;
          // On a busy host the sampling thread may get no core for a while.
          while (!existsSync('data/running-handler'));
          for (const all = []; ; ) all.push(new Array(1e6).fill(0.5));
        }),
      },
      caller: {
        schema: schema(),
        fromToken(token) { Promise.reject(new Error('bad ' + token)); return never; },
      },
    }),
  });`;

const start = (env, command) => serveMachine(MACHINE, env, command);

const stray = (handler, error) =>
  new RegExp(`${handler} has caused an error that nothing caught: ${error}`);

test('a member with tables names and survives stray errors, but not its own', async () => {
  const { member, call, cwd, http, client } = await start();
  for (const name of ['callback', 'timeout', 'microtask']) {
    await call(name);
    await member.said(stray(`The command ${name}`, `Error: ${name}.*machine.mjs:\\d+`));
  }
  await call('unprintable');
  await member.said(stray('The command unprintable', 'a value that cannot be printed'));
  await call('pool');
  await member.said(stray("Code that the machine's file started while loading", 'Error: pool'));
  // This command has the member check the input by a query, outside of any transaction.
  await runSeedraft({ cwd }, 'call', 'refined', '1', '--endpoints', client);
  await member.said(stray('The command refined', 'Error: refined'));

  expect(await call('callback', undefined, { authorization: 'Bearer hush' })).toBe(401);
  await member.said(stray('caller.fromToken', 'Error: bad <token>'));
  await call('emit', 'open');
  await member.said(stray('The effect open', 'Error: open'));
  await member.said(/The effect open \(key [\w-]+\) failed, and is tried again: Error: open/);
  await call('emit', 'aborted');
  await member.said(stray('The effect aborted', 'Error: aborted'));
  expect((await statusAt(http)).problems).toContainEqual(
    expect.objectContaining({ code: 'STRAY_ERROR', subject: 'command timeout' }),
  );

  await call('sabotage');
  member.signal('SIGHUP');
  expect(await member.ended).toBe(70);
  expect(member.output).toMatch(/Error: internal.*seedraft itself failed/s);
});

test('a member without tables survives them too, and names a handler that exits', async () => {
  const { member, call } = await start({ REPLAYED: '1' });
  await call('callback');
  await member.said(stray('The command callback', 'Error: callback'));
  await call('exit');
  expect(await member.ended).toBe(3);
  expect(member.output).toContain('The command exit has ended this member by process.exit');
});

test('a member names the code in which it hangs or has run out of memory, and holds an effect back', async () => {
  const { member, call, ready, http, client, cwd } = await start(
    { NODE_OPTIONS: '--max-old-space-size=160' },
    'serve --frozen-timeout 2s',
  );
  const restart = async (lastHandler) => {
    await member.end('SIGKILL');
    await member.start().said(new RegExp(`${lastHandler} was running when`));
    await ready();
  };
  void call('hash');
  await member.said(/"MACHINE_STUCK".*The command hash has blocked this member/);
  await member.ended;
  expect(member.output).toContain('for 2 s, so the member kills its process');
  await restart('The command hash');

  await call('emit', 'greedy');
  await member.said(/heap out of memory/);
  await restart('The effect greedy');
  const [, key] = await until('the key', () => /greedy is held back for (\S+)/.exec(member.output));
  const { problems } = await statusAt(http);
  expect(problems).toContainEqual(expect.objectContaining({ code: 'WORK_HELD_BACK' }));
  expect(JSON.stringify(problems)).not.toContain(key);
  const { stdout } = await runSeedraft({ cwd }, 'status', '--endpoints', client);
  expect(stdout).toContain(key);

  void call('chain');
  await member.said(/The command chain has blocked this member/);
});
