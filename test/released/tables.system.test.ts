/**
 * Proves that members of 0.4.0 and of this version serve one definition with tables together, and
 * that each version opens the rows, indexes and log that the other wrote.
 */
import * as current from 'seedraft';
import { expect, test } from 'vitest';
import { freeAddress, startMember, temporaryFolder } from '../tools/members.ts';
import { until } from '../tools/until.ts';
import { importReleased, releasedBuild } from './build.ts';

const released = await releasedBuild('0.4.0');

const rowOf = (n) => ({ rank: -n, share: n + 0.5, at: new Date(n), tags: new Set([`tag ${n}`]) });

const definition = ({ defineMachine, table }) =>
  defineMachine({
    name: 'ranks',
    state: () => ({ rows: table().index('rank', ({ rank }) => rank), count: 0 }),
    commands: { add: (state) => void state.rows.set(++state.count, rowOf(state.count)) },
    queries: { ranked: ({ rows }) => [...rows.by.rank] },
  });

test.skipIf(released === null)(
  'a cluster of 0.4.0 is upgraded and rolled back, one member at a time',
  async () => {
    const old = await importReleased(released, 'packages/seedraft/dist/index.js');
    expect(old.createNode).not.toBe(current.createNode);
    const places = [];
    for (const id of [1, 2, 3])
      places.push({ id, address: await freeAddress(), clientAddress: await freeAddress() });
    const folders = places.map(() => temporaryFolder());
    const start = (version, at) => {
      const own = { ...places[at], peers: places.toSpliced(at, 1), data: folders[at] };
      return startMember({ ...own, machine: definition(version) }, version.createNode);
    };
    const nodes = await Promise.all(places.map((_, at) => start(old, at)));

    const expected = [];
    const write = async (node) => {
      await node.commands.add(undefined, { timeout: 60_000 });
      expected.unshift([expected.length + 1, rowOf(expected.length + 1)]);
      await until(
        'one digest',
        () => new Set(nodes.map((one) => one.status().stateDigest)).size === 1,
      );
      for (const one of nodes) expect(await one.queries.ranked()).toEqual(expected);
    };

    await write(nodes[0]);
    for (const version of [current, old]) {
      for (const at of places.keys()) {
        await nodes[at].snapshot();
        await write(nodes[at]);
        await nodes[at].stop();
        nodes[at] = await start(version, at);
        // Only the leader runs handlers, so each version must lead the other.
        await until('the new member to lead', () =>
          nodes[at].campaign().then(
            () => true,
            () => false,
          ),
        );
        await write(nodes[at]);
      }
    }
    expect(nodes.map((node) => node.status().damaged)).toEqual([null, null, null]);
  },
);
