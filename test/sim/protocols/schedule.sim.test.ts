/**
 * Proves that a protocol's steps repeat its timed run, keep its assumptions, and shrink truthfully.
 */
import * as fc from 'fast-check';
import { shrinkRun, violation } from 'seedraft';
import { expect, test } from 'vitest';
import {
  defineScenario,
  readScenario,
  run,
  scenarioToPlan,
  subjectOf,
} from '../../../sim/src/index.ts';
import { parseStep } from '../../../sim/src/schedule/parse.ts';
import { formatStep } from '../../../sim/src/schedule/step.ts';
import { protocolStepsOf } from '../../../sim/src/shrink/protocol-recorder.ts';
import { PAXOS_MISTAKES, paxosWith } from '../../soak/paxos-mistakes.ts';
import { withSomeSeed } from '../../tools/seeds.ts';

const planOf = (own, scenario, seed = 1) =>
  scenarioToPlan(defineScenario({ name: 'test', ...scenario }), `${seed}`, subjectOf(own));
const scheduled = (own, schedule) => planOf(own, { workload: { kind: 'protocol' }, schedule });
const shrink = (own, plan, runs = 3000) =>
  shrinkRun(plan, run(plan, { own }), { own, origin: plan, budget: { runs }, onProgress() {} });

/** Writes two records and sends a message at each tick, and notes all that it sees. */
function noting(more = {}) {
  const seen = [];
  const member = ({ name, members, records, suffers }) => ({
    state: () => 0,
    step({ type, at, message, request, tag }) {
      const detail =
        type === 'Start' ? [...records.keys()].sort() : (message?.n ?? request?.operation ?? tag);
      seen.push(`${name} ${type} ${detail ?? ''}${suffers('noise') ? '!' : ''}`.trim());
      if (type === 'Request')
        return request.f === 'no' ? { replies: [{ request: request.id, refused: 'no' }] } : {};
      if (type !== 'Tick') return type === 'Start' ? { deadline: at + 100 } : {};
      const n = Math.floor(at / 100);
      const send = members
        .filter((to) => to !== name)
        .map((to) => ({ to, message: { type: 'Note', n } }));
      return {
        deadline: at + 100,
        send,
        persist: { records: { [`a${n}`]: 1, [`b${n}`]: 1 }, tag: n },
      };
    },
  });
  return {
    seen,
    own: { name: 'noting', members: 2, messages: ['Note'], faults: ['noise'], member, ...more },
  };
}

test('the steps of a run give its members the same inputs, disks and faults', () => {
  const kinds = new Set();
  for (let seed = 1; seed <= 25; seed += 1) {
    const { own, seen } = noting({
      mayLose: 1,
      without: ['bit-rot'],
      workload: () => ({ next: () => ({ f: 'add', retry: true }) }),
    });
    const faults = [
      { at: '1s', 'clock-step': { target: 'n1', by: '300ms' } },
      { at: '2s', 'clock-freeze': 'n2', for: '1s' },
      { at: '3s', amnesia: 'n1' },
    ];
    const workload = { for: '6s', rate: 2 };
    const plan = planOf(own, { swarm: 'all', workload, faults, liveness: false }, seed);
    const steps = protocolStepsOf(plan, own);
    const timed = seen.splice(0);
    run(
      { ...scheduled(own, steps.map(formatStep)), members: plan.members, date: plan.date },
      { own },
    );
    expect(seen, `seed ${seed}`).toEqual(timed);
    for (const { step } of steps) kinds.add(step);
  }
  expect([...kinds].sort().join(' ')).toBe(
    'begin crash deliver drift end jump persisted request restart stall tick wait wipe',
  );
});

test('a member that was paused gets no Tick for a deadline that it has moved', () => {
  const late = [];
  const member = ({ name }, deadline = 0) => ({
    state: () => 0,
    step({ type, at }) {
      if (name === 'n1')
        return { deadline: at + 50, send: [{ to: 'n2', message: { type: 'Note' } }] };
      if (at > deadline || type === 'Tick') late.push(type);
      deadline = at + 200;
      return { deadline };
    },
  });
  const { own } = noting({ member });
  run(planOf(own, { workload: { for: '3s' }, faults: [{ at: '1s', pause: 'n2', for: '1s' }] }), {
    own,
  });
  expect(late).toEqual(['Receive']);
});

const TWICE = 'tick n1; tick n1; deliver n1->n2 Note#1';
const TORN = 'stall n1; tick n1; tick n1; crash n1 kept 1; restart n1';
const WIPED = 'tick n1; crash n1; wipe n1; restart n1';

test.each([
  [{}, `${TWICE}; deliver n1->n2 Note#0`, 'n2 Receive 2; n2 Receive 1'],
  [{ without: ['reorder'] }, `${TWICE}; deliver n1->n2 Note#0`, 'n1 Persisted 2; n2 Receive 2'],
  [{ without: ['duplicate'] }, `${TWICE}; deliver n1->n2 Note#1`, 'n1 Persisted 2; n2 Receive 2'],
  [{}, TORN, 'n1 Tick; n1 Start a1'],
  [{ without: ['crash:torn'] }, TORN, 'n1 Tick; n1 Start a1,b1'],
  [{ without: ['crash:torn', 'crash:dropped'] }, TORN, 'n1 Tick; n1 Start a1,a2,b1,b2'],
  [{ without: ['process', 'disk'] }, TORN, 'n1 Tick; n1 Tick'],
  [{}, WIPED, 'n1 Persisted 1; n1 Start a1,b1'],
  [{ mayLose: 1 }, WIPED, 'n1 Persisted 1; n1 Start'],
  [{ mayBeDown: 1 }, 'crash n1; crash n2; tick n2; tick n1', 'n2 Tick; n2 Persisted 1'],
  [{}, 'c0#7 add at n1; c0#7 add at n2', 'n2 Start; n1 Request 7'],
  [{}, 'c0#7 add at n1, retry; c0#7 add at n2, retry', 'n1 Request 7; n2 Request 7'],
  [{}, 'c0#7 no at n1; c0#7 no at n2', 'n1 Request 7; n2 Request 7'],
])('with %j, "%s" ends in %s', (more, steps, end) => {
  const { own, seen } = noting(more);
  expect(run(scheduled(own, steps.split('; ')), { own }).verdict).toBe('pass');
  expect(seen.slice(-2).join('; ')).toBe(end);
});

test('clocks stay within their bound, and wrong steps are refused', async () => {
  const { own } = noting({ clockDriftBound: 0.01 });
  const play = (...steps) => run(scheduled(own, steps), { own });
  expect(play('drift n1 10001ppm', 'jump n1 50ms', 'tick n1').simulatedMicros).toBe(100_000);
  expect(play('drift n1 10000ppm', 'tick n1', 'wait 0.5ms').simulatedMicros).toBe(99_510);
  expect(play('deliver n1->n2 Notes#0').reason).toContain(
    'names Notes, which the protocol does not have; use one of Note',
  );
  expect(play('deliver n1->n2 Note#0').warnings.join()).toContain('Note#0" was skipped');
  expect(play('c0#1 a at n1', 'c1#1 a at n1').reason).toContain('have the number 1');
  expect(readScenario({ name: 'a', schedule: ['stall n1'] }).problems[0].message).toContain(
    'kind: protocol',
  );

  const words = fc.constantFrom(
    'c0#1',
    'wait',
    'crash',
    'begin',
    'at',
    'n1',
    'n1,',
    'retry',
    '{"a":',
    '1}',
    '1.5ms',
    'kept',
    '1',
    '"',
  );
  for (const text of await fc.sample(fc.array(words, { maxLength: 5 }), { numRuns: 20_000 })) {
    const step = parseStep(text.join(' '), 'protocol');
    if (step !== null) expect(formatStep(step)).toBe(text.join(' '));
  }
});

test('no part of the steps of correct Paxos fails', async () => {
  const { protocol: own } = await paxosWith();
  let answers = 0;
  for (let seed = 1; seed <= 12; seed += 1) {
    const scenario = { swarm: 'all', cluster: { voters: 3 }, workload: { for: '4s' } };
    const steps = protocolStepsOf(planOf(own, scenario, seed), own).map(formatStep);
    for (const draws of await fc.sample(
      fc.iterator(fc.noBias(fc.nat(19)), { minLength: Infinity }),
      { seed, numRuns: 3 },
    )) {
      const result = run(
        scheduled(
          own,
          steps.filter(() => draws.next().value > 0),
        ),
        { own },
      );
      expect(result.sentence ?? result.reason).toBeNull();
      answers += result.operations.acknowledged;
    }
  }
  expect(answers).toBeGreaterThan(100);
});

test('a late heartbeat does not end the wait of an acceptor that has restarted', async () => {
  const steps = [
    'tick n1',
    'deliver n1->n2 Prepare#0',
    'deliver n2->n1 Promise#0',
    'wait 700ms',
    'tick n2',
    'deliver n2->n1 Prepare#0',
    'deliver n1->n2 Promise#0',
    'wait 1300ms',
    'tick n2',
    'stall n3',
    'deliver n2->n3 Heartbeat#1',
    'deliver n3->n2 Grant#0',
    'crash n3',
    'restart n3',
    'deliver n1->n3 Heartbeat#0',
    'tick n1',
    'deliver n1->n3 Prepare#1',
    'deliver n3->n1 Promise#0',
    'c0#1 put {"key":"a","value":"x"} at n1, retry',
    'deliver n1->n3 Accept#0',
    'deliver n3->n1 Accepted#0',
    'c1#2 get {"key":"a"} at n2, readOnly',
  ];
  const ruleWith = async (mistake) => {
    const { protocol: own } = await paxosWith(mistake);
    return run(scheduled(own, steps), { own }).rule;
  };
  expect([await ruleWith(), await ruleWith('a restart forgets a granted lease')]).toEqual([
    null,
    'LIN',
  ]);
});

test('a member whose Tick is overdue counts as paused', () => {
  const statuses = [];
  const check = ({ members }, { input }) =>
    void (input?.type === 'Tick' && statuses.push(members[1].status));
  const { own } = noting({
    rules: [{ name: 'notes', definition: 'It notes.', watch: () => ({ check }) }],
  });
  run(scheduled(own, ['tick n1', 'tick n1', 'tick n2']), { own });
  expect(statuses).toEqual(['up', 'paused', 'up']);
});

test('records return in the order of their creation, as on a real disk', () => {
  let keys;
  const member = ({ records }) => {
    keys = [...records.keys()];
    return {
      state: () => 0,
      step: ({ request }) => request && { persist: { records: request.input } },
    };
  };
  const { own } = noting({ member });
  const writes = ['{"a":1,"b":1}', '{"a":null}', '{"a":1}'].map(
    (json, n) => `c0#${n + 1} write ${json} at n1`,
  );
  run(scheduled(own, [...writes, 'crash n1', 'restart n1']), { own });
  expect(keys).toEqual(['b', 'a']);
});

test('a retry that is applied twice shrinks to few steps on three members, which the fix passes', async () => {
  const { protocol: own } = await paxosWith('a retry is applied twice');
  const plan = planOf(own, {
    cluster: { voters: 5 },
    network: { drop: '10%' },
    workload: { for: '4s', rate: 20, timeout: '100ms' },
  });
  const shrunk = shrink(own, plan);
  expect([shrunk.plan.members.length, shrunk.finished, shrunk.result.rule]).toEqual([
    3,
    true,
    'LIN',
  ]);
  expect(shrunk.plan.schedule.length).toBeLessThanOrEqual(14);
  expect(run(shrunk.plan, { own: (await paxosWith()).protocol }).verdict).toBe('pass');
  expect(shrink(own, plan, 9)).toMatchObject({ runs: 9, finished: false });
});

test.each(Object.keys(PAXOS_MISTAKES))('the mistake "%s" fits the example', async (name) => {
  expect((await paxosWith(name)).protocol.name).toBe('Multi-Paxos');
});

test('steps are not used where removing one would invent a failure', () => {
  const stepsWith = (watcher, more) => {
    const { own } = noting({
      rules: [{ name: 'never', definition: 'Never.', watch: () => watcher }],
      ...more,
    });
    return shrink(own, planOf(own, { workload: { for: '1s' } })).plan.schedule;
  };
  const fail = () => {
    throw violation('never', 'it happened');
  };
  const check = (_, { input }) => input?.type !== 'Receive' || fail();
  expect(stepsWith({ check })).toHaveLength(2);
  expect(stepsWith({ check }, { without: ['pause'] })).toBeUndefined();
  expect(stepsWith({ check }, { without: ['drop'] })).toBeUndefined();
  expect(stepsWith({ end: fail })).toBeUndefined();
  // The runs that were set aside for steps then go to the plan.
  const { own } = noting({
    rules: [{ name: 'never', definition: 'Never.', watch: () => ({ end: fail }) }],
  });
  expect(shrink(own, planOf(own, { workload: { for: '1s' } }), 6).runs).toBe(6);

  const member = () => ({
    state: () => 0,
    step: ({ request }) => request && { replies: [{ request: request.id }] },
  });
  const workload = (_, f = 'lock') => ({ next: () => ({ f }), learn: () => (f = 'unlock') });
  const unlocks = (_, { input }) => input?.request?.f !== 'unlock' || fail();
  expect(stepsWith({ check: unlocks }, { member, workload }).join()).toMatch(
    /^\S+ lock at n\d,\S+ unlock at n\d$/,
  );
});

test('a client without retries takes its next operation to the member that was named', () => {
  const reply = (name, request) =>
    name === 'n1' ? { request, output: 1 } : { request, refused: 'backup', ask: 'n1' };
  const member = ({ name }) => ({
    state: () => 0,
    step: ({ request }) => request && { replies: [reply(name, request.id)] },
  });
  const { own } = noting({ member, workload: () => ({ next: () => ({ f: 'get' }) }) });
  const { failed } = run(planOf(own, { workload: { for: '2s', clients: 8, retries: 0 } }), {
    own,
  }).operations;
  expect(failed).toBeGreaterThan(0);
  expect(failed).toBeLessThanOrEqual(8);
});

test.each([
  ['a lease counts from the arrival of its grant', 28],
  ['a restart forgets a granted lease', 44],
])('the first 100 seeds of the default swarm find the mistake "%s"', async (mistake, pinned) => {
  const { protocol: own } = await paxosWith(mistake);
  const ruleOf = (seed) => run(planOf(own, { name: 'swarm', swarm: 'all' }, seed), { own }).rule;
  expect(withSomeSeed(mistake, pinned, ruleOf, 100)).toBe('LIN');
});
