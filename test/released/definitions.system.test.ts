/**
 * Proves: what 0.3.0 wrote for a definition, with timers and rejected entries, opens to the same
 * state; members of both versions run in one cluster; and the way back is open below level 3.
 */
import path from 'node:path';
import * as current from 'seedraft';
import { connect } from 'seedraft/client';
import { describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { restoreMember } from '../../packages/server/src/restore.ts';
import { readBackup } from '../../packages/store/src/level/index.ts';
import { runProgram } from '../tools/command.ts';
import { runInProcess } from '../tools/in-process.ts';
import { freeAddress, startMember, temporaryFolder } from '../tools/members.ts';
import { until } from '../tools/until.ts';
import { importReleased, PREVIOUS, releasedBuild } from './build.ts';

const released = await releasedBuild('0.3.0');
const old = released && (await importReleased(released, 'packages/seedraft/dist/index.js'));

/** The timer's deadline has passed when a command sets it, so 0.3.0 gives it the time 1. */
const jobs = ({ defineMachine, reject }) =>
  defineMachine({
    name: 'jobs',
    state: () => ({ waiting: [], started: new Map(), all: [] }),
    commands: {
      add: {
        input: z.string(),
        run({ waiting, started, all }, name) {
          if (started.has(name)) return reject('TWICE', { name });
          const job = { name };
          all.push(job);
          return waiting.push(job);
        },
      },
      share({ started, all }, _, { time }) {
        for (let n = 0; n <= 65_536; n += 1) started.set(n, all[all.push({ n, time }) - 1]);
      },
      reverse: ({ all }) => void all.reverse(),
    },
    queries: { started: ({ started }) => [...started].slice(-3) },
    timers: {
      start: {
        at: ({ waiting }) => (waiting.length > 0 ? 1 : undefined),
        run({ waiting, started }, { time }) {
          const job = waiting.pop();
          started.set(job.name, Object.assign(job, { time }));
        },
      },
    },
  });

const start = (version, options) =>
  startMember({ machine: jobs(version), ...options }, version.createNode);

const placeOf = async (id) => ({
  id,
  address: await freeAddress(),
  clientAddress: await freeAddress(),
  data: temporaryFolder(),
});

async function write(node, name) {
  await node.commands.add(name);
  await expect(node.commands.add(name)).rejects.toMatchObject({ code: 'TWICE' });
  // These reach the log, since `propose` does not validate.
  expect((await node.propose(['add']))[1]).toBe('INVALID_INPUT');
  expect((await node.propose(['other']))[1]).toBe('UNKNOWN_OPERATION');
}

const backupByOld = (node, file) =>
  runProgram(process.execPath, [
    path.join(released, 'packages/seedraft/bin/seedraft.js'),
    'backup',
    file,
    '--endpoints',
    node.status().configuration.members[0].clientAddress,
  ]);

async function restored(file) {
  const place = await placeOf(1);
  const member = {
    id: 1,
    name: 'n1',
    peerAddress: place.address,
    clientAddress: place.clientAddress,
  };
  await restoreMember(readBackup(file), place.data, 'seedraft', 1, [member]);
  return await start(current, place);
}

describe.skipIf(released === null)('a definition of 0.3.0', () => {
  test('has the same state from its log, its snapshot and its backup, and can be rolled back', async () => {
    const place = await placeOf(1);
    const before = await start(old, place);
    await write(before, 'a');
    await before.snapshot();
    await write(before, 'b');
    const file = path.join(temporaryFolder(), 'old.backup');
    expect((await backupByOld(before, file)).code).toBe(0);
    const { stateDigest } = before.status();
    const { state } = before.stateMachine;
    await before.stop();

    for (const node of [await restored(file), await start(current, place)]) {
      expect(await node.queries.started()).toEqual([...state.started]);
      expect([node.stateMachine.state, node.status().level]).toEqual([state, 1]);
      expect(node.status().stateDigest).toBe(stateDigest);
      await write(node, 'c');
      await node.stop();
    }

    const again = await start(old, place);
    expect((await again.queries.started()).at(-1)).toEqual(['c', { name: 'c', time: 1 }]);
    expect(again.stateMachine.state.all[2]).toBe(again.stateMachine.state.started.get('c'));
  });

  test('with wrapped references is repaired, or refused by backup --check and by a member', async () => {
    const before = await start(old, await placeOf(1));
    const [ordered, reversed] = ['a', 'b'].map((name) => path.join(temporaryFolder(), name));
    await before.commands.share();
    await backupByOld(before, ordered);
    await before.commands.reverse();
    await backupByOld(before, reversed);

    expect(await (await restored(ordered)).queries.started()).toEqual(
      await before.queries.started(),
    );
    const reason = expect.stringContaining('65537 shared objects and references of 16 bits');
    expect(await runInProcess({}, 'backup', '--check', reversed)).toMatchObject({
      code: 1,
      stderr: reason,
    });
    expect(await (await restored(reversed)).stopped).toMatchObject({ sentence: reason });
  });
});

test.for(['0.3.0', PREVIOUS])(
  'a definition runs in one cluster with %s, whose level rises only on request',
  async (version, { skip }) => {
    const build = await releasedBuild(version);
    if (build === null) skip();
    const earlier = await importReleased(build, 'packages/seedraft/dist/index.js');
    const places = await Promise.all([1, 2, 3].map(placeOf));
    const startAt = (version, place) => {
      const peers = places.filter((other) => other !== place).map(({ data: _, ...peer }) => peer);
      return start(version, { ...place, peers });
    };
    const nodes = await Promise.all(places.map((place) => startAt(earlier, place)));
    const agree = () =>
      until('one digest', () => new Set(nodes.map((one) => one.status().stateDigest)).size === 1);
    await write(nodes[0], 'first');

    for (const [at, place] of places.entries()) {
      await nodes[at].stop();
      nodes[at] = await startAt(current, place);
      for (const node of nodes) await write(node, `${at} ${node.id}`);
      await agree();
    }
    await until('a comparison', () => nodes.every((one) => one.status().comparedIndex > 0));
    const { stdout } = await runInProcess({}, 'status', '--endpoints', places[0].clientAddress);
    if (version === '0.3.0')
      expect(stdout).toMatch(/feature level 1\. Until level 3, .* level raise/s);

    const client = await connect({ endpoints: [places[0].clientAddress] });
    onTestFinished(() => client.close());
    expect(await client.raiseLevel()).toBe(5);
    await until('the level', () => nodes.every((one) => one.status().level === 5));
    await write(nodes[1], 'last');
    await agree();
    expect(nodes[0].stateMachine.state.started.get('last').time).toBeGreaterThan(1);
  },
);
