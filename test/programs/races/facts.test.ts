/** Proves which facts are drawn from changed rows. */
import { expect, test } from 'vitest';
import { toFacts } from '../../../packages/programs/src/run/races/facts.ts';
import { patternOf } from '../../../packages/programs/src/servers/changes/changes.ts';
import { added, PERIOD, removed, trial, updated } from './trial.ts';

const NOW = new Date(PERIOD.from).toISOString();

test.each([
  [
    'JSON in a text',
    [updated('t', { a: '{"n":0.1}' }, { a: '{"n":0.3}' })],
    { 'value t.a.n': '0.3', 'amount t.a.n': '+0.2' },
  ],
  [
    'a text that only begins like JSON',
    [updated('t', { a: 1 }, { a: '[x' })],
    { 'value t.a': '"[x"' },
  ],
  [
    'a list',
    [updated('t', { a: [1, 1, 2] }, { a: [3, 2, 1] })],
    { 'value t.a[]': '3', 'removed t.a[]': '' },
  ],
  [
    'an object with ids as keys',
    [updated('t', { a: { u1: true } }, { a: { u2: null } })],
    { 'value t.a.*': 'null', 'removed t.a.*': '' },
  ],
  [
    'new times',
    [updated('t', { a: null }, { a: [NOW, NOW.slice(0, -1), PERIOD.to, `${PERIOD.to}000`] })],
    { 'value t.a[]': Array(4).fill('the current time').join(), 'removed t.a': '' },
  ],
  [
    'a foreign key',
    [{ ...updated('t', { a: 1 }, { a: 2 }), ids: { a: 'u' } }],
    { 'value t.a': '2' },
  ],
  [
    'a time that lost its microseconds',
    [updated('t', { a: '2020-01-01T10:00:00.001900' }, { a: '2020-01-01T10:00:00.001' })],
    {},
  ],
  ['a touched row', [updated('t', { a: '2020-01-01 10:00' }, { a: NOW })], {}],
  ['a replaced row', [removed('t', { a: 1 }), added('t', { a: 2 })], { 'value t.a': '2' }],
  [
    'new ids, which are recognised in other columns only if they are long',
    [
      added('t', { id: 'abcdefgh' }, { id: 't' }),
      added('t', { id: 'abcdefg' }, { id: 't' }),
      added('t', { id: null }, { id: 't' }),
      updated('u', {}, { a: 'abcdefgh', b: 'abcdefg' }),
    ],
    {
      'rows t': '+3',
      'value t.id': 'a new t,a new t,null',
      'value u.a': 'a new t',
      'value u.b': '"abcdefg"',
    },
  ],
  [
    'new rows with the same number',
    Array(2).fill(added('t', { a: 'No. 7', b: 'x', c: 1 }, { c: 'u' })),
    {
      'rows t': '+2',
      'value t.a': '"No. 7","No. 7"',
      'repeats t.a': '',
      'value t.b': '"x","x"',
      'value t.c': '1,1',
    },
  ],
  [
    'old rows with the same number',
    Array(2).fill(updated('t', {}, { a: 7 })),
    { 'value t.a': '7,7' },
  ],
])('the facts about %s', (_, changes, expected) => {
  const facts = [...trial('ok', changes).facts].map(([key, { values }]) => [key, values.join()]);
  expect(Object.fromEntries(facts)).toEqual(expected);
});

test.each([
  ['limit:AezlVTuEH/x7Qw9LmNb//ws/log=:n', 'limit:*:n'],
  ['files/AezlVTuEH/x7Qw9LmNb+ws/Bg', 'files/*'],
  ['rate_limit/AezlVTuEHx7Qw9LmNb00', 'rate_limit/*'],
  ['cache:Shop/OrderItems/ByUser/7', 'cache:Shop/OrderItems/ByUser/*'],
  ['session:AezlVTuEH_xQwLmNb-wsB', 'session:*'],
  ['users/AezlVTuEHx7Qw9LmNb/profile', 'users/*/profile'],
  ['page:/api/userProfiles/byName/7', 'page:/api/userProfiles/byName/*'],
])('the key %s has the pattern %s', (key, pattern) => {
  expect(patternOf(key)).toBe(pattern);
});

test('a key is ignored by a folder that looks like a part of its hash', () => {
  const key = 'rl/AezlVTuEHx7Qw9LmNb00';
  const changes = [{ ...added(patternOf(key), { a: 1 }), key }];
  expect(toFacts(changes, PERIOD, (path) => path.startsWith('rl/')).size).toBe(0);
  expect(toFacts(changes, PERIOD, (path) => path.startsWith('other/')).size).toBe(2);
});
