/** The definition of the campaign `handlers`: transfers, beside handlers that misbehave. */
import { defineMachine, table } from 'seedraft';
import * as z from 'zod';

export const ACCOUNTS = 1000;

export interface Account {
  balance: number;
  transfers: number;
  readonly owner: string;
}

const state = () => ({ accounts: table<number, Account>(), receipts: table<number, true>() });
type State = ReturnType<typeof state>;

function spin(milliseconds: number): void {
  const end = performance.now() + milliseconds;
  while (performance.now() < end);
}

const VICES = {
  slow: () => spin(100),
  loop: () => spin(Infinity),
  scan({ accounts }: State): void {
    for (let id = 0; ; id += 1) {
      accounts.get(id % ACCOUNTS);
      spin(0.1);
    }
  },
  late(): void {
    void Promise.reject(new Error('after the handler'));
    spin(20);
    throw new Error('at the end of the handler');
  },
  print(): void {
    for (;;) console.error('.');
  },
};

export type Vice = keyof typeof VICES;
export const VICE_NAMES = Object.keys(VICES) as Vice[];
const badInput = z.object({ vice: z.enum(VICE_NAMES), id: z.int() });

export default defineMachine({
  name: 'careless-bank',
  state,
  caller: { schema: z.object({ id: z.string() }), fromToken: (id) => ({ id }) },
  commands: {
    open({ accounts }) {
      for (let id = 0; id < ACCOUNTS; id += 1)
        accounts.set(id, { balance: 0, transfers: 0, owner: `owner ${id}` });
    },
    transfer: {
      input: z.object({ from: z.int(), to: z.int(), amount: z.int() }),
      run({ accounts }, { from, to, amount }) {
        const [payer, payee] = [accounts.get(from)!, accounts.get(to)!];
        payer.balance -= amount;
        payer.transfers += 1;
        payee.balance += amount;
      },
    },
    /** Only `slow` can succeed, so no change of an account may ever show. */
    badCommand: {
      input: badInput,
      run(rows, { vice, id }) {
        rows.receipts.set(id, true);
        if (vice !== 'slow') rows.accounts.get(Math.floor(Math.random() * ACCOUNTS))!.balance += 1;
        VICES[vice](rows);
      },
    },
  },
  queries: {
    badQuery: { input: badInput, run: (rows, { vice }) => VICES[vice](rows) },
    account: { input: z.int(), run: ({ accounts }, id) => accounts.get(id) },
    all: ({ accounts, receipts }) => ({
      accounts: [...accounts.values()],
      receipts: [...receipts.keys()],
    }),
  },
});
