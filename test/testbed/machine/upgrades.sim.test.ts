/** Proves: with `before`, safe upgrades pass a rolling restart, and unsafe ones get a remedy. */
import { defineMachine, reject, simulate } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { BOOKING, booking, runOf, SEATS, SHORT, seatsWith } from '../../machine/fixtures.ts';

const before = seatsWith();

/** Version 2 adds a count before the seats, and turns guests into objects. */
const SECOND = {
  version: 2,
  state: () => ({ count: 0, seats: new Map() }),
  migrate: ({ seats }) => ({
    seats: new Map([...seats].map(([seat, name]) => [seat, { name }])),
    count: seats.size,
  }),
};
const SECOND_COMMANDS = {
  ...booking((state, { seat, guest }) => {
    if (state.seats.has(seat)) return reject('TAKEN', { by: state.seats.get(seat).name });
    state.seats.set(seat, { name: guest });
    return ++state.count;
  }),
  cancel: {
    input: BOOKING.shape.seat,
    run: (state, seat) => state.seats.delete(seat) && --state.count >= 0,
  },
};
const migrated = seatsWith(SECOND_COMMANDS, SECOND);

const withVip = seatsWith({
  clear: ({ seats }) => seats.clear(),
  book: {
    input: BOOKING.extend({ vip: z.boolean().default(false) }),
    run: (state, input) => (input.vip ? 0 : SEATS.commands.book.run(state, input)),
  },
});
const eager = () => ({
  next: (draw) =>
    draw.pick([{ f: 'clear' }, { f: 'book', input: { seat: 1, guest: 'a', vip: true } }]),
});

test.each([
  ['a new command and a new option', { machine: withVip }, 'clear'],
  ['the same with an own workload', { machine: withVip, workload: eager }, 'clear'],
  ['a migrated state', { machine: migrated }, 'book'],
  ['a replaced query', { machine: seatsWith({}, { queries: { all: (state) => state } }) }, 'all'],
])('%s is safe', (_, config, used) => {
  const result = runOf({ ...config, before });
  expect(result).toMatchObject({ verdict: 'pass', faults: { upgrade: 3 } });
  expect(result.history.map(({ f }) => f)).toContain(used);
});

test('a member that gets a snapshot of the new version stops, and is upgraded', () => {
  const scenario = {
    ...SHORT,
    cluster: { voters: 3, snapshot: { everyEntries: 5, keep: 0, storedBytes: 0 } },
    workload: { clients: 3, rate: 40, for: '6s' },
    faults: [1, 2, 3].map((n) => ({ at: `${n}s`, crash: 'follower', restart: '600ms' })),
  };
  const stopped = Array.from({ length: 20 }, (_, n) => n + 12).some((seed) => {
    const { verdict, sentence, notes } = simulate({ machine: migrated, before }, scenario, seed);
    expect({ verdict, sentence }).toEqual({ verdict: 'pass', sentence: null });
    return 'stopped:NEWER_MACHINE' in notes;
  });
  expect(stopped).toBe(true);
});

const { cancel: _, ...withoutCancel } = SEATS.commands;

test.each([
  [
    'a migrate that loses what commands count',
    seatsWith(SECOND_COMMANDS, {
      ...SECOND,
      migrate: (old) => ({ ...SECOND.migrate(old), count: 0 }),
    }),
    /state\.count is 1 in the current version, and 0 .* let migrate compute/,
  ],
  [
    'a removed command',
    seatsWith({}, { commands: withoutCancel }),
    /cancel\(\d+\) returned rejected: UNKNOWN_OPERATION.* Keep this command/,
  ],
  [
    'a narrower schema',
    seatsWith({ cancel: { ...SEATS.commands.cancel, input: z.int().max(49) } }),
    /cancel\(50\) returned rejected: INVALID_INPUT/,
  ],
  [
    'a changed query',
    seatsWith({}, { queries: { taken: ({ seats }) => seats.size } }),
    /taken\(\) returned .* add a query with a new name/,
  ],
  [
    'a new timer for old state',
    seatsWith(
      {},
      {
        timers: {
          close: {
            at: ({ seats }) => (seats.size > 0 ? 900 : undefined),
            run: ({ seats }) => seats.clear(),
          },
        },
      },
    ),
    /After the timer close, .* sets a flag/,
  ],
])('%s is unsafe', (_, machine, sentence) => {
  expect(runOf({ machine, before })).toMatchObject({
    check: 'MACHINE.upgrade',
    sentence: expect.stringMatching(sentence),
  });
});

test('a migrate that changes an order on which a new command depends is unsafe', () => {
  const state = () => ({ ids: new Set() });
  const add = { input: z.int(), run: ({ ids }, id) => ids.add(id).size };
  const config = {
    before: defineMachine({ state, commands: { add } }),
    machine: defineMachine({
      state,
      commands: { add, list: ({ ids }) => [...ids] },
      version: 2,
      migrate: ({ ids }) => ({ ids: new Set([...ids].reverse()) }),
    }),
    workload: () => ({ next: ({ id }) => (id % 2 ? { f: 'add', input: id } : { f: 'list' }) }),
  };
  // With seed 1 all members get the same order, and only the model objects.
  expect(runOf(config, 2)).toMatchObject({
    check: 'MACHINE.upgrade',
    sentence: expect.stringMatching(/upgraded at another time.* migrate puts entries in another/),
  });
});
