/** Proves that the simulator and the node give a replica the same settings, and the same calls. */

import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { PRODUCTION, Replica } from '../../packages/replica/src/index.ts';
import { nodeOptions } from '../../packages/server/src/serve/node-options.ts';
import { mergeSettings } from '../../packages/server/src/serve/settings.ts';
import { startMember } from '../../packages/server/src/start-member.ts';
import { readScenario, run, scenarioToPlan } from '../../sim/src/index.ts';
import { clusterPlanner } from '../../sim/src/scenario/draw-plan.ts';
import { until } from '../tools/until.ts';

/** A short run would never reach production's values of these. */
const SMALLER = [
  'raft.electionTimeoutMin',
  'raft.electionTimeoutMax',
  'raft.heartbeatInterval',
  'raft.transferTimeout',
  'snapshot.everyEntries',
  'snapshot.keep',
  'snapshot.storedBytes',
  'rows.batchBytes',
  'rows.batchAfter',
  'rows.mostBytes',
  'rows.cacheBytes',
  'rows.pageRows',
  'rows.fewestPrefetched',
  'rows.slowCheckBytes',
  'raiseLevelAfter',
  'effectGrace',
];
const SYSTEMS = {
  'the store': clusterPlanner(),
  'a class or a replayed definition': clusterPlanner({}),
  tables: clusterPlanner({ hasTables: true }),
};

function plansOf(swarm, system, length = 1000) {
  const { scenario } = readScenario({ name: 'same', swarm });
  return Array.from({ length }, (_, seed) => scenarioToPlan(scenario, `${seed + 1}`, system));
}

function ofServe(flags = {}) {
  const { settings, given } = mergeSettings({ flags, environment: {}, file: null });
  return nodeOptions(settings, given);
}

/** The settings of the first replica that a driver ticks while `drive` runs. */
async function settingsDuring(drive) {
  const tick = vi.spyOn(Replica.prototype, 'tick');
  try {
    await drive(() => tick.mock.contexts.length > 0);
    return tick.mock.contexts[0].settings;
  } finally {
    tick.mockRestore();
  }
}

async function ofRealMember(options) {
  const directory = mkdtempSync(path.join(tmpdir(), 'seedraft-same-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const member = { id: 1, name: 'n1', peerAddress: '127.0.0.1:1', clientAddress: '' };
  const settings = await settingsDuring(async (hasTicked) => {
    const started = await startMember({
      ...options,
      directory,
      state: 'disk',
      peerListen: null,
      clientListen: null,
      httpListen: null,
      advertise: { peer: member.peerAddress },
      start: { how: 'bootstrap', clusterId: 'same', id: 1, members: [member] },
      log: () => {},
    });
    expect(started.sentence).toBeUndefined();
    await until('a tick', hasTicked);
    await started.node.stop();
  });
  // A host with much memory stores more.
  const storedBytes = Math.min(settings.snapshot.storedBytes, PRODUCTION.snapshot.storedBytes);
  return { ...settings, snapshot: { ...settings.snapshot, storedBytes } };
}

const ofSimulatedMember = (plan) =>
  settingsDuring(() => run({ ...plan, state: 'disk', duration: 500_000, liveness: false }));

function flattened(settings) {
  const entries = Object.entries(settings).flatMap(([group, value]) =>
    typeof value === 'object'
      ? Object.entries(value).map(([name, one]) => [`${group}.${name}`, one])
      : [[group, value]],
  );
  return Object.fromEntries(entries);
}

describe('settings', () => {
  test("serve, and a member without options, have production's", async () => {
    expect(await ofRealMember(ofServe())).toEqual(PRODUCTION);
    const { names, credentials } = ofServe();
    expect(await ofRealMember({ insecure: true, names, credentials })).toEqual(PRODUCTION);
  });

  test('the timeout of a transfer follows --election-timeout', () => {
    expect(ofServe({ 'election-timeout': '5s' }).raft.transferTimeout).toBe(10_000);
  });

  test.each(Object.entries(SYSTEMS))(
    'a plain scenario for %s is only smaller',
    async (_, system) => {
      const [plan] = plansOf(undefined, system, 1);
      // The built-in store stands in for the machine, which has no say in the settings.
      const workload = { ...plan.workload, kind: 'none', clients: 0, rate: 0 };
      const simulated = flattened(await ofSimulatedMember({ ...plan, workload }));
      const deployed = flattened(PRODUCTION);
      const names = Object.keys({ ...deployed, ...simulated });
      const differing = names.filter((name) => simulated[name] !== deployed[name]);
      expect(differing.toSorted()).toEqual(SMALLER.toSorted());
      for (const name of differing) {
        expect(simulated[name], name).toBeLessThan(deployed[name]);
        expect(simulated[name], name).toBeGreaterThan(0);
      }
      expect(keepsSwitches(plan, system)).toBe(true);
    },
  );
});

function keepsSwitches({ raft, snapshot, unbound, turn, mixed, state }, { hasTables }) {
  const switches = Object.keys(raft).filter((name) => typeof raft[name] === 'boolean');
  return (
    [...switches, 'maxForwardHops'].every((name) => raft[name] === PRODUCTION.raft[name]) &&
    snapshot.storedBytes > 0 &&
    unbound === true &&
    turn > 0 &&
    mixed === undefined &&
    (!hasTables || state === 'disk')
  );
}

describe('of 1,000 seeds', () => {
  test.each([
    ['all', 'the store'],
    ['machine', 'tables'],
  ])("half of swarm: %s for %s keep all of production's switches", (swarm, name) => {
    const plans = plansOf(swarm, SYSTEMS[name]);
    const kept = plans.filter((plan) => keepsSwitches(plan, SYSTEMS[name]));
    expect(kept.length).toBeGreaterThanOrEqual(500);
    if (swarm !== 'all') return;

    for (const name of ['preVote', 'checkQuorum', 'leaseReads', 'autoPromote', 'forwardProposals'])
      expect(
        plans.filter(({ raft }) => raft[name] !== PRODUCTION.raft[name]).length,
        name,
      ).toBeGreaterThan(40);
  });
});

test('the simulator calls every method of the replica', () => {
  const source = globSync('**/*.ts', { cwd: new URL('../../sim/src', import.meta.url) })
    .map((file) => readFileSync(new URL(`../../sim/src/${file}`, import.meta.url), 'utf8'))
    .join('\n');
  const methods = Object.entries(Object.getOwnPropertyDescriptors(Replica.prototype))
    .filter(([name, { value }]) => value !== undefined && name !== 'constructor')
    .map(([name]) => name);
  expect(methods).toContain('receive');
  const isCalled = (name) => new RegExp(`replica[!?]?\\.${name}\\(`).test(source);
  expect(methods.filter((name) => !isCalled(name))).toEqual([]);
});
