/** Proves what one command, query or timer may do, and that a failed one changes nothing. */
import { Script } from 'node:vm';
import { defineMachine, table } from 'seedraft';
import { encode } from 'seedraft/codec';
import { describe, expect, test } from 'vitest';
import { Alone, handlers, START } from './alone.ts';
import { aloneWith, expiring, fill } from './alone-with.ts';

describe('a command that fails changes nothing, and says why', () => {
  let kept;
  test.each([
    ['an exception', () => null.x, 'MACHINE_ERROR', /^TypeError: Cannot read[^\n]*$/],
    [
      'a thrown value without a text',
      () => {
        throw Object.create(null);
      },
      'MACHINE_ERROR',
      'no Error',
    ],
    ['a promise', () => Promise.reject(new Error('later')), 'MACHINE_ERROR', 'must be synchronous'],
    [
      'a row that cannot be stored',
      ({ rows }) => void rows.set('a', { url: new URL('a:') }),
      'MACHINE_ERROR',
      'state.rows.get("a").url cannot be stored',
    ],
    [
      'a result that cannot be sent',
      ({ rows }) => rows.values(),
      'MACHINE_ERROR',
      'result cannot be stored',
    ],
    [
      'a key that is none',
      ({ rows }) => void rows.set(new Date(), {}),
      'MACHINE_ERROR',
      'Use getTime()',
    ],
    [
      'an index key that is none',
      ({ rows }) => void rows.set(1, { value: true }),
      'MACHINE_ERROR',
      'in the index rows.value must be',
    ],
    [
      'an index key with a part that is none',
      ({ rows }) => void rows.set(1, { value: { length: ['a', undefined] } }),
      'MACHINE_ERROR',
      'state.rows.get(1) in the index rows.value must be a string, a number or a list of them, not ["a", undefined]',
    ],
    [
      'an unknown option',
      ({ rows }) => rows.first({ gte: 1 }),
      'MACHINE_ERROR',
      'a range has no option gte',
    ],
    ['a new field', (state) => (state.other = 1), 'MACHINE_ERROR', 'not extensible'],
    [
      'an iterator of an earlier command',
      () => kept.next(),
      'MACHINE_ERROR',
      'a handler that has returned',
    ],
    [
      'a long key',
      ({ rows }) => void rows.set('k'.repeat(1001), {}),
      'LIMIT_EXCEEDED',
      '1,000 characters',
    ],
    ['too many changes', (state) => fill(state, [0, 10_001]), 'LIMIT_EXCEEDED', '10,000 rows'],
    [
      'a row of 100 MB',
      ({ rows }) => void rows.set(1, { value: 'x'.repeat(1e8) }),
      'LIMIT_EXCEEDED',
      '4194304 bytes',
    ],
    [
      'rows of 100 MB',
      (state) => fill(state, [0, 100, 'x'.repeat(1e6)]),
      'LIMIT_EXCEEDED',
      '4194304 bytes',
    ],
    ['a large result', () => 'x'.repeat(5e6), 'LIMIT_EXCEEDED', '4194304 bytes'],
    [
      'a limit that is caught',
      ({ rows }) => {
        try {
          for (let n = 0; ; n += 1) rows.has(n);
        } catch {}
      },
      'LIMIT_EXCEEDED',
      '50,000 rows',
    ],
  ])('%s', (_, bad, rejected, message) => {
    const alone = aloneWith({
      keep({ rows }) {
        kept = rows.keys();
      },
      bad(state) {
        state.total = 1;
        state.rows.set(-1, { value: 1 });
        return bad(state);
      },
    });
    alone.command('keep');
    const { sum } = alone.machine.rows;
    const before = { ...sum };
    const details =
      typeof message === 'string'
        ? expect.stringContaining(message)
        : expect.stringMatching(message);
    expect(alone.command('bad')).toEqual({ rejected, details });
    expect({ ...sum }).toEqual(before);
    expect(alone.failures).toHaveLength(1);
  });
});

test('a query cannot set rows, and what it changes in place is dropped', () => {
  const queries = handlers({
    set: ({ rows }) => rows.delete(0),
    change: ({ rows }) => (rows.get(0).value += 1),
  });
  const alone = aloneWith({}, { queries });
  alone.command('fill', [0, 1]);
  expect(alone.query('set').details).toContain('only commands');
  expect([alone.query('change'), alone.query('change')]).toEqual([1, 1]);
});

test('a command that only reads writes nothing, and a row that is kept changes nothing later', () => {
  let kept;
  const alone = aloneWith({
    read({ rows, total }) {
      kept = rows.get(0);
      return kept.value + total;
    },
  });
  alone.command('fill', [0, 1]);
  alone.command('read');
  kept.value = 7;
  expect(alone.evaluate([['read']])).toEqual([[0]]);
  expect(alone.pending[0].change).toEqual([START]);
});

test('a command that moves rows along an index visits each once', () => {
  const alone = aloneWith({
    raise({ rows }) {
      for (const row of rows.by.value.values()) {
        row.value += 1;
        rows.by.value.first();
      }
      return rows.by.value.getAll(1).length;
    },
  });
  alone.command('fill', [0, 5]);
  expect(alone.command('raise')).toBe(5);
});

test('an index follows a tuple of the row that a command changes in place between two reads', () => {
  const move = ({ rows }) => {
    const inRow = (row) => [...rows.by.seat.keys({ from: [row, 0], to: [row, 9] })];
    rows.set('ada', { seat: [1, 5] });
    const before = [inRow(1), inRow(2)];
    rows.get('ada').seat[0] = 2;
    return { before, after: [inRow(1), inRow(2)] };
  };
  const state = () => ({ rows: table().index('seat', (row) => row.seat) });
  expect(aloneWith({ move }, { state }).command('move')).toEqual({
    before: [['ada'], []],
    after: [[], ['ada']],
  });
});

test('taking the rows of a queue one by one reads each once', () => {
  const alone = aloneWith({
    drain({ rows }) {
      while (rows.by.value.first()) rows.delete(rows.by.value.keys().next().value);
    },
  });
  alone.command('fill', [0, 1000]);
  const { rows } = alone.machine;
  const seek = rows.seek;
  let seeks = 0;
  rows.seek = (...range) => {
    seeks += 1;
    return seek.apply(rows, range);
  };
  alone.command('drain');
  expect([alone.query('size'), seeks < 5000]).toEqual([0, true]);
});

test('commands that do not fit into the entry are told to try again, and have no effect', () => {
  const alone = aloneWith({});
  alone.maxBytes = 133_000;
  const batch = [0, 1, 2, 3].map((n) => ['fill', [n, 1, 'x'.repeat(20_000)]]);
  const again = { rejected: 'TRY_AGAIN', details: 'the leader is busy' };
  expect(alone.evaluate(batch)).toEqual([[undefined, undefined, again, again]]);
  const [{ commands, results, change }] = alone.pending;
  expect(encode([commands, results, change]).length).toBeLessThan(alone.maxBytes);
  alone.apply();
  expect(alone.query('size')).toBe(2);
});

test('at the limit of the state, a command is judged by what it adds', () => {
  const alone = aloneWith({
    swap: (state) => {
      state.rows.delete(0);
      fill(state, [9, 1]);
    },
  });
  alone.command('fill', [0, 2]);
  alone.isFull = true;
  expect(alone.command('fill', [5, 1]).rejected).toBe('STATE_LIMIT');
  expect([alone.command('swap'), alone.command('fill', [1, 1])]).toEqual([undefined, undefined]);
});

test('an endless handler fails alone: those before it count once, and later ones wait', () => {
  const spin = ({ rows }) => {
    for (let n = 0; ; n += 1) rows.set(n % 100, { value: rows.by.value.first()?.value ?? 0 });
  };
  const alone = aloneWith({ spin, add: (state) => (state.total += 1) });
  let timeouts = 0;
  // The time is counted in calls of the handler, since a busy machine must not end the others.
  alone.inTime = (action) => {
    const { executor } = alone.machine;
    const { around } = executor;
    const struck = new Error('timeout');
    executor.around = (task, run) => {
      if (task.name !== 'spin') return run();
      expect(() => new Script('run()').runInNewContext({ run }, { timeout: 20 })).toThrow(
        'timed out',
      );
      alone.cpuTime += 200;
      throw struck;
    };
    try {
      action();
      return true;
    } catch (thrown) {
      if (thrown !== struck) throw thrown;
      timeouts += 1;
      return false;
    } finally {
      executor.around = around;
    }
  };
  const results = alone.evaluate([['add']], [['add'], ['spin'], ['add']], [['add']]);
  const timedOut = {
    rejected: 'LIMIT_EXCEEDED',
    details: expect.stringContaining('within 100 ms'),
  };
  expect(results).toEqual([
    [1],
    [2, timedOut, { rejected: 'TRY_AGAIN', details: 'the leader is busy' }],
  ]);
  expect([timeouts, alone.command('add'), alone.query('size')]).toEqual([1, 3, 0]);
});

test('a unique key stays taken while its row is changed and changed back', () => {
  const alone = new Alone(
    defineMachine({
      state: () => ({
        users: table()
          .unique('name', (user) => user.name)
          .set(1, { name: 'a' }),
      }),
      commands: handlers({
        twin({ users }) {
          users.get(1).name = 'b';
          users.by.name.has('c');
          users.get(1).name = 'a';
          users.set(2, { name: 'a' });
        },
      }),
    }),
  );
  expect(alone.command('twin').rejected).toBe('DUPLICATE_KEY');
});

test('the time never decreases, also across a restart', () => {
  const alone = aloneWith({ time: (_, __, { time }) => time });
  alone.tick(500);
  alone.restart();
  alone.date = START;
  expect(alone.command('time')).toBe(START + 500);
});

describe('timers', () => {
  const expire = (state, { time }) => {
    state.rows.delete(state.rows.by.value.keys().next().value);
    state.total = time;
  };

  test('overdue ones run in bounded steps, and get the current time', () => {
    const alone = aloneWith({}, expiring(expire));
    alone.command('fill', [0, 500, START + 10]);
    expect(alone.machine.evaluation.dueAt()).toBe(START + 10);
    alone.tick(9);
    expect(alone.query('size')).toBe(500);
    alone.tick(60_000);
    expect(alone.query('size')).toBeGreaterThan(250);
    expect([alone.settle(), alone.query('size'), alone.query('total')]).toEqual([2, 0, alone.date]);
    expect(alone.machine.evaluation.dueAt()).toBe(Infinity);
  });

  test('a new leader computes the deadlines at once', () => {
    const alone = aloneWith({}, expiring(expire));
    alone.command('fill', [0, 1, START + 10]);
    alone.restart();
    expect([alone.settle(), alone.machine.evaluation.dueAt()]).toEqual([1, START + 10]);
  });

  test.each([
    ['throws', () => null.x, 'Cannot read'],
    ['stays due', () => {}, 'stays due'],
  ])('one that %s is tried less and less often, while commands go on', (_, run, message) => {
    const alone = aloneWith({ clear: ({ rows }) => rows.clear() }, expiring(run));
    alone.command('fill', [0, 1, START]);
    const delays = [];
    for (let n = 0; n < 8; n += 1) {
      expect(alone.command('fill', [1, 1, START])).toBe(undefined);
      delays.push(alone.machine.evaluation.dueAt() - alone.date);
      alone.tick(delays.at(-1));
    }
    expect(delays).toEqual([1000, 2000, 4000, 8000, 16_000, 32_000, 60_000, 60_000]);
    expect(alone.failures).toEqual(Array(9).fill(expect.stringContaining(message)));

    alone.command('clear');
    alone.tick(60_000);
    expect(alone.reports.at(-1)).toEqual({ kind: 'timer', name: 'expire', outcome: 'recovered' });
  });
});

test('the initial rows and fields enter through the log, once', () => {
  let calls = 0;
  const alone = new Alone(
    defineMachine({
      state: () => ({
        rows: table()
          .unique('name', (row) => row.name)
          .set(1, { name: 'root' }),
        born: ++calls,
      }),
      commands: handlers({ drop: ({ rows }) => rows.delete(1) }),
      queries: handlers({ all: ({ rows, born }) => [born, rows.by.name.has('root')] }),
    }),
  );
  expect(alone.query('all').rejected).toBe('TRY_AGAIN');
  alone.settle();
  expect(alone.query('all')).toEqual([1, true]);
  alone.command('drop');
  alone.restart();
  alone.settle();
  expect([calls, alone.query('all')]).toEqual([2, [1, false]]);
});

test.each([
  [
    {
      state: () => ({
        a: table()
          .unique('x', () => 1)
          .set(1, 1)
          .set(2, 2),
      }),
    },
    'DUPLICATE_KEY',
  ],
  [{ state: () => ({ a: table({ byEnd: () => 1 }) }) }, "table().index('end'"],
  [{ state: () => ({ a: table(), b: { c: table() } }) }, 'state.b.c cannot be stored'],
  [{ state: () => ({ a: table() }), migrate: (state) => state }, 'a function for each table'],
  [
    { state: () => ({ a: table() }), migrate: { b: (row) => row } },
    'migrate.b names no table or field of the state',
  ],
  [
    { state: () => ({ a: 1 }), migrate: { a: (row) => row } },
    'without tables, migrate must be one function',
  ],
  [{ state: () => ({ a: table().index('x', String).unique('x', String) }) }, 'two indexes named x'],
])('a malformed definition is refused: %#', (definition, message) => {
  expect(defineMachine({ ...definition, commands: { none() {} } })).toThrow(message);
});
