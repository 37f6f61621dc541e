/** Proves that the explanation of a schedule shows each of its steps, and marks the failing one. */
import { describe, expect, test } from 'vitest';
import { brokenRule } from '../../../packages/testbed/src/rules.ts';
import { defineScenario, record, relevantPast, scenarioToPlan } from '../../../sim/src/index.ts';
import { silentStepsAfter } from '../../../sim/src/recording/explanation/scheduled.ts';
import { FAMOUS } from '../protocols/famous/index.ts';
import { pings, planOf, watching } from '../protocols/play.ts';

function explained(own, schedule, voters = 3) {
  const scenario = { cluster: { voters }, workload: { kind: 'protocol' }, schedule };
  const { recording, result } = record(planOf(own, scenario), { own });
  const { steps, leftOut } = relevantPast(recording);
  return { recording, result, leftOut, steps, whys: steps.map(({ why }) => why) };
}

const WITH_MISTAKES = FAMOUS.filter(({ mistakes }) => Object.keys(mistakes).length > 0);

describe.each(WITH_MISTAKES)('$name', ({ create, mistakes }) => {
  test.each(Object.entries(mistakes))('%s', (mistake, { voters, schedule }) => {
    const { recording, steps, whys, leftOut } = explained(create(mistake), schedule, voters);
    const afterStart = recording.events.slice(voters).map(({ number }) => number);
    expect(steps.map(({ event }) => event)).toEqual(expect.arrayContaining(afterStart));
    expect(leftOut).toBe(0);
    for (const step of schedule.filter((one) => one.startsWith('stall')))
      expect(whys.join()).toContain(`"${step}"`);
    expect(whys.filter((why) => why.includes('here the rule is broken'))).toHaveLength(1);
  });
});

const isPingTo = (name, event) => event.input?.type === 'Receive' && event.member === name;
const failsAtN3 = (sentence) => pings(watching((_, event) => !isPingTo('n3', event) || sentence));

test('a step is shown even if no message links it to the failure, or if it causes no event', () => {
  const schedule = ['deliver n1->n2 Ping', 'wait 5ms', 'stall n2', 'deliver n1->n3 Ping'];
  expect(explained(failsAtN3('n3 is pinged'), schedule).whys.slice(-2)).toEqual([
    'n2 receives Ping from n1; then "wait 5ms", "stall n2"',
    'here the rule is broken: n3 receives Ping from n1',
  ]);
});

test('so is a step after the last event', () => {
  const rules = [{ name: 'end', definition: '', watch: () => ({ end: () => 'n3 has nothing' }) }];
  const quiet = pings({ rules, member: () => ({ state: () => 0, step() {} }) });
  expect(explained(quiet, ['stall n3', 'heal']).whys.at(-1)).toContain('then "stall n3", "heal"');
});

test("the silent steps of Raft's schedule are recorded too", () => {
  const schedule = ['tick n1', 'wait 5ms', 'drop n1->n3 PreVote', 'deliver n1->n2 PreVote'];
  const { recording } = record(scenarioToPlan(defineScenario({ name: 'raft', schedule }), '1'));
  expect(silentStepsAfter(recording.events.at(-2))).toEqual(['wait 5ms', 'drop n1->n3 PreVote']);
});

test.each([
  ['n3 lacks entry 5 in term 1', (ticks) => ({ term: ticks })],
  ['n3 is still in term 1', (ticks) => ({ log: ['a', 'b'].slice(0, ticks + 1) })],
])('the cause of "%s" is no field that only shares a number with it', (sentence, stateOf) => {
  const own = {
    ...failsAtN3(sentence),
    member(ports) {
      const { step, state } = pings().member(ports);
      return { step, state: () => stateOf(state()) };
    },
  };
  const { recording } = explained(own, ['tick n3', 'deliver n1->n3 Ping']);
  expect(recording.header.diagnosis.subject).toBeNull();
});

test("a member's exception is not titled as a bound", () => {
  const own = pings({ member: () => ({ state: () => 0, step: () => JSON.parse('') }) });
  expect(brokenRule(explained(own, ['tick n1']).result).name).toBe('A member keeps its contract');
});
