/**
 * A step is one operation of a client, such as an HTTP request. Proves that the search for races
 * runs two steps concurrently if they share data, however many steps lie between them. Also proves
 * that a search that finds no race reports what it observed.
 */
import { expect, test } from 'vitest';
import { concurrentProblems } from '../../../packages/programs/src/run/races/concurrent-problems.ts';
import { deletedRows } from '../../../packages/programs/src/run/races/facts.ts';
import { Footprint } from '../../../packages/programs/src/run/races/footprint.ts';
import { REFUSED, searchInMemory as search } from './memory-search.ts';

const names = ({ races }) => races.findings.map(({ name }) => name);
const notTried = ({ races }) =>
  Object.fromEntries(races.notTried.map(({ name, reason }) => [name, reason]));

/** An item stays behind if its list is deleted between the check and the write. */
const lists = (more = {}) => ({
  create: (db, user) => db.set(`list:${user}`, 'open'),
  add: async (db, user) =>
    (await db.get(`list:${user}`)) ? db.set(`item:${user}`, 'milk') : REFUSED,
  unlock: (db, user) => db.set(`unlocked:${user}`, 'yes'),
  drop: (db, user) => db.delete(`list:${user}`).then(() => db.delete(`item:${user}`)),
  ...more,
});

test('a race of distant steps is found, and its plan finds it again', async () => {
  const result = await search(lists());
  expect(names(result)).toEqual(['add + drop']);
  const [{ race, allowEntries, end }] = result.races.findings;
  const again = await search(lists(), { only: { ...race, order: undefined, afterOthers: true } });
  expect(again.races.findings[0].end).toEqual(end);
  const allowed = await search(lists(), { races: { allow: allowEntries } });
  expect(allowed.races.notes).toEqual([expect.stringContaining('races.allow accepts')]);
});

test('the steps between are sent if the second needs them, but never without their input', async () => {
  const seen = new Set();
  const routes = lists({
    edit: async (_, text) => void seen.add(text),
    drop: async (db, user) =>
      (await db.get(`unlocked:${user}`)) ? lists().drop(db, user) : REFUSED,
  });
  const client = async ({ step, operation, request }) => {
    await step('create');
    const { length } = await step('add');
    await operation('edit', { length }, () => request('edit', `${length}`));
    await step('unlock');
    await step('drop');
  };
  expect(names(await search(routes, { client }))).toEqual(['add + drop']);
  expect([...seen]).toEqual(['3']);
});

test('a service that dies of steps out of order has no race', async () => {
  const after =
    (earlier, own) =>
    async (db, user, { crash }) =>
      (await db.get(`${earlier}:${user}`)) ? db.set(`${own}:${user}`, 'done') : crash('too early');
  const routes = {
    one: (db, user) => db.set(`a:${user}`, 'done'),
    two: after('a', 'b'),
    three: after('b', 'a'),
  };
  const result = await search(routes, { only: { kind: 'pair', step: 1, partner: 3 } });
  expect(result.verdict).toBe('inconclusive');
  expect(notTried(result)).toEqual({
    'one + three': 'a step between the two steps needs the result of the first',
  });
});

test('the pairs over the limit are listed, and those without shared data are not', async () => {
  const result = await search(lists(), { races: { pairs: 0 } });
  expect(result.verdict).toBe('pass');
  expect(notTried(result)['add + drop']).toContain('races: { pairs: 100 }');
  expect(notTried(result)['create + unlock']).toBeUndefined();
});

test('pairs that cannot be tried have a limit too', async () => {
  const stage = (at) => async (db, user) =>
    ((await db.get(`stage:${user}`)) ?? 0) === at ? db.set(`stage:${user}`, at + 1) : REFUSED;
  const routes = Object.fromEntries([...'abcde'].map((name, at) => [name, stage(at)]));
  const client = async ({ step }) => {
    for (const name of 'abcde') if (!(await step(name))[0].includes('200')) return;
  };
  const reasons = Object.values(notTried(await search(routes, { client, races: { pairs: 1 } })));
  expect(reasons.filter((one) => one.includes('over the limit'))).toHaveLength(3);
});

test('a cached read behind a login is paired with an earlier change', async () => {
  const cache = {};
  const result = await search(
    {
      create: (db, user) => db.set(`name:${user}`, 'old'),
      rename: (db, user) => db.set(`name:${user}`, 'new').then(() => delete cache[user]),
      logIn: (db, user) => db.set(`session:${user}`, 'open'),
      async show(db, user) {
        if (!(await db.get(`session:${user}`))) return REFUSED;
        cache[user] ??= [await db.get(`name:${user}`)];
        return { body: String(cache[user]) };
      },
    },
    { only: { kind: 'pair', step: 2, partner: 4, afterOthers: true } },
  );
  expect(names(result)).toContain('rename + show');
});

test.each([
  'MSET a one b two',
  'BLMOVE a b LEFT RIGHT 0',
  'BRPOP a b 0.5',
  'COPY a b REPLACE',
  'ZUNIONSTORE a 1 b',
  'XREADGROUP GROUP mail worker STREAMS a b > >',
])('%s uses both keys', (text) => {
  const footprint = new Footprint();
  footprint.add({ text, commits: true, block: 0 });
  expect([...footprint.used]).toEqual(['a', 'b']);
});

test('a refusal gets a note only if it never occurs in turn', async () => {
  const { verdict, races } = await search({
    once: async (db, user) => (await db.setIfNew(`once:${user}`, 'done')) && REFUSED,
    async locked(db, user) {
      if (await db.setIfNew(`lock:${user}`, 'held')) return REFUSED;
      await db.add(`count:${user}`, 1);
      await db.delete(`lock:${user}`);
    },
  });
  expect(verdict).toBe('pass');
  expect(races.notes).toEqual([
    '"locked": only when the requests are sent at once, "locked" is refused: HTTP 409',
  ]);
});

test('errors of the database and refused calls get one note each', () => {
  const failed = (text, error) => ({ statement: { text }, answer: { text: error, isError: true } });
  const trial = (...statements) => ({ replies: [], statements });
  const known = failed('INSERT', 'error 23505: duplicate');
  const concurrent = [1, 2].map((id) =>
    trial(
      known,
      failed('UPDATE', 'error 40P01: deadlock'),
      failed(`POST //bank/refunds/${id} {}`, '409'),
    ),
  );
  expect(concurrentProblems({ steps: [] }, concurrent, [trial(known)])).toEqual([
    'only when the requests are sent at once, the database answers error 40P01: deadlock',
    'only when the requests are sent at once, the call POST //bank/refunds/* is refused with 409',
  ]);
});

test('deleting another row is another fact, unless the difference is ignored', () => {
  const facts = (id, isIgnored = () => false) =>
    deletedRows([{ table: 'photos', before: { id }, after: null, ids: {} }], isIgnored);
  expect(facts(1)).not.toEqual(facts(2));
  const isId = (path) => path === 'photos.id';
  expect(facts(1, isId)).toEqual(facts(2, isId));
});
