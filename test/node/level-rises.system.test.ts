/**
 * Proves on real members that a new cluster starts at the newest feature level, and that a cluster
 * of 0.9.0 rises to level 5 by itself after its upgrade, and can still be rolled back.
 */
import path from 'node:path';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { HIGHEST_LEVEL } from '#replica';
import { LocalCluster } from '../../packages/server/src/local-cluster/local-cluster.ts';
import { ROOT } from '../mutants/root.ts';
import { releasedBuild } from '../released/build.ts';
import { NodeCluster, temporaryFolder } from '../tools/members.ts';
import { memberPorts } from './free-ports.ts';

const BIN = 'packages/seedraft/bin/seedraft.js';
const DAY = 86_400_000;
const released = await releasedBuild('0.9.0');

test.each([{}, { raiseLevelAfter: DAY }])(
  'a new cluster with the options %j starts at the newest level',
  async (options) => {
    const cluster = await NodeCluster.start(3, options);
    onTestFinished(() => cluster.stop());
    await cluster.until('the level', () =>
      cluster.running().every((node) => node.status().level === HIGHEST_LEVEL),
    );
    await cluster.put('after', '1');
    await cluster.converged();
    expect(cluster.events.map(({ sentence }) => sentence)).toContain(
      `the cluster is at feature level ${HIGHEST_LEVEL}`,
    );
    expect(new Set(cluster.running().map((node) => node.status().stateDigest)).size).toBe(1);
  },
);

test.skipIf(released === null).for([
  { name: 'by itself', flags: [] },
  { name: 'on request, before --raise-level-after', flags: ['--raise-level-after', '1d'] },
])('a cluster of 0.9.0 rises $name, and is rolled back whole', async ({ flags }) => {
  let program = path.join(released!, BIN);
  const cluster = await LocalCluster.plan({
    cluster: 'rising',
    folder: path.join(temporaryFolder(), 'rising'),
    size: 3,
    ports: await memberPorts(3),
    flags: ['--election-timeout', '300ms', '--heartbeat-interval', '60ms', ...flags],
    program: () => program,
    onLine: () => {},
    onExit: () => {},
  });
  onTestFinished(() => cluster.stop());
  const { members } = cluster;
  await Promise.all(members.map((member) => cluster.start(member).ready));
  const client = await connect({ endpoints: members.map((member) => member.client) });
  onTestFinished(() => client.close());

  const keys: string[] = [];
  const write = async (): Promise<void> => {
    const key = `k${keys.length}`;
    await client.kv().put(key, key);
    keys.push(key);
  };
  const statuses = () => Promise.all(members.map((one) => client.status({ address: one.client })));
  const levels = async (): Promise<number[]> => (await statuses()).map(({ level }) => level);
  const restartAllOn = async (build: string): Promise<void> => {
    program = path.join(build, BIN);
    for (const member of members) {
      await cluster.processOf(member)!.stop(11_000);
      await write();
      await cluster.start(member).ready;
      await write();
    }
  };

  await write();
  expect(await levels()).toEqual([1, 1, 1]);
  await restartAllOn(ROOT);
  if (flags.length > 0) {
    await expect.poll(async () => (await statuses()).every((one) => !one.heldBack)).toBe(true);
    await write();
    expect(await levels()).toEqual([1, 1, 1]);
    expect(await client.raiseLevel()).toBe(5);
  }
  await expect.poll(levels).toEqual([5, 5, 5]);

  await restartAllOn(released!);
  await expect.poll(levels).toEqual([5, 5, 5]);
  for (const key of keys) expect((await client.kv().get(key))?.value).toBe(key);
  const digests = async () => new Set((await statuses()).map(({ stateDigest }) => stateDigest));
  await expect.poll(async () => (await digests()).size).toBe(1);
});
