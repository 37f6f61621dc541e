/**
 * Proves, in memory and on disk: from feature level 6 on, an atomic transaction is all or nothing,
 * and guards notice keys that come and go; below that level, the store is that of 0.9.0.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import * as kv from '../../packages/kv/src/index.ts';
import { single } from './commands.ts';
import { MachineOnRows } from './rows.ts';

/** A store with its own log index, and a record of what watchers see. */
function storeOf(state, isIsolated = true) {
  const disk = state === 'disk' ? new MachineOnRows(isIsolated) : null;
  const machine = disk?.machine ?? new kv.KvMachine();
  machine.setKeyIsolation(isIsolated);
  const seen = [];
  for (const namespace of ['', 'a', '__proto__']) {
    const watch = kv.watch(namespace, '', { previous: true, conflicts: true });
    machine.watch(watch, (_, change) => seen.push(change));
  }
  const store = {
    index: 0,
    seen,
    apply(command) {
      const index = ++store.index;
      return (
        disk?.apply(command, index, 0) ?? machine.apply(command, { index, time: 0, sessionId: 0 })
      );
    },
    query: (query) => disk?.query(query, 0) ?? machine.query(query),
    holds: (guard) => store.query(kv.meets([guard])).status === 'done',
    digest: () => (disk?.machine ?? machine).digest(),
    expire(time) {
      store.index += 1;
      disk ? disk.onTime(time, store.index) : machine.onTime(time, store.index);
    },
    reopen: () => disk?.reopen(),
  };
  return store;
}

const TRANSFER = kv.atomic([], [kv.increment('', 'from', -30), kv.increment('', 'to', 30)]);

describe.each(['memory', 'disk'])('with the state in %s', (state) => {
  test('a transaction does what its steps do one by one, or nothing at all', async () => {
    const outcomes = { done: 0, undone: 0 };
    const steps = fc.array(single, { minLength: 1, maxLength: 6 });
    const property = fc.property(
      fc.array(single, { maxLength: 15, size: 'max' }),
      steps,
      (history, steps) => {
        const [atomic, plain] = [storeOf(state), storeOf(state)];
        for (const store of [atomic, plain]) for (const command of history) store.apply(command);
        const [digest, seen] = [atomic.digest(), atomic.seen.length];
        const expected = plain.apply(kv.transact([], steps));
        const step = expected.results.findIndex(kv.isStepFailure);
        const answer = atomic.apply(kv.atomic([], steps));
        outcomes[answer.status] += 1;
        if (step < 0) {
          expect([answer, atomic.digest(), atomic.seen]).toEqual([
            expected,
            plain.digest(),
            plain.seen,
          ]);
        } else {
          expect(answer).toEqual({ status: 'undone', step, result: expected.results[step] });
          expect([atomic.digest(), atomic.seen.length]).toEqual([digest, seen]);
        }
      },
    );
    await fc.assert(property, { numRuns: 250 });
    expect(Math.min(outcomes.done, outcomes.undone)).toBeGreaterThan(50);
  });

  test('pages between the writes and deletions of a transaction are those of single steps', async () => {
    const key = fc.nat(24).map((n) => `${n}`);
    const limit = fc.integer({ min: 1, max: 4 });
    const step = fc.oneof(
      { weight: 3, arbitrary: key.map((name) => kv.remove('', name)) },
      key.map((name) => kv.put('', name, 1)),
      fc.tuple(fc.constantFrom('', '1'), limit, fc.option(key)).map((page) => kv.scan('', ...page)),
      fc.tuple(fc.constantFrom(0, 2 ** 31, 2 ** 32), limit).map((page) => kv.keys('', ...page)),
    );
    const stored = Array.from({ length: 20 }, (_, n) => kv.put('', `${n}`, 0));
    const property = fc.property(fc.array(step, { minLength: 60, maxLength: 60 }), (steps) => {
      const [atomic, plain] = [storeOf(state), storeOf('memory')];
      for (const store of [atomic, plain]) store.apply(kv.transact([], stored));
      expect(atomic.apply(kv.atomic([], steps))).toEqual(plain.apply(kv.transact([], steps)));
    });
    await fc.assert(property, { numRuns: 30 });
  });

  test('a copy of a Bloom filter survives the deletion of its source in the same transaction', () => {
    const store = storeOf(state);
    const elements = Array.from({ length: 50 }, (_, at) => `element ${at}`);
    store.apply(kv.bloomReserve('', 'source', { capacity: 50_000, error: 0.01, fixed: true }));
    store.apply(kv.bloomAdd('', 'source', elements));
    store.reopen();
    const steps = [
      kv.bloomMerge('', 'copy', ['source']),
      kv.removeMany('', ['source']),
      kv.bloomAdd('', 'copy', ['one more']),
    ];
    expect(store.apply(kv.atomic([], steps)).status).toBe('done');
    store.reopen();
    expect(store.query(kv.bloomHas('', 'copy', elements)).contained).not.toContain(false);
  });

  test('a scan in a transaction lists stored and written keys in one order', () => {
    const store = storeOf(state);
    for (const key of ['a', 'c']) store.apply(kv.put('', key, 1));
    const steps = [kv.put('', 'd', 1), kv.put('', 'b', 1), kv.scan('', '', 9)];
    const { results } = store.apply(kv.atomic([], steps));
    expect(results[2].items.map(({ key }) => key)).toEqual(['a', 'b', 'c', 'd']);
  });

  test('a scan in a transaction reaches past the large values that earlier steps have deleted', () => {
    const store = storeOf(state);
    const large = Array.from({ length: 4 }, (_, at) => `large ${at}`);
    for (const key of large) store.apply(kv.put('', key, new Uint8Array(7 << 20)));
    store.apply(kv.put('', 'small', 1));
    store.seen.push = () => 0;
    const { results } = store.apply(kv.atomic([], [kv.removeMany('', large), kv.scan('', '', 9)]));
    expect(results[1]).toMatchObject({ items: [{ key: 'small' }], more: false });
  });

  test('below level 6, the steps of a transaction and the new guards mean what they do in 0.9.0', () => {
    const store = storeOf(state, false);
    store.apply(kv.put('', 'to', 0.5));
    expect(store.apply(TRANSFER).results).toMatchObject([{ value: '-30' }, { status: 'refused' }]);
    expect(store.apply(kv.transact([['', '', ['count', 2]]], []))).toEqual({
      status: 'refused',
      code: 'BAD_COMMAND',
      reason: 'transact: a list of at most 10000 guards [namespace, key, expected] belongs here',
    });
    expect(store.apply(kv.meets([])).reason).not.toContain('meets');
    store.apply(kv.removeMany('', ['from', 'to']));
    expect(store.digest()).toEqual({ hi: 0, lo: 0 });
  });

  test.each([
    ['deleted', (store) => store.apply(kv.remove('', 'lock'))],
    ['flushed', (store) => store.apply(kv.flush(''))],
    ['expired', (store) => store.expire(10)],
  ])('a guard notices an absent key that was created and %s', (_, remove) => {
    const store = storeOf(state);
    const absent = () => ['', 'lock', ['absentSince', store.index]];
    const before = absent();
    expect(store.holds(before)).toBe(true);
    store.apply(kv.put('', 'lock', 1, { ttl: 5 }));
    remove(store);
    store.reopen();
    expect([store.holds(before), store.holds(absent())]).toEqual([false, true]);
  });

  test('both halves of the digest cover the keys that came and went', () => {
    const [one, other] = ['one', 'other'].map((key) => {
      const store = storeOf(state);
      store.apply(kv.put('', key, 1));
      store.apply(kv.remove('', key));
      return store.digest();
    });
    expect(one.hi).not.toBe(other.hi);
    expect(one.lo).not.toBe(other.lo);
  });

  test('a guard of an absent key outlasts a busy store', () => {
    const store = storeOf(state);
    for (let at = 0; at < 3000; at += 1) store.apply(kv.put('', `old ${at}`, 1, { ttl: 5 }));
    const since = store.index;
    store.expire(10);
    for (let at = 0; at < 400; at += 1) {
      store.apply(kv.put('', `busy ${at % 8}`, 1));
      store.apply(kv.remove('', `busy ${at % 8}`));
    }
    store.apply(kv.put('a', 'temporary', 1));
    store.apply(kv.flush('a'));
    const watched = Array.from({ length: 3000 }, (_, at) => `lock ${at}`);
    expect(watched.filter((key) => !store.holds(['', key, ['absentSince', since]]))).toEqual([]);
  });

  test('a guard of a page of keys notices just the keys with its prefix that enter or leave', () => {
    const store = storeOf(state);
    for (let at = 0; at < 40; at += 1) store.apply(kv.put('', `seat ${at}`, 1));
    const pageFrom = (from) => store.query(kv.keys('', from, 10));
    const from = pageFrom(0).cursor;
    const { keys, cursor } = pageFrom(from);
    const guard = kv.keysGuard('', 'seat', from, cursor, keys);
    const commits = () => store.apply(kv.transact([guard], [])).status === 'done';

    for (let at = 0; at < 100; at += 1) store.apply(kv.put('', `other ${at}`, 1));
    store.apply(kv.put('', keys[0], 2));
    store.apply(kv.remove('', pageFrom(cursor).keys[0]));
    expect([commits(), store.holds(guard)]).toEqual([true, true]);
    store.apply(kv.remove('', keys.at(-1)));
    expect([commits(), store.holds(guard)]).toEqual([false, false]);
  });
});
