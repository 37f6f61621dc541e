/**
 * Proves: the simulator, the search and unit tests cancel effects and bring them to their bounds, a
 * model follows that, and the mistakes that it invites are found.
 */
import * as fc from 'fast-check';
import { defineMachine, EffectError, reject, table, testMachine } from 'seedraft';
import { machineCommands, runCommands } from 'seedraft/fast-check';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { CHANGING } from '../../machine/table-scenarios.ts';
import { withSomeSeed } from '../../tools/seeds.ts';
import { simulate } from '../../tools/struck.ts';
import { search } from '../search/searching.ts';

const PASS = { verdict: 'pass', sentence: null };
const CHANGES = { ...CHANGING, workload: { clients: 4, rate: 60, for: '2s' } };
const id = z.int().min(1).max(30);
const anyReason = z.enum(['cancelled', 'maxAttempts', 'maxAge']);

/** `seen` collects the abandonments. With `isHasty`, an order counts as void once it is cancelled. */
function shop({ seen = new Set(), reason = anyReason, isHasty = false, effect = {} } = {}) {
  const commands = {
    buy({ orders }, key, { emit }) {
      if (orders.has(key)) return reject('EXISTS');
      orders.set(key, 'paying');
      return emit.charge(key);
    },
    stop({ orders }, key, { cancel }) {
      const count = cancel.charge(key);
      if (isHasty && count > 0) orders.set(key, 'void');
      return count;
    },
    charged({ orders }, { input }) {
      if (orders.get(input) === 'void') throw new Error('a void order was paid');
      orders.delete(input);
    },
    abandoned({ orders }, { input, reason, mayHaveRun }) {
      seen.add(`${reason} ${mayHaveRun}`);
      orders.delete(input);
    },
  };
  const machine = defineMachine({
    state: () => ({ orders: table() }),
    commands: {
      buy: { input: id, run: commands.buy },
      stop: { input: id, run: commands.stop },
      charged: { internal: true, input: z.object({ input: id }), run: commands.charged },
      abandoned: {
        internal: true,
        input: z.object({ input: id, reason, mayHaveRun: z.boolean() }),
        run: commands.abandoned,
      },
    },
    effects: {
      charge: {
        input: id,
        run: (_, { key }) => key,
        concurrency: 2,
        maxAttempts: 2,
        maxAge: 1500,
        cancelBy: (key) => key,
        onResult: 'charged',
        onAbandoned: 'abandoned',
        ...effect,
      },
    },
  });
  return { machine, model: { state: () => ({ orders: new Map() }), commands } };
}

test('effects are cancelled and reach their bounds while leaders change', () => {
  const seen = new Set();
  withSomeSeed('every reason', 1, (seed) => {
    expect(simulate(shop({ seen }), CHANGES, seed)).toMatchObject(PASS);
    return ['cancelled false', 'cancelled true', 'maxAttempts true', 'maxAge false'].every((kind) =>
      seen.has(kind),
    );
  });
});

test('an owner that becomes due while a slot waits for its grant raises no alarm', () => {
  const config = shop({ effect: { owner: (key) => key % 8, concurrency: 16 } });
  const busy = { ...CHANGES, workload: { clients: 8, rate: 600, for: '2s' } };
  expect(simulate(config, busy, 1)).toMatchObject(PASS);
});

test('the search and fast-check reach every kind of abandonment', async () => {
  const seen = new Set();
  withSomeSeed('five kinds in one search', 2, (seed) => {
    seen.clear();
    expect(search(shop({ seen }), { size: 100, seed })).toMatchObject(PASS);
    return seen.size === 5;
  });

  seen.clear();
  const config = shop({ seen });
  const passes = (steps) => void runCommands(config, steps);
  await fc.assert(fc.property(machineCommands(config), passes), { seed: 1, numRuns: 30 });
  expect(seen).toContain('maxAttempts true');
});

test('a result that wins over a cancellation is found, and its steps replay as a test', () => {
  const config = { machine: shop({ isHasty: true }).machine };
  const found = search(config, { size: 1000 });
  expect(found.sentence).toContain('a void order was paid');
  expect(found.diagnosis.calls.join('\n')).toContain('pending -> abandoned (cancelled)');
  expect(() => found.test(config)).toThrow('a void order was paid');
});

test('a schema that refuses a reason is found, with and without a cluster', () => {
  const config = shop({ reason: z.enum(['cancelled', 'maxAge']) });
  const found = search(config, { size: 1000 });
  expect(found.sentence).toContain('can never be delivered');
  expect(found.source).toContain('?.abandon()');
  expect(() => found.test(config)).toThrow('can never be delivered');
  withSomeSeed('maxAttempts', 24, (seed) =>
    simulate(config, CHANGES, seed).sentence?.includes('can never be delivered'),
  );
});

test('a final error is drawn only for a definition that expects one', () => {
  const seen = new Set();
  expect(search(shop({ seen, reason: z.string() }), { size: 100 })).toMatchObject(PASS);
  expect(seen).not.toContain('final true');

  const config = shop({ seen, reason: z.enum([...anyReason.options, 'final']) });
  for (const run of [
    (seed) => search(config, { size: 100, seed }),
    (seed) => simulate(config, CHANGES, seed),
  ]) {
    seen.clear();
    withSomeSeed('a final error', 2, (seed) => {
      expect(run(seed)).toMatchObject(PASS);
      return seen.has('final true');
    });
  }

  const run = (_, { key }) => Promise.reject(new EffectError(key, { final: true }));
  const unprepared = shop({ seen, effect: { run } });
  expect(search(unprepared, { size: 100 })).toMatchObject(PASS);
  seen.clear();
  for (const tested of [config, unprepared]) {
    const app = testMachine(tested);
    app.commands.buy(1);
    app.effects('charge')[0].fail({ final: true });
    app.effects('charge')[0].abandon();
  }
  expect([...seen]).toEqual(['final true', 'maxAttempts true']);
});

test('a unit test cancels an effect, fails it up to its bound, and lets it expire', () => {
  const seen = new Set();
  const app = testMachine(shop({ seen }));
  for (const key of [1, 2, 3, 4]) app.commands.buy(key);
  const [cancelled, failed, expired, paid] = app.effects('charge');
  expect(() => cancelled.abandon()).toThrow('is not abandoned');
  expect([app.commands.stop(1), app.commands.stop(4), app.commands.stop(5)]).toEqual([1, 1, 0]);
  paid.resolve();
  failed.fail();
  failed.fail();
  app.advance(1500);
  for (const effect of [cancelled, failed, expired, paid]) effect.abandon();
  expect([[...seen], app.effects('charge')]).toEqual([
    ['cancelled false', 'maxAttempts true', 'maxAge false'],
    [],
  ]);
});
