/** Proves which races the search tries, what it reports, and why it leaves a race out. */
import { program } from 'seedraft/programs';
import { describe, expect, test } from 'vitest';
import { FAILED, REFUSED, searchInMemory as search } from './memory-search.ts';

/** These routes have races. */
const increment = (key) => async (db) => db.set(key, (await db.get(key)) + 1);
const deposit = increment('balance');
const signUp = async (db, user) =>
  (await db.get(`user:${user}`)) ? REFUSED : db.set(`user:${user}`, 'new');
async function buy(db, user) {
  // A user buys only once, so that only two users can race.
  if (await db.setIfNew(`cart:${user}`, 'full')) return REFUSED;
  return (await db.get('stock')) > 0 ? db.add('stock', -1) : REFUSED;
}

/** These have none. */
const count = (db) => db.add('visits', 1);
const look = (db) => db.get('balance');
const save = (db, user) => db.set(`note:${user}`, 'saved');

const data = { balance: 10, visits: 0, items: 0 };
const TWICE = { kind: 'twice', step: 1 };
const NONE = { twice: 0, pair: 0, users: 0, last: 0, retry: 0, job: 0 };

const isOk = ([statusLine]) => statusLine.includes('200');
const described = ({ races }) => races.findings.map((one) => [one.headline, ...one.differences]);
const notTried = ({ races }) =>
  races.notTried.map(({ kind, name, reason }) => `${kind} ${name}: ${reason}`);

/** Returns a route that calls `onOverlap` in a request that begins while another one runs. */
function overlapping(onOverlap) {
  let running = 0;
  return async (db, _, tools) => {
    const overlaps = running > 0;
    running = overlaps ? 0 : 1;
    if (overlaps) return onOverlap(db, tools);
    await look(db);
    await count(db);
    running = 0;
  };
}

describe('the search finds', () => {
  test('a lost update, with the order of its statements and a plan that repeats it', async () => {
    const result = await search({ deposit }, { data });
    const headline = '"deposit" leaves wrong data if it is sent twice at once';
    expect(result).toMatchObject({ verdict: 'violation', rule: 'RACE', sentence: headline });
    expect(result.races).toMatchObject({
      tried: { ...NONE, twice: 1, users: 1 },
      orders: 4,
      notes: [],
      notTried: [
        { kind: 'last', reason: expect.stringContaining('no supply of items ran out within') },
      ],
    });
    expect(described(result)).toEqual([
      [
        headline,
        'Compared with sending the same requests one after the other:',
        'balance: +1 instead of +2',
      ],
    ]);
    expect(result.progress).toEqual([
      'learning the steps of the client',
      'race 1 of 4: "deposit", twice',
      result.races.findings[0],
      'race 2 of 4: "deposit", users',
      'race 3 of 4: "deposit", job',
      'race 4 of 4: "deposit", last',
    ]);
    const [{ race, requests, statements, alsoIn }] = result.races.findings;
    expect([race, requests, alsoIn]).toEqual([
      { ...TWICE, order: 1 },
      ['first deposit', 'second deposit'],
      [],
    ]);
    expect(
      statements.map(({ request, text, hasWaited }) => [request, text.slice(0, 3), hasWaited]),
    ).toEqual([
      [0, 'GET', false],
      [1, 'GET', false],
      [1, 'SET', false],
      [0, 'SET', false],
    ]);

    const again = await search({ deposit }, { data, only: { ...race, order: 7 } });
    expect(again.races).toMatchObject({ orders: 2, findings: [{ race, headline }] });
  });

  test('the most severe race first, and no pair that a step alone explains', async () => {
    const routes = { deposit, refund: deposit, signUp, stock: increment('items') };
    const result = await search(routes, { data });
    expect(result.races.findings.map(({ name, alsoIn }) => [name, alsoIn])).toEqual([
      ['signUp', []],
      ['deposit', ['deposit + refund']],
      ['refund', []],
      ['stock', []],
    ]);
    expect(described(result)[0]).toEqual([
      '"signUp" succeeds twice if it is sent twice at once',
      'In turn, the second is refused: HTTP 409',
    ]);
  });

  test.each([
    [1, 'users', ''],
    [4, 'last', ' for the last item'],
    [30, 'last', ' for the last item'],
  ])('that the last of %i items is sold to two users', async (stock, kind, suffix) => {
    const client = async ({ step }) => isOk(await step('buy')) && step('count');
    const result = await search({ buy, count }, { data: { ...data, stock }, client });
    expect(described(result)).toEqual([
      [
        `"buy" succeeds twice if two users send it at once${suffix}`,
        'In turn, the second is refused: HTTP 409',
        'stock: -2 instead of -1',
      ],
    ]);
    expect(result.races.tried.last).toBe(Number(kind === 'last'));
    expect(result.races.findings[0]).toMatchObject({
      race: { kind },
      requests: ['buy of user 1', 'buy of user 2'],
    });
  });

  test.each([
    ['is refused', REFUSED, 'both succeed'],
    ['changes nothing', undefined, 'leave wrong data'],
  ])('a write skew whose second step %s after the first', async (_, late, verb) => {
    const unless = (other, own) => async (db, user) =>
      (await db.get(`${other}:${user}`)) ? late : db.set(`${own}:${user}`, true);
    const { races } = await search({
      ship: unless('cancelled', 'shipped'),
      cancel: unless('shipped', 'cancelled'),
    });
    expect(races.findings).toMatchObject([
      {
        headline: `"ship" and "cancel" ${verb} if they are sent at once`,
        requests: ['ship', 'cancel'],
      },
    ]);
    expect([races.tried, races.orders]).toEqual([{ ...NONE, twice: 1, pair: 1 }, 5]);
  });

  test('a race of a toggle, whose two sequential requests change nothing', async () => {
    const like = async (db, user) =>
      (await db.delete(`like:${user}`)) || db.set(`like:${user}`, 'yes');
    expect(described(await search({ like }))[0].slice(2)).toEqual([
      'like:*: 1 new row instead of no new row',
      '  "yes"',
    ]);
  });

  test('a race in work that goes on after the answer', async () => {
    async function later(db, _, { sleep }) {
      const balance = await look(db);
      await count(db);
      void sleep(900)
        .then(() => count(db))
        .then(() => sleep(900))
        .then(() => db.add('items', balance));
      await db.set('balance', 0);
    }
    const fill = (db) => db.set('balance', 5);
    const result = await search({ fill, later }, { data, only: { kind: 'twice', step: 2 } });
    expect(described(result)[0].at(-1)).toBe('items: +10 instead of +5');
  });

  test.each([
    ['throws', (_, { crash }) => crash('two at once'), 'two at once'],
    ['exits', (_, { exit }) => exit(), 'shop-1 exits'],
  ])('a service that %s, and goes on with the next step', async (_, end, text) => {
    const [first, second] = described(await search({ pay: overlapping(end), deposit }, { data }));
    expect(first.slice(0, 2)).toEqual([
      '"pay" crashes shop-1 if it is sent twice at once',
      expect.stringContaining(text),
    ]);
    expect(second[0]).toContain('"deposit" leaves wrong data');
  });

  test('a service that crashes on a sequential repetition', async () => {
    const create = async (db, user, { crash }) =>
      (await db.setIfNew(`user:${user}`, 1)) && crash('duplicate');
    expect((await search({ create })).races).toMatchObject({
      findings: [
        { headline: '"create" crashes shop-1 if it is sent twice in turn', race: { order: 1 } },
      ],
      orders: 1,
      ordersLeftOut: 0,
      notes: [],
    });
    const allowed = await search({ create }, { only: TWICE, races: { allow: ['create: crash'] } });
    expect(allowed.races.coverage).toMatchObject([
      {
        orders: 0,
        untested: expect.stringContaining('even when the requests are sent in turn, shop-1'),
      },
    ]);
  });

  test('a server error that only one of the new users gets', async () => {
    const answers = [FAILED, ...Array(5).fill(REFUSED), FAILED];
    const pay = overlapping(() => answers.pop() ?? REFUSED);
    expect((await search({ pay }, { data, only: TWICE })).sentence).toContain('a server error');
  });
});

test.each([
  ['sale of the only item', async (db) => ((await db.delete('painting')) ? count(db) : REFUSED), 1],
  [
    'toggle',
    async (db, user) => (await db.setIfNew(`like:${user}`, 'yes')) && db.delete(`like:${user}`),
    0,
  ],
])('an atomic %s passes', async (_, route, users) => {
  const result = await search({ route }, { data: { ...data, painting: 1 } });
  expect(result).toMatchObject({ verdict: 'pass', races: { tried: { twice: 1, users } } });
});

test('a stock that runs out late is refilled once, and not before each trial', async () => {
  // The steps of a random client are learned from more than 20 iterations.
  const client = ({ step }) => step(Math.random() < 1 && 'take');
  const take = async (db) => ((await db.add('stock', -1)) < 0 ? REFUSED : look(db));
  const result = await search({ take }, { data: { stock: 25 }, client, only: TWICE });
  expect(result).toMatchObject({ verdict: 'pass', restarts: 1, races: { notes: [] } });
});

describe('a retry', () => {
  const races = { retry: ['pay'] };

  test('that takes effect again is a finding of its own, also for an allowed step', async () => {
    const finding = [
      '"pay" takes effect again if it is repeated after its answer was lost',
      'The connection broke before the answer to the client. Compared with sending one request:',
      'balance: +2 instead of +1',
    ];
    expect(described(await search({ pay: deposit }, { data, races })).slice(1)).toEqual([finding]);
    const allowed = await search({ pay: deposit }, { data, races: { ...races, allow: ['pay'] } });
    expect([described(allowed), allowed.races.findings[0].requests]).toEqual([
      [finding],
      ['pay', 'its retry'],
    ]);
  });

  test('is also tried after each commit, as far as races.orders allows', async () => {
    const pay = async (db, user) =>
      (await db.get(`note:${user}`)) ?? count(db).then(() => save(db, user));
    const only = { kind: 'retry', step: 1 };
    const result = await search({ pay }, { data, races, only });
    expect(result.races).toMatchObject({
      orders: 3,
      ordersLeftOut: 0,
      notes: [],
      findings: [{ race: { order: 2 } }],
    });
    expect(described(result)[0][1]).toContain('the answer of the database to a commit');
    expect(await search({ pay }, { data, only, races: { ...races, orders: 1 } })).toMatchObject({
      verdict: 'pass',
      races: { orders: 1, ordersLeftOut: 2 },
    });
  });

  test('that meets a crashed service is a finding', async () => {
    const pay = (db, user, { crash }) => save(db, user).catch(() => crash('no database'));
    const result = await search({ pay, look }, { races });
    expect(result.races.findings).toMatchObject([
      { headline: '"pay" crashes shop-1 if its connection breaks' },
    ]);
    expect(result.races.tried.retry).toBe(1);
  });
});

describe('the option', () => {
  test.each([
    ['item', 'violation'],
    ['other', 'violation'],
    ['items.so', 'violation'],
    ['items', 'pass'],
    ['it*', 'pass'],
    ['*.sold', 'pass'],
    ['items.sold', 'pass'],
    ['items.sold[]', 'pass'],
  ])('ignore takes %s as a whole name', async (name, verdict) => {
    const sell = async (db) => db.set('items', { sold: [...(await db.get('items')).sold, 'one'] });
    const options = {
      data: { items: { sold: [] } },
      races: { ignore: ['unused', name] },
      only: TWICE,
    };
    const result = await search(
      { sell: (db, user) => save(db, user).then(() => sell(db)) },
      options,
    );
    expect(result.verdict).toBe(verdict);
  });

  test('allow exempts steps and pairs, and notes an unknown name', async () => {
    const races = {
      allow: ['deposit', 'deposit + count', 'count + look', 'depot'],
      ignore: ['log:*'],
    };
    const result = await search({ deposit, count, look }, { data, races });
    expect([result.verdict, result.races.notes]).toEqual([
      'pass',
      [
        'races.allow names "depot", which is not a step of the client',
        'races.ignore names "log:*", which matches nothing that was compared',
      ],
    ]);
    expect(notTried(result)).toEqual([
      'twice deposit: listed in races.allow',
      'twice look: the step changes no data',
      'pair deposit + count: listed in races.allow',
      'pair count + look: listed in races.allow',
      expect.stringContaining('last count: no supply of items ran out'),
    ]);
  });

  test.each([
    [undefined, 'twice', 13, 2],
    [3, 'twice', 4, 11],
    [3, 'pair', 5, 24],
  ])(
    'orders: %s limits the held statements of a race of the kind %s',
    async (limit, kind, orders, ordersLeftOut) => {
      async function long(db) {
        for (let n = 0; n < 15; n += 1) await count(db);
      }
      const options = { data, races: { orders: limit }, only: { kind, step: 1 } };
      expect((await search({ long, other: long }, options)).races).toMatchObject({
        orders,
        ordersLeftOut,
      });
    },
  );
});

test('a plan may repeat the earlier races, and reports only its own', async () => {
  const only = { kind: 'twice', step: 2, afterOthers: true };
  const { races } = await search({ signUp, deposit }, { data, only });
  expect(races).toMatchObject({ tried: { ...NONE, twice: 2 }, findings: [{ name: 'deposit' }] });
});

describe('a plan of 0.4.0', () => {
  test('names the same step behind a long loop', async () => {
    async function client({ step }) {
      for (const route of [...Array(5).fill('look'), 'deposit']) await step(route);
    }
    const only = { kind: 'twice', step: 4, order: 1 };
    expect((await search({ look, deposit }, { data, client, only })).sentence).toContain('deposit');
  });

  test('fails if an earlier finding now explains its race', async () => {
    const only = { kind: 'users', step: 1, afterOthers: true };
    expect((await search({ deposit }, { data, only })).verdict).toBe('violation');
  });

  test('does not pass on the earlier races, if its own cannot be tried', async () => {
    const pay = async (db, user) => (user.startsWith('1-') ? count(db) : REFUSED);
    const only = { kind: 'users', step: 1, afterOthers: true };
    expect(await search({ pay }, { data, only })).toMatchObject({
      verdict: 'inconclusive',
      races: { coverage: [{ untested: 'for a second user, the step is refused: HTTP 409' }] },
    });
  });
});

describe('the search passes, and notes', () => {
  const notes = async (pay) => {
    const { verdict, races } = await search({ pay }, { data, only: TWICE });
    expect(verdict).toBe('pass');
    return races.notes;
  };

  test('a refusal, but nothing about a server error that a sequence gets too', async () => {
    expect(await notes(overlapping(() => REFUSED))).toEqual([
      expect.stringContaining('only when the requests are sent at once'),
    ]);
    expect(
      await notes(async (db, user) => (await db.setIfNew(`user:${user}`, 1)) && FAILED),
    ).toEqual([]);
  });

  test('a number that changes by another amount each time', async () => {
    let amount = 0;
    const result = await search(
      { pay: (db) => db.add('balance', ++amount) },
      { data, only: TWICE },
    );
    expect(result).toMatchObject({ verdict: 'pass', races: { masked: ['balance'] } });
  });

  test('a difference that does not repeat', async () => {
    // The difference occurs once on restored data, and once with new users.
    const amounts = [5, 1, 1, 5];
    expect(await notes(overlapping((db) => db.add('visits', amounts.pop() ?? 1)))).toEqual([
      '"pay": visits differed in one trial, but not when that order of statements was repeated',
      expect.stringMatching(/did not undo a trial of "pay".*used a new user/),
    ]);
  });

  test('a server error that occurs only on restored data', async () => {
    const answers = [FAILED];
    expect(await notes(overlapping(() => answers.pop() ?? REFUSED))).toContain(
      '"pay": "server error" occurred in trials on a restored database, but could not be confirmed with new users',
    );
  });
});

describe('the search says why it has not tried', () => {
  test('steps that read, always fail, share no data, or depend on each other', async () => {
    const publish = async (db, user) => ((await db.get(`note:${user}`)) ? count(db) : REFUSED);
    const result = await search(
      { save, publish, deny: async () => ({ status: 400 }), look },
      { data },
    );
    expect(result).toMatchObject({
      verdict: 'pass',
      restarts: 0,
      races: { tried: { ...NONE, twice: 2, users: 1, pair: 1 } },
    });
    expect(notTried(result)).toEqual([
      'twice deny: the step is refused in every iteration: HTTP 400',
      'twice look: the step changes no data',
      'users save: they share no data',
      expect.stringContaining('last publish: no supply of items ran out'),
    ]);
    expect(result.races.coverage.filter(({ untested }) => untested)).toMatchObject([
      { name: 'deny' },
    ]);
  });

  test('a step of a client that is always the same user', async () => {
    const client = ({ step }) => step('save', 'ann').then(() => step('look', 'ann'));
    expect((await search({ save, look }, { client })).races.coverage).toMatchObject([
      {
        untested: expect.stringContaining(
          'Build the names in the request from client and iteration',
        ),
      },
      { untested: null },
    ]);
  });

  test('a step whose keys have no common pattern', async () => {
    const spelt = (user) => user.replaceAll(/\d/g, (digit) => 'abcdefghij'[digit]);
    const { races } = await search(
      { add: (db, user) => increment(spelt(user))(db) },
      { only: TWICE },
    );
    expect(races.coverage[0].untested).toContain('nothing that the step writes can be compared');
  });

  test('one call of a loop', async () => {
    const client = ({ step }) => step('save').then(() => step('save'));
    const only = { kind: 'twice', step: 2, afterOthers: true };
    expect((await search({ save }, { client, only })).races.notTried).toMatchObject([{ round: 2 }]);
  });

  test('a single request that crashes the service', async () => {
    const pay = (db, user, { exit }) => (/1-[45]/.test(user) ? exit() : count(db));
    const options = { races: { retry: ['pay'] }, only: { kind: 'retry', step: 1 } };
    expect(notTried(await search({ pay }, options))).toEqual([
      'retry pay: even when the requests are sent in turn, shop-1 exits',
    ]);
  });

  test('anything, and is then inconclusive', async () => {
    expect(
      await search({ look, lost: async () => FAILED }, { races: { retry: ['look'] } }),
    ).toMatchObject({
      verdict: 'inconclusive',
      reason:
        'no race could be tried. "look": the step changes no data; "lost": the step is refused in every iteration: HTTP 500. If every iteration is the same user, build the user\'s names from client and iteration',
    });
  });

  test.each([
    [
      'the second step needs the result of the first',
      { kind: 'pair', step: 1 },
      async ({ step }) => (await step('save')) && step('count'),
    ],
    [
      'the client does not reach the step',
      TWICE,
      ({ step, iteration }) => step(iteration === 1 ? 'count' : 'save'),
    ],
    [
      'a second user does not reach the step: no account',
      { kind: 'users', step: 1 },
      ({ step, client }) =>
        client === 1 ? step('count') : Promise.reject(new Error('no\n account')),
    ],
    [
      'for a second user, the earlier step "deny" fails: HTTP 409',
      { kind: 'users', step: 1 },
      ({ step, client }) => step(client === 1 ? 'count' : 'deny'),
    ],
    [
      'for a second user, the step is refused: HTTP 409',
      { kind: 'users', step: 1 },
      ({ operation, request, client }) =>
        operation('count', () => request(client === 1 ? 'count' : 'deny')),
    ],
    [
      'even when the requests are sent in turn, a request gets no answer: the request has not ended after 180 s',
      TWICE,
      ({ step }) => step('hang'),
    ],
    [
      'even when the requests are sent in turn, a request gets no answer: timed out',
      TWICE,
      ({ operation, request }, calls = 0) =>
        operation('count', () =>
          calls++ === 0 ? request('count') : Promise.reject(new Error('timed out')),
        ),
    ],
    [
      "using up all but the last item takes too many requests. Let the database's setup create fewer items",
      { kind: 'last', step: 1 },
      ({ operation }) => operation('idle', () => {}),
    ],
  ])('a race, if %s', async (reason, only, client) => {
    const hang = async (db, user) => (await save(db, user)) && new Promise(() => {});
    const { races } = await search(
      { save, count, hang, deny: async () => REFUSED },
      { data, only, client },
    );
    expect(races.notTried).toMatchObject([{ kind: only.kind, reason }]);
    if (only.kind === 'last') expect(races.coverage[0].untested).toBe(reason);
  });
});

describe('the steps of a client', () => {
  const found = ({ races }) => races.findings.map(({ name }) => name);

  test('include the first and last rounds of a loop, and no operation within a request', async () => {
    const loop = async ({ step }) => {
      for (let round = 0; round < 9; round += 1) await step('look');
    };
    expect((await search({ look }, { client: loop })).races.coverage[0].rounds).toEqual([
      1, 2, 3, 8, 9,
    ]);
    const client = ({ operation, step }) => operation('visit', { input: 1 }, () => step('deposit'));
    expect(found(await search({ deposit }, { data, client, only: TWICE }))).toEqual(['visit']);
  });

  test.each([
    [
      'in every sixth iteration',
      ({ iteration }) => ['deposit', 'look', 'look', 'save', 'look', 'look'][iteration % 6],
    ],
    [
      'rarely, after random iterations that were alike',
      ({ iteration }) => (Math.random() > 1 || iteration % 8 > 0 ? 'look' : 'deposit'),
    ],
    ['at random', () => (Math.random() < 0.2 ? 'deposit' : 'look')],
  ])('include one that it takes %s', async (_, choose) => {
    const client = (given) => given.step(choose(given));
    expect(found(await search({ deposit, look, save }, { data, client }))).toEqual(['deposit']);
  });

  test('get the same random amounts in each trial, but new random names', async () => {
    const drawing = ({ step }) => step('route', Math.ceil(1e6 * Math.random()));
    const options = { data, client: drawing, only: TWICE };
    const add = async (db, amount) => db.set('balance', (await look(db)) + Number(amount));
    const [, one, both] = /\+(\d+) instead of \+(\d+)/.exec(
      described(await search({ route: add }, options)),
    );
    expect(Number(both)).toBe(2 * one);
    expect(await search({ route: signUp }, options)).toMatchObject({
      verdict: 'violation',
      restarts: 0,
    });
    expect(await search({ route: save }, options)).toMatchObject({ verdict: 'pass', restarts: 0 });
  });

  test('may be sent together, or depend on each other', async () => {
    const together = ({ step }) => Promise.all([step('deposit'), step('look')]);
    const dependent = async ({ step }) => (await step('deposit')) && step('look');
    for (const client of [together, dependent])
      expect(found(await search({ deposit, look }, { data, client }))).toEqual(['deposit']);
  });

  test('belong to different iterations, if two clients would otherwise be one user', async () => {
    const client = async ({ step, iteration }) =>
      isOk(await step('signUp', iteration)) && step('deposit');
    const only = { kind: 'users', step: 2 };
    expect(found(await search({ signUp, deposit }, { data, client, only }))).toEqual(['deposit']);
  });
});

const fail = () => Promise.reject(new Error('no way'));

test.each([
  ['the config has no database. Add one', { config: { programs: { shop: program('shop') } } }],
  ['the config has no client', { config: { client: undefined } }],
  ["the client's file has not loaded after 300 s", { client: null }],
  ['the client has no steps', { client: ({ request }) => request('count') }],
  ['the client threw outside of an operation', { client: fail }],
  [
    'step "pay" fails even when no other request runs: no way',
    { client: ({ operation }) => operation('pay', fail).then(fail) },
  ],
  ['has not ended after 600 s. Let', { client: () => new Promise(() => {}) }],
  [
    'after 600 s, at the step "pay". Let',
    { client: ({ operation }) => operation('pay', () => new Promise(() => {})) },
  ],
  [
    'names "pay", which is not a step of the client. Use one of: count, look',
    { races: { retry: ['count', 'pay'] } },
  ],
  ['--step names "pay", which is not a step', { step: 'pay' }],
  [
    'the race "pair" at step 2 of the client, but the client has no such race',
    { only: { kind: 'pair', step: 2 } },
  ],
  ['a database could not be read for 60 s', { isLocked: true }],
])("a user's mistake ends the search: %s", async (text, options) => {
  expect(await search({ count, look }, options)).toMatchObject({
    verdict: 'mistake',
    reason: expect.stringContaining(text),
  });
});
