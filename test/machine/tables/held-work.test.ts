/** Proves that work in which a process has ended waits alone, whatever its kind, and runs later. */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { encodeRequest } from '../../../packages/machine/src/index.ts';
import { callerOf } from '../../../packages/machine/src/tables/callers.ts';
import { Alone, anything, handlers, resultOf } from './alone.ts';

const MINUTE = 60_000;

function start() {
  const runs = [];
  const host = { slow: () => false };
  const definition = (more) =>
    defineMachine({
      state: () => ({ rows: table().index('due', ({ at }) => at) }),
      commands: handlers({
        add: ({ rows }, [key, wait], { time }) => void rows.set(key, { at: wait && time + wait }),
        send: (_, what, { emit }) => void emit.mail(what),
      }),
      queries: handlers({ echo: (_, input) => input }),
      effects: { mail: { input: anything, concurrency: 1, run() {} } },
      timers: {
        ring: {
          table: 'rows',
          index: 'due',
          run({ rows }, { key }) {
            runs.push(key);
            host.slow(key);
            rows.delete(key);
          },
        },
      },
      ...more,
    });
  const alone = new Alone(definition());
  alone.tick();
  const pass = (milliseconds) => {
    alone.date += milliseconds;
    alone.clock += milliseconds;
    alone.settle();
    alone.machine.evaluation.effects.start(alone.date);
    return runs.splice(0);
  };
  /** Notes the first task of this kind, as a member does if its process ends in it. */
  const endIn = (kind, action) => {
    const tasks = [];
    alone.machine.executor.around = (task, run) => tasks.push(task) && run();
    action();
    const { name, item } = tasks.find((task) => task.kind === kind && task.item);
    alone.discard(0);
    alone.ends = [...alone.ends, { kind, name, item }];
    runs.length = 0;
  };
  return { alone, runs, host, definition, pass, endIn };
}

test("a timer's row waits from when it comes up, longer after each end, and is then forgotten", () => {
  const { alone, pass, endIn } = start();
  alone.command('add', ['bad', 1]);
  alone.command('add', ['good', 2]);
  alone.date += 2;
  endIn('timer', () => alone.evaluate([]));
  alone.ends = [...alone.ends, ...alone.ends];
  expect([pass(10 * MINUTE), alone.held]).toEqual([['good'], ['"bad"']]);
  expect([pass(4 * MINUTE - 1), pass(1), alone.ends]).toEqual([[], ['bad'], []]);
  expect(alone.failures).toEqual([]);
});

test("a migration's row fails no dry run for good, and does not keep the leader busy", () => {
  const { alone, definition, pass, endIn } = start();
  alone.command('add', ['bad']);
  alone.restart(definition({ version: 2, migrate: { rows: (row) => row } }));
  const { evaluation } = alone.machine;
  endIn('dry run', () => alone.dryRun());
  const dryRun = () => evaluation.restartDryRun() ?? alone.dryRun();
  expect(dryRun()).toBe('failed');
  alone.clock += MINUTE;
  expect(dryRun()).toBe('passed');

  endIn('migration', () => alone.evaluate([]));
  alone.tick();
  expect(evaluation.dueAt()).toBeGreaterThan(alone.date);
  expect([alone.command('add', ['good']), evaluation.tables()[0].migratedRows]).toEqual([
    undefined,
    0,
  ]);
  pass(MINUTE);
  expect([evaluation.tables()[0].migratedRows, alone.failures]).toEqual([null, []]);
});

test.each(['effect', 'command'])(
  'an effect waits without a slot after an end in its %s',
  (kind) => {
    const { alone, runs, pass } = start();
    alone.command('send', 'bad');
    const [{ key }] = resultOf(alone.machine.query({ effects: ['list', ''] }));
    alone.date += 1;
    alone.command('send', 'good');
    alone.ends = [{ kind, name: 'any', item: key }];
    alone.machine.effects.perform = ({ input, attempt }, done) => {
      runs.push(`${input} ${attempt}`);
      finish = () => done({ result: undefined });
    };
    let finish;
    expect([pass(0), alone.held]).toEqual([['good 1'], [key]]);
    finish();
    for (const { command, done } of alone.proposed.splice(0)) {
      alone.evaluate([command]);
      const [answer] = alone.pending[0].results;
      alone.apply();
      done(answer);
    }
    expect([pass(MINUTE - 1), pass(1)]).toEqual([[], ['bad 1']]);
  },
);

test('a live query waits for its caller and input, and after a second caller for all', () => {
  const { alone, endIn } = start();
  const ask = (id, input) => {
    const query = { call: encodeRequest('echo', input), caller: callerOf({ id }).bytes, after: 0 };
    const result = resultOf(alone.machine.query(query));
    return result.rejected ?? result;
  };
  endIn('query', () => ask('ada', 1));
  expect([ask('ada', 1), ask('ada', 2), ask('bob', 1)]).toEqual(['TRY_AGAIN', 2, 1]);
  endIn('query', () => ask('bob', 1));
  expect([ask('cy', 1), ask('cy', 2)]).toEqual(['TRY_AGAIN', 2]);
  alone.clock += MINUTE;
  expect([ask('cy', 1), ask('cy', 1), ask('ada', 1)]).toEqual([1, 1, 1]);
});

test('stalls of the host that strike one sound row after the other fail none, and delay none', () => {
  const { alone, host, pass } = start();
  const stalls = new Map();
  host.slow = (key) => {
    stalls.set(key, (stalls.get(key) ?? 0) + 1);
    if (stalls.get(key) <= 3) alone.clock += 5000;
  };
  for (let key = 0; key < 20; key += 1) alone.command('add', [key, 1]);
  expect([pass(1).length, alone.failures]).toEqual([80, []]);
});
