/**
 * Proves, on real members: one that has been down is not ready before it has what was committed
 * meanwhile, and the steps of a migration are logged and shown.
 */
import { setImmediate as turn } from 'node:timers/promises';
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { whyNotReady } from '../../../packages/server/src/serve/readiness.ts';
import { reportRows } from '../../../packages/server/src/tables-view.ts';
import { freeAddress, startMember, temporaryFolder } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';

const counter = (more = {}) =>
  defineMachine({
    name: 'counter',
    state: () => ({ count: 0 }),
    commands: { add: (state) => ++state.count },
    ...more,
  });

const placeOf = async (id) => ({ id, address: await freeAddress(), data: temporaryFolder() });

test.each([
  ['a replayed definition', counter()],
  ['tables', counter({ state: () => ({ count: 0, rows: table() }) })],
])('with %s, a member is ready only once it has caught up', async (_, machine) => {
  const places = [await placeOf(1), await placeOf(2), await placeOf(3)];
  const start = (place) => {
    const peers = places.filter((one) => one !== place).map(({ id, address }) => ({ id, address }));
    return startMember({ ...place, peers, machine });
  };
  const nodes = await Promise.all(places.map(start));
  await until('all are ready', () => nodes.every((node) => whyNotReady(node.status()) === null));
  const leader = nodes.find((node) => node.status().role === 'leader');
  const at = nodes.findIndex((node) => node !== leader);
  await nodes[at].stop();
  for (let n = 0; n < 20; n += 1) await leader.commands.add();
  const { commitIndex } = leader.status();

  const node = await start(places[at]);
  while (whyNotReady(node.status()) !== null) await turn();
  expect(node.status().appliedIndex).toBeGreaterThanOrEqual(commitIndex);
});

test('a member logs its dry run, the switch, and each migration and index build', async () => {
  const place = await placeOf(1);
  const lines = [];
  const log = (event) => event.type === 'Migration' && lines.push([event.level, event.sentence]);
  const run = async (more, isDone) => {
    const node = await startMember({ ...place, log, machine: counter(more) });
    await node.commands.add();
    await until('the end', isDone);
    await node.stop();
  };
  const state = () => ({ count: 0, rows: table().set(1, 1) });
  const second = { state, version: 2, migrate: { rows: (row) => row + 1 } };
  await run({ state }, () => true);
  await run(second, () => lines.length >= 4);
  const indexed = () => ({ count: 0, rows: table().index('value', (row) => row) });
  await run({ ...second, state: indexed }, () => lines.length >= 6);

  expect(lines).toEqual(
    [
      'the dry run from version 1 to 2 has passed on 1 row',
      'the rows have switched from version 1 to 2',
      'the migration of rows has begun, on 1 row',
      'the migration of rows has ended',
      'the build of the index rows.value has begun, on 1 row',
      'the build of the index rows.value has ended',
    ].map((line) => ['info', line]),
  );
});

test('status says what the switch waits for', () => {
  const differences = { lackedTables: [], lackedFields: [], lackedIndexes: [], editedIndexes: [] };
  const members = [1, 2, 3].map((id) => ({ id, name: `n${id}`, role: 'voter' }));
  const old = { role: 'leader', version: 1 };
  const awaited = (...given) => {
    const rows = given.map(({ role = 'follower', version = 2, dryRun, lastIndex = 9 }, at) => {
      const tried = dryRun ? { status: dryRun, rows: 0 } : null;
      const status = {
        ...members[at],
        role,
        lastIndex,
        leaderCommitIndex: 9,
        term: 1,
        lastTerm: 1,
        appliedIndex: lastIndex,
        machine: { version },
        configuration: { members },
        rows: { version: 1, dryRun: tried, tables: [], handlers: [], liveQueries: 0, differences },
      };
      return { ...members[at], member: members[at], status };
    });
    return reportRows({ rows }).lines[1].split('waits for ')[1];
  };
  const [passed, running] = [{ dryRun: 'passed' }, { dryRun: 'running' }];
  expect(awaited(passed, { version: 1 }, old)).toMatch(/^a majority .* 1 of 3 voters$/);
  expect(awaited(passed, running)).toBe('a leader');
  expect(awaited(passed, running, old)).toBe('n1 to become the leader');
  expect(awaited({ ...passed, lastIndex: 2 }, running, old)).toBe(
    'n1 to catch up: it has received 2 of 9 committed entries',
  );
});
