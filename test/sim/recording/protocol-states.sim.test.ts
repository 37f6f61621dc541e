/**
 * Proves that recording a protocol's run seldom reads a member's state if that state is large, and
 * that the recording still contains nothing false.
 */
import * as fc from 'fast-check';
import { register } from 'seedraft/check';
import { expect, test } from 'vitest';
import {
  defineScenario,
  record,
  relevantPast,
  scenarioToPlan,
  stateAt,
  subjectOf,
} from '../../../sim/src/index.ts';
import { compare, differencesOf } from '../../../sim/src/values/compare.ts';
import { copyOf } from '../../../sim/src/values/copy.ts';
import { updatedCopy } from '../../../sim/src/values/updated-copy.ts';

function recorded(protocol, check, faults = []) {
  const own = {
    name: 'test',
    members: 2,
    messages: ['Note'],
    rules: [{ name: 'rule', definition: 'It holds.', watch: () => ({ check }) }],
    ...protocol,
  };
  return record(scenarioToPlan(defineScenario({ name: 'test', faults }), '1', subjectOf(own)), {
    own,
  }).recording;
}

test('an updated copy equals a fresh one, and has the same differences', async () => {
  const value = fc.anything({
    key: fc.constantFrom('a', 'b'),
    values: [fc.nat(2)],
    maxKeys: 3,
    maxDepth: 3,
    withMap: true,
    withSet: true,
    withTypedArray: true,
  });
  for (const [one, other] of await fc.sample(fc.tuple(value, value), { numRuns: 1500 })) {
    const before = copyOf(one);
    expect(updatedCopy(before, one).copy).toBe(before);
    const { copy } = updatedCopy(before, other);
    expect([before, copy]).toEqual([copyOf(one), copyOf(other)]);
    expect(differencesOf(before, copy)).toEqual(
      compare(before, copyOf(other)).filter(({ isChanged }) => isChanged),
    );
  }
});

test('the copy of a state that holds itself ends', () => {
  const state = { peers: [] };
  state.peers.push(state);
  expect(updatedCopy(undefined, state).copy).toEqual({ peers: ['…'] });
});

test('a large state is read seldom, marked where it is old, and exact at the failure', () => {
  let reads = 0;
  const member = ({ name }) => {
    const state = { count: 0, table: Array(50_000).fill(0) };
    const step = ({ type, at }) => {
      if (type === 'Persisted' || name === 'n2') return {};
      state.count += 1;
      return {
        deadline: at + 5,
        persist: { records: { [state.count]: 1, [state.count - 2]: null }, tag: state.count },
      };
    };
    return { step, state: () => ++reads && state };
  };
  const recording = recorded(
    { member },
    (_, { effects }) => effects?.persist?.tag !== 1000 || 'the count of n1 is 1000',
  );
  expect(reads).toBeLessThan(recording.events.length / 10);
  const changes = recording.events.flatMap(({ did }) =>
    did.flatMap(({ changes }) => changes ?? []),
  );
  expect(changes.at(-1)).toBe('`count` 999 → 1000');
  expect(new Set(changes.map((text) => text.match(/\d+/g).reduce((a, b) => b - a)))).toEqual(
    new Set([1]),
  );

  const ownAt = (event) => stateAt(recording, event).get('n1').own;
  const { count, '(as of event)': asOf } = ownAt(1500).fields;
  expect(Number(count)).toBe(Math.ceil(asOf.slice(1) / 2));
  expect(Object.keys(ownAt(Infinity).fields)).toEqual(['count', 'table']);
  expect(Object.keys(ownAt(Infinity).records)).toEqual(['998', '999']);
});

test.each([
  ['1;', { round: 1 }, null],
  ['1', { round: 1 }, null],
  ['1;', { log: '21;' }, null],
  [1, { round: 1 }, null],
  [1, { from: 'node 1' }, null],
  ['1;', { log: '0;1;' }, '1;'],
  [1, { item: 1 }, '1'],
  [1, { items: [0, 1] }, '1 in items'],
])('of the input %j, the message %j brings %j', (item, content, news) => {
  const step = ({ request }) =>
    request?.input && { send: [{ to: 'n2', message: { type: 'Note', ...content } }] };
  const protocol = {
    member: () => ({ state: () => 0, step: (input) => step(input) ?? {} }),
    workload: () => ({
      next: ({ id }) => ({ f: 'add', input: id === 1 ? { item } : null, to: 'n1' }),
    }),
  };
  const recording = recorded(
    protocol,
    (_, { input }) => input?.type !== 'Receive' || `n2 lacks item ${item}`,
  );
  const told = relevantPast(recording)
    .steps.map(({ why }) => why)
    .join();
  expect(/first hears of (.*?), by/.exec(told)?.[1] ?? null).toBe(news);
});

test('a wrong answer is explained by the crash before it, and not by later ones', () => {
  const member = (_, value = null) => ({
    state: () => value,
    step({ request }) {
      value ??= request?.input ?? null;
      return request && { replies: [{ request: request.id, output: value }] };
    },
  });
  const workload = () => ({
    next: ({ id }) => (id === 1 ? { f: 'write', input: 7 } : { f: 'read', readOnly: true }),
  });
  const faults = ['1s', '5s', '6s'].map((at) => ({ at, crash: 'n1', restart: '10ms' }));
  const { steps } = relevantPast(
    recorded({ members: 1, member, workload, model: register() }, () => true, faults),
  );
  expect(steps.filter(({ why }) => why.includes('goes down'))).toHaveLength(1);
});

test('a state() that copies is seldom read for its role, and yet at the step that makes a leader', () => {
  const ballast = Array.from({ length: 20_000 }, (_, n) => n);
  let [steps, reads] = [0, 0];
  const member = ({ name }) => {
    let [notes, isLeader] = [0, false];
    return {
      state() {
        reads += 1;
        return { ballast: [...ballast], notes, isLeader };
      },
      step({ type, at, message }) {
        steps += 1;
        isLeader ||= message?.type === 'Vote';
        if (type === 'Receive' || name === 'n2') return;
        notes += 1;
        const send = [{ to: 'n2', message: { type: notes === 1500 ? 'Vote' : 'Note' } }];
        return { send, deadline: notes < 2000 ? at + 1 : undefined };
      },
    };
  };
  const leads = ({ isLeader }) => isLeader;
  const { states, messages } = recorded({ messages: ['Note', 'Vote'], member, leads, rules: [] });
  const vote = messages.find(({ type }) => type === 'Vote');
  expect(states.find(({ set }) => set.role === 'leader').event).toBe(vote.deliveredAt);
  expect(steps).toBeGreaterThan(3000);
  expect(reads).toBeLessThan(steps / 4);
});

test('a large state shows each leadership, also one that lasts for a single frequent step', () => {
  const log = Array.from({ length: 20_000 }, (_, n) => n);
  const member = ({ name }) => {
    let ticks = 0;
    return {
      state: () => ({
        groups: [{ log }],
        logs: new Map([[name, log]]),
        votes: [name],
        isLeader: ticks % 500 === 499,
      }),
      step({ at }) {
        if (name === 'n2') return;
        ticks += 1;
        return { deadline: ticks < 2000 ? at + 1 : undefined };
      },
    };
  };
  const { states } = recorded({ member, leads: ({ isLeader }) => isLeader, rules: [] });
  expect(JSON.stringify(states)).toContain('(as of event)');
  expect(states.filter(({ set }) => set.role === 'leader')).toHaveLength(4);
});
