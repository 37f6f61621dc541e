/**
 * The definition that the benchmark and the soak test of tables serve. BANK_VERSION=2 stores cents
 * and indexes the owners. With BANK_PAUSES, a member adds its longest pause of each quarter of a
 * second to that file, in ms, and beside it the longest without the time that it waited for a core.
 */
import { subscribe } from 'node:diagnostics_channel';
import { createWriteStream, readFileSync } from 'node:fs';
import { defineMachine, reject, table } from 'seedraft';
import { z } from 'zod';

export const OPENING_BALANCE = 1_000_000;
const { BANK_VERSION = '1', BANK_PAUSES } = process.env;
const version = Number(BANK_VERSION);
const unit = version === 1 ? 1 : 100;

if (BANK_PAUSES) {
  let isRecording = false;
  // A member takes part in its cluster from its first connection on.
  for (const side of ['client', 'server'])
    subscribe(`net.${side}.socket`, () => {
      if (!isRecording) recordPauses(BANK_PAUSES);
      isRecording = true;
    });
}

function recordPauses(file: string): void {
  // A synchronous write to a busy disk would itself pause the member.
  const output = createWriteStream(file, { flags: 'a' });
  const queued = (): number =>
    Number(readFileSync('/proc/thread-self/schedstat', 'utf8').split(' ')[1]) / 1e6;
  let [last, lastQueued, written, longest, own] = [performance.now(), queued(), 0, 0, 0];
  setInterval(() => {
    const [now, nowQueued] = [performance.now(), queued()];
    longest = Math.max(longest, now - last);
    own = Math.max(own, now - last - (nowQueued - lastQueued));
    [last, lastQueued] = [now, nowQueued];
    if (now - written < 250) return;
    output.write(`${Math.round(longest)} ${Math.round(own)}\n`);
    [written, longest, own] = [now, 0, 0];
  }, 10).unref();
}

export interface Account {
  balance: number;
  readonly owner: string;
}

/** The nested rows, which only the benchmark of interfaces stores. */
export const customerOf = (id: number) => ({
  name: `customer ${id}`,
  account: { balance: OPENING_BALANCE, limits: { daily: 1000 } },
  tags: ['private', 'new'],
});

const accounts = () => table<number, Account>();

export default defineMachine({
  name: 'bank',
  version,
  state: () => ({
    accounts: version === 1 ? accounts() : accounts().index('owner', ({ owner }) => owner),
    customers: table<number, ReturnType<typeof customerOf>>(),
  }),
  migrate:
    version === 1 ? {} : { accounts: (row: Account) => ({ ...row, balance: unit * row.balance }) },
  commands: {
    open: {
      input: z.object({ from: z.int(), count: z.int() }),
      run({ accounts }, { from, count }) {
        for (let id = from; id < from + count; id += 1) {
          accounts.set(id, { balance: unit * OPENING_BALANCE, owner: `owner ${id}` });
        }
      },
    },
    enrol: {
      input: z.object({ from: z.int(), count: z.int() }),
      run({ customers }, { from, count }) {
        for (let id = from; id < from + count; id += 1) customers.set(id, customerOf(id));
      },
    },
    transfer: {
      input: z.object({ from: z.int(), to: z.int() }),
      run({ accounts }, { from, to }) {
        const [payer, payee] = [accounts.get(from), accounts.get(to)];
        if (!payer || !payee) return reject('NO_ACCOUNT');
        if (payer.balance < unit) return reject('FUNDS');
        payer.balance -= unit;
        payee.balance += unit;
        return payer.balance;
      },
    },
  },
  queries: {
    balance: { input: z.int(), run: ({ accounts }, id) => accounts.get(id)?.balance },
    /** The number and the sum of the next accounts, in units of version 1. */
    page: {
      input: z.int(),
      run({ accounts }, from) {
        const rows = [...accounts.values({ from, limit: 2000 })];
        return {
          count: rows.length,
          sum: rows.reduce((sum, { balance }) => sum + balance / unit, 0),
        };
      },
    },
    nestedPage: {
      input: z.int(),
      run({ customers }, from) {
        const rows = [...customers.values({ from, limit: 2000 })];
        return {
          count: rows.length,
          sum: rows.reduce((sum, { account }) => sum + account.balance, 0),
        };
      },
    },
  },
});
