/**
 * Proves on real members that a new cluster starts at the newest feature level, and that a cluster
 * of the previous release at level 1 is upgraded under transfers that fail halfway. Below level 6
 * such a transfer is an error, and at level 6 it is undone.
 */
import path from 'node:path';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { HIGHEST_LEVEL } from '../../packages/replica/src/index.ts';
import { LocalCluster } from '../../packages/server/src/local-cluster/local-cluster.ts';
import { ROOT } from '../mutants/root.ts';
import { programThatKeepsLevel } from '../released/below-level.ts';
import { releasedBuild } from '../released/build.ts';
import { NodeCluster, temporaryFolder } from '../tools/members.ts';
import { memberPorts } from './free-ports.ts';

const BIN = 'packages/seedraft/bin/seedraft.js';
const DAY = 86_400_000;
const released = await releasedBuild();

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

/** An old cluster at level 1, in which a client of this version transfers between two accounts. */
async function releasedBank(flags: readonly string[]) {
  let program = programThatKeepsLevel(released!);
  const lines: string[] = [];
  const cluster = await LocalCluster.plan({
    cluster: 'rising',
    folder: path.join(temporaryFolder(), 'rising'),
    size: 3,
    ports: await memberPorts(3),
    flags: ['--election-timeout', '300ms', '--heartbeat-interval', '60ms', ...flags],
    program: () => program,
    onLine: (_, line) => void lines.push(line),
    onExit: () => {},
  });
  onTestFinished(() => cluster.stop());
  const { members } = cluster;
  await Promise.all(members.map((member) => cluster.start(member).ready));
  const client = await connect({ endpoints: members.map((member) => member.client) });
  onTestFinished(() => client.close());
  const kv = client.kv();
  await kv.put('closed', 'no number');

  /** The outcomes of the transfers to the closed account, without repetitions. */
  const outcomes: string[] = [];
  let lost = 0;
  let transfers = 0;
  let isOpen = true;
  const transferTo = (account: string) =>
    kv.transact(
      [],
      [
        ['increment', 'a', -1],
        ['put', 'receipt', 1],
        ['delete', 'receipt'],
        ['increment', account, 1],
      ],
    );
  const load = (async () => {
    for (; isOpen; transfers += 1) {
      expect(await transferTo('b')).toMatchObject({ status: 'done' });
      const outcome = await transferTo('closed').then(
        ({ status }) => status,
        ({ code }) => code,
      );
      if (outcome === 'PARTLY_APPLIED') lost += 1;
      if (outcome !== outcomes.at(-1)) outcomes.push(outcome);
    }
  })();
  const moreTransfers = async (): Promise<void> => {
    const wanted = transfers + 5;
    await Promise.race([load, expect.poll(() => transfers).toBeGreaterThan(wanted)]);
  };

  const statuses = () => Promise.all(members.map((one) => client.status({ address: one.client })));
  const levels = async (): Promise<number[]> => (await statuses()).map(({ level }) => level);
  return {
    client,
    levels,
    moreTransfers,
    statuses,
    async restartOn(build: string, count = members.length): Promise<void> {
      program = path.join(build, BIN);
      for (const member of members.slice(0, count)) {
        await cluster.processOf(member)!.stop(11_000);
        await moreTransfers();
        await cluster.start(member).ready;
        await moreTransfers();
      }
    },
    /** Checks the sum and the digests, and returns `outcomes`. */
    async close(): Promise<string[]> {
      isOpen = false;
      await load;
      const [a, b] = await kv.getMany(['a', 'b']);
      expect([a!.value, b!.value]).toEqual([-transfers - lost, transfers]);
      const digests = async () => new Set((await statuses()).map(({ stateDigest }) => stateDigest));
      await expect.poll(async () => (await digests()).size).toBe(1);
      expect(lines.filter((line) => /DIVERGED|STATES_DIFFER/.test(line))).toEqual([]);
      return outcomes;
    },
  };
}

test.skipIf(released === null)(
  'a cluster at level 1 rises to level 5 at once, and can be rolled back',
  async () => {
    const bank = await releasedBank([]);
    expect(await bank.levels()).toEqual([1, 1, 1]);
    await bank.restartOn(ROOT);
    await expect.poll(bank.levels).toEqual([5, 5, 5]);
    // The third member stays upgraded, so that the digests of both versions are compared.
    await bank.restartOn(released!, 2);
    await expect.poll(bank.levels).toEqual([5, 5, 5]);
    expect(await bank.close()).toEqual(['PARTLY_APPLIED']);
  },
);

test.skipIf(released === null)(
  'the raise to level 6 makes the transfers of a running client atomic',
  async () => {
    const bank = await releasedBank(['--raise-level-after', '1d']);
    await bank.restartOn(ROOT);
    await expect.poll(async () => (await bank.statuses()).every((one) => !one.heldBack)).toBe(true);
    await bank.moreTransfers();
    expect(await bank.levels()).toEqual([1, 1, 1]);
    expect(await bank.client.raiseLevel()).toBe(6);
    await bank.moreTransfers();
    expect(await bank.close()).toEqual(['PARTLY_APPLIED', 'NOT_AN_INTEGER']);
  },
);
