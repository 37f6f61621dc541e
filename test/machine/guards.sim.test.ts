/**
 * Proves that simulated members run the same safeguards as real members. With the simulator's own
 * checks switched off, each safeguard must catch the bug that it is meant for. A rolling upgrade
 * must trigger none of the safeguards.
 */
import { defineModel } from 'seedraft/check';
import { expect, test } from 'vitest';
import { encodeRequest } from '../../packages/machine/src/index.ts';
import { configOf, subjectOfConfig, systemOf } from '../../packages/testbed/src/config/define.ts';
import { readScenario, run, scenarioToPlan } from '../../sim/src/index.ts';
import { SHORT, seatsWith } from './fixtures.ts';

function runWith(tested, scenario, options) {
  const config = configOf(tested);
  const plan = scenarioToPlan(readScenario(scenario).scenario, '1', subjectOfConfig(config));
  return run(plan, { own: systemOf(config), ...options });
}

/**
 * Returns a config whose counters can diverge: the first two machine instances add 1 to `total` per
 * command, and all later ones add `step`. `answer` computes a command's result from `total`.
 */
function counters(step, answer, more = {}) {
  let made = 0;
  const machine = () => {
    made += 1;
    const own = made < 3 ? 1 : step;
    return {
      total: 0,
      apply() {
        this.total += own;
        return answer(this.total);
      },
      query: () => null,
      *snapshot() {
        yield this.total;
      },
      restore([total]) {
        this.total = total;
      },
      ...more,
    };
  };
  const operations = { add: { apply: (state) => ({ state, output: null }) } };
  return {
    machine,
    workload: () => ({ next: () => ({ f: 'add', command: 'add', output: () => null }) }),
    model: defineModel({ name: 'any', initial: 0, operations }),
  };
}

const CALM = {
  name: 'calm',
  cluster: { voters: 3 },
  workload: { clients: 2, rate: 40, for: '3s' },
};
const CRASH = {
  ...CALM,
  cluster: { voters: 2 },
  faults: [{ at: '900ms', crash: 'n1', restart: '50ms' }],
};

const DIGEST = {
  digest() {
    return { hi: 0, lo: this.total };
  },
};
const OUTVOTED = /n3 stopped .* differs from that of a majority/;

test.each([
  ['the comparison of digests', CALM, () => null, OUTVOTED, DIGEST],
  ['the comparison of results', CALM, (total) => total, OUTVOTED, {}],
  ['the check of a replay', CRASH, (total) => total, /n1 stopped .* has another result/, {}],
])('%s stops the member that differs, and no other', (_, scenario, answer, sentence, more) => {
  expect(runWith(counters(2, answer, more), scenario, { rules: [] }).sentence).toMatch(sentence);
  expect(runWith(counters(1, answer, more), scenario, { rules: [] }).verdict).toBe('pass');
});

test.each([
  ['UNKNOWN_OPERATION', encodeRequest('gone', 1)],
  ['INVALID_INPUT', encodeRequest('cancel', 51)],
])('%s stops a member only if the command was valid for its proposer', (code, command) => {
  const system = systemOf(configOf({ machine: seatsWith() }));
  const { apply } = system.forRun({ isUpgraded: () => true }).machine().definedMachine;
  expect(apply(command, { index: 1, time: 0 }, [code, 'refused'])[1]).toBe(code);
  expect(() => apply(command, { index: 2, time: 0 }, true)).toThrow(/valid when it was proposed/);
});

test('members of a definition rise to the highest level and compare their states amid an upgrade', () => {
  const migrate = ({ seats }) => ({ seats: new Map([...seats].reverse()) });
  const config = {
    before: seatsWith({}, { queries: {} }),
    machine: seatsWith({}, { queries: {}, version: 2, migrate }),
  };
  let world;
  const observers = (view) => {
    world = view;
    return [];
  };
  const result = runWith(config, SHORT, { observers });
  expect(result, result.sentence).toMatchObject({ verdict: 'pass', faults: { upgrade: 3 } });
  for (const { replica } of world.members) {
    expect([replica.level, replica.comparedIndex > 0, replica.differences]).toEqual([6, true, []]);
  }
});
