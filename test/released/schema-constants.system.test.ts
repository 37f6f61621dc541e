/**
 * Proves that the commands of a replayed machine no longer share a default of their schema, that
 * the log of 0.8.0 keeps its meaning, and that members of both versions agree.
 */
import * as current from 'seedraft';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { freeAddress, startMember, temporaryFolder } from '../tools/members.ts';
import { until } from '../tools/until.ts';
import { importReleased, releasedBuild } from './build.ts';

const released = await releasedBuild('0.8.0');
const old = released && (await importReleased(released, 'packages/seedraft/dist/index.js'));

/** Each member gets its own constant, as it would in its own process. */
const users = ({ defineMachine }) =>
  defineMachine({
    state: () => ({ users: [] }),
    commands: {
      add: {
        input: z.object({ roles: z.array(z.string()) }).default({ roles: [] }),
        run: ({ users }, access) => void users.push(access),
      },
      promote: { input: z.int(), run: ({ users }, at) => void users[at].roles.push(`admin ${at}`) },
    },
    queries: { roles: ({ users }) => users.map(({ roles }) => roles.join()) },
  });

const start = (version, place, peers = []) =>
  startMember({ machine: users(version), ...place, peers }, version.createNode);

const placeOf = async (id: number) => ({
  id,
  address: await freeAddress(),
  clientAddress: await freeAddress(),
  data: temporaryFolder(),
});

async function addTwoAndPromote(node, at: number): Promise<void> {
  await node.commands.add();
  await node.commands.add();
  await node.commands.promote(at);
}

test('each command of a replayed machine gets its own default, also in a replay', async () => {
  const place = await placeOf(1);
  const node = await start(current, place);
  await addTwoAndPromote(node, 0);
  expect(await node.queries.roles()).toEqual(['admin 0', '']);
  await node.stop();
  expect(await (await start(current, place)).queries.roles()).toEqual(['admin 0', '']);
});

describe.skipIf(!old)('with 0.8.0', () => {
  test('its log keeps its meaning', async () => {
    const place = await placeOf(1);
    const before = await start(old, place);
    await addTwoAndPromote(before, 0);
    await before.stop();
    expect(await (await start(current, place)).queries.roles()).toEqual(['admin 0', 'admin 0']);
  });

  test('a default stays shared until the last member is upgraded', async () => {
    const places = [await placeOf(1), await placeOf(2)];
    const [first, second] = places.map(({ data, ...peer }) => peer);
    const [upgraded, older] = await Promise.all([
      start(current, places[0], [second]),
      start(old, places[1], [first]),
    ]);
    await until('a leader', () => upgraded.isLeader || older.isLeader);
    if (!upgraded.isLeader) await older.transferLeader(1);
    await addTwoAndPromote(upgraded, 0);
    for (const node of [upgraded, older])
      expect(await node.queries.roles()).toEqual(['admin 0', 'admin 0']);

    await older.stop();
    const last = await start(current, places[1], [first]);
    await last.queries.roles();
    await addTwoAndPromote(upgraded, 2);
    // Only the first member still has the changed default, since the other loaded a snapshot.
    for (const node of [upgraded, last])
      expect(await node.queries.roles()).toEqual(['admin 0', 'admin 0', 'admin 2', '']);
  });

  test('a default stays shared while an older member is down and has not been heard', async () => {
    const places = [await placeOf(1), await placeOf(2), await placeOf(3)];
    const startAt = (at: number) => {
      const peers = places.filter((_, other) => other !== at).map(({ data, ...peer }) => peer);
      return start(at === 2 ? old : current, places[at], peers);
    };
    const founders = await Promise.all([0, 1, 2].map(startAt));
    await until('level 4', () => founders.every((node) => node.status().level >= 4));
    await Promise.all(founders.map((node) => node.stop()));

    const upgraded = await Promise.all([0, 1].map(startAt));
    await addTwoAndPromote(upgraded[0], 0);
    for (const node of [...upgraded, await startAt(2)])
      expect(await node.queries.roles()).toEqual(['admin 0', 'admin 0']);
  });
});
