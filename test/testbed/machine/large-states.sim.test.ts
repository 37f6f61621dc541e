/**
 * Proves: the checks of a large state, and the diagnosis of its failure, copy it only now and then,
 * and still find and tell what they do for a small one.
 */

import { defineConfig, defineMachine, reject } from 'seedraft';
import { defineModel } from 'seedraft/check';
import { describe, expect, test, vi } from 'vitest';
import { failureOf, record, run, sameFailureAs } from '../../../sim/src/index.ts';
import { planOf } from '../../sim/recording/mistakes.ts';

const BUSY = {
  cluster: { voters: 3 },
  workload: { clients: 4, rate: 150, for: '2s' },
  faults: [{ at: '700ms', crash: 'n2', restart: '100ms' }],
};

describe('a replayed definition', () => {
  let invariantRuns = 0;
  const INVARIANTS = {
    'seldom marked': ({ marks }) => {
      invariantRuns += 1;
      return marks.rare < 100;
    },
  };

  /** `slip` runs in place of the command that finds this count. */
  function counter({
    ballast = ['x'.repeat(20_000)],
    at = -1,
    slip = (_) => null,
    invariants = INVARIANTS,
  } = {}) {
    const machine = defineMachine({
      state: () => ({ ballast: [...ballast], count: 0, marks: { odd: 0, rare: 0 } }),
      commands: {
        add(state) {
          if (state.count === at && state.marks.odd === 0) return slip(state);
          state.count += 1;
          if (state.count % 70 === 33) state.marks.rare += 1;
          return null;
        },
      },
      invariants,
    });
    return defineConfig({ machine, workload: () => ({ next: () => ({ f: 'add' }) }) });
  }

  /** Counts the restores, since the reference restores a copy of the state for each check. */
  function counted(config, scenario, action = run) {
    const { plan, own } = planOf(config, { ...BUSY, ...scenario });
    using restore = vi.spyOn(Object.getPrototypeOf(config.machine()), 'restore');
    invariantRuns = 0;
    const result = action(plan, { own });
    return { result, copies: restore.mock.calls.length, invariants: invariantRuns };
  }

  test('is copied for few commands, unless the scenario asks for all checks', () => {
    const [spaced, all] = [{}, { checks: 'all' }].map((one) => counted(counter(), one));
    const { writes } = spaced.result.operations;
    expect(spaced.result).toMatchObject({ verdict: 'pass', hash: all.result.hash });
    expect(all.copies).toBeGreaterThanOrEqual(writes);
    expect(spaced.copies).toBeLessThan(all.copies / 5);
    expect(spaced.invariants).toBeGreaterThanOrEqual(writes);
  });

  test.each([100, 101])('has its one rejected command found, which changes it at %i', (at) => {
    const slip = ({ marks }) => {
      marks.odd = 1;
      return reject('ODD');
    };
    // With invariants, the sampler sees the rejection coming. Without, the final replay differs.
    for (const invariants of [INVARIANTS, {}])
      expect(counted(counter({ at, slip, invariants })).result.check).toBe('MACHINE.rejection');
  });

  test.each([{}, { checks: 'sampled' }])(
    'has a rejected command blamed, and not the next, which breaks an invariant: %j',
    (scenario) => {
      const machine = defineMachine({
        state: () => ({ ballast: 'x'.repeat(20_000), count: 0, isSound: true }),
        commands: {
          add: (state) => ++state.count,
          refuse(state) {
            if (state.count >= 60) state.isSound = false;
            return reject('NO');
          },
        },
        invariants: { sound: ({ isSound }) => isSound },
      });
      const workload = () => {
        let calls = 0;
        return { next: () => ({ f: ++calls % 3 === 0 ? 'refuse' : 'add' }) };
      };
      const { result } = counted(defineConfig({ machine, workload }), scenario);
      expect(result.check).toBe('MACHINE.rejection');
    },
  );

  test.each([{}, { checks: 'sampled' }])(
    'breaks an invariant that sorts its argument, and so would hide the failure: %j',
    (scenario) => {
      const config = (first) =>
        defineConfig({
          machine: defineMachine({
            state: () => ({ ballast: 'x'.repeat(20_000), count: 0, queue: [], head: 0 }),
            commands: {
              add(state) {
                if (++state.count === 50) state.queue.push(first, 1);
                state.head = state.count === 61 ? state.queue[0] : 0;
                return null;
              },
            },
            invariants: { head: ({ queue, head }) => queue.sort().length >= 0 && head !== 2 },
          }),
          workload: () => ({ next: () => ({ f: 'add' }) }),
        });
      const { result } = counted(config(2), scenario);
      expect(result.check).toBe('MACHINE.invariant');
      expect(counted(config(3), scenario).result.verdict).toBe('pass');

      const whileShrunk = (plan, options) =>
        sameFailureAs(failureOf(result), options)(plan, Infinity);
      expect(counted(config(2), {}, whileShrunk).result?.events).toBe(result.events);
    },
  );

  test('passes with an invariant that leaves in its argument what cannot be stored', () => {
    const linked = (state) => {
      state.marks.parent = state;
      return true;
    };
    expect(counted(counter({ invariants: { linked } })).result.verdict).toBe('pass');
  });

  test('has a rare rejection found by sampled checks, although its change is overwritten', () => {
    const machine = defineMachine({
      state: () => ({ ballast: 'x'.repeat(20_000), count: 0, renewals: 0 }),
      commands: {
        add(state) {
          state.renewals = 0;
          return ++state.count;
        },
        renew(state) {
          if (state.count !== 20) return null;
          state.renewals += 1;
          return reject('NO_RENEWAL');
        },
      },
      invariants: { counted: ({ count }) => count >= 0 },
    });
    const workload = () => {
      let calls = 0;
      return { next: () => ({ f: ++calls % 4 === 0 ? 'add' : 'renew' }) };
    };
    const busy = { checks: 'sampled', workload: { clients: 1, rate: 400, for: '2s' } };
    const { result } = counted(defineConfig({ machine, workload }), busy);
    expect(result.check).toBe('MACHINE.rejection');
  });

  const breaking = (ballast) =>
    counter({
      ballast,
      at: 200,
      slip({ marks }) {
        marks.rare = 100;
      },
    });

  test('breaks an invariant at the same event, also for a recording and while it is shrunk', () => {
    const { result: all, copies: allCopies } = counted(breaking(), { checks: 'all' });
    const actions = [
      run,
      (plan, options) => record(plan, options).result,
      (plan, options) => sameFailureAs(failureOf(all), options)(plan, Infinity),
    ];
    for (const action of actions) {
      const { result, copies } = counted(breaking(), {}, action);
      expect(result).toMatchObject({ check: 'MACHINE.invariant', events: all.events });
      expect(copies).toBeLessThan(allCopies / 2);
    }
  });

  test('has the same history in its diagnosis as a small one, from few copies', () => {
    const [small, large] = [1, 6_000].map((length) => {
      const { plan, own } = planOf(breaking(Array(length).fill(0)), BUSY);
      using state = vi.spyOn(own.view, 'state');
      const { steps } = record(plan, { own }).recording.header.diagnosis;
      return { told: steps.map(({ why }) => why), copies: state.mock.calls.length };
    });
    expect(large.told).toEqual(small.told);
    expect(large.told.join()).toContain('`state.marks.rare` 1 → 2');
    expect(large.copies).toBeLessThan(small.copies / 2);
  });
});

test('a wrong answer of a large class is found and explained from few snapshots', () => {
  let snapshots = 0;
  const ballast = Array(4_000).fill(1_000_000);
  const config = defineConfig({
    machine() {
      let total = 0;
      return {
        apply: () => (++total === 200 ? 0 : total),
        query: () => total,
        snapshot() {
          snapshots += 1;
          return [{ total, ballast }].values();
        },
        restore([chunk]) {
          ({ total } = chunk);
        },
      };
    },
    workload: () => ({ next: () => ({ f: 'add', command: 1 }) }),
    model: defineModel({
      name: 'counter',
      initial: 0,
      operations: { add: { apply: (total) => ({ state: total + 1, output: total + 1 }) } },
    }),
  });
  const { plan, own } = planOf(config, BUSY);
  const { result } = record(plan, { own });
  expect(result.rule).toBe('LIN');
  expect(snapshots).toBeLessThan(result.operations.writes / 2);
  expect(run(plan, { own }).hash).toBe(result.hash);
});
