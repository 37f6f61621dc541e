/**
 * Proves on real members that a new cluster starts at the newest feature level, and that a cluster
 * which the previous release holds at level 5 is upgraded and rolled back under transfers that fail
 * halfway. Under the old leader such a transfer is an error, and after the raise it is undone.
 */
import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { HIGHEST_LEVEL } from '../../packages/replica/src/index.ts';
import {
  LocalCluster,
  type LocalMember,
} from '../../packages/server/src/local-cluster/local-cluster.ts';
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

/** An old cluster at level 5, in which a client of this version transfers between two accounts. */
async function releasedBank() {
  const programs = new Map<LocalMember, string>();
  const held = programThatKeepsLevel(released!);
  const lines: string[] = [];
  const cluster = await LocalCluster.plan({
    cluster: 'rising',
    folder: path.join(temporaryFolder(), 'rising'),
    size: 3,
    ports: await memberPorts(3),
    flags: [
      '--election-timeout',
      '300ms',
      '--heartbeat-interval',
      '60ms',
      '--raise-level-after',
      '1d',
    ],
    program: (member) => programs.get(member) ?? held,
    onLine: (_, line) => void lines.push(line),
    onExit: () => {},
  });
  onTestFinished(() => cluster.stop());
  const { members } = cluster;
  await Promise.all(members.map((member) => cluster.start(member).ready));
  const client = await connect({ endpoints: members.map((member) => member.client) });
  onTestFinished(() => client.close());
  const statuses = (of = members) =>
    Promise.all(of.map((one) => client.status({ address: one.client })));
  const kv = client.kv();
  await kv.put('closed', 'no number');
  // In 0.10.0, a pause takes the cluster to level 5.
  const endpoints = members.map((member) => member.client).join();
  await expect.poll(async () => (await statuses()).every((one) => !one.heldBack)).toBe(true);
  for (const verb of ['pause', 'resume'])
    await promisify(execFile)(process.execPath, [held, verb, 'commands', '--endpoints', endpoints]);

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
      if (outcome === 'UNKNOWN_OUTCOME') lost += 1;
      if (outcome !== outcomes.at(-1)) outcomes.push(outcome);
    }
  })();
  const moreTransfers = async (): Promise<void> => {
    const wanted = transfers + 5;
    await Promise.race([load, expect.poll(() => transfers).toBeGreaterThan(wanted)]);
  };

  const stop = async (member: LocalMember): Promise<void> => {
    await cluster.processOf(member)!.stop(11_000);
    await moreTransfers();
  };
  const start = async (member: LocalMember, build: string): Promise<void> => {
    programs.set(member, path.join(build, BIN));
    await cluster.start(member).ready;
    await moreTransfers();
  };
  return {
    start,
    stop,
    levels: async (of = members): Promise<number[]> =>
      (await statuses(of)).map(({ level }) => level),
    /** The members, with the leader last. */
    async inOrder(): Promise<LocalMember[]> {
      const leads = (await statuses()).map(({ role }) => Number(role === 'leader'));
      return members.toSorted((a, b) => leads[members.indexOf(a)]! - leads[members.indexOf(b)]!);
    },
    async lead(member: LocalMember): Promise<void> {
      const [status] = await statuses([member]);
      await client.transfer(status!.id);
      await moreTransfers();
    },
    async restart(member: LocalMember, build: string): Promise<void> {
      await stop(member);
      await start(member, build);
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
  'a cluster that is held at level 5 is upgraded, raised by its first new leader, and rolled back',
  async () => {
    const bank = await releasedBank();
    await expect.poll(() => bank.levels()).toEqual([5, 5, 5]);
    const members = await bank.inOrder();
    for (const member of members) await bank.restart(member, ROOT);
    await expect.poll(() => bank.levels()).toEqual([6, 6, 6]);

    // One member stays upgraded, so that the digests of both versions are compared.
    for (const member of members.slice(1)) await bank.restart(member, released!);
    expect(await bank.close()).toEqual(['UNKNOWN_OUTCOME', 'NOT_AN_INTEGER']);
  },
);

test.skipIf(released === null)(
  'the raise needs only a majority, and a member of 0.10.0 that was down follows it',
  async () => {
    const bank = await releasedBank();
    const [absent, follower, leader] = await bank.inOrder();
    await bank.restart(follower!, ROOT);
    await bank.stop(absent!);
    await bank.lead(follower!);
    await expect.poll(() => bank.levels([follower!, leader!])).toEqual([6, 6]);
    await bank.start(absent!, released!);
    await expect.poll(() => bank.levels()).toEqual([6, 6, 6]);
    expect(await bank.close()).toEqual(['UNKNOWN_OUTCOME', 'NOT_AN_INTEGER']);
  },
);
