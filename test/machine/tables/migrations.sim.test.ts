/** Proves deployments on one machine: what is free, the dry run, and migrations beside commands. */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { Alone, Disk, handlers } from './alone.ts';

const ROWS = 1200;
const operations = {
  commands: handlers({
    put({ users }, entries) {
      for (const [key, row] of entries) users.set(key, row);
    },
    change: ({ users }, [key, fields]) => Object.assign(users.get(key), fields),
    remove: ({ users }, key) => users.delete(key),
  }),
  queries: handlers({
    get: ({ users }, key) => users.get(key),
    by: ({ users }, [index, key]) => [...users.by[index].keys({ from: key, to: key })],
    sum: ({ users }) => [...users.values()].reduce((sum, { cents }) => sum + cents, 0),
    field: (state, name) => state[name],
  }),
};
const users = () => table().index('team', (user) => user.team);
const version = (number, state, migrate) =>
  defineMachine({ version: number, state, migrate, ...operations });

const first = version(1, () => ({ users: users(), fee: 2 }));
const toCents = (user, from) => (from < 2 ? { ...user, cents: 100 * user.cents } : user);
const second = (declare = (rows) => rows, migrate = toCents) =>
  version(2, () => ({ users: declare(users()), fee: 0 }), {
    users: migrate,
    fee: (fee) => 100 * fee,
  });
const withEmail = (rows) => rows.unique('email', (user) => user.email.toLowerCase());
const notBuilt = (index) => ({
  rejected: 'TRY_AGAIN',
  details: expect.stringContaining(`users.${index} is being built`),
});

function filled() {
  const alone = new Alone(first, new Disk());
  alone.command(
    'put',
    Array.from({ length: ROWS }, (_, n) => [n, { cents: 1, team: n % 600, email: `u${n}` }]),
  );
  return alone;
}
const progressOf = (alone) => alone.machine.evaluation.tables()[0].migratedRows;

test('each row is migrated once, whether a command, the background or a restart comes first', () => {
  const alone = filled();
  alone.restart(second());
  expect([alone.dryRun(), alone.query('sum'), alone.query('field', 'fee')]).toEqual([
    'passed',
    100 * ROWS,
    200,
  ]);
  expect(alone.machine.evaluation.head().version).toBe(1);

  alone.tick();
  expect([alone.machine.evaluation.head().version, progressOf(alone)]).toEqual([2, 500]);
  // An index whose entries stay the same is never out of service.
  expect(alone.query('by', ['team', 1])).toEqual([1, 601]);
  expect(alone.command('change', [1100, { team: 1 }]).cents).toBe(100);
  // These are the bytes of the old row, with another meaning.
  alone.command('put', [[1101, { cents: 1, team: 501, email: 'u1101' }]]);
  alone.restart();
  alone.settle();
  expect([progressOf(alone), alone.query('sum')]).toEqual([null, 100 * ROWS - 99]);

  alone.restart(version(2, () => ({ users: users(), fee: 0 })));
  expect([alone.query('sum'), alone.query('field', 'fee')]).toEqual([100 * ROWS - 99, 200]);
});

test('a later version can begin before the migration to the one before it has ended', () => {
  const alone = filled();
  alone.restart(second());
  alone.dryRun();
  alone.tick();
  alone.restart(version(3, () => ({ users: users() })));
  expect([alone.dryRun(), alone.failures.at(-1)]).toEqual([
    'failed',
    expect.stringContaining('keep migrate.users'),
  ]);

  const third = (user, from) => ({ ...user, cents: toCents(user, from).cents + 1 });
  alone.restart(version(3, () => ({ users: users() }), { users: third }));
  expect(alone.dryRun()).toBe('passed');
  alone.settle();
  expect([progressOf(alone), alone.query('sum')]).toEqual([null, 101 * ROWS]);
});

test('a new or changed index waits until it is built, and only for those who need it', () => {
  const alone = filled();
  const state = () => ({ users: withEmail(table().index('team', (user) => user.team + 1)) });
  alone.restart(version(2, state));
  alone.dryRun();
  expect(alone.query('by', ['team', 1])).toEqual(notBuilt('team'));
  alone.tick();
  expect(alone.query('by', ['email', 'u1'])).toEqual(notBuilt('email'));
  expect(alone.command('change', [1100, { email: 'U1101' }])).toEqual(notBuilt('email'));
  expect(alone.command('change', [1100, { team: 0 }]).team).toBe(0);

  alone.settle();
  expect([alone.query('by', ['team', 1]), alone.query('by', ['team', 0])]).toEqual([
    [0, 600, 1100],
    [],
  ]);
  expect(alone.command('change', [1100, { email: 'U1101' }]).rejected).toBe('DUPLICATE_KEY');
});

test.each([
  [
    'throws',
    second(undefined, (user, _, { key }) => (key === 700 ? null.x : user)),
    'the row 700: TypeError',
  ],
  ['returns nothing', second(undefined, () => {}), 'must return the row'],
  ['gives what cannot be stored', second(undefined, () => ({ f: String })), 'cannot be stored'],
  [
    'gives two rows one key',
    second(withEmail, (user) => ({ email: user.email.replace('u1100', 'U3') })),
    'users.email already has the key "u3"',
  ],
])('the dry run fails if the migration %s', (_, next, message) => {
  const alone = filled();
  const digest = alone.machine.digest();
  alone.restart(next);
  expect([alone.dryRun(), alone.failures]).toEqual(['failed', [expect.stringContaining(message)]]);
  expect(alone.machine.digest()).toEqual(digest);
});

test('the dry run also tries the rows that the earlier version writes after it', () => {
  const [leader, follower] = [filled(), filled()];
  follower.restart(second(withEmail));
  expect(follower.dryRun()).toBe('passed');
  leader.evaluate([['put', [[5, { cents: 1 }]]]]);
  follower.machine.evaluation.write(leader.pending[0].change, 2);
  expect(follower.dryRun()).toBe('failed');
});

test('a migration that fails after the switch is tried again, and corrected code goes on', () => {
  const alone = filled();
  let isBroken = false;
  alone.restart(
    second(undefined, (user, from, { key }) =>
      isBroken && key === 700 ? null.x : toCents(user, from),
    ),
  );
  alone.dryRun();
  isBroken = true;
  alone.settle();
  expect([progressOf(alone), alone.machine.evaluation.dueAt() - alone.date]).toEqual([700, 1000]);
  expect([alone.query('get', 700).rejected, alone.query('get', 701).cents]).toEqual([
    'MACHINE_ERROR',
    100,
  ]);
  alone.restart(second());
  alone.settle();
  expect([progressOf(alone), alone.query('sum')]).toEqual([null, 100 * ROWS]);
});

test('new tables, fields and indexes need no version, and survive a rollback', () => {
  const alone = filled();
  const { bytes } = alone.machine.evaluation.tables()[0];
  const wider = version(1, () => ({
    users: withEmail(users()),
    notes: table().set('a', 1),
    fee: 9,
    rate: 3,
  }));
  alone.restart(wider);
  alone.settle();
  expect(alone.query('by', ['email', 'u7'])).toEqual([7]);
  expect([alone.query('field', 'fee'), alone.query('field', 'rate')]).toEqual([2, 3]);

  alone.restart(first);
  alone.command('change', [7, { email: 'v7' }]);
  alone.settle();
  expect(alone.machine.evaluation.tables()).toMatchObject([
    { name: 'users', bytes },
    { name: 'notes', rows: 1 },
  ]);
  alone.restart(wider);
  alone.settle();
  expect([alone.query('by', ['email', 'u7']), alone.query('by', ['email', 'v7'])]).toEqual([
    [],
    [7],
  ]);
});

test('a migration may return undefined only for what was undefined', () => {
  const of = (version, migrate) =>
    defineMachine({
      version,
      migrate,
      state: () => ({ rows: table().set(1, undefined), settings: { fee: 1 } }),
      commands: { none() {} },
    });
  const dryRunOf = (migrate) => {
    const alone = new Alone(of(1));
    alone.tick();
    alone.restart(of(2, migrate));
    return [alone.dryRun(), ...alone.failures];
  };
  expect(dryRunOf({ rows: (row) => row })).toEqual(['passed']);
  expect(
    dryRunOf({ settings: (settings) => void Object.assign(settings, { cents: 100 }) }),
  ).toEqual(['failed', 'TypeError: migrate.settings must return the row or field']);
});

test('a field cannot become a table, which would seem to be empty', () => {
  const alone = filled();
  alone.restart(version(2, () => ({ users: users(), fee: table() })));
  expect([alone.dryRun(), alone.failures[0]]).toEqual([
    'failed',
    expect.stringContaining('state.fee cannot change'),
  ]);
  alone.restart(version(1, () => ({ users: users(), fee: table() })));
  expect(alone.command('remove', 1).details).toContain('state.fee cannot change');
});

test('from version 3 on, a migration that ignores the version is refused', () => {
  const migrate = { users: (user) => ({ cents: 100 * user.cents }) };
  expect(() => version(3, () => ({ users: users() }), migrate)).toThrow('migrate.users must test');
});

test('no handler runs on rows of a later version', () => {
  const alone = filled();
  alone.restart(second());
  alone.dryRun();
  alone.tick();
  alone.restart(first);
  expect(() => alone.query('get', 1)).toThrow(
    'runs version 1 of the machine, but the rows have version 2',
  );
});
