import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { checkLinearizability } from '../../packages/check/src/linearizability.ts';
import { queue } from '../../packages/check/src/models/queue.ts';
import { orderOfQueue } from '../../packages/check/src/models/queue-order.ts';

const SEARCHED = { ...queue(), shortcut: () => null };
const UNEXPLAINED = { windowSteps: 0 };

/** The history of a queue that takes one step after another, each inside a longer interval. */
function historyOf(steps) {
  let items = [];
  return steps.map(({ isEnqueue, early, late, fate }, process) => {
    const [first = null, ...rest] = items;
    const after = isEnqueue ? [...items, process] : rest;
    if (fate === 'reversed') items = after.toReversed();
    else if (fate !== 'lost' && fate !== 'unknown and lost') items = after;
    const isKnown = !fate.startsWith('unknown');
    return {
      process,
      f: isEnqueue ? 'enqueue' : 'dequeue',
      input: isEnqueue ? process : null,
      output: isKnown ? (isEnqueue ? null : first) : undefined,
      invoked: 10 * process - early - (process + 1) / 10_000,
      returned: isKnown ? 10 * process + late + (process + 1) / 10_000 : Infinity,
    };
  });
}

const stepWith = (...fates) =>
  fc.record({
    isEnqueue: fc.boolean(),
    early: fc.nat(25),
    late: fc.nat(25),
    fate: fc.constantFrom(...Array(6).fill('applied'), 'unknown', 'unknown and lost', ...fates),
  });

test('the shortcut of a queue agrees with the complete search', async () => {
  const verdicts = new Set();
  const steps = fc.array(stepWith('lost', 'reversed'), { maxLength: 10, size: 'max' });
  const agrees = (drawn) => {
    const history = historyOf(drawn);
    const { verdict } = checkLinearizability(history, SEARCHED, UNEXPLAINED);
    const { order, suspects } = orderOfQueue(history);
    const inOrder = order?.map((one, at) => ({ ...one, invoked: 2 * at, returned: 2 * at + 1 }));
    expect(order ? 'ok' : 'illegal').toBe(verdict);
    expect(checkLinearizability(inOrder ?? suspects, SEARCHED, UNEXPLAINED).verdict).toBe(verdict);
    verdicts.add(verdict);
  };
  await fc.assert(fc.property(steps, agrees), { numRuns: 500 });
  expect(verdicts).toEqual(new Set(['ok', 'illegal']));
});

/** Sixty items stay in the queue, while others come and go. */
const LONG_QUEUE = (await fc.sample(stepWith(), { seed: 1, numRuns: 600 })).map((step, at) => ({
  ...step,
  isEnqueue: at < 60 || at % 2 === 0,
}));
const FEW_STEPS = { maxSteps: 4000, linearization: true };

test('a long queue with unknown outcomes gets a legal order, which the search alone misses', () => {
  const history = historyOf(LONG_QUEUE);
  expect(checkLinearizability(history, SEARCHED, FEW_STEPS).verdict).toBe('unknown');
  const { verdict, linearization } = checkLinearizability(history, queue(), FEW_STEPS);
  expect(verdict).toBe('ok');
  expect(linearization.length).toBeGreaterThan(450);
});

test('a long queue that loses an item is illegal, and a few operations show it', () => {
  const steps = LONG_QUEUE.map((step, at) => ({ ...step, fate: at === 300 ? 'lost' : 'applied' }));
  const history = historyOf(steps);
  expect(checkLinearizability(history, SEARCHED, FEW_STEPS).verdict).toBe('unknown');
  const { verdict, window } = checkLinearizability(history, queue(), FEW_STEPS);
  expect(verdict).toBe('illegal');
  expect(window).toContain(history[300]);
  expect(window.length).toBeLessThanOrEqual(3);
});

test('a wrong order from a shortcut proves nothing', () => {
  const steps = LONG_QUEUE.map((step, at) => ({ ...step, fate: at === 300 ? 'lost' : 'applied' }));
  const lying = { ...queue(), shortcut: (operations) => ({ order: operations }) };
  expect(checkLinearizability(historyOf(steps), lying, FEW_STEPS).verdict).toBe('unknown');
});
