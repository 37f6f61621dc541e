/**
 * Proves that the tools that work on backups stop a `migrate` that never returns, and refuse the
 * `migrate` of a different machine. If a migration passes its dry run, they show how it changes the
 * rows.
 */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import {
  checkInvariants,
  convertToTables,
  previewMigration,
  TableReader,
  tryMigration,
} from '../../../packages/machine/src/index.ts';
import { timeLimit } from '../../../packages/support/src/time-limit.ts';
import { Alone } from './alone.ts';

const numbers = (version, rows = (row) => row + 1, name = 'numbers') =>
  defineMachine({
    name,
    version,
    migrate: { rows },
    state: () => ({ rows: table().set(1, 1).set(2, 2) }),
    commands: { nothing() {} },
  });

function endless(row) {
  while (row === 2);
  return row;
}

function started() {
  const alone = new Alone(numbers(1));
  alone.command('nothing');
  return alone;
}

test('a dry run names the row at which migrate does not return', () => {
  const chunks = started().chunks();
  const { failure } = tryMigration(
    numbers(2, endless)(),
    () => chunks.values(),
    10_000,
    timeLimit(500),
  );
  expect(failure).toMatch(/^rows: the row 2: LIMIT_EXCEEDED: it has not returned/);
});

test('an export during a migration needs a migrate of that machine, and one that returns', () => {
  const alone = started();
  alone.restart(numbers(2));
  alone.dryRun();
  alone.command('nothing');
  const exported = (definition, timeout = 60_000) => {
    const reader = new TableReader('rows', definition(), timeLimit(timeout));
    return alone.chunks().flatMap((chunk) => reader.take(chunk).map(([, row]) => row));
  };
  expect(exported(numbers(2))).toEqual([2, 3]);
  expect(() => exported(numbers(2, undefined, 'other'))).toThrow('with version 2 of numbers');
  expect(() => exported(numbers(2, endless), 500)).toThrow(/the row 2 .* has not returned/);
});

test('an export with a later version is a preview, and one of a field says what that is', () => {
  const chunks = peopleChunks();
  const exported = (name, definition) => {
    const reader = new TableReader(name, definition(), timeLimit(60_000));
    return chunks.flatMap((chunk) => reader.take(chunk).map(([, row]) => row));
  };
  expect(exported('people', people(2, { people: () => ({ team: 'new' }) }))).toEqual([
    { team: 'new' },
    { team: 'new' },
  ]);
  expect(() => exported('people', numbers(2))).toThrow('does not have the table people of people');
  expect(() => exported('count', people(1))).toThrow('count is a field outside of the tables');
});

function people(version, migrate = {}) {
  return defineMachine({
    name: 'people',
    version,
    migrate,
    state: () => ({
      people: table()
        .index('team', (row) => row.team)
        .set(1, { team: 'a', age: 1, note: undefined })
        .set(2, { team: 'b', age: 2 }),
      teams: table().set('a', {}).set('b', {}),
      count: 2,
    }),
    commands: { nothing() {} },
    invariants: {
      teams: ({ people, teams }) => [...people.values()].every(({ team }) => teams.has(team)),
      indexed: ({ people }) => people.by.team.has('a'),
    },
  });
}

function peopleChunks() {
  const alone = new Alone(people(1));
  alone.command('nothing');
  return alone.chunks();
}

test('a preview counts the changed rows, and names the values that are lost', () => {
  const chunks = peopleChunks();
  const typos = (row, _, { key }) =>
    key === 1 ? row : { ...row, all: [{ age: row.aeg }], next: row.aeg + 1, text: `P${row.aeg}` };
  const machine = people(2, { people: typos, count: (count) => count.total + 1 })();
  const [ofPeople, ofTeams, ofCount] = previewMigration(machine, () => chunks.values());
  expect(ofPeople).toMatchObject({ rows: 2, changedRows: 1, example: { key: 2 } });
  expect([...ofPeople.lostValues.keys()]).toEqual([
    '.all[].age is undefined',
    '.next is NaN',
    '.text is a text with "undefined" or "NaN"',
  ]);
  expect(ofTeams).toMatchObject({ rows: 2, changedRows: 0, hasMigration: false });
  expect(ofCount).toMatchObject({ example: { before: 2, after: Number.NaN } });
});

test('invariants get the migrated rows and indexes, and a broken one names its rows', () => {
  const checked = (migrate) =>
    checkInvariants(people(2, migrate)(), peopleChunks(), ['people.team'], timeLimit(60_000));
  expect(checked({}).map(({ outcome }) => outcome)).toEqual(['holds', 'holds']);
  const renamed = (row) => (row.team === 'a' ? { team: 'c' } : row);
  expect(checked({ people: renamed })).toMatchObject([
    {
      outcome: 'broken',
      rows: [
        { table: '.people', key: 1, row: { team: 'c' } },
        { table: '.teams', key: 'c', isThere: false },
      ],
    },
    { outcome: 'broken' },
  ]);
});

test('a preview names the migrated field that cannot be stored', () => {
  const chunks = peopleChunks();
  const machine = people(2, { count: () => ({ total() {} }) })();
  expect(() => previewMigration(machine, () => chunks.values())).toThrow('count.total');
});

test('a conversion names the value of a damaged snapshot that cannot be stored', () => {
  const earlier = defineMachine({ state: () => ({ count: 0 }), commands: { nothing() {} } });
  // This is the CBOR of { count: new Date(NaN) }.
  const state = Buffer.from('a165636f756e74c1f97e00', 'hex');
  const chunks = [earlier().snapshot().next().value, state];
  const machine = people(2, { count: () => 0 })();
  const options = { index: 1, origin: 0, maxBytes: 10_000, limit: timeLimit(60_000) };
  expect(() => convertToTables(machine, chunks, options)).toThrow('state.count cannot be stored');
});
