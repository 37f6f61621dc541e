/**
 * Proves, by being compiled with the build: handlers get the types of the caller and of the
 * effects, and clients those of live queries, but no internal command. Nothing here runs.
 */
import { defineConfig, defineMachine, table, testMachine } from 'seedraft';
import { connect } from 'seedraft/client';
import { z } from 'zod';

const charge = z.object({ cents: z.int() });

const machine = defineMachine({
  state: () => ({ paid: table<string, number>() }),
  commands: {
    pay: {
      input: z.int(),
      run(_, cents, { caller, emit }) {
        caller satisfies { id: string; isAdmin: boolean } | undefined;
        // @ts-expect-error A request may have no caller.
        caller.id;
        emit.charge({ cents });
        emit.ping();
        // @ts-expect-error The input has another type.
        emit.charge({ cents: '1' });
        // @ts-expect-error There is no such effect.
        emit.other();
      },
    },
    short: (_, __, { emit }) => emit.charge({ cents: 1 }),
    charged: {
      internal: true,
      input: z.object({ input: charge, result: z.string() }),
      run: ({ paid }, { input, result }) => void paid.set(result, input.cents),
    },
  },
  queries: {
    mine: ({ paid }, _, { caller }) => (caller ? paid.get(caller.id) : undefined),
    // @ts-expect-error A query emits nothing.
    wrong: (_, __, { emit }) => emit,
  },
  timers: { remind: { at: () => undefined, run: (_, { emit }) => emit.charge({ cents: 1 }) } },
  effects: {
    charge: {
      input: charge,
      run: async ({ cents }, { key, signal }) =>
        `${cents satisfies number} ${key} ${signal.aborted}`,
      onResult: 'charged',
    },
    ping: { run: async () => {} },
  },
  caller: {
    schema: z.object({ id: z.string(), isAdmin: z.boolean() }),
    fromToken: async (token) => ({ id: token, isAdmin: false }),
  },
});

defineMachine({
  state: () => ({ rows: table() }),
  commands: { none: () => {} },
  // @ts-expect-error There is no such command.
  effects: { ping: { run: async () => {}, onResult: 'other' } },
});

export async function use(): Promise<void> {
  const client = await connect({ endpoints: [], machine });
  await client.commands.pay(1, { token: 'a token' });
  // @ts-expect-error No client can call it.
  client.commands.charged;
  for await (const paid of client.live.mine(undefined, { token: 'a token' })) {
    paid satisfies number | undefined;
    // @ts-expect-error It is no string.
    paid satisfies string;
  }
}

const config = defineConfig({
  machine,
  callers: ({ paid }) => Array.from(paid.keys(), (id) => ({ id, isAdmin: false })),
  workload: () => ({
    next: (draw, drawn) =>
      draw.chance(0.5)
        ? { ...drawn(), caller: { id: 'ann' } }
        : { f: 'pay', input: drawn('pay').input + 1 },
  }),
  rules: {
    narrowed: ({ f, input, result }) =>
      f === 'pay' ? input > 0 : f !== 'mine' || (result ?? 0) >= 0,
    rows: ({ caller, before, changes }) =>
      changes.every(({ key, after = 0 }) => key === caller?.id && after >= before.paid.size),
    // @ts-expect-error There is no such operation.
    misspelled: ({ f }) => f !== 'pai',
  },
});

for (const app of [testMachine(machine), testMachine({ ...config, machine })]) {
  app.as({ id: 'ann' }).queries.mine() satisfies number | undefined;
  app.read(({ paid }) => paid.size) satisfies number;
  // @ts-expect-error Only an effect calls it.
  app.commands.charged;
}
// @ts-expect-error The input has another type.
testMachine({ ...config, machine }).commands.pay('1');
testMachine(config).commands.pay(1);
