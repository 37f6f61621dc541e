/**
 * Proves: the backup of a definition without tables, also an old one, is refused by one with
 * tables, with a command that converts it; the result restores; and nothing is dropped without a
 * word.
 */
import { cpSync, existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import * as current from 'seedraft';
import { expect, test } from 'vitest';
import { convertToTables } from '../../packages/machine/src/index.ts';
import { timeLimit } from '../../packages/support/src/time-limit.ts';
import { documented } from '../server/machines/documented.ts';
import { runInProcess } from '../tools/in-process.ts';
import { freeAddress, startMember, temporaryFolder } from '../tools/members.ts';
import { unpack } from './fixtures.mjs';

const { defineMachine, table } = current;
const HOUR = 3_600_000;

const withTables = ({ defineMachine, table }) =>
  defineMachine({
    name: 'holds',
    version: 2,
    migrate: { holds: (hold, _, { dateOf }) => ({ ...hold, end: dateOf(hold.end) }) },
    state: () => ({ holds: table().index('end', (hold) => hold.end), count: 0 }),
    commands: { count: (state) => ++state.count },
    queries: { holds: ({ holds }) => [...holds.by.end] },
  });

test('the printed command converts a backup of 0.3.0, which then restores', async () => {
  const { began, ended, file } = unpack('0.3.0', 'before-tables', temporaryFolder());
  const [address, clientAddress] = [await freeAddress(), await freeAddress()];
  const cwd = temporaryFolder();
  cpSync(file('backup'), path.join(cwd, 'BACKUP'));
  writeFileSync(
    path.join(cwd, 'app.ts'),
    `import * as seedraft from 'seedraft';\nexport default (${withTables})(seedraft);`,
  );
  const seedraft = (line) => runInProcess({ cwd }, ...line.split(' '));
  const restore = (file) =>
    seedraft(
      `restore ${file} --machine app.ts --data new --cluster new --members 1=${address}/${clientAddress}`,
    );
  const refused = await restore('BACKUP');
  expect([refused.code, existsSync(path.join(cwd, 'new'))]).toEqual([64, false]);
  const [, remedy] = /(migrate BACKUP [^`]*)`/.exec(refused.stderr.replace(/\s+/g, ' '));
  expect(
    await runInProcess({ cwd }, ...documented(remedy.replace('FILE', 'app.ts'))),
  ).toMatchObject({
    code: 0,
    stdout: expect.stringContaining(
      'holds: a table of 2 rows, from a Map, through migrate.holds\ncount: kept\n',
    ),
  });
  expect((await restore('CONVERTED')).code).toBe(0);

  const after = await startMember({
    address,
    clientAddress,
    cluster: 'new',
    data: path.join(cwd, 'new'),
    machine: withTables(current),
  });
  expect(await after.commands.count()).toBe(3);
  const holds = await after.queries.holds();
  expect(holds.map(([key]) => key)).toEqual([-1, -2]);
  // The clocks of the cluster and of the test round differently.
  expect(holds[0][1].end - HOUR).toSatisfy((date) => date > began - 1000 && date <= ended);
});

function converted(earlier, state, migrate = {}) {
  const commands = { nothing() {} };
  const chunks = defineMachine({ state: () => earlier, commands })().snapshot();
  const machine = defineMachine({ state, migrate, commands })();
  const conversion = convertToTables(
    machine,
    { [Symbol.iterator]: () => chunks },
    { index: 9, origin: 1000, maxBytes: 10_000, limit: timeLimit(1000) },
  );
  const run = (all) =>
    Object.entries(all).map(([name, value]) => [name, value?.entries ? [...value] : value]);
  const { returned } = machine.executor.run(
    { mode: 'inspect', run },
    { view: machine.rows, maxBytes: 0, changedIndexes: new Set() },
  );
  return { ...conversion, state: Object.fromEntries(returned) };
}

test('each kind of collection becomes a table, and a shared object is migrated once for each row', () => {
  const shared = { at: 5 };
  const earlier = {
    map: new Map([
      ['b', shared],
      ['a', shared],
    ]),
    set: new Set([2]),
    list: ['x'],
    object: { k: 1 },
    last: 7,
  };
  const state = () => ({
    map: table().set('deleted', {}),
    set: table(),
    list: table(),
    object: table(),
    fresh: table().set(1, 1),
    last: 0,
  });
  const migrate = {
    map: (row, _, { dateOf }) => Object.assign(row, { at: dateOf(row.at) }),
    last: (time, _, { dateOf }) => dateOf(time),
  };
  const found = converted(earlier, state, migrate);
  expect(found.sharedObjects).toBe(1);
  expect(found.state).toEqual({
    map: [
      ['a', { at: 1005 }],
      ['b', { at: 1005 }],
    ],
    set: [[2, true]],
    list: [[0, 'x']],
    object: [['k', 1]],
    fresh: [[1, 1]],
    last: 1007,
  });
});

test.each([
  ['state.other would be lost', { rows: new Map(), other: 1 }],
  ['state.rows is not a Map', { rows: 5 }],
  ['the row {"$bigint":"1"}: TypeError: its key', { rows: new Map([[1n, 1]]) }],
  [
    'the row [1]: Error: another row has an equal key',
    {
      rows: new Map([
        [[1], 1],
        [[1], 2],
      ]),
    },
  ],
  [
    'the row 2: DUPLICATE_KEY',
    {
      rows: new Map([
        [1, { name: 'a' }],
        [2, { name: 'a' }],
      ]),
    },
  ],
  ['the row 1: LIMIT_EXCEEDED', { rows: new Map([[1, 'x'.repeat(20_000)]]) }],
  ['the row 1: LIMIT_EXCEEDED: its input', { rows: new Map([[1, 'x'.repeat(9900)]]) }],
  [
    'the row 1: it has not returned',
    { rows: new Map([[1, {}]]) },
    {
      rows() {
        for (;;);
      },
    },
  ],
  ['migrate.rows must return a value', { rows: new Map([[1, {}]]) }, { rows() {} }],
  [
    'dateOf needs a number',
    { rows: new Map([[1, {}]]) },
    { rows: (row, _, { dateOf }) => dateOf(row.end) },
  ],
])('refused: %s', (message, earlier, migrate) => {
  const state = () => ({ rows: table().unique('name', (row) => row.name) });
  expect(() => converted(earlier, state, migrate)).toThrow(message);
});
