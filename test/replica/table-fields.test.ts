/** Proves that no deployment runs a command on a field that has lost its value. */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { dropRequest } from '../../packages/machine/src/index.ts';
import { Alone } from '../machine/tables/alone.ts';
import { TableCluster } from './table-cluster.ts';

const define = (field, more = {}, others = {}) =>
  defineMachine({
    state: () => ({
      issues: table()
        .set(1, 'first')
        .index('title', (title) => title),
      [field]: 0,
      ...others,
    }),
    commands: { next: (state) => ++state[field] },
    queries: { last: (state) => state[field] },
    ...more,
  });
const earlier = define('lastIssue');
const renamed = { lastIssue: 'lastId' };

function start() {
  const cluster = new TableCluster(earlier);
  expect(cluster.command('next')).toBe(1);
  cluster.settle();
  return cluster;
}

/** Deploys each definition in turn, and runs one command with it. */
function deployed(...definitions) {
  const alone = new Alone(definitions[0]);
  const results = definitions.map((definition, at) => {
    if (at > 0) alone.restart(definition);
    return alone.command('next');
  });
  return { alone, results, fields: alone.machine.evaluation.fields };
}

test.each([1, 2])(
  'members of version %i that have lost a field leave the commands to others',
  (version) => {
    const cluster = start();
    const lost = define('lastId', { version });
    cluster.deploy(lost, 2, 3);
    cluster.run(1200);
    expect(cluster.replica(2).whyNoQueries).toContain("add renamed: { lastIssue: 'lastId' }");
    cluster.lead(2);
    expect([cluster.query(2, 'last'), cluster.command('next')]).toEqual(['NOT_READY', 2]);

    cluster.deploy(lost, 1);
    cluster.run(2500);
    cluster.takeSteps();
    expect([cluster.command('next'), cluster.takeSteps('TransferLeadership')]).toEqual([
      'NOT_READY',
      [],
    ]);

    cluster.deploy(define('lastId', { version, renamed }), 1, 2, 3);
    cluster.run(1500);
    expect(cluster.command('next')).toBe(3);
  },
);

test('members with either name share one value during a deployment', () => {
  const cluster = start();
  cluster.deploy(define('lastId', { renamed }), 2);
  cluster.run(100);
  for (const [at, leader] of [2, 1, 2].entries()) {
    cluster.lead(leader);
    const values = [cluster.command('next'), cluster.query(1, 'last'), cluster.query(2, 'last')];
    expect([cluster.leader(), values]).toEqual([leader, Array(3).fill(at + 2)]);
  }
});

test('a higher version migrates a renamed field, and stores it under its new name', () => {
  const migrate = { id: (last) => 100 * last };
  const { results, fields } = deployed(
    earlier,
    define('lastId', { renamed }),
    define('id', { version: 2, renamed: { lastIssue: 'id', lastId: 'id' }, migrate }),
    define('id', { version: 2 }),
  );
  expect([results, fields()]).toEqual([[1, 2, 201, 202], { stored: ['id'], lacked: [] }]);
});

test.each([
  [
    'renamed is taken out too early',
    [define('lastId', { renamed }), define('lastId')],
    'lacks the stored field lastIssue',
  ],
  [
    'both names have a value',
    [define('lastIssue', {}, { lastId: 7 }), define('lastId', { renamed })],
    'would lose one',
  ],
  [
    'only one of two lost fields is explained',
    [define('lastIssue', {}, { fee: 7 }), define('lastId', { removed: ['fee'] })],
    "removed: ['lastIssue']",
  ],
  [
    'a field gives way to a table',
    [define('lastIssue', {}, { tags: [] }), define('lastIssue', {}, { labels: table() })],
    'lacks the stored field tags, and has the new table labels',
  ],
  [
    'a field is lost that was unused for a while',
    [define('other', { removed: ['lastIssue'] }), earlier, define('lastId')],
    'stored fields lastIssue, other,',
  ],
])('no command runs if %s', (_, later, message) => {
  expect(deployed(earlier, ...later).results.at(-1).details).toContain(message);
});

test('the refusal first names the remedy that loads no stale value', () => {
  expect(deployed(earlier, define('lastId')).results[1].details).toMatch(
    /now or earlier.*removed: \['lastIssue'\].*If you renamed .*renamed:/,
  );
});

test('the dry run blames the fields and not a row', () => {
  const { alone } = deployed(earlier);
  alone.restart(define('lastId', { version: 2 }));
  expect([alone.dryRun(), alone.failures]).toEqual([
    'failed',
    [expect.stringMatching(/^TypeError: state/)],
  ]);
});

test('a field that a rollback has left behind may be renamed, so a new one needs removed', () => {
  const [withFee, withRate] = [{ fee: 1 }, { rate: 1 }].map((one) => define('lastIssue', {}, one));
  expect(deployed(withFee, earlier, withRate).results[2].details).toContain("removed: ['fee']");
  const declared = define('lastIssue', { removed: ['fee'] }, { rate: 1 });
  expect(deployed(withFee, earlier, declared).results).toEqual([1, 2, 3]);
});

test('a removed field keeps its value until it is dropped', () => {
  const later = define('other', { removed: ['lastIssue'] });
  const { alone, results, fields } = deployed(earlier, later, earlier, later);
  expect([results, fields().lacked]).toEqual([[1, 1, 2, 2], ['lastIssue']]);
  expect(alone.send(dropRequest('other')).details).toContain('still declares the field other');
  expect(alone.send(dropRequest('lastIssue'))).toMatchObject({ left: 0 });
  expect(alone.machine.rows.sum).toEqual(deployed(later, later).alone.machine.rows.sum);
});

test('a renamed field cannot be dropped by its earlier name', () => {
  const { alone } = deployed(earlier, define('lastId', { renamed }));
  expect(alone.send(dropRequest('lastIssue')).details).toContain('still declares');
});

test.each([
  [{ renamed: { lastId: 'lastIssue' } }, 'renamed.lastId must name a field'],
  [{ renamed: { tickets: 'issues', bugs: 'issues' } }, 'several earlier names: tickets and bugs'],
  [{ renamed: { $keys: 'issues' } }, 'renamed.$keys names a built-in table'],
  [{ renamed: { a: 'b', b: 'lastId' } }, 'each earlier name of a field, to the current one'],
  [{ renamed: { lastIssue: null } }, 'renamed.lastIssue must be the name of a field'],
  [{ removed: 'fee' }, 'removed must be a list'],
  [{ removed: ['lastId'] }, 'lastId is still in the state'],
  [{ renamed, state: () => ({ lastId: 0 }) }, 'need a definition with tables'],
])('%j is refused', (more, message) => {
  expect(() => define('lastId', more)()).toThrow(message);
});
