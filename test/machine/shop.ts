/**
 * Two versions of a state machine with tables, and a reference model that uses neither tables nor
 * indexes. The state machine uses timers, randomness and dates. One command sometimes throws, and
 * the migration to version 2 changes an index.
 */
import { defineMachine, reject, table } from 'seedraft';
import * as z from 'zod';

const NAME = z.enum(['ann', 'bob', 'cy', 'dee', 'eve', 'flo']);
const OPEN = z.object({
  name: NAME,
  email: z.enum(['a@x', 'b@x', 'c@x', 'd@x', 'e@x', 'f@x', 'g@x']),
});
const PAY = z.object({ from: NAME, to: NAME, amount: z.int().min(1).max(80) });
const HOLD = z.object({ name: NAME, ttl: z.int().min(1).max(1500) });
const INPUTS = {
  open: OPEN,
  close: NAME,
  pay: PAY,
  hold: HOLD,
  release: z.string().max(40),
  gamble: NAME,
};
const GIFT = 100;
const DEPOSIT = 5;
/** Makes the rows larger than the cache of a simulated member, so that its disk is read. */
const TERMS = 'x'.repeat(500);

/** The simulator goes on after an exception with this mark. */
const planted = () =>
  Object.assign(new Error('thirteen'), { [Symbol.for('seedraft.expected')]: true });

/** Version 1 keeps whole coins in `balance`, and version 2 hundredths in `cents`. */
function shop(version: 1 | 2) {
  const [field, unit] = version === 1 ? ['balance', 1] : ['cents', 100];
  const accounts = () => {
    const all = table()
      .unique('email', (row) => row.email)
      .index('wealth', (row) => row[field]);
    return version === 1 ? all : all.index('domain', (row, key) => [row.email.slice(2), key]);
  };
  const refund = (state, id, { name }) => {
    state.holds.delete(id);
    state.accounts.get(name)[field] += DEPOSIT * unit;
  };
  const run = {
    open(state, { name, email }, { time }) {
      const account = state.accounts.get(name);
      if (account) account.email = email;
      else {
        state.accounts.set(name, { email, [field]: GIFT * unit, since: time, terms: TERMS });
        state.issued += GIFT;
      }
      return state.accounts.size;
    },
    close(state, name) {
      const account = state.accounts.get(name);
      if (!account) return reject('NO_ACCOUNT');
      for (const [id, hold] of state.holds.by.owner.entries({ prefix: [name] }))
        refund(state, id, hold);
      state.issued -= account[field] / unit;
      state.accounts.delete(name);
      return new Date(account.since);
    },
    pay(state, { from, to, amount }) {
      const [payer, payee] = [state.accounts.get(from), state.accounts.get(to)];
      if (!payer || !payee) return reject('NO_ACCOUNT');
      payer[field] -= amount * unit;
      if (payer[field] < 0) return reject('FUNDS');
      if (amount % 13 === 0) throw planted();
      payee[field] += amount * unit;
      return payer[field] / unit;
    },
    hold(state, { name, ttl }, { time }) {
      const account = state.accounts.get(name);
      if (!account || account[field] < DEPOSIT * unit) return reject('FUNDS');
      account[field] -= DEPOSIT * unit;
      const id = crypto.randomUUID();
      state.holds.set(id, { name, end: time + ttl });
      return id;
    },
    release(state, id) {
      const hold = state.holds.get(id);
      return hold ? refund(state, id, hold) : reject('NO_HOLD');
    },
    gamble(state, name) {
      const account = state.accounts.get(name);
      if (!account) return reject('NO_ACCOUNT');
      const prize = Math.floor(Math.random() * 10);
      account[field] += prize * unit;
      state.issued += prize;
      return prize;
    },
  };

  return defineMachine({
    name: 'shop',
    version,
    ...(version === 2 && {
      migrate: { accounts: ({ balance, ...rest }) => ({ ...rest, cents: balance * 100 }) },
    }),
    state: () => ({
      accounts: accounts(),
      holds: table()
        .index('end', (row) => row.end)
        .index('owner', (row) => [row.name, row.end]),
      issued: 0,
      lucky: 0,
    }),
    commands: Object.fromEntries(
      Object.entries(INPUTS).map(([name, input]) => [name, { input, run: run[name] }]),
    ),
    queries: {
      owner: {
        input: OPEN.shape.email,
        run: ({ accounts }, email) => [...accounts.by.email.keys({ from: email, to: email })],
      },
      richest: ({ accounts }) =>
        [...accounts.by.wealth.entries({ reverse: true, limit: 3 })].map(([name, row]) => [
          name,
          row[field] / unit,
        ]),
      left: ({ holds }, _, { time }) =>
        [...holds.by.end.values({ limit: 3 })].map(({ end }) => end - time),
      totals: ({ holds, issued, lucky }) => [holds.size, issued, lucky, Math.random()],
    },
    timers: {
      expire: {
        at: ({ holds }) => holds.by.end.first()?.end,
        run(state) {
          const [[id, hold]] = state.holds.by.end.entries({ limit: 1 });
          refund(state, id, hold);
          state.lucky = Math.random();
        },
      },
    },
    invariants: {
      'no coin is lost': ({ accounts, holds, issued }) =>
        [...accounts.values()].reduce(
          (sum, row) => sum + row[field] / unit,
          DEPOSIT * holds.size,
        ) === issued,
    },
  });
}

const byEnd = ({ holds }) =>
  [...holds].sort(([id, one], [otherId, other]) => one.end - other.end || (id < otherId ? -1 : 1));

function giveBack({ users, holds }, id) {
  users.get(holds.get(id).name).coins += DEPOSIT;
  holds.delete(id);
}

const model = {
  state: () => ({ users: new Map(), holds: new Map(), lucky: 0 }),
  commands: {
    open({ users }, { name, email }, { time }) {
      if ([...users].some(([other, user]) => other !== name && user.email === email))
        return reject('DUPLICATE_KEY');
      return users.set(name, { coins: GIFT, since: time, ...users.get(name), email }).size;
    },
    close({ users, holds }, name) {
      const user = users.get(name);
      if (!user) return reject('NO_ACCOUNT');
      for (const [id, hold] of holds) if (hold.name === name) holds.delete(id);
      users.delete(name);
      return new Date(user.since);
    },
    pay({ users }, { from, to, amount }) {
      if (!users.has(from) || !users.has(to)) return reject('NO_ACCOUNT');
      if (users.get(from).coins < amount) return reject('FUNDS');
      if (amount % 13 === 0) return reject('MACHINE_ERROR');
      users.get(from).coins -= amount;
      users.get(to).coins += amount;
      return users.get(from).coins;
    },
    hold({ users, holds }, { name, ttl }, { time }) {
      if (!(users.get(name)?.coins >= DEPOSIT)) return reject('FUNDS');
      users.get(name).coins -= DEPOSIT;
      const id = crypto.randomUUID();
      holds.set(id, { name, end: time + ttl });
      return id;
    },
    release: (state, id) => (state.holds.has(id) ? giveBack(state, id) : reject('NO_HOLD')),
    gamble({ users }, name) {
      if (!users.has(name)) return reject('NO_ACCOUNT');
      const prize = Math.floor(Math.random() * 10);
      users.get(name).coins += prize;
      return prize;
    },
  },
  queries: {
    owner: ({ users }, email) =>
      [...users.keys()].filter((name) => users.get(name).email === email),
    richest: ({ users }) =>
      [...users]
        .map(([name, { coins }]) => [name, coins])
        .sort(([name, coins], [other, more]) => more - coins || (name < other ? 1 : -1))
        .slice(0, 3),
    left: (state, _, { time }) =>
      byEnd(state)
        .slice(0, 3)
        .map(([, { end }]) => end - time),
    totals: ({ users, holds, lucky }) => [
      holds.size,
      [...users.values()].reduce((sum, { coins }) => sum + coins, DEPOSIT * holds.size),
      lucky,
      Math.random(),
    ],
  },
  timers: {
    expire: {
      at: (state) => byEnd(state)[0]?.[1].end,
      run(state) {
        giveBack(state, byEnd(state)[0][0]);
        state.lucky = Math.random();
      },
    },
  },
};

export default { before: shop(1), machine: shop(2), model };
