/**
 * Proves how 0.5.0 meets a pause and feature level 5: as a member, as a client, and in its data.
 */
import { inspect } from 'node:util';
import * as current from 'seedraft';
import { expect, onTestFinished, test } from 'vitest';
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

withRelease('a pause names the member of 0.5.0, and works once that is upgraded', async () => {
  const places = [await placeOf(1), await placeOf(2)];
  const folders = places.map(() => temporaryFolder());
  const start = (version, at) =>
    startMember(
      { ...places[at], peers: places.toSpliced(at, 1), data: folders[at] },
      version.createNode,
    );
  const nodes = await Promise.all([start(current, 0), start(old, 1)]);
  for (const leader of nodes) {
    await until('the leader', () =>
      leader.campaign().then(
        () => true,
        () => false,
      ),
    );
    await until('its follower', () => nodes.every((one) => one.status().leader === leader.id));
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
  const { connect } = await importReleased(build, 'packages/client/dist/index.js');
  const client = await connect({ endpoints: [nodes[0].clientAddress] });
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
