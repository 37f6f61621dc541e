/**
 * Proves that a long run is named after a minute, or sooner once nothing else is awaited, and
 * aborted at its time limit, and that one which seems to hang is told from one that is merely long.
 */
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { UnitWatch } from '../../packages/testbed/src/campaign/watch.ts';
import {
  PublishedHandler,
  publishHandler,
} from '../../packages/testbed/src/endless/published-handler.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function watching(unitMilliseconds: number, isOver = () => false) {
  const named: [unit: number, seconds: number][] = [];
  const onLong = (unit: number, seconds: number): void => void named.push([unit, seconds]);
  return { watch: new UnitWatch({ unitMilliseconds, isOver, onLong }), named };
}

const pass = (seconds: number): unknown => vi.advanceTimersByTime(1000 * seconds);

describe('a run', () => {
  test('is reported once after a minute, and aborted at its timeout', () => {
    const { watch, named } = watching(100_000);
    const { signal } = watch.begin(10).overdue;
    pass(60);
    expect(named).toEqual([]);
    pass(30);
    expect([named, signal.aborted]).toEqual([[[10, 60]], false]);
    pass(30);
    expect([named.length, signal.aborted]).toEqual([1, true]);
  });

  test('is probed only in an endless call, and aborted even if the probe gets no answer', () => {
    const [current, running] = [{ handler: null }, new PublishedHandler()];
    publishHandler(current, running.memory);
    const options = { unitMilliseconds: 300_000, hasHandlers: true };
    const watch = new UnitWatch({ ...options, isOver: () => false, onLong() {} });
    const run = watch.begin(1, { id: -1, running });
    pass(20);
    for (let call = 0; call < 5; call += 1) {
      current.handler = 'the command split';
      pass(8);
    }
    expect([run.probe, run.endless]).toEqual([null, null]);
    pass(1);
    expect([run.endless, run.overdue.signal.aborted]).toEqual(['the command split', false]);
    pass(5);
    expect(run.overdue.signal.aborted).toBe(true);
    watch.close();
  });

  test('is never aborted without a timeout', () => {
    const { signal } = watching(Infinity).watch.begin(8).overdue;
    pass(86_400);
    expect(signal.aborted).toBe(false);
  });

  test('is reported promptly when the campaign ends or abandons it', () => {
    let isOver = false;
    const { named, watch } = watching(300_000, () => isOver);
    watch.begin(9);
    pass(10);
    expect(named).toEqual([]);
    isOver = true;
    pass(1);
    expect(named).toEqual([[9, 10]]);

    isOver = false;
    watch.begin(10);
    pass(4);
    watch.begin(11);
    pass(3);
    watch.close();
    expect(named.map(([unit]) => unit)).toEqual([9, 10]);
  });

  test('that has ended is watched no more', () => {
    const { named, watch } = watching(1_000);
    const run = watch.begin(8);
    watch.end(run);
    pass(100);
    expect([named, run.overdue.signal.aborted]).toEqual([[], false]);
  });

  test('seems to hang once it has taken ten times as long as any other', () => {
    const { watch } = watching(Infinity);
    const first = watch.begin(1);
    pass(3);
    watch.end(first);
    watch.begin(2);
    pass(29);
    expect(watch.hasSuspect).toBe(false);
    pass(2);
    expect(watch.hasSuspect).toBe(true);
  });
});
