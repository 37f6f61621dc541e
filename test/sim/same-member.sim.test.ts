/** Proves that the simulator and the node give a replica the same settings, and the same calls. */
import { globSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { resolveOptions } from '../../packages/node/src/settings/options.ts';
import { PRODUCTION, Replica } from '../../packages/replica/src/index.ts';
import { nodeOptions } from '../../packages/server/src/serve/node-options.ts';
import { mergeSettings } from '../../packages/server/src/serve/settings.ts';
import { readScenario, scenarioToPlan } from '../../sim/src/index.ts';
import { memberLimits } from '../../sim/src/plan/settings.ts';
import { SIMULATED } from '../../sim/src/plan/simulated.ts';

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
];
const SYSTEMS = {
  'the store': {},
  'a class or a replayed definition': { own: true },
  tables: { own: true, hasTables: true },
};

function plansOf(swarm, system, length = 1000) {
  const { scenario } = readScenario({ name: 'same', swarm });
  return Array.from({ length }, (_, seed) => scenarioToPlan(scenario, `${seed + 1}`, system));
}

function ofServe(flags = {}) {
  const { settings, given } = mergeSettings({ flags, environment: {}, file: null });
  return nodeOptions(settings, given);
}

function ofNode(options) {
  const { raft, snapshot, stateCacheBytes, maxOpenRequests, raiseLevelAfter } =
    resolveOptions(options);
  // A host with much memory stores more.
  const storedBytes = Math.min(snapshot.storedBytes, PRODUCTION.snapshot.storedBytes);
  const rows = { ...PRODUCTION.rows, cacheBytes: stateCacheBytes };
  return { raft, snapshot: { ...snapshot, storedBytes }, rows, maxOpenRequests, raiseLevelAfter };
}

function flattened(settings) {
  const entries = Object.entries(settings).flatMap(([group, value]) =>
    typeof value === 'object'
      ? Object.entries(value).map(([name, one]) => [`${group}.${name}`, one])
      : [[group, value]],
  );
  return Object.fromEntries(entries);
}

describe('settings', () => {
  test("serve, and a node without options, have production's", () => {
    expect(ofNode(ofServe())).toEqual(PRODUCTION);
    expect(ofNode({ start: { how: 'existing' } })).toEqual(PRODUCTION);
  });

  test('the timeout of a transfer follows --election-timeout', () => {
    expect(ofNode(ofServe({ 'election-timeout': '5s' })).raft.transferTimeout).toBe(10_000);
  });

  test.each(Object.entries(SYSTEMS))('a plain scenario for %s is only smaller', (_, system) => {
    const [plan] = plansOf(undefined, system, 1);
    const { raft, snapshot } = plan;
    const { maxOpenRequests } = memberLimits(plan);
    const simulated = flattened({ ...SIMULATED, raft, snapshot, maxOpenRequests });
    const deployed = flattened(ofNode(ofServe()));
    const names = Object.keys({ ...deployed, ...simulated });
    const differing = names.filter((name) => simulated[name] !== deployed[name]);
    expect(differing.toSorted()).toEqual(SMALLER.toSorted());
    for (const name of differing) {
      expect(simulated[name], name).toBeLessThan(deployed[name]);
      expect(simulated[name], name).toBeGreaterThan(0);
    }
    expect(keepsSwitches(plan, system)).toBe(true);
  });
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
