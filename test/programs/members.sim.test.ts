/**
 * Proves, with `seedraft fuzz members`: full members keep every guarantee after network failures,
 * and planted bugs that were once real break one.
 */

import { expect, test } from 'vitest';
import members from '../../packages/chaos/src/members/config.ts';
import { machineOf } from '../../packages/chaos/src/members/ports.ts';
import { campaignOf } from '../../packages/programs/src/run/cluster-members.ts';
import {
  checkAgainstModel,
  defineScenario,
  scenarioToPlan,
  subjectOf,
} from '../../sim/src/index.ts';
import { membersWith } from '../mutants/members.ts';
import { PROGRAMS } from '../mutants/planted/programs.ts';
import { noteSeed, seedsToTry } from '../tools/seeds.ts';
import { isForgotten } from './forgotten.ts';
import { membersWithAnyOf } from './planted-members.ts';

const playMembers = await membersWith(null);
const BUGS = [
  'WHOLE-FRAMES',
  'QUERY-OVERTAKES',
  'DEAD-LINK',
  'REDIS-OVERLAP',
  'TTL-FROM-ANSWER',
  'OLD-CLOSE',
  'BACKUPS-ONCE',
  'BURST-CUT-OFF',
  'REPLY-PASSES-RESULT',
  'NAME-IS-CLUSTER',
  'CLUSTER-SWITCHED',
  'ROLLBACK-FOLLOWED',
  'ROLLBACK-UNSEEN',
  'ROLLBACK-OUTGROWN',
  'DEMOTION-FORGOTTEN',
  'PROMOTION-UNCOMMITTED',
  'LEARNER-LEFT',
  'READY-AS-LEARNER',
  'JOIN-REDIALS',
  'MAJORITY-UNGUARDED',
  'STAYS-BEHIND-BALANCER',
  'NEW-WRITES-FIRST',
  'LOOKUPS-PILE-UP',
];
const playWith = membersWithAnyOf(PROGRAMS.filter(({ id }) => BUGS.includes(id)));
const scenarioNamed = (wanted) =>
  [...members.scenarios, ...members.rare.scenarios].find(({ name }) => name === wanted);
// Under this name, members run without the second cluster, which halves the cost.
const apart = { ...scenarioNamed('apart'), name: 'cuts' };
const halfOpen = scenarioNamed('half-open');

/** Saves time by ending a run once this rule and those before it hold. */
function upTo(rule, settles = members.settles) {
  const rules = Object.entries(members.eventually);
  const count = rules.findIndex(([name]) => name === rule) + 1;
  expect(count).toBeGreaterThan(0);
  // Remove the model. With a model, the run would go on until the client program's `afterwards`
  // function had made all its final checks.
  const { model: _, ...config } = members;
  return { ...config, settles, eventually: Object.fromEntries(rules.slice(0, count)) };
}
const UP_TO_STATUS = upTo("each member's status is true");

/** Runs a scenario, and checks linearizability even if `upTo` has removed the config's model. */
async function play(scenario, seed, config = members) {
  const run = await playMembers(scenario, seed, config);
  if (config.model === undefined)
    expect(checkAgainstModel(members.model, run.system.seen.history()).verdict).toBe('pass');
  return run;
}

const results = new Map();

/** Several tests need the same run without a bug, which is made only once. */
async function resultOf(name, seed) {
  const key = `${name} ${seed}`;
  if (!results.has(key)) results.set(key, (await play(scenarioNamed(name), seed)).result);
  return results.get(key);
}

// findings.sim.test.ts runs the remaining checks.
test('members recover from half-open connections', async () => {
  const { result } = await play(halfOpen, 1, UP_TO_STATUS);
  expect(result).toMatchObject({ verdict: 'pass', sentence: null, missedFaults: [] });
});

test('partitioned members reconnect soon after the partition heals', async () => {
  const { result } = await play(apart, 1, UP_TO_STATUS);
  expect(result).toMatchObject({ verdict: 'pass', reason: null, missedFaults: [] });
});

test.each(['mixed', 'restarts', 'cuts', 'joins'])('the scenario %s is short', async (name) => {
  const result = await resultOf(name, 1);
  expect(result).toMatchObject({ verdict: 'pass', sentence: null });
  expect(result.faults).not.toEqual({});
  expect(result.events).toBeLessThan(20_000);
});

/** The first seed that draws this machine for a scenario. */
function seedWith(name, kind) {
  const programs = { machines: ['store-1', 'store-2', 'store-3'], lacks: ['cores'] };
  const drawnBy = (seed) =>
    campaignOf(scenarioToPlan(defineScenario({ name }), `${seed}`, subjectOf(programs))).drawn;
  return Array.from({ length: 50 }, (_, at) => at + 1).find(
    (seed) => machineOf(name, drawnBy(seed)) === kind,
  );
}

test('graceful stops deploy a second version of tables, and every effect ends', async () => {
  const { result, system } = await play(scenarioNamed('stops'), seedWith('stops', 'tables'));
  expect(result).toMatchObject({ verdict: 'pass', sentence: null, missedFaults: [] });
  expect(system.world.printed.map(({ line }) => line).join('\n')).toMatch(/version 2/);
});

test.for([
  ['class', '14s'],
  ['replayed', '1s'],
])('a %s that miscounts is replaced after an outage of %s', async ([kind, restart]) => {
  const { faults, ...usual } = scenarioNamed('miscount');
  const workload = { ...usual.workload, for: `${Number.parseInt(restart, 10) + 3}s` };
  const scenario = { ...usual, workload, faults: [{ ...faults[0], restart }] };
  const { result, system } = await play(scenario, seedWith('miscount', kind));
  expect(result).toMatchObject({ verdict: 'pass', sentence: null, missedFaults: [] });
  expect(system.world.hostNamed('store-2').wasWiped).toBe(true);
});

test('each long scenario takes the place of a short one for about one seed in twenty', () => {
  const { rare } = members;
  const programs = { machines: ['store-1', 'store-2', 'store-3'], lacks: ['cores'], rare };
  const mixed = defineScenario(scenarioNamed('mixed'));
  const plans = Array.from({ length: 400 }, (_, at) =>
    scenarioToPlan(mixed, `${at}`, subjectOf(programs)),
  );
  for (const { name } of rare.scenarios) {
    const { length } = plans.filter(({ scenario }) => scenario === name);
    expect(length).toBeGreaterThan(7);
    expect(length).toBeLessThan(35);
  }
  expect(plans.flatMap(({ faults }) => faults).map(({ fault }) => fault)).not.toContain('wipe');
});

test('a demoted member stays a learner when it restarts', () =>
  findsAndPasses('DEMOTION-FORGOTTEN', 'demotions', 3, /was demoted, and votes again/));

test('a joiner asks again if its promotion is overwritten', () =>
  findsAndPasses('PROMOTION-UNCOMMITTED', 'promotions', 3, /learner on store-3/));

test('a member that is wiped twice leaves no learner behind', () =>
  findsAndPasses('LEARNER-LEFT', 'joins', 2, /learner on store-3/));

const BRIEFLY = upTo('every member is ready', 5000);

test('a rollout that obeys /readyz keeps the majority', () =>
  findsAndPasses('READY-AS-LEARNER', 'rollout', 1, /returned false/, BRIEFLY));

test('a member joins through a load balancer', () =>
  findsAndPasses('JOIN-REDIALS', 'rollout', 1, /returned false/, BRIEFLY));

test('a mistyped id does not stop the cluster', () =>
  findsAndPasses('MAJORITY-UNGUARDED', 'wrong-id', 2, /has had no answer since/, BRIEFLY));

test('a client behind a load balancer leaves a member that is cut off', () =>
  findsAndPasses('STAYS-BEHIND-BALANCER', 'cut-off', 2, /has had no answer since/, BRIEFLY));

test("a client's new writes wait behind its refused ones", () =>
  findsAndPasses('NEW-WRITES-FIRST', 'imports', 2, /a write was overtaken by/));

test("the lookups of a dead member's name do not keep the others apart", () =>
  findsAndPasses(
    'LOOKUPS-PILE-UP',
    'hanging-name',
    4,
    /first answer/,
    upTo('members serve again soon'),
  ));

test('members can be stopped while they start, also if slow DNS delays that', async () => {
  const faults = [
    { at: '1ms', own: 'SIGTERM', target: 'n1', for: '1s' },
    { at: '100ms', 'dns-slow': 'n2', delay: '400ms', for: '300ms' },
    { at: '150ms', crash: 'n2', restart: '50ms' },
    { at: '300ms', own: 'SIGTERM', target: 'n2', for: '100ms' },
  ];
  const workload = { clients: 1, rate: 5, for: '2s' };
  const { result, system } = await play({ name: 'restarts', workload, faults }, 1, UP_TO_STATUS);
  expect(result).toMatchObject({ verdict: 'pass', reason: null, missedFaults: [] });
  expect([1, 2].map((id) => system.world.member(id).boots)).toEqual([2, 3]);
});

test('a member whose own name does not resolve tries again, and can be stopped meanwhile', async () => {
  const faults = [
    { at: '100ms', 'dns-failure': 'n1', for: '1500ms' },
    { at: '200ms', crash: 'n1', restart: '100ms' },
    { at: '400ms', own: 'SIGTERM', target: 'n1', for: '500ms' },
  ];
  const workload = { clients: 1, rate: 5, for: '2s' };
  const { result, system } = await play({ name: 'restarts', workload, faults }, 1, UP_TO_STATUS);
  expect(result).toMatchObject({ verdict: 'pass', reason: null, missedFaults: [] });
  const warnings = system.world.printed.filter(({ line }) => line.includes('does not resolve'));
  expect(warnings.map(({ host }) => host)).toEqual(['store-1', 'store-1']);
  expect(system.world.member(1).boots).toBe(3);
});

test('calls that wait for a leader do not keep the process of a stopped member alive', async () => {
  const faults = [{ at: '500ms', own: 'SIGTERM', target: 'n2', for: '1s' }];
  const workload = { clients: 1, rate: 5, for: '2s' };
  const run = async () => {
    const scenario = { name: 'mixed', workload, faults };
    const { result, system } = await play(scenario, 1, upTo('every member is ready'));
    const starts = system.world.printed.filter(
      ({ host, line }) => host === 'store-2' && line.includes('metrics at'),
    );
    return { hash: result.hash, restartedAt: starts[1].at, world: new WeakRef(system.world) };
  };
  const { hash, restartedAt, world } = await run();
  expect(restartedAt).toBeLessThan(2_000_000);
  // Machines share the packages of seedraft, which keep nothing of the run before.
  expect((await run()).hash).toBe(hash);
  expect(await isForgotten(world)).toBe(true);
});

test('a large write over slow links passes only if members notice partial messages', async () => {
  const slow = scenarioNamed('slow-links');
  const result = await resultOf('slow-links', 1);
  expect(result).toMatchObject({ verdict: 'pass', sentence: null });
  expect(result.sometimes['a large value crosses slow links']).toBeGreaterThan(0);

  const bug = PROGRAMS.find(({ id }) => id === 'WHOLE-FRAMES');
  expect((await playWith(bug.id, slow, 1)).result.rule).toBe(bug.rule);
});

test("no query overtakes its connection's commands, and a bug that lets one do so is found", async () => {
  const pipelining = scenarioNamed('pipelining');
  const { result } = await play(pipelining, 1);
  expect(result).toMatchObject({ verdict: 'pass', sentence: null, missedFaults: [] });
  expect(result.sometimes['a query follows a command during a write']).toBeGreaterThan(0);

  const bug = PROGRAMS.find(({ id }) => id === 'QUERY-OVERTAKES');
  expect((await playWith(bug.id, pipelining, 1)).result.rule).toBe(bug.rule);
});

test.each([
  ['BURST-CUT-OFF', 'fast-links', 1, /\d{3} reads of \d{6} bytes/],
  [
    'REPLY-PASSES-RESULT',
    'slow-links',
    4,
    /^these calls have not finished after \d+ ms: a live query/,
  ],
  ['NAME-IS-CLUSTER', 'other-clusters', 1, /clients wrote to the other cluster/],
  ['CLUSTER-SWITCHED', 'other-clusters', 8, /created again: a write was stored although/],
  ['ROLLBACK-FOLLOWED', 'other-clusters', 4, /under open writes: /],
  ['ROLLBACK-UNSEEN', 'other-clusters', 4, /under open writes: .* its key is absent/],
  ['ROLLBACK-OUTGROWN', 'other-clusters', 2, /under idle clients: .* its key is absent/],
])('a drawn round finds %s, and passes without it', (...row) => findsAndPasses(...row));

async function findsAndPasses(wanted, name, pinned, sentence, config = members) {
  const bug = PROGRAMS.find(({ id }) => id === wanted);
  const scenario = scenarioNamed(name);
  for (const seed of seedsToTry(pinned, 20).map(Number)) {
    const { result } = await playWith(bug.id, scenario, seed, config);
    if (result.verdict === 'pass') continue;
    expect(result).toMatchObject({ rule: bug.rule, sentence: expect.stringMatching(sentence) });
    expect(await resultOf(name, seed)).toMatchObject({ verdict: 'pass', sentence: null });
    return noteSeed(wanted, pinned, seed);
  }
  expect.unreachable(`no seed of ${name} finds ${wanted}`);
}

const CALM = { name: 'calm', workload: { clients: 1, rate: 2, for: '1s' } };

test.each([
  ['DEAD-LINK', apart, 2, 30_000, /the first answer came only/],
  ['REDIS-OVERLAP', CALM, 1, 18_000, /store-1: no answer/],
  ['TTL-FROM-ANSWER', CALM, 1, 28_000, /two clients hold/],
  ['OLD-CLOSE', halfOpen, 1, 15_000, /hasIncoming is false/],
  ['BACKUPS-ONCE', CALM, 1, 20_000, /^the leader store-\d does not make its scheduled backup/],
])('%s is found', async (wanted, scenario, seed, settles, sentence) => {
  const bug = PROGRAMS.find(({ id }) => id === wanted);
  const { result } = await playWith(bug.id, scenario, seed, upTo(bug.rule, settles));
  expect(result).toMatchObject({ verdict: 'liveness', rule: bug.rule });
  expect(result.sentence).toMatch(sentence);
});
