/**
 * Proves, with clocks that the handlers advance, who pays for a slow handler and for a slow host.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { defineMachine, table } from 'seedraft';
import { describe, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { encodeRequest } from '../../../packages/machine/src/index.ts';
import { callerOf } from '../../../packages/machine/src/tables/callers.ts';
import { Alone, handlers, resultOf, START } from './alone.ts';

/** The time limit is 100 ms. The input of `add`, `count` and `mine` is their CPU time. */
function start(more = () => ({})) {
  const host = { runs: 0, cleanups: 0, pauses: 0 };
  const work = (milliseconds = 0) => {
    host.runs += 1;
    alone.cpuTime += milliseconds;
    alone.clock += milliseconds + (host.pauses > 0 ? 150 : 0);
    host.pauses = Math.max(0, host.pauses - 1);
  };
  const definition = (version) =>
    defineMachine({
      state: () => ({ rows: table(), total: 0 }),
      commands: handlers({
        add({ rows }, milliseconds) {
          work(milliseconds);
          return rows.set(rows.size, true).size;
        },
        use(state, how) {
          const keys = state.rows.keys();
          state.rows.set('half', 'done');
          work(100);
          try {
            return {
              get: () => state.rows.get('half'),
              next: () => keys.next(),
              field: () => state.total,
            }[how]();
          } catch {
            host.cleanups += 1;
          }
        },
        compute: (_, milliseconds) => work(milliseconds),
      }),
      queries: handlers({
        count: ({ rows }, milliseconds) => work(milliseconds) ?? rows.size,
        mine: (_, milliseconds, { caller }) => work(milliseconds) ?? caller.id,
      }),
      ...version,
    });
  const alone = new Alone(definition(more(work)));
  alone.tick();
  const ask = (queries, budget = 20, isOverdue = false) =>
    alone.machine.evaluation
      .query(
        queries.map((query) => ({ query, isOverdue })),
        budget,
      )
      .map((one) => one && resultOf(one.answer));
  /** Returns the code of a command's answer, and its delay. */
  const refusal = (operation) => {
    alone.evaluate([operation]);
    const [answer] = alone.pending[0].results;
    alone.apply();
    return answer.slice(1);
  };
  const follow = (query) => {
    const results = [];
    alone.machine.watch({ ...query, after: 0 }, (_, answer) =>
      results.push(answer[1] ?? resultOf(answer)),
    );
    return results;
  };
  const runLive = () => alone.machine.evaluation.live.run(9, 20);
  return { alone, host, work, definition, ask, refusal, follow, runLive };
}

const by = (id, name, input) => ({
  call: encodeRequest(name, input),
  ...(id && { caller: callerOf({ id }).bytes }),
});
const EXCEEDED = ['LIMIT_EXCEEDED'];

test('without descriptors for a hard stop, calls are refused and timers still run', () => {
  const ring = {
    at: ({ total }) => (total === 0 ? alarm : undefined),
    run(state) {
      state.total = 1;
    },
  };
  const alarm = START + 1000;
  const { alone } = start(() => ({ timers: { ring }, queries: { total: ({ total }) => total } }));
  const inTime = vi.spyOn(alone, 'inTime').mockImplementation(() => {
    throw Object.assign(new Error('too many open files'), { code: 'EMFILE' });
  });
  expect(alone.command('add').rejected).toBe('TRY_AGAIN');
  alone.tick(2000);
  inTime.mockRestore();
  expect(alone.query('total')).toBe(1);
});

describe('the deadline', () => {
  test.each(['get', 'next', 'field'])(
    'is an exception at %s, which fails the call even if it is caught',
    (how) => {
      const { alone, host } = start();
      const [[before, late, after]] = alone.evaluate([['add'], ['use', how], ['add']], [['add']]);
      expect([before, late.rejected, after.rejected, host.cleanups]).toEqual([
        1,
        'LIMIT_EXCEEDED',
        'TRY_AGAIN',
        1,
      ]);
      expect(alone.evaluate([['add']])).toEqual([[2]]);
      expect(alone.failures).toEqual([expect.stringContaining('within 100 ms')]);
    },
  );

  test('does not replace the answer that a key has stored', () => {
    const { alone, work, refusal } = start();
    const keyed = { ...by('ada', 'add'), key: ['', 'k'] };
    alone.send(keyed);
    vi.spyOn(alone.machine.executor, 'around').mockImplementationOnce(
      (_, run) => work(100) ?? run(),
    );
    expect(refusal(keyed)).toEqual(['TRY_AGAIN', 0]);
    alone.clock += 200;
    expect(alone.send(keyed)).toBe(1);
  });

  test('counts from the beginning of each task', () => {
    expect(
      start().alone.evaluate([
        ['add', 49],
        ['add', 99],
      ]),
    ).toEqual([[1, 2]]);
  });

  test('does not keep the key of a command that has returned from being stored', () => {
    const { alone, host } = start();
    for (const _ of [1, 2])
      expect(alone.send({ ...by('ada', 'compute', 150), key: ['', 'k'] })).toBeUndefined();
    expect(host.runs).toBe(1);
  });
});

describe('a hold', () => {
  test.each([
    ['a caller', 'bob', by('ada', 'add'), [200, 400, 800, 1600, 3200, 3200]],
    ['an operation without a caller', undefined, by(undefined, 'compute'), [200, 400, 800, 800]],
  ])('on %s grows, spares others, and is forgotten', (_, id, other, lengths) => {
    const { alone, refusal } = start();
    const expectHold = (length) => {
      expect([by(id, 'add', 100), by(id, 'add'), other].map(refusal)).toEqual([
        EXCEEDED,
        ['TRY_AGAIN', length],
        [],
      ]);
      alone.clock += length;
    };
    lengths.forEach(expectHold);
    alone.clock += 12_000;
    expectHold(200);
  });

  test("after a slow query spares the caller's other operations, and a shared live query", () => {
    const { refusal, ask, follow, runLive } = start();
    expect(ask([by('bob', 'count', 100), by('ada', 'count')])).toMatchObject([
      { rejected: 'LIMIT_EXCEEDED' },
      null,
    ]);
    expect(ask([by('bob', 'count'), by('ada', 'count')])).toMatchObject([
      { rejected: 'TRY_AGAIN' },
      0,
    ]);
    const results = [by('bob', 'count'), by('ada', 'count'), by('bob', 'mine')].map(follow);
    runLive();
    expect(results).toEqual([[0], [0], ['bob']]);
    expect(refusal(by('bob', 'add'))).toEqual([]);
  });

  test.each([
    ['one caller is on that caller', 'bob', { rejected: 'TRY_AGAIN' }],
    ['two callers is only on that query', 'eve', 0],
  ])('after a live query of %s', (_, second, answer) => {
    const { ask, follow, runLive } = start();
    const results = [
      by('bob', 'count', 100),
      by(second, 'count', 100),
      by('ada', 'count'),
      by('cy', 'count'),
    ].map(follow);
    runLive();
    runLive();
    expect(results).toEqual([EXCEEDED, EXCEEDED, [0], [0]]);
    expect(ask([by('bob', 'count')])).toMatchObject([answer]);
  });

  test('lets the further commands of an entry run', () => {
    const { alone } = start();
    alone.command('add', 100);
    expect(alone.evaluate([['add'], by('ada', 'add')])).toMatchObject([
      [{ rejected: 'TRY_AGAIN' }, 1],
    ]);
    expect(alone.pending[0].commands).toHaveLength(1);
  });
});

describe('a pause of the host', () => {
  const KEYED = { ...by('ada', 'add', 80), key: ['', 'k'] };

  test('is retried at once, however often it happens, and is neither logged nor stored', () => {
    const { alone, host, refusal } = start();
    for (let round = 1; round <= 10; round += 1) {
      const keyed = { ...KEYED, key: ['', `k${round}`] };
      host.pauses = 1;
      expect([refusal(keyed), alone.send(keyed)]).toEqual([['TRY_AGAIN', 0], round]);
    }
    expect(alone.failures).toEqual([]);
  });

  test.each([
    ['blocks', 0, [0, 100, 300, 700, 800, 800, 800], 'in an effect'],
    ['computes on a busy host', 40, [0, 100], 'several calls'],
  ])(
    'is told from a handler that %s by bounded retries, whose failure is not stored',
    (_, cpuTime, delays, remedy) => {
      const { alone, host, refusal } = start();
      const keyed = { ...KEYED, ...by('ada', 'add', cpuTime) };
      for (const delay of delays) {
        host.pauses = 1;
        expect(refusal(keyed)).toEqual(['TRY_AGAIN', delay]);
        if (delay > 0) expect(refusal(keyed)).toEqual(['TRY_AGAIN', delay]);
        expect(refusal(by('ada', 'add'))).toEqual([]);
        alone.clock += delay;
      }
      host.pauses = 1;
      expect(alone.send(keyed)).toEqual({
        rejected: 'LIMIT_EXCEEDED',
        details: expect.stringContaining(remedy),
      });
      expect(refusal(by('ada', 'add'))).toEqual(['TRY_AGAIN', 200]);
      alone.clock += 800;
      expect(alone.send(keyed)).toBe(delays.length + 1);
    },
  );

  test('in every call of a handler leads to a backoff for other inputs too', () => {
    const { host, refusal } = start();
    host.pauses = 9;
    expect([1, 2, 3].map((input) => refusal(by('ada', 'add', input))[1])).toEqual([0, 100, 100]);
    expect(host.runs).toBe(2);
  });

  test('during calls with different inputs throttles only that handler, and every call may be retried', () => {
    const { alone, host, refusal } = start();
    for (const input of [60, 61, 62]) {
      [alone.clock, host.pauses] = [alone.clock + 100, 1];
      expect(refusal(by('ada', 'add', input))[0]).toBe('TRY_AGAIN');
    }
    expect(refusal(by('ada', 'add'))).toEqual(['TRY_AGAIN', 200]);
    expect(refusal(by('ada', 'compute'))).toEqual([]);
  });

  test('is not blamed on a task for the CPU time of those before it', () => {
    const { alone, host } = start();
    alone.machine.executor.around = (task, run) => {
      host.pauses = Number(task.name === 'add');
      return run();
    };
    expect(
      alone.evaluate([
        ['compute', 45],
        ['add', 60],
      ])[0][1].rejected,
    ).toBe('TRY_AGAIN');
  });

  test('makes a live query run again, and its subscriber notices nothing', () => {
    const { host, follow, runLive } = start();
    const results = follow(by('ada', 'count'));
    host.pauses = 1;
    runLive();
    expect(results).toEqual([]);
    runLive();
    expect(results).toEqual([0]);
  });

  test('fails neither a dry run nor a migration, which keep to the budget', () => {
    const { alone, host, work, definition } = start();
    for (const _ of [1, 2, 3, 4, 5]) alone.command('add');
    alone.restart(definition({ version: 2, migrate: { rows: () => work(10) ?? 'new' } }));
    const { evaluation, executor } = alone.machine;
    let tasks = 0;
    executor.around = (task, run) => {
      if (task.name === 'rows' && ++tasks % 4 === 0) alone.clock += 150;
      return run();
    };
    evaluation.dryRun().step(alone.maxBytes, 20);
    expect([evaluation.dryRun().rows, alone.dryRun(), evaluation.dryRun().rows]).toEqual([
      2,
      'passed',
      5,
    ]);

    [alone.budget, host.runs, tasks] = [20, 0, 1];
    alone.tick();
    expect(evaluation.tables()[0].migratedRows).toBe(2);
    tasks = 2;
    alone.tick();
    expect(evaluation.tables()[0].migratedRows).toBe(3);
    alone.settle();
    expect([evaluation.tables()[0].migratedRows, host.runs, alone.failures]).toEqual([null, 5, []]);
  });
});

describe('the budget', () => {
  test('ends an evaluation after an entry, and half of the limit ends the entry', () => {
    const { alone } = start();
    alone.budget = 20;
    const add = ['add', 10];
    expect(alone.evaluate([add], [add], [add])).toEqual([[1], [2]]);
    expect(alone.evaluate(Array(6).fill(add))).toMatchObject([
      [3, 4, 5, 6, 7, { rejected: 'TRY_AGAIN' }],
    ]);
  });

  test('leaves further queries waiting, or tells their clients to retry once they are overdue', () => {
    const { ask } = start();
    const queries = Array(3).fill(by('ada', 'count', 10));
    expect(ask(queries)).toEqual([0, 0, null]);
    expect(ask(queries, 20, true)).toMatchObject([0, 0, { rejected: 'TRY_AGAIN' }]);
    expect(ask(queries, 0)).toEqual([null, null, null]);
  });

  test('goes first to the caller that has lately had the least time', () => {
    const { alone, ask } = start();
    for (const _ of [1, 2, 3, 4]) ask(Array(40).fill(by('bob', 'count', 0.5)));
    ask([by('cy', 'count', 60)]);
    const queries = ['bob', 'cy', 'ada'].map((id) => by(id, 'mine', 10));
    expect(ask(queries)).toEqual([null, 'cy', 'ada']);
    alone.clock += 1000;
    expect(ask(queries)).toEqual(['bob', 'cy', null]);
  });

  test('goes to another operation before a crowd with one slow call each', () => {
    const { ask } = start();
    ask([by('bob', 'count', 60)]);
    expect(ask([by('cy', 'count', 60), by('ada', 'mine', 20)])).toEqual([null, 'ada']);
  });

  test('is shared fairly by live queries too', () => {
    const { follow, runLive } = start();
    const results = [by('bob', 'count', 60), by('bob', 'count', 61), by('ada', 'count', 20)].map(
      follow,
    );
    runLive();
    runLive();
    expect(results).toEqual([[0], [], [0]]);
  });

  test('is not needed for a first read that another subscriber has made, unless that read its caller', () => {
    const { ask, host } = start();
    const reads = (name, ms) =>
      ['ada', 'bob', 'ada'].map((id) => ({ ...by(id, name, ms), after: 0 }));
    expect([ask(reads('count', 20)), host.runs]).toEqual([[0, 0, 0], 1]);
    expect([ask(reads('mine', 1)), host.runs]).toEqual([['ada', 'bob', 'ada'], 3]);
    expect(ask(reads('count', 100)).map(({ rejected }) => rejected)).toEqual(
      Array(3).fill('LIMIT_EXCEEDED'),
    );
  });
});

test('commands wait for timers that are due, but not for a backlog of slow ones', () => {
  let backlog = 0;
  const { alone } = start((work) => ({
    timers: {
      sweep: {
        at: ({ total }) => (total < backlog ? 0 : undefined),
        run(state) {
          work(60);
          state.total += 1;
        },
      },
    },
  }));
  for (const count of [1, 2]) {
    backlog += 10;
    alone.discard(0);
    const results = [1, 2, 3].map(() => alone.command('add'));
    expect(results).toMatchObject([{ rejected: 'TRY_AGAIN' }, { rejected: 'TRY_AGAIN' }, count]);
    expect(alone.settle()).toBe(9);
  }
});

test("a command that emits in bulk spends neither its entry nor its time on the schema's values", () => {
  const trim = vi.fn((text) => text.trim());
  const { alone } = start(() => ({
    effects: { mail: { input: z.string().transform(trim), run() {} } },
    commands: {
      send(_, __, { emit }) {
        for (let n = 0; n < 1000; n += 1) emit.mail(` ${'x'.repeat(2500)}`);
      },
    },
  }));
  expect([alone.command('send'), trim.mock.calls.length]).toEqual([undefined, 1100]);
});

test('effects begin within a budget for each turn, and not after the member has stopped', async () => {
  const { alone, host } = start((work) => ({ effects: { hash: { run: () => work(10) } } }));
  const { effects } = alone.machine;
  for (let n = 0; n < 9; n += 1) effects.perform({ name: 'hash', key: `${n}` }, () => {});
  await Promise.resolve();
  expect(host.runs).toBe(2);
  await nextTurn();
  expect(host.runs).toBe(4);
  effects.stop();
  await nextTurn();
  expect(host.runs).toBe(4);
});

test('tokens are checked within a budget for each turn, and equal ones that wait share a check', async () => {
  const { alone, host } = start((work) => ({
    caller: { schema: z.object({ id: z.string() }), fromToken: (id) => work(30) ?? { id } },
  }));
  const checks = ['bob', 'bob', 'bob', 'ada', 'bob'].map((token) =>
    alone.machine.callers.of(token),
  );
  expect(host.runs).toBe(1);
  const ids = (await Promise.all(checks)).map(({ id }) => id);
  expect([ids.join(''), host.runs]).toEqual([':bob:bob:bob:ada:bob', 3]);
});
