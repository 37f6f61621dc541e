/** Proves that pauses among crashes, elections and snapshots keep the rules of tables. */

import { expect, test } from 'vitest';
import { systemOf } from '../../../packages/testbed/src/config/define.ts';
import { defineScenario, run, scenarioToPlan, subjectOf } from '../../../sim/src/index.ts';
import boxOffice from '../../machine/box-office.ts';
import { assertStruck } from '../../tools/struck.ts';

const own = systemOf({ machine: boxOffice.machine, model: boxOffice.model });

test.each([
  ['commands', '1'],
  ['timers', '2'],
  ['both', '3'],
])('nothing runs while it is paused: %s', (paused, seed) => {
  const scenario = defineScenario({
    name: 'switches',
    cluster: { voters: 3 },
    disk: { fsync: '10ms' },
    workload: { clients: 8, rate: 200, for: '3s' },
    faults: [
      { at: '800ms', switches: paused, for: '1s' },
      { at: '1100ms', snapshot: 'leader' },
      { at: '1300ms', crash: 'leader', for: '200ms' },
      { at: '2400ms', switches: paused, for: '300ms' },
    ],
  });
  const operations = [];
  const observers = () => [{ onInvoke: (operation) => operations.push(operation) }];
  const result = run(scenarioToPlan(scenario, seed, subjectOf(own)), { own, observers });
  expect(result).toMatchObject({ verdict: 'pass', sentence: null, reason: null });
  assertStruck(result);
  const outputs = JSON.stringify(operations.map(({ output }) => output));
  expect(outputs.includes('COMMANDS_PAUSED')).toBe(paused !== 'timers');
});
