/** Proves that no deployment runs a command on a table that has lost its rows. */
import { defineMachine, reject, table } from 'seedraft';
import { expect, test } from 'vitest';
import { CATALOG, decodeCatalog } from '../../packages/machine/src/index.ts';
import { encodeCatalog } from '../../packages/machine/src/tables/transactions/catalog.ts';
import { Alone, handlers } from '../machine/tables/alone.ts';
import { TableCluster } from './table-cluster.ts';

/** The command and the query use the first table. */
const define = (names, more = {}) =>
  defineMachine({
    state: () => Object.fromEntries(names.map((name) => [name, table().unique('row', String)])),
    commands: handlers({
      register: ({ [names[0]]: users }, name) =>
        users.has(name) ? reject('TAKEN') : users.set(name, name).size,
    }),
    queries: { all: (state) => [...state[names[0]].by.row.values()] },
    ...more,
  });
const users = define(['users']);
const renamed = { users: 'accounts' };

/** Deploys each definition in turn, and registers a new name with it. */
function deployed(...definitions) {
  const alone = new Alone(definitions[0]);
  const results = definitions.map((definition, at) => {
    if (at > 0) alone.restart(definition);
    return alone.command('register', `u${at}`);
  });
  return { alone, results };
}

test.each([1, 2])('members of version %i that have lost a table run no handler', (version) => {
  const cluster = new TableCluster(users);
  expect(cluster.command('register', 'ada')).toBe(1);
  cluster.deploy(define(['accounts'], { version }), 1, 2, 3);
  cluster.run(1500);
  expect(cluster.replica(2).whyNoQueries).toMatch(
    /removed: \['users'\].*renamed: \{ users: 'accounts' \}/,
  );
  expect(cluster.command('register', 'ada')).toBe('NOT_READY');

  cluster.deploy(define(['accounts'], { version, renamed }), 1, 2, 3);
  cluster.run(1500);
  expect(cluster.command('register', 'ada')).toMatchObject({ rejected: 'TAKEN' });
  expect(cluster.command('register', 'bob')).toBe(2);
});

test('members with either name share the rows during a deployment', () => {
  const cluster = new TableCluster(users);
  cluster.deploy(define(['accounts'], { renamed }), 2);
  cluster.run(100);
  for (const [at, leader] of [2, 1, 2].entries()) {
    cluster.lead(leader);
    expect([cluster.command('register', `u${at}`), cluster.leader()]).toEqual([at + 1, leader]);
    expect([1, 2].map((id) => cluster.query(id, 'all').length)).toEqual([at + 1, at + 1]);
  }
});

test('a renamed table is migrated under its new name', () => {
  const migrate = { accounts: (row) => row.toUpperCase() };
  const { alone } = deployed(users);
  alone.restart(define(['accounts'], { version: 2, renamed, migrate }));
  expect(alone.dryRun()).toBe('passed');
  alone.settle();
  expect(alone.query('all')).toEqual(['U0']);
});

test.each([
  [
    'renamed is taken out',
    [users, define(['accounts'], { renamed }), define(['accounts'])],
    'lacks the stored table users',
  ],
  [
    'a table has become a field of another name',
    [
      define(['a', 'users']),
      define(['a'], { state: () => ({ a: table().unique('row', String), people: new Map() }) }),
    ],
    'lacks the stored table users, and has the new field people',
  ],
  [
    'both names are stored',
    [define(['users', 'accounts']), define(['accounts'], { renamed })],
    'would lose one',
  ],
  [
    'only the new name is stored',
    [define(['accounts']), define(['accounts'], { renamed })],
    'Take users out of renamed',
  ],
  [
    'a table comes back under another name after a rollback',
    [define(['a']), define(['users', 'a']), define(['a']), define(['accounts', 'a'])],
    'lacks the stored table users,',
  ],
  [
    'a table is lost that was unused for a while',
    [define(['users', 'a']), define(['a']), define(['users', 'a']), define(['accounts', 'a'])],
    'lacks the stored table users,',
  ],
])('no command runs if %s', (_, definitions, message) => {
  expect(deployed(...definitions).results.at(-1).details).toContain(message);
});

test('a removed table keeps its rows for a rollback', () => {
  const later = define(['accounts'], { removed: ['users'] });
  expect(deployed(users, later, users, later).results).toEqual([1, 1, 2, 2]);
});

test('rows open in which 0.9.0 has left a table behind, and then take a new table', () => {
  const { alone } = deployed(define(['accounts', 'users']));
  const catalog = decodeCatalog(alone.machine.rows.get(CATALOG));
  for (const { indexes } of catalog.tables) delete indexes[0].sourceHash;
  alone.machine.evaluation.write([alone.date, CATALOG, encodeCatalog(catalog)], 2);

  alone.restart(define(['accounts']));
  expect(alone.command('register', 'ada')).toBe(2);
  alone.restart(define(['accounts', 'drafts'], { removed: ['users'] }));
  expect(alone.command('register', 'bob')).toBe(3);
});
