/**
 * Proves, with `seedraft fuzz members`: full members keep every guarantee after network failures,
 * and planted bugs that were once real break one.
 */
import { expect, test } from 'vitest';
import members from '../../packages/chaos/src/members/config.ts';
import { membersWith } from '../mutants/members.ts';
import { PROGRAMS } from '../mutants/planted/programs.ts';
import { isForgotten } from './forgotten.ts';

const play = await membersWith(null);
const apart = members.scenarios.find(({ name }) => name === 'apart');

test('partitioned members reconnect soon after the partition heals', async () => {
  const run = async () => {
    const { result, system } = await play(apart, 1);
    return { result, world: new WeakRef(system.world) };
  };
  const { result, world } = await run();
  expect(result).toMatchObject({ verdict: 'pass', reason: null, missedFaults: [] });
  // Machines share the packages of seedraft, which keep nothing of the run before.
  expect((await run()).result.hash).toBe(result.hash);
  expect(await isForgotten(world)).toBe(true);
});

test('members can be stopped while they start, also if slow DNS delays that', async () => {
  const faults = [
    { at: '1ms', own: 'SIGTERM', target: 'n1', for: '1s' },
    { at: '100ms', 'dns-slow': 'n2', delay: '400ms', for: '300ms' },
    { at: '150ms', crash: 'n2', restart: '50ms' },
    { at: '300ms', own: 'SIGTERM', target: 'n2', for: '100ms' },
  ];
  const workload = { clients: 1, rate: 5, for: '2s' };
  const { result, system } = await play({ name: 'told', workload, faults }, 1);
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
  const { result, system } = await play({ name: 'nameless', workload, faults }, 1);
  expect(result).toMatchObject({ verdict: 'pass', reason: null, missedFaults: [] });
  const warnings = system.world.printed.filter(({ line }) => line.includes('does not resolve'));
  expect(warnings.map(({ host }) => host)).toEqual(['store-1', 'store-1']);
  expect(system.world.member(1).boots).toBe(3);
});

const CALM = { name: 'calm', workload: { clients: 1, rate: 2, for: '1s' } };

test.each([
  ['DEAD-LINK', apart],
  ['REDIS-OVERLAP', CALM],
])('%s is found', async (wanted, scenario) => {
  const bug = PROGRAMS.find(({ id }) => id === wanted);
  const { result } = await (await membersWith(bug))(scenario, 1);
  expect(result).toMatchObject({ verdict: 'liveness', rule: bug.rule });
});

test('a lock has one holder although answers are slow', async () => {
  const bug = PROGRAMS.find(({ id }) => id === 'TTL-FROM-ANSWER');
  expect((await play(CALM, 1)).result).toMatchObject({ verdict: 'pass' });
  expect((await (await membersWith(bug))(CALM, 1)).result).toMatchObject({ rule: bug.rule });
});
