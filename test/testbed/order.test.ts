/**
 * Proves that short runs start first, that long ones are not left for last, and that none is lost.
 */

import { expect, test } from 'vitest';
import { estimateOf, UnitOrder } from '../../packages/testbed/src/campaign/order.ts';
import { defineScenario, scenarioToPlan } from '../../sim/src/index.ts';

/** From 1 to 101, in no order. */
const cost = (unit: number): number => 1 + ((unit * 37) % 101);
const range = (from: number, to: number) => Array.from({ length: to - from }, (_, n) => from + n);
const sorted = (values: readonly number[]) => values.toSorted((a, b) => a - b);
const orderOf = (workers: number, scenarios = 1) =>
  new UnitOrder({
    first: 1,
    scenarios,
    workers,
    estimateOf: (unit) => ({ cost: cost(unit), classes: 0 }),
  });

function rest(order: UnitOrder, limit: number): number[] {
  const units = [];
  for (let unit = order.take(limit); unit !== undefined; unit = order.take(limit)) units.push(unit);
  return units;
}

test('the first units go by cost, and later ones by number', () => {
  const units = rest(orderOf(1), 101);
  const costs = units.slice(0, 48).map(cost);
  expect(costs).toEqual(sorted(range(1, 49).map(cost)));
  expect(units.slice(48)).toEqual(range(49, 101));
});

test('a run with many classes of faults comes before a shorter one with few', () => {
  const estimateOf = (unit: number) => ({ cost: unit, classes: unit === 3 ? 9 : 1 });
  const order = new UnitOrder({ first: 1, scenarios: 1, workers: 1, estimateOf });
  expect(rest(order, 5)).toEqual([3, 1, 2, 4]);
});

test('every unit is taken once, whatever the size', () => {
  for (const [workers, scenarios] of [
    [1, 1],
    [2, 1],
    [3, 70],
    [64, 2],
  ]) {
    for (const limit of [1, 2, 3, 9, 49, 50, 56, 57, 300]) {
      expect(sorted(rest(orderOf(workers, scenarios), limit))).toEqual(range(1, limit));
    }
  }
});

test.each([12, 30, 52, 200])('two workers end together after %i units', (count) => {
  const ends = [0, 0];
  const units = rest(orderOf(2), 1 + count);
  for (const unit of units) ends[ends[0] <= ends[1] ? 0 : 1] += cost(unit);
  expect(cost(units[0])).toBe(Math.min(...units.slice(0, 48).map(cost)));
  expect(cost(units.at(-1))).toBeLessThan(Math.max(...units.slice(-4).map(cost)));
  expect(Math.abs(ends[0] - ends[1])).toBeLessThan(0.1 * ends[0]);
});

test('after the opening the units that were passed over catch up, but none above the limit', () => {
  const order = orderOf(1);
  const early = range(0, 5).map(() => order.take(1000));
  order.endOpening();
  expect(rest(order, 20)).toEqual(range(1, 20).filter((unit) => !early.includes(unit)));
});

test('a plan costs more with its duration, its members, its operations and bytes', () => {
  const of = (more: object) =>
    estimateOf(scenarioToPlan(defineScenario({ name: 'a', bytes: false, ...more }), '1')).cost;
  const larger = [
    { workload: { for: '1m' } },
    { cluster: { voters: 7 } },
    { workload: { rate: 80 } },
  ];
  for (const more of [...larger, { bytes: true }]) expect(of(more)).toBeGreaterThan(of({}));
});
