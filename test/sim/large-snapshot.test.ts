/** Proves: the snapshots of a class are tested on a state that is large enough for several chunks. */
import { expect, test } from 'vitest';
import { checkLargeSnapshot } from '../../sim/src/workloads/large-snapshot.ts';
import { Counters, counters } from './user-machines.ts';

class Chunked extends Counters {
  size = 1000;
  *chunksOf(rows) {
    for (let at = 0; at < rows.length; at += this.size) yield rows.slice(at, at + this.size);
  }
  snapshot() {
    return this.chunksOf([...this.counts]);
  }
  restore(chunks) {
    this.counts = new Map([...chunks].flat());
  }
}

const check = (over) =>
  checkLargeSnapshot(counters({ machine: () => Object.assign(new Chunked(), over) }));

test('correct classes pass, with one chunk and with several', () => {
  expect(checkLargeSnapshot(counters())).toBe(1);
  expect(check({})).toBeGreaterThan(2);
});

test.each([
  ['keeps the last chunk', { restore: Counters.prototype.restore }, /has not rebuilt the state/],
  [
    'writes only the first chunk',
    {
      *snapshot() {
        yield [...this.counts].slice(0, this.size);
      },
    },
    /one chunk.*returns .* instead of/,
  ],
  [
    'reads later chunks from the live state',
    {
      *snapshot() {
        for (let at = 0; at < this.counts.size; at += this.size)
          yield [...this.counts].slice(at, at + this.size);
      },
    },
    /changed while commands ran between its chunks/,
  ],
  [
    'throws in apply while a snapshot is between chunks',
    {
      *snapshot() {
        this.isBusy = true;
        yield* this.chunksOf([...this.counts]);
        this.isBusy = false;
      },
      apply(...given) {
        if (this.isBusy) throw new Error('the rows are locked');
        return Counters.prototype.apply.apply(this, given);
      },
    },
    /apply threw.*the rows are locked/,
  ],
])('a class that %s breaks S22', (_, over, message) => {
  expect(() => check(over)).toThrow(message);
});

test('a workload that only knows a few keys is no finding', () => {
  const workload = () => ({
    next: (draw) => ({ f: 'add', command: [{ k1: 'a' }[draw.key()].trim(), 1] }),
  });
  expect(checkLargeSnapshot(counters({ workload }))).toBe(0);
});

test('the operations that compare the restored state use the keys that it has', () => {
  const keys = [];
  const workload = () => ({
    next(draw) {
      keys.push(draw.key());
      return { f: 'add', command: [keys.at(-1), 1] };
    },
  });
  expect(checkLargeSnapshot(counters({ workload }))).toBe(1);
  const earlier = new Set(['k0', ...keys.slice(0, -200)]);
  expect(earlier.size).toBeGreaterThan(1000);
  expect(keys.slice(-200).filter((key) => !earlier.has(key))).toEqual([]);
});
