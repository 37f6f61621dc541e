/** Tests what a member may report as its state, answer to a client, and lose from its disk. */
import { register } from 'seedraft/check';
import { describe, expect, test } from 'vitest';
import { expectedOf } from '../../../sim/src/index.ts';
import { pings, play, SEARCH, SWARM, seeds, watching } from './play.ts';

const scheduled = (own, schedule) => play(own, { workload: { kind: 'protocol' }, schedule });

describe('state()', () => {
  const withState = (state) =>
    scheduled(pings({ member: () => ({ state: () => state, step() {} }) }), ['wait 1ms']);

  test('may have holes, whose places count for the hash', () => {
    const logs = [
      Object.assign([], { 2: 'x' }),
      [undefined, 'x'],
      ['x'],
      new Map([[1, undefined]]),
    ];
    const results = logs.map((log) => withState({ log }));
    expect(results.map(({ verdict }) => verdict)).toEqual(logs.map(() => 'pass'));
    expect(new Set(results.map(({ hash }) => hash)).size).toBe(logs.length);
  });

  const ring = {};
  Object.assign(ring, { next: ring, previous: ring });
  test.each([
    ['.log[1].done', { log: [undefined, { done() {} }] }],
    ['.due.get("n2")', { due: new Map([['n2', Number.NaN]]) }],
    ['.ring.next', { ring }],
  ])('is refused with the member and the field %s', (field, state) => {
    const reason = expect.stringContaining(`state()${field} of n1`);
    expect(withState(state)).toMatchObject({ verdict: 'mistake', reason });
  });
});

describe('the reply `unknown`', () => {
  const answering = (reply, options) =>
    pings({
      members: 1,
      without: ['crash', 'crash-all', 'disk'],
      member: (_, value = null) => ({
        state: () => value,
        step({ request }) {
          if (request?.f === 'write') value = request.input;
          const answer = request?.f === 'write' ? reply : { output: value };
          return request && { replies: [{ request: request.id, ...answer }] };
        },
      }),
      workload: () => ({
        next: ({ id }) => (id % 2 ? { f: 'write', input: id } : { f: 'read', readOnly: true }),
      }),
      model: register(),
      ...options,
    });

  test.each([SEARCH, { workload: { for: '1s' } }])(
    'allows an effect, unlike a refusal: %j',
    (scenario) => {
      const { verdict, operations } = play(answering({ unknown: 'deposed' }), scenario);
      expect([verdict, operations.info > 5]).toEqual(['pass', true]);
      expect(play(answering({ refused: 'deposed' }), scenario).rule).toBe('LIN');
    },
  );

  test.each([false, true])('is followed by another attempt only with retry (%s)', (retry) => {
    const asked = [];
    const check = (_, { input }) => void (input?.request && asked.push(input.request.operation));
    const workload = () => ({ next: ({ id }) => ({ f: 'write', input: id, retry }) });
    const own = answering({ unknown: 'deposed' }, { workload, ...watching(check) });
    play(own, { liveness: false, workload: { for: '1s', timeout: '5s', retries: 2 } });
    expect(new Set(asked).size < asked.length).toBe(retry);
  });
});

describe('serving', () => {
  const roles = { controller: 1, broker: 2 };

  test('makes the other roles refuse, so that clients ask a member that serves', () => {
    const replies = new Set();
    const own = pings({
      roles,
      serving: ['broker'],
      workload: () => ({ next: () => ({ f: 'ask', to: 'controller-1' }) }),
      ...watching((_, { member, effects }) => {
        for (const { refused } of effects?.replies ?? []) replies.add(`${member}: ${refused}`);
      }),
    });
    expect(play(own, { workload: { kind: 'protocol', for: '1s' } }).verdict).toBe('pass');
    expect([...replies].sort()).toEqual([
      'broker-1: undefined',
      'broker-2: undefined',
      'controller-1: the role controller answers no clients',
    ]);
  });

  test.each([
    [['client'], 'the role client'],
    [[], 'at least one role'],
  ])('refuses %j', (serving, reason) => {
    expect(play(pings({ roles, serving }), SWARM).reason).toContain(reason);
  });
});

describe('mayLose by role', () => {
  const roles = { head: 1, copy: 2, spare: 1 };

  test('limits each role apart, and spares one that is left out', () => {
    const own = pings({ roles, mayLose: { copy: 1, spare: 1 } });
    const wipes = (...names) =>
      scheduled(
        own,
        names.flatMap((name) => [`crash ${name}`, `wipe ${name}`]),
      ).strikes.amnesia ?? 0;
    expect([wipes('head-1'), wipes('copy-1', 'copy-2'), wipes('copy-1', 'spare-1')]).toEqual([
      0, 1, 2,
    ]);
    expect(seeds(100).some((seed) => play(own, SWARM, seed).faults.amnesia > 0)).toBe(true);
  });

  test('expects no loss where none is possible, and refuses an unknown role', () => {
    for (const options of [
      { mayLose: { copy: 0 } },
      { mayLose: { head: 1 }, mayBeDown: { head: 0 } },
    ])
      expect(expectedOf(pings({ roles, ...options })).faults).not.toContain('amnesia');
    expect(play(pings({ roles, mayLose: { tail: 1 } }), SWARM).reason).toContain('the role tail');
  });
});
