/**
 * Proves that the search gets to each kind of race, that the corrected service passes, and that
 * state in memory makes it give up restoring the data.
 */
import { loadBalancer } from 'seedraft/programs';
import { describe, expect, test } from 'vitest';
import { FAILED, REFUSED, searchInMemory as search } from './memory-search.ts';

const TWICE = { kind: 'twice', step: 1 };
const entries = ({ races }) => races.findings.flatMap(({ allowEntries }) => allowEntries);

/** Sets a key unless it exists, and resolves with whether it has done so. */
async function claim(db, key, isAtomic, value = 'taken') {
  if (isAtomic) return (await db.setIfNew(key, value)) === null;
  return (await db.get(key)) === null && db.set(key, value).then(() => true);
}

async function increment(db, key, isAtomic) {
  if (isAtomic) return db.add(key, 1);
  const count = (await db.get(key)) + 1;
  return db.set(key, count).then(() => count);
}

const ship = async (db, user, isFixed) =>
  (await claim(db, `order:${user}`, isFixed, 'shipped')) && db.set(`parcel:${user}`, 'sent');
const cancel = async (db, user) => (await claim(db, `order:${user}`, true, 'cancelled')) || REFUSED;
const JOB = {
  only: { kind: 'job', step: 1 },
  // The second step needs the result of the first.
  client: async ({ step }) => (await step('pay')) && step('cancel'),
};
const SHIPPED = ['pay + cancel: parcel:*', 'pay + cancel: order:*'];

test.each([
  [
    'a step that is refused by design',
    ['logIn: failures:*'],
    (isFixed) => ({
      logIn: (db, user) => increment(db, `failures:${user}`, isFixed).then(() => REFUSED),
    }),
  ],
  [
    'a call to a provider',
    ['refund: POST //provider/pay'],
    (isFixed) => ({
      refund: async (db, user, { call }) => (await claim(db, user, isFixed)) && call({ user }),
    }),
  ],
  [
    'a call through a load balancer',
    ['refund: POST //files/pay'],
    (isFixed) => ({
      refund: async (db, user, { call }) => (await claim(db, user, isFixed)) && call({ user }),
      options: {
        providerHost: 'files',
        programs: { files: loadBalancer('provider', { per: 'connection' }) },
      },
    }),
  ],
  [
    'a refund that only its job marks as done',
    ['refund: both succeed', 'refund: POST //provider/pay'],
    (isFixed) => ({
      async refund(db, user, { sleep, call }) {
        if (await (isFixed ? db.setIfNew(user, 'due') : db.get(user))) return REFUSED;
        void sleep(50)
          .then(() => db.get(user))
          .then(() => call({}))
          .then(() => db.set(user, 'done'));
      },
    }),
  ],
  [
    'a cache that is filled after the answer',
    ['read + change: cache:*'],
    (isFixed) => ({
      async read(db, user, { sleep }) {
        const value = (await db.get(user)) ?? 'old';
        void sleep(50).then(() => db[isFixed ? 'setIfNew' : 'set'](`cache:${user}`, value));
      },
      change: (db, user) => db.set(user, 'new').then(() => db.set(`cache:${user}`, 'new')),
      options: { only: { kind: 'pair', step: 1 } },
    }),
  ],
  [
    'a write after a slow call of a job',
    ['ship: parcels:*'],
    (isFixed) => ({
      async ship(db, user, { call }) {
        if (await claim(db, user, isFixed))
          void call({}, 'slow').then(() => db.add(`parcels:${user}`, 1));
      },
      options: { races: { ignore: ['POST *'] } },
    }),
  ],
  [
    'a server error',
    ['create: server error'],
    (isFixed) => ({
      create: async (db, user) =>
        (await db.get(user)) ?? ((await db.setIfNew(user, 1)) && !isFixed && FAILED),
    }),
  ],
  [
    'a hang',
    ['create: no answer'],
    (isFixed) => ({
      create: async (db, user) =>
        (await db.get(user)) ?? ((await db.setIfNew(user, 1)) && !isFixed && new Promise(() => {})),
    }),
  ],
  [
    'a winner that only the body names',
    ['draw: both succeed'],
    (isFixed) => ({
      draw: async (db, user) => ({ body: { won: await claim(db, user, isFixed) } }),
    }),
  ],
  [
    'the last place of a quota, in the middle of a loop',
    ['create: both succeed', 'create: used:*'],
    (isFixed) => ({
      create: async (db, user) => (await increment(db, `used:${user}`, isFixed)) > 7 && REFUSED,
      options: {
        only: { kind: 'twice', step: 4 },
        async client({ step }) {
          for (let round = 0; round < 12; round += 1) await step('create');
        },
      },
    }),
  ],
  [
    'a stale cache with values of the user',
    ['read + change: cache:*'],
    (isFixed) => ({
      create: (db, user) => db.set(user, `old-${user}`),
      read: async (db, user) =>
        db[isFixed ? 'setIfNew' : 'set'](`cache:${user}`, await db.get(user)),
      change: (db, user) =>
        db.set(user, `new-${user}`).then(() => db.set(`cache:${user}`, `new-${user}`)),
      options: { only: { kind: 'pair', step: 2 } },
    }),
  ],
  [
    'a job that a timer of the request starts',
    SHIPPED,
    (isFixed) => ({
      pay: async (db, user, { sleep }) => void sleep(50).then(() => ship(db, user, isFixed)),
      cancel,
      options: JOB,
    }),
  ],
  [
    'a job of a worker that polls every two seconds',
    SHIPPED,
    (isFixed) => ({
      pay: (db, user) => db.set('job', user),
      cancel,
      options: {
        ...JOB,
        async worker(db, { sleep }) {
          for (;;) {
            const user = await sleep(2000).then(() => db.take('job'));
            if (user !== null) await ship(db, user, isFixed);
          }
        },
      },
    }),
  ],
  [
    'a job that overtakes its own request',
    ['post: mail:*'],
    (isFixed) => ({
      async post(db, user) {
        const writes = [
          ['job', user],
          [`post:${user}`, 'hello'],
        ];
        for (const write of isFixed ? writes.reverse() : writes) await db.set(...write);
      },
      options: {
        only: JOB.only,
        async worker(db, { sleep }) {
          for (;;) {
            const user = await sleep(500).then(() => db.take('job'));
            if (user && (await sleep(50).then(() => db.get(`post:${user}`))))
              await db.set(`mail:${user}`, 'sent');
          }
        },
      },
    }),
  ],
  [
    'a read that writes back what it has read',
    ['view + logOut: session:*'],
    (isFixed) => ({
      logIn: (db, user) => db.set(`session:${user}`, 'in'),
      view: async (db, user) =>
        (await db.get(`session:${user}`)) &&
        (isFixed ? db.delete('none') : db.set(`session:${user}`, 'in')),
      logOut: (db, user) => db.delete(`session:${user}`),
      options: { only: { kind: 'pair', step: 2, afterOthers: true } },
    }),
  ],
  [
    'a pair with a read between its steps',
    ['add + addMore: n:*'],
    (isFixed) => ({
      add: (db, user) => increment(db, `n:${user}`, isFixed),
      look: (db, user) => db.get(`n:${user}`),
      addMore: (db, user) => increment(db, `n:${user}`, true),
      options: { only: { kind: 'pair', step: 1 } },
    }),
  ],
  [
    'a stale cache in memory',
    ['view + change: the next answer'],
    (isFixed, cache = {}) => ({
      async view(db, user) {
        cache[user] ??= isFixed ? db.get(user) : [await db.get(user)];
        return { body: String(await cache[user]) };
      },
      change: (db, user) => db.set(user, 'new').then(() => delete cache[user]),
      options: { only: { kind: 'pair', step: 1, afterOthers: true } },
    }),
  ],
  [
    'a call of a worker that also sends a heartbeat',
    ['refund: both succeed', 'refund: POST //provider/pay'],
    (isFixed) => ({
      refund: async (db, user) => ((await claim(db, user, isFixed)) ? db.add('jobs', 1) : REFUSED),
      options: {
        async worker(db, { sleep, call }) {
          for (;;) {
            await sleep(1000).then(() => call({}, 'beat'));
            for (let jobs = await db.take('jobs'); jobs > 0; jobs -= 1) await call({});
          }
        },
      },
    }),
  ],
  [
    'a daily claim that only renews a time',
    ['claim: both succeed'],
    (isFixed) => ({
      join: (db, user) => db.set(user, Date.now() - 86_400_000),
      async claim(db, user) {
        const isRecent = (time) => time > Date.now() - 60_000;
        if (isRecent(await db.get(user))) return REFUSED;
        return isRecent(await db.set(user, Date.now())) && isFixed && REFUSED;
      },
      options: { only: { kind: 'twice', step: 2 } },
    }),
  ],
])('%s is found, and passes once it is fixed or allowed', async (_, allow, service) => {
  const run = (isFixed, races) => {
    const { options, ...routes } = service(isFixed);
    return search(routes, { only: TWICE, ...options, races: { ...races, ...options?.races } });
  };
  expect(entries(await run(false))).toEqual(allow);
  expect((await run(true)).verdict).toBe('pass');
  const { verdict, races } = await run(false, { allow });
  expect(`${verdict} ${races.notes}`).toMatch(/^pass .*still has a race/);
});

test('a lock passes beside a counter of requests and a log of their durations', async () => {
  async function withdraw(db, user) {
    const began = Date.now();
    await db.add('requests', 1);
    if (await db.setIfNew('lock', 1)) return REFUSED;
    await increment(db, user, false);
    await db.delete('lock');
    await db.set('speed', Date.now() - began > 100 ? 'slow' : 'fast');
  }
  expect((await search({ withdraw }, { only: TWICE, data: { requests: 0 } })).verdict).toBe('pass');
});

test('a counter of requests does not make refused steps count as tested', async () => {
  const deny = (db) => db.add('requests', 1).then(() => REFUSED);
  const { verdict, races } = await search({ deny, other: deny }, { data: { requests: 0 } });
  expect([verdict, races.coverage[0].untested]).toEqual([
    'inconclusive',
    'the step is refused in every iteration: HTTP 409',
  ]);
});

test('an idempotent step passes, although its second answer reports a late write', async () => {
  async function order(db, user, { sleep }) {
    const status = await db.setIfNew(user, 'pending');
    if (status === null) void sleep(500).then(() => db.set(user, 'done'));
    return { body: { status: status ?? 'pending' } };
  }
  expect((await search({ order }, { only: TWICE })).verdict).toBe('pass');
});

test('an allowed step has no race with its job', async () => {
  const pay = async (db, user, { sleep }) => void sleep(50).then(() => ship(db, user, false));
  const result = await search({ pay, cancel }, { client: JOB.client, races: { allow: ['pay'] } });
  expect(result.races).toMatchObject({ findings: [], tried: { job: 0 } });
});

test('the entry for a key without a prefix allows no other key', async () => {
  const view = (prefix) => (db, user) => increment(db, prefix + user, false);
  const { races } = await search({ view: view('') }, { only: TWICE });
  expect(races.findings).toMatchObject([{ allowEntries: ['view: *'], ignoreEntries: [] }]);
  const other = await search({ view: view('n:') }, { only: TWICE, races: { allow: ['view: *'] } });
  expect(entries(other)).toEqual(['view: n:*']);
});

describe('the flow', () => {
  test('runs once for all trials of a race, and once more to confirm a finding', async () => {
    const users = new Set();
    const add = (db, user) => users.add(user) && increment(db, `n:${user}`, false);
    expect(entries(await search({ add }, { only: TWICE }))).toEqual(['add: n:*']);
    // The steps are learned from three users.
    expect(users.size).toBe(3 + 2);
  });

  test.each([2, 4])(
    'runs for each trial if a limit in memory allows %i requests',
    async (limit) => {
      const counts = {};
      async function add(db, user) {
        counts[user] = (counts[user] ?? 0) + 1;
        return counts[user] > limit ? REFUSED : increment(db, `n:${user}`, false);
      }
      expect(entries(await search({ add }, { only: TWICE }))).toEqual(['add: n:*']);
    },
  );
});

test('one step can be tried alone, and its finding ends where its own plan ends', async () => {
  const add = (key) => (db, user) => increment(db, `${key}:${user}`, false);
  const routes = { one: add('a'), other: add('b') };
  const result = await search(routes, { step: 'other' });
  expect([entries(result), result.races.steps]).toEqual([['other: b:*'], ['other']]);
  const only = { kind: 'twice', step: 2, afterOthers: true };
  const { hash, events } = await search(routes, { step: 'other', only });
  expect(result.races.findings[0].end).toMatchObject({ hash, events });
});
