/**
 * Proves how 0.5.0 meets a pause and feature level 5: as a member, as a client, and in its data.
 */
import { inspect } from 'node:util';
import * as current from 'seedraft';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runInProcess } from '../tools/in-process.ts';
import { freeAddress, startMember, temporaryFolder } from '../tools/members.ts';
import { until } from '../tools/until.ts';
import { importReleased, releasedBuild } from './build.ts';

const build = await releasedBuild('0.5.0');
const old = build && (await importReleased(build, 'packages/seedraft/dist/index.js'));
const withRelease = test.skipIf(build === null);

const run = (node, line) =>
  runInProcess({}, ...line.split(' '), '--endpoints', node.clientAddress, '--timeout', '60s');
const placeOf = async (id) => ({
  id,
  address: await freeAddress(),
  clientAddress: await freeAddress(),
});

/** Starts n1 in this version and n2 in 0.5.0. */
async function startMixed() {
  const places = [await placeOf(1), await placeOf(2)];
  const folders = places.map(() => temporaryFolder());
  const start = (version, at) =>
    startMember(
      { ...places[at], peers: places.toSpliced(at, 1), data: folders[at] },
      version.createNode,
    );
  return { start, nodes: await Promise.all([start(current, 0), start(old, 1)]) };
}

const elect = (leader, nodes) =>
  until('the leader and its follower', () =>
    leader.campaign().then(
      () => nodes.every((one) => one.status().leader === leader.id),
      () => false,
    ),
  );

withRelease.each([
  ['comes from a newer follower', {}],
  ['names no leader yet', { leader: 0, leaderAddress: '' }],
])('a leader of 0.5.0 is recognised if the first status %s', async (_, change) => {
  const { nodes } = await startMixed();
  await elect(nodes[1], nodes);
  const first = { ...nodes[0].status(), ...change };
  const client = await connect({
    endpoints: [nodes[0].clientAddress],
    timeouts: { call: 5000, connect: 60_000 },
  });
  onTestFinished(() => client.close());
  // A busy host must neither change the leader for the later status requests, nor time them out.
  const ask = client.status.bind(client);
  const status = vi.spyOn(client, 'status');
  status.mockImplementation(async (options) => {
    await elect(nodes[1], nodes);
    return ask({ ...options, timeout: 60_000 });
  });
  const send = (type) => {
    status.mockResolvedValueOnce(first);
    return client.setSwitches({ type, switches: ['commands'] });
  };

  await expect(send('Pause')).rejects.toThrow('n2 still runs 0.5.0');
  expect(await send('Resume')).toEqual([]);
  if (change.leader !== 0)
    expect(status.mock.calls[1]).toMatchObject([{ address: nodes[1].clientAddress }]);
});

/** An upgraded cluster needs no status from its leader, which could delay a pause by 2 s. */
async function expectOneStatusRequest(node) {
  const client = await connect({ endpoints: [node.clientAddress] });
  onTestFinished(() => client.close());
  await until('the level', () => node.status().level === 5);
  const status = vi
    .spyOn(client, 'status')
    .mockResolvedValue({ ...node.status(), role: 'follower' });
  await client.setSwitches({ type: 'Pause', switches: ['commands'] });
  expect(status).toHaveBeenCalledOnce();
}

withRelease('a pause names the member of 0.5.0, and works once that is upgraded', async () => {
  const { start, nodes } = await startMixed();
  for (const leader of nodes) {
    await elect(leader, nodes);
    for (const asked of nodes) {
      expect((await run(asked, 'pause commands timers')).stderr).toContain('n2 still runs 0.5.0');
      expect((await run(asked, 'resume commands')).stdout).toBe(
        'Resumed: commands.\nNothing is paused.\n',
      );
    }
    expect((await run(leader, 'kv put k v')).code).toBe(0);
    expect(leader.status().level).toBe(1);
  }

  await nodes[1].stop();
  nodes[1] = await start(current, 1);
  await until('the introductions', () => nodes.every((one) => one.status().heldBack === null));
  expect((await run(nodes[0], 'pause commands')).stdout).toContain('feature level is now 5');
  await expectOneStatusRequest(nodes[0]);
  const oldClient = await importReleased(build, 'packages/client/dist/index.js');
  const client = await oldClient.connect({ endpoints: [nodes[0].clientAddress] });
  onTestFinished(() => client.close());
  await expect(client.kv().put('k', 'w')).rejects.toMatchObject({
    code: 'STATE_LIMIT',
    message: expect.stringContaining('An operator has paused commands'),
  });
});

withRelease.each([
  ['memory', 'log'],
  ['memory', 'snapshot'],
  ['disk', 'log'],
  ['disk', 'snapshot'],
])(
  '0.5.0 refuses a state in %s with level 5 in its %s, and leaves it whole',
  async (state, where) => {
    const options = { ...(await placeOf(1)), data: temporaryFolder(), state };
    const first = await startMember(options);
    await run(first, 'kv put k v');
    await run(first, 'pause commands');
    if (where === 'snapshot') await first.snapshot();
    await first.stop();

    const refusal = await startMember(options, old.createNode)
      .then((node) => node.stopped)
      .catch((error) => error);
    expect(inspect(refusal)).toContain('upgrade this member');

    const again = await startMember(options);
    expect((await run(again, 'kv get k')).stdout).toBe('v\n');
    expect(again.status()).toMatchObject({ level: 5, paused: ['commands'], damaged: null });
  },
);
