/** Proves that the runner gives the answers, rows, timers and effects of three real members. */
import * as fc from 'fast-check';
import { defineMachine, reject, table, testMachine } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { startMembers } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';

const machine = defineMachine({
  state: () => ({
    items: table()
      .unique('name', ({ name }) => name)
      .index('stock', ({ stock }) => stock),
    waiting: 0,
    soldOut: [],
  }),
  caller: { schema: z.object({ id: z.string() }), fromToken: (id) => ({ id }) },
  commands: {
    add: {
      input: z.object({ id: z.int(), name: z.string().min(1).toLowerCase() }),
      run: ({ items }, { id, name }, { caller }) =>
        items.set(id, { name, owner: caller?.id, stock: 2 }).size,
    },
    sell: {
      input: z.object({ id: z.int() }),
      run({ items }, { id }, { caller }) {
        const item = items.get(id) ?? { stock: 0 };
        item.stock -= 1;
        return item.owner === caller?.id ? item : reject('NOT_YOURS', new Set([item.owner]));
      },
    },
    order: {
      input: z.object({ id: z.int() }),
      run(state, { id }, { emit }) {
        state.waiting += 1;
        emit.supply(id);
        return state.items.has(id) || reject('UNKNOWN');
      },
    },
    supplied: {
      internal: true,
      input: z.object({ input: z.int(), result: z.int() }),
      run(state, { input, result }) {
        state.waiting -= 1;
        state.items.get(input).stock += result;
      },
    },
  },
  queries: {
    all: ({ items, waiting, soldOut }) => ({
      items: [...items.by.stock.entries()],
      waiting,
      soldOut,
    }),
  },
  timers: {
    remove: {
      at: ({ items }) => (items.by.stock.has(0) ? 0 : undefined),
      run: ({ items, soldOut }) =>
        void (soldOut.push(items.by.stock.get(0).name) && items.delete(items.by.stock.getKey(0))),
    },
  },
  effects: { supply: { input: z.int(), onResult: 'supplied', idempotent: true, run: (id) => id } },
});

const call = fc.record({
  f: fc.constantFrom('add', 'sell', 'sell', 'sell', 'order'),
  input: fc.record(
    { id: fc.nat(2), name: fc.constantFrom('a', 'A', 'b', 'c', '') },
    { noNullPrototype: true },
  ),
  token: fc.constantFrom(undefined, 'ann', 'ann', 'ann'),
});

async function endOf(action) {
  try {
    return { result: await action() };
  } catch (error) {
    if (!machine.isRejection(error)) throw error;
    // A member hides the key from a caller, and a unit test shows it.
    const details = error.code === 'DUPLICATE_KEY' ? undefined : error.details;
    return { code: error.code, details, index: error.index };
  }
}

test('any calls end alike, and leave the same rows', async () => {
  const { client } = await startMembers(machine, 3);
  const app = testMachine(machine);
  const seen = new Set();
  // Both keep their rows from one call to the next, so a failing call cannot be shrunk.
  const agree = fc.property(call, async ({ f, input, token }) => {
    const real = await endOf(() => client.commands[f](input, token ? { token } : {}));
    expect(await endOf(() => (token ? app.as({ id: token }) : app).commands[f](input))).toEqual(
      real,
    );
    seen.add(real.code ?? f);
    for (const effect of app.effects('supply')) effect.resolve(effect.input);
    await until('no waiting effect or due timer', async () => {
      const { waiting, items } = await client.queries.all();
      return waiting === 0 && items.every(([, { stock }]) => stock > 0);
    });
    expect(app.queries.all()).toEqual(await client.queries.all());
  });
  await fc.assert(agree, { numRuns: 200, seed: 1, endOnFailure: true });
  expect([...seen].sort().join()).toBe(
    'DUPLICATE_KEY,INVALID_INPUT,NOT_YOURS,UNKNOWN,add,order,sell',
  );
  expect(app.queries.all().soldOut).not.toEqual([]);
});
