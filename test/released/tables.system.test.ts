/**
 * Proves that members of the previous release and of this version serve one definition with tables
 * together, and that each version opens the rows, indexes, log, waiting effects and idempotency keys
 * that the other wrote.
 */
import path from 'node:path';
import * as current from 'seedraft';
import { expect, test, vi } from 'vitest';
import { z } from 'zod';
import { runInProcess } from '../tools/in-process.ts';
import { freeAddress, startMember, temporaryFolder } from '../tools/members.ts';
import { until } from '../tools/until.ts';
import { RAISE_LEVEL } from './below-level.ts';
import { importReleased, releasedBuild } from './build.ts';

const build = await releasedBuild();
const old = build && (await importReleased(build, 'packages/seedraft/dist/index.js'));
const withRelease = test.skipIf(build === null);

const rowOf = (n) => ({ rank: -n, share: n + 0.5, at: new Date(n), tags: new Set([`tag ${n}`]) });

const charge = z.object({
  price: z.number().transform((euros) => 100 * euros),
  reference: z.string().default(() => crypto.randomUUID()),
});

const definition = ({ defineMachine, table }) =>
  defineMachine({
    name: 'ranks',
    state: () => ({ rows: table().index('rank', ({ rank }) => rank), count: 0 }),
    commands: {
      add(state, _, { emit }) {
        state.rows.set(++state.count, rowOf(state.count));
        emit.charge({ price: state.count });
      },
    },
    effects: { charge: { input: charge, run() {} } },
    queries: { ranked: ({ rows }) => [...rows.by.rank] },
  });

withRelease('a cluster is upgraded and rolled back, one member at a time', async () => {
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
    await until('the effect', () => node.status().rows.effects.waiting === 0);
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
});

const reminders = ({ defineMachine, table }, isRowByRow) =>
  defineMachine({
    name: 'reminders',
    state: () => ({ due: table().index('at', (at) => at), sent: table() }),
    commands: {
      schedule({ due }, _, { time }) {
        for (let id = 0; id < 250; id += 1) due.set(id, time);
      },
    },
    queries: { sent: ({ sent }) => [...sent.values()] },
    timers: {
      send: isRowByRow
        ? { table: 'due', index: 'at', run: (state, { key }) => send(state, key) }
        : {
            at: ({ due }) => due.by.at.first(),
            run(state, { time }) {
              for (const key of [...state.due.by.at.keys({ to: time, limit: 100 })])
                send(state, key);
            },
          },
    },
  });

function send({ due, sent }, key) {
  due.delete(key);
  sent.set(key, (sent.get(key) ?? 0) + 1);
}

withRelease.each([false, true])(
  'the due rows of a timer run once after the upgrade (row by row: %s)',
  async (isRowByRow) => {
    const [address, clientAddress] = [await freeAddress(), await freeAddress()];
    const config = { electionTimeoutMin: 20_000, electionTimeoutMax: 40_000 };
    const place = { address, clientAddress, config, data: temporaryFolder() };
    const switchTimers = async (verb) => {
      const words = [verb, 'timers', '--endpoints', clientAddress, '--timeout', '60s'];
      expect(await runInProcess({ cwd: place.data }, ...words)).toMatchObject({ code: 0 });
    };

    const before = await startMember({ ...place, machine: reminders(old, false) }, old.createNode);
    await switchTimers('pause');
    await before.commands.schedule(undefined, { timeout: 60_000 });
    expect(await before.queries.sent()).toEqual([]);
    await before.stop();

    const node = await startMember({ ...place, machine: reminders(current, isRowByRow) });
    await switchTimers('resume');
    await until('the timer', async () => (await node.queries.sent()).length === 250);
    expect(await node.queries.sent()).toEqual(Array(250).fill(1));
  },
);

/** A run ends only if `provider.answers` its price. Otherwise its effect goes on waiting. */
const shop = ({ defineMachine, table }, provider) =>
  defineMachine({
    name: 'shop',
    state: () => ({ paid: table(), orders: 0 }),
    commands: {
      buy(state, _, { emit }) {
        emit.charge({ price: ++state.orders });
        return state.orders;
      },
      charged: {
        internal: true,
        input: z.object({ input: charge, result: z.number() }),
        run: ({ paid }, { input, result }) => void paid.set(input.price, result),
      },
    },
    queries: { paid: ({ paid }) => [...paid] },
    effects: {
      charge: {
        input: charge,
        timeout: 600_000,
        run: ({ price }) => (provider.answers(price) ? price : new Promise(() => {})),
        onResult: 'charged',
      },
    },
  });

withRelease(
  'effects and keys outlive an upgrade, a rollback, and the restore of an old backup',
  async () => {
    const [address, clientAddress, http] = [
      await freeAddress(),
      await freeAddress(),
      await freeAddress(),
    ];
    const cwd = temporaryFolder();
    const seedraft = async (...words) => {
      const ended = await runInProcess(
        { cwd, env: { SEEDRAFT_ENDPOINTS: clientAddress } },
        ...words,
      );
      expect(ended).toMatchObject({ code: 0 });
    };
    // A handler gets a quarter of the election timeout, which must suffice on a busy host.
    const config = { electionTimeoutMin: 20_000, electionTimeoutMax: 40_000 };
    /** Starts a member that completes the effects of earlier orders, and leaves its own waiting. */
    const start = (version, order, folder = 'data', more = {}) => {
      const machine = shop(version, { answers: (price) => price < 100 * order });
      const place = { address, clientAddress, apis: { http }, data: path.join(cwd, folder) };
      return startMember({ ...place, config, machine, ...more }, version.createNode);
    };
    const buy = (order) =>
      until('an answer', () =>
        fetch(`http://${http}/commands/buy`, {
          method: 'POST',
          headers: { 'idempotency-key': `${order}`, connection: 'close' },
        }).then(async (response) => (await response.json()).result),
      );
    const check = async (node, order) => {
      const earlier = Array.from({ length: order - 1 }, (_, at) => at + 1);
      for (const one of [...earlier, order]) expect(await buy(one)).toBe(one);
      await until('the earlier effects', () => node.status().rows.effects.waiting === 1);
      expect(await node.queries.paid(undefined, { timeout: 60_000 })).toEqual(
        earlier.map((one) => [100 * one, 100 * one]),
      );
    };

    // The cluster is founded below level 6, where effects have no owners.
    const { RaiseLevel } = await importReleased(build, RAISE_LEVEL);
    const keepsLevel = vi.spyOn(RaiseLevel.prototype, 'dueAt', 'get').mockReturnValue(Infinity);
    for (const [at, version] of [old, current, old].entries()) {
      const node = await start(version, at + 1);
      await check(node, at + 1);
      keepsLevel.mockRestore();
      if (at === 2) await seedraft('backup', 'old.backup', '--timeout', '60s');
      await node.stop();
    }

    const members = ['--id', '1', '--members', `1=${address}/${clientAddress}`];
    await seedraft('restore', 'old.backup', '--data', 'restored', '--cluster', 'new', ...members);
    const restored = await start(current, 4, 'restored', { cluster: 'new' });
    await seedraft('effects', 'resume', '--timeout', '60s');
    await check(restored, 4);
    expect(restored.status().rows.builtIn).toMatchObject({ keys: 4, backlogs: [{ waiting: 1 }] });

    await buy(5);
    expect(restored.status()).toMatchObject({ level: 6, rows: { effects: { waiting: 2 } } });
    await restored.stop();
    await check(await start(current, 6, 'restored', { cluster: 'new' }), 6);
  },
);
