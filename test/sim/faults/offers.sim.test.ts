/**
 * Each simulated subject suffers the faults that the manual's table gives it, and refuses the
 * others. test/programs/proofs and test/chaos/offer.system.test.ts let them strike the other two.
 */
import { describe, expect, test } from 'vitest';
import { whyNoTarget } from '../../../packages/chaos/src/classes.ts';
import { PROCESSES } from '../../../packages/chaos/src/offer.ts';
import { NEEDS } from '../../../sim/src/engine/needs.ts';
import { BARE_CORES, PROGRAMS, PROTOCOL } from '../../../sim/src/faults/offers.ts';
import {
  defineScenario,
  expandSeed,
  FAULTS,
  faultNamed,
  lacking,
  Randomness,
  refusalOf,
  run,
  scenarioToPlan,
  subjectOf,
  subjectOfPlan,
  unmet,
} from '../../../sim/src/index.ts';
import { withSomeSeed } from '../../tools/seeds.ts';
import { beats } from '../proofs/kinds.ts';

const SUBJECTS = [
  { name: 'a cluster', scenario: { cluster: { voters: 4, learners: 1 } }, signal: 'SIGTERM' },
  { name: 'bare cores', scenario: { bare: true, cluster: { voters: 4, learners: 1 } } },
  { name: 'a protocol', own: beats(), signal: 'hoarse' },
];

/** With earlier seeds, these draw parameters that a subject refuses. */
const PINNED = { switches: 5, 'disk-error': 2 };

function planOf({ own, scenario, signal }, fault, seed) {
  const calm = { name: 'offer', ...scenario, workload: { for: '1500ms', rate: 20 } };
  const given = defineScenario({ ...calm, liveness: false, blackBox: false });
  const plan = scenarioToPlan(given, `${seed}`, subjectOf(own));
  const drawn = fault.draw(new Randomness(expandSeed(`${seed}`)).draw('test', 0));
  const parameters = fault.name === 'own' ? { ...drawn, name: signal } : drawn;
  const faults = [{ id: 0, at: 500_000, duration: 0, fault: fault.name, parameters }];
  const isOfBytes = fault.group === 'disk' && !plan.bare;
  const onDisk = isOfBytes && own === undefined && { state: 'disk' };
  return { ...plan, ...onDisk, bytes: isOfBytes, faults, beyondDriftBound: true };
}

describe.each(SUBJECTS)('$name', (subject) => {
  const { own } = subject;
  const { offer } = subjectOfPlan(planOf(subject, FAULTS[0], 1), own);
  const offered = FAULTS.filter((fault) => !unmet(offer, fault));

  test.each(offered)('suffers $name', (fault) => {
    withSomeSeed(fault.name, PINNED[fault.name] ?? 1, (seed) => {
      const plan = planOf(subject, fault, seed);
      if (refusalOf(offer, fault, plan.faults[0].parameters) !== null) return false;
      const { verdict, sentence, reason, strikes } = run(plan, { own });
      expect(verdict, sentence ?? reason).toBe('pass');
      return strikes[fault.name] > 0;
    });
  });

  test('refuses every other fault, with its need and a remedy', () => {
    for (const fault of FAULTS.filter((one) => !offered.includes(one))) {
      const { verdict, reason } = run(planOf(subject, fault, 1), { own });
      expect(verdict).toBe('mistake');
      expect(reason).toMatch(`the fault ${fault.name} needs ${NEEDS[unmet(offer, fault)]}`);
      expect(reason).toMatch(/remove the fault$/);
    }
  });
});

test.each([
  [
    lacking(PROGRAMS, ['replicas']),
    { failover: {} },
    'the fault failover needs a database with a replica, which this run of programs lacks; add postgres() or redis() with replica: true to the programs, or remove the fault',
  ],
  [BARE_CORES, { wipe: {} }, 'bare cores lacks; remove "bare: true", or remove the fault'],
  [
    PROTOCOL,
    { crash: { when: 'candidate' } },
    'elections, which this run of a protocol lacks; remove when',
  ],
  [PROTOCOL, { wipe: {} }, 'write amnesia to erase a disk'],
  [PROGRAMS, { partition: { types: ['A'] } }, 'this run of programs lacks; remove types'],
  [PROCESSES, { partition: { clients: true } }, 'fuzz instead of chaos, or remove clients'],
])('refusal %#', (offer, line, message) => {
  const [[name, parameters]] = Object.entries(line);
  expect(refusalOf(offer, faultNamed(name), parameters)).toContain(message);
});

test('damage restarts its member also if that was down already', () => {
  const faults = [
    { at: '900ms', crash: 'n2' },
    { at: '1s', 'bit-rot': 'n2', restart: '200ms' },
  ];
  const scenario = defineScenario({ name: 'down', workload: { for: '2s' }, faults });
  const boots = [];
  const observers = (world) => [{ onBoot: ({ name }) => boots.push(`${name} ${world.now}`) }];
  run(scenarioToPlan(scenario, '1'), { observers });
  expect(boots).toContain('n2 1200000');
});

test('chaos refuses a change of members that could never strike', () => {
  expect(whyNoTarget(['remove'], 3)).toContain('give --members 5');
  expect(whyNoTarget(['promote'], 5)).toContain('list add too');
  for (const [classes, members] of [
    [['remove'], 5],
    [['add', 'promote', 'demote'], 3],
  ])
    expect(whyNoTarget(classes, members)).toBeNull();
});

test('other words for a fault mean that fault in a scenario', () => {
  const faultsOf = (crash, pause) =>
    defineScenario({
      name: 'words',
      faults: [
        { at: '1s', [crash]: 'leader', restart: '1s' },
        { at: '2s', [pause]: 'n1' },
        { at: '3s', heal: pause },
      ],
    }).faults;
  expect(faultsOf('kill', 'stop')).toEqual(faultsOf('crash', 'pause'));
});

test('no word stands for two faults', () => {
  for (const key of ['aliases', 'steps']) {
    const words = FAULTS.flatMap((fault) => fault[key] ?? []);
    const all = key === 'steps' ? words : [...words, ...FAULTS.map(({ name }) => name)];
    expect([...new Set(all)]).toEqual(all);
  }
});
