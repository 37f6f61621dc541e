/**
 * A ledger whose commands need ids that only its state or its results hold, and holds that expire.
 */
import { defineMachine, reject } from 'seedraft';
import * as z from 'zod';

const amount = z.int().min(1).max(1_000_000);
const id = z.string();
export const DAY = 86_400_000;

function authorize(state, input, until) {
  const account = state.accounts.get(input.account);
  if (!account || account.balance - account.held < input.amount) return reject('NO_FUNDS');
  account.held += input.amount;
  state.holds.set(`hold_${state.next++}`, { ...input, until });
  return null;
}

function capture(state, input) {
  const hold = state.holds.get(input.hold);
  if (hold?.account !== input.account || input.amount > hold.amount) return reject('NO_HOLD');
  const account = state.accounts.get(hold.account);
  account.held -= hold.amount;
  account.balance -= input.amount;
  state.holds.delete(input.hold);
  state.payments[7_000_000 + state.next] = { account: hold.account, amount: input.amount };
  return { id: 7_000_000 + state.next++ };
}

function refund({ payments, accounts }, input) {
  const payment = payments[input.payment];
  if (payment?.amount !== input.amount) return reject('NO_PAYMENT');
  accounts.get(payment.account).balance += payment.amount;
  return delete payments[input.payment];
}

/** With `isForgetful`, a hold that expires stays booked on its account. */
export const ledger = (lifetime, isForgetful = false) =>
  defineMachine({
    state: () => ({ next: 1000, accounts: new Map(), holds: new Map(), payments: {} }),
    commands: {
      open(state) {
        if (state.accounts.size >= 10) return null;
        state.accounts.set(`account_${state.next}`, { balance: 5_000, held: 0 });
        return `account_${state.next++}`;
      },
      authorize: {
        input: z.object({ account: id, amount }),
        run: (state, input, { time }) => authorize(state, input, time + lifetime),
      },
      capture: { input: z.object({ hold: id, account: id, amount }), run: capture },
      refund: { input: z.object({ payment: z.int(), amount }), run: refund },
    },
    timers: {
      expire: {
        at: ({ holds }) => holds.values().next().value?.until,
        run({ holds, accounts }) {
          const [[key, hold]] = holds;
          holds.delete(key);
          if (!isForgetful) accounts.get(hold.account).held -= hold.amount;
        },
      },
    },
    invariants: {
      'what is held has a hold': ({ accounts, holds }) =>
        sum(accounts, 'held') === sum(holds, 'amount'),
    },
  });

const sum = (rows, field) => [...rows.values()].reduce((total, row) => total + row[field], 0);
