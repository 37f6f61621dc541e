/**
 * Proves: no planned handover, hanging owner, backlog of timers or refused result costs other
 * effects their work. Each test catches the undoing of its fix in mutants/planted/applications.ts.
 */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { HARSH } from '../../../packages/testbed/src/machine/tables/harsh-effects.ts';
import { simulate } from '../../tools/struck.ts';

const PASS = { verdict: 'pass', sentence: null };
const FIRST_LEADER = { at: 0, campaign: 'n1' };
const tenant = z.int().min(1).max(4);
const scenarioOf = (length, rate, faults = [], cluster = {}) => ({
  name: 'harsh',
  cluster: { voters: 3, ...cluster },
  workload: { clients: 4, rate, for: length },
  faults: [FIRST_LEADER, ...faults],
  liveness: false,
});

/** `ended` collects the outcomes. `burst` emits this many effects for each call. */
function webhooks(draw, effect, { ended = new Set(), burst = () => 1 } = {}) {
  const machine = defineMachine({
    state: () => ({ rows: table() }),
    commands: {
      send: {
        input: tenant,
        run(_, to, { emit }) {
          for (let left = burst(to); left > 0; left -= 1) emit.post(to);
        },
      },
      posted: {
        internal: true,
        input: z.object({ input: tenant, result: z.enum(['ok']) }),
        run: () => void ended.add('ok'),
      },
      lost: {
        internal: true,
        input: z.object({ input: tenant, reason: z.string() }),
        run: (_, { reason }) => void ended.add(reason),
      },
    },
    effects: {
      post: { input: tenant, idempotent: true, run() {}, onResult: 'posted', ...effect },
    },
  });
  return { machine, [HARSH]: draw };
}

const ONCE = { maxAttempts: 1, onAbandoned: 'lost' };
const stop = (at, target) => ({ at, own: 'SIGTERM', target, for: '400ms' });
const HANDOVERS = {
  'a stop': scenarioOf('2500ms', 80, [stop('600ms', 'leader'), stop('1600ms', 'leader')]),
  'a transfer': scenarioOf('1500ms', 150, [
    { at: '500ms', transfer: 'n2' },
    { at: '1s', transfer: 'n3' },
  ]),
  'a stop of the only member': scenarioOf('1500ms', 80, [stop('600ms', 'n1')], { voters: 1 }),
  'a priority': scenarioOf('2500ms', 80, [stop('500ms', 'n1')], {
    priorities: { n1: 1 },
  }),
  'a removal': scenarioOf('1500ms', 80, [{ at: '600ms', remove: 'leader' }], { voters: 5 }),
};

test.each(Object.keys(HANDOVERS))('%s lets running effects finish', (name) => {
  for (const [seed, effect] of [{}, ONCE].entries()) {
    const result = simulate(webhooks('planned handovers', effect), HANDOVERS[name], seed + 1);
    expect([result, result.rules.S30 > 30]).toMatchObject([PASS, true]);
  }
});

test.each([
  ['spare slots', {}, 'hanging owner'],
  ['its limited share', { concurrency: 8, concurrencyPerOwner: 4 }, 'hanging owner'],
  ['turns', { concurrency: 16 }, 'hanging owner of all slots'],
])('a hanging owner leaves room for the others: %s', (_, limits, draw) => {
  let first;
  // The owner of the first run hangs.
  const burst = (to) => {
    first ??= to;
    return to === first ? 8 : 1;
  };
  const effect = { owner: (to) => to, timeout: 600, ...limits };
  const result = simulate(webhooks(draw, effect, { burst }), scenarioOf('2s', 40), 1);
  expect([result, result.rules.S30 > 25]).toMatchObject([PASS, true]);
});

test('a backlog of timers leaves a share to results', () => {
  const machine = defineMachine({
    state: () => ({ jobs: table().index('at', (at) => at), isFilled: false }),
    commands: {
      fill(state, _, { time }) {
        for (let key = 0; key < 1500 && !state.isFilled; key += 1) state.jobs.set(key, time + 100);
        state.isFilled = true;
      },
      posted: { internal: true, input: z.object({ input: z.int() }), run() {} },
    },
    timers: {
      send: {
        table: 'jobs',
        index: 'at',
        run: ({ jobs }, { key }, { emit }) => void (jobs.delete(key) && emit.post(key)),
      },
    },
    effects: { post: { input: z.int(), idempotent: true, run() {}, onResult: 'posted' } },
  });
  const result = simulate({ machine, [HARSH]: 'timer backlog' }, scenarioOf('700ms', 20), 1);
  expect([result, result.rules.S30 > 100]).toMatchObject([PASS, true]);
});

test('an effect whose result is refused ends by its maxAge', () => {
  const ended = new Set();
  const config = webhooks('refused results', { maxAge: 300, onAbandoned: 'lost' }, { ended });
  expect(simulate(config, scenarioOf('1500ms', 30), 1)).toMatchObject(PASS);
  expect([...ended].sort()).toEqual(['maxAge', 'ok']);
});
