import { defineConfig } from 'seedraft';
import { defineModel } from 'seedraft/check';
import Accounts from './accounts.js';

/** The state of the model is the balance of one account, or null if that does not exist. */
const refuse = (state, error) => ({ state, output: { error } });
const ifOpen = (apply) => (state, input) =>
  state === null ? refuse(state, 'NOT_FOUND') : apply(state, input);

export default defineConfig({
  // Simulated states are small. With one row in a chunk, their snapshots still have several.
  machine: () => new Accounts(1),
  scenarios: ['machine'],
  workload: () => ({
    next(draw) {
      const name = draw.key();
      const f = draw.weighted({ open: 2, add: 4, close: 1, balance: 2 });
      if (f === 'balance') return { f, query: { name } };
      return { f, command: { type: f, name, amount: draw.integer(-50, 100) } };
    },
  }),
  model: defineModel({
    name: 'accounts',
    initial: null,
    partition: ({ name }) => name,
    operations: {
      open: {
        apply: (state) =>
          state === null
            ? { state: 0, output: { balance: 0 } }
            : refuse(state, 'SQLITE_CONSTRAINT_PRIMARYKEY'),
      },
      add: {
        apply: ifOpen((state, { amount }) =>
          state + amount < 0
            ? refuse(state, 'SQLITE_CONSTRAINT_CHECK')
            : { state: state + amount, output: { balance: state + amount } },
        ),
      },
      close: { apply: ifOpen((balance) => ({ state: null, output: { balance } })) },
      balance: {
        readOnly: true,
        apply: ifOpen((balance) => ({ state: balance, output: { balance } })),
      },
    },
  }),
});
