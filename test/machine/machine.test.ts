/**
 * Proves: a definition yields a state machine that keeps the contract of
 * docs/applications/definitions.md.
 */
import * as fc from 'fast-check';
import { decodeOrThrow, encode } from 'seedraft/codec';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { defineMachine, reject } from '../../packages/machine/src/index.ts';
import { decodeAnswer, encodeRequest } from '../../packages/machine/src/protocol.ts';

const HOLDS = {
  name: 'holds',
  state: () => ({ until: new Map(), expired: [] }),
  commands: {
    hold: {
      input: z.object({ seat: z.int(), ttl: z.int() }),
      run: ({ until }, { seat, ttl }, { time }) =>
        until.has(seat)
          ? reject('TAKEN', { seat })
          : new Date(until.set(seat, time + ttl).get(seat)),
    },
    clear: { run: ({ until }) => until.clear(), neverGrows: true },
    crash: () => JSON.parse('{'),
  },
  queries: { held: ({ until }) => new Set(until.keys()) },
  timers: {
    expire: {
      at: ({ until }) => Math.min(...until.values()),
      run: ({ until, expired }, { time }) => {
        for (const [seat, at] of until)
          if (at <= time && until.delete(seat)) expired.push([seat, time]);
      },
    },
  },
};
const holds = defineMachine(HOLDS);

const carried = (value) => decodeOrThrow(encode(value));
const snapshotOf = (machine) => [...{ [Symbol.iterator]: () => machine.snapshot() }].map(carried);

function run(machine, name, input, time = 0) {
  machine.onTime(time);
  return decodeAnswer(carried(machine.apply(carried(encodeRequest(name, input)), { time })));
}

function callsOf(machine, sent = []) {
  const send = (method) => async (request) => {
    sent.push(request);
    return machine[method](request, { time: 0 });
  };
  return holds.calls({ command: send('apply'), query: send('query') });
}

test('callers get results with their types, and rejections as errors', async () => {
  const { commands, queries } = callsOf(holds());
  expect(await commands.hold({ seat: 3, ttl: 9 })).toEqual(new Date(9));
  expect(await queries.held()).toEqual(new Set([3]));

  const error = await commands.hold({ seat: 3, ttl: 9 }).catch((thrown) => thrown);
  expect(error).toMatchObject({ operation: 'hold', code: 'TAKEN', details: { seat: 3 } });
  expect([error, new Error('other')].map(holds.isRejection)).toEqual([true, false]);
});

test('an invalid input is rejected before it is sent', async () => {
  const sent = [];
  await expect(callsOf(holds(), sent).commands.hold({ seat: 'x', ttl: 1 })).rejects.toThrow(
    /hold was rejected: INVALID_INPUT: input\.seat: /,
  );
  expect(sent).toEqual([]);
});

test('no request stops a member or changes its state, unless a handler runs', async () => {
  const name = fc.constantFrom('hold', 'toString', '__proto__', 'other');
  const request = fc.oneof(fc.jsonValue(), fc.tuple(name), fc.tuple(name, fc.uint8Array()));
  const machine = holds();
  await fc.assert(
    fc.property(request, (command) => {
      for (const method of ['apply', 'query']) {
        const { code } = decodeAnswer(carried(machine[method](command, { time: 0 })));
        expect(['UNKNOWN_OPERATION', 'INVALID_INPUT']).toContain(code);
      }
    }),
    { numRuns: 500 },
  );
  expect(machine.digest()).toEqual(holds().digest());
  expect(() => run(machine, 'crash')).toThrow(SyntaxError);
});

test.each([
  ['throws', z.string().refine((text) => JSON.parse(text))],
  ['is asynchronous', z.string().refine(async () => true)],
])('a schema that %s rejects the input', (_, input) => {
  const machine = defineMachine({ state: () => ({}), commands: { a: { input, run: () => 1 } } })();
  expect(run(machine, 'a', '{')).toMatchObject({ code: 'INVALID_INPUT' });
});

test('the state does not depend on when the log advances the time, or on restores', async () => {
  const step = fc.record({ seat: fc.nat(3), ttl: fc.nat(50), wait: fc.nat(40), tick: fc.nat(40) });
  await fc.assert(
    fc.property(fc.array(step), (steps) => {
      const plain = holds();
      let other = holds();
      let time = 0;
      for (const { seat, ttl, wait, tick } of steps) {
        other.onTime(time + Math.min(tick, wait));
        const chunks = snapshotOf(other);
        other = holds();
        other.restore(chunks);

        time += wait;
        expect(run(other, 'hold', { seat, ttl }, time)).toEqual(
          run(plain, 'hold', { seat, ttl }, time),
        );
        expect(other.nextDeadline()).toBeGreaterThan(time);
      }
      expect(other.state).toEqual(plain.state);
      expect(other.digest()).toEqual(plain.digest());
    }),
  );
});

test('a deadline with a fraction is due at the next millisecond', () => {
  const timers = { late: { at: () => 5.5, run: () => {} } };
  expect(defineMachine({ ...HOLDS, timers })().nextDeadline()).toBe(6);
});

test('a rejection without a code is an error of the handler', () => {
  expect(() => reject()).toThrow(/reject needs a code/);
});

test('a timer that stays due throws instead of hanging', () => {
  const timers = { stuck: { at: () => 5, run: () => {} } };
  expect(() => defineMachine({ ...HOLDS, timers })().onTime(5)).toThrow(/timer stuck stays due/);
});

test('a snapshot is frozen when it is taken, and cut into chunks', () => {
  const machine = holds();
  machine.state.expired.push('x'.repeat(200_000));
  const chunks = machine.snapshot();
  run(machine, 'hold', { seat: 1, ttl: 1 });

  const all = [...{ [Symbol.iterator]: () => chunks }];
  machine.restore(all);
  expect(all).toHaveLength(5);
  expect(machine.state).toEqual({ until: new Map(), expired: ['x'.repeat(200_000)] });
});

test('the size follows the state, and falls at once when a full state is cleared', () => {
  const machine = defineMachine({ ...HOLDS, timers: {} })();
  for (let seat = 0; seat < 20_000; seat += 1) run(machine, 'hold', { seat, ttl: 1 });
  expect(machine.size()).toBeGreaterThan(60_000);

  expect(['hold', 'clear'].map((name) => machine.neverGrows([name]))).toEqual([false, true]);
  run(machine, 'clear');
  expect(machine.size()).toBeLessThan(100);
});

describe('snapshots of another definition', () => {
  const migrate = (state, version) => ({ ...state, from: version });
  const open = (written, reading) => {
    const machine = defineMachine({ ...HOLDS, ...reading })();
    machine.restore(snapshotOf(defineMachine({ ...HOLDS, ...written })()));
    return machine.state;
  };

  test('are migrated if they are older, and open if they have no name', () => {
    expect(open({ version: 2 }, { version: 4, migrate }).from).toBe(2);
    expect(open({ version: 4 }, { version: 4, migrate }).from).toBeUndefined();
    expect(open({ name: undefined }, {})).toEqual(HOLDS.state());
  });

  test.each([
    [{}, { version: 2 }, /version 1, but the definition has version 2: add migrate/],
    [{ version: 2 }, { migrate }, /start version 2 or later/],
  ])('are refused with a remedy: %j by %j', (written, reading, message) => {
    expect(() => open(written, reading)).toThrow(message);
  });
});

test.each([
  [{ state: {} }, /state must be a function/],
  [{ query: {} }, /unknown key query/],
  [{ commands: {} }, /at least one command/],
  [{ commands: { a: async () => {} } }, /commands\.a\.run must be synchronous/],
  [
    { commands: { a: { input: Number, run() {} } } },
    /commands\.a\.input must be a Standard Schema/,
  ],
  [{ queries: { hold: () => 1 } }, /hold is both/],
  [{ version: 0 }, /version must be/],
  [{ name: '../x' }, /name must/],
])('a malformed definition is refused: %#', (change, message) => {
  expect(() => defineMachine({ ...HOLDS, ...change })).toThrow(message);
});
