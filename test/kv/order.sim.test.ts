/**
 * Proves for a state in memory: keys are listed in order and expire in order, whatever came and
 * went before; a page or a deadline needs no pass over all keys, but for the first page.
 */

import * as fc from 'fast-check';
import { describe, expect, test, vi } from 'vitest';
import {
  atomic,
  count,
  flush,
  type KvCommand,
  KvMachine,
  keys,
  put,
  remove,
  scan,
  watch,
} from '../../packages/kv/src/index.ts';
import { KeyOrder } from '../../packages/kv/src/storage/key-order.ts';
import { countEntryVisits } from './entry-visits.ts';
import { at, drain, restored } from './states.ts';

describe('the order of keys', () => {
  test('equals a sorted list while buckets split and join, also if many keys share a rank', async () => {
    const run = fc.record({
      isAdded: fc.boolean(),
      first: fc.nat(999),
      step: fc.constantFrom(1, 7, 999),
      length: fc.integer({ min: 100, max: 1000 }),
      isRead: fc.boolean(),
    });
    const runs = fc.array(run, { minLength: 6, maxLength: 12 });
    await fc.assert(
      fc.property(fc.constantFrom(1, 3, 1000), runs, (ranks, drawn) => {
        const rankOf = (key: string) => ((Number(key) * 389) % ranks) - 1;
        const compare = (a: string, b: string) => rankOf(a) - rankOf(b) || (a < b ? -1 : +(a > b));
        const order = new KeyOrder(rankOf, []);
        const model = new Map<string, null>();
        for (const { isAdded, first, step, length, isRead } of drawn) {
          for (let n = 0; n < length; n += 1) {
            const key = String((first + n * step) % 1000);
            if (isAdded && !model.has(key)) order.add(key);
            if (isAdded) model.set(key, null);
            else if (model.delete(key)) order.remove(key);
          }
          expect(order.holds(model)).toBe(true);
          if (!isRead) continue;
          const from = String(first);
          const expected = [...model.keys()].filter((key) => compare(key, from) >= 0).sort(compare);
          expect([...order.from(rankOf(from), from)]).toEqual(expected);
        }
      }),
      { numRuns: 30 },
    );
  });

  test('the first page ranks each key about once, and the next one few, whether the keys came in order or not', () => {
    for (const step of [1, 7919]) {
      let ranked = 0;
      const all = Array.from({ length: 20_000 }, (_, n) => String((n * step) % 20_000));
      const order = new KeyOrder((key) => {
        ranked += 1;
        return Number(key);
      }, all);
      expect(ranked).toBe(0);
      order.from(12_340, '').next();
      expect(ranked).toBeLessThan(1.5 * all.length);
      ranked = 0;
      const [first, second] = order.from(12_345, '');
      expect([first, second]).toEqual(['12345', '12346']);
      expect(ranked).toBeLessThan(300);
    }
  });
});

describe('a large namespace', () => {
  const restarted = () => {
    const machine = new KvMachine();
    for (let n = 0; n < 3000; n += 1) machine.apply(put('full', `k${n}`, n, { ttl: 9 + n }), at(1));
    const chunks = drain(machine.snapshot());
    return countEntryVisits(() => restored(chunks));
  };

  test.each<[string, KvCommand]>([
    ['a scan', scan('full', 'k1', 10)],
    ['a page of keys', keys('full', 1e9, 10)],
    ['a count', count('full')],
    ['the flush of another namespace', flush('other')],
  ])('%s visits few entries, after keys came and went', (_, command) => {
    const counter = restarted();
    counter.machine.apply(command, at(2));
    const changes = [put('other', 'k', 0, { ttl: 5 }), put('full', 'new', 0), remove('full', 'k7')];
    for (const change of changes) {
      counter.machine.apply(change, at(2));
      counter.visits = 0;
      expect(counter.machine.apply(command, at(3)).status).not.toBe('refused');
      counter.machine.nextDeadline();
      expect(counter.visits).toBeLessThan(200);
    }
    expect(counter.machine.auditCaches()).toBeNull();
  });

  test.each([1500, 2700])('a mass expiry at %i ms removes the keys that small ones do', (end) => {
    const [atOnce, inSteps] = [[end], [end - 1800, end - 900, end]].map((times) => {
      const { machine } = restarted();
      machine.setKeyIsolation(true);
      machine.apply(put('full', 'lasting', 0), at(2));
      machine.query(scan('full', '', 1));
      const frozen = machine.snapshot();
      const seen = [];
      machine.watch(watch('full', ''), (_, { key }) => seen.push(key));
      for (const time of times) machine.onTime(time, 3);
      expect(machine.auditCaches()).toBeNull();
      const before = restored(drain(frozen)).query(count('full'));
      const left = machine.query(scan('full', '', 1000));
      return {
        before,
        left,
        seen: seen.sort(),
        size: machine.size(),
        digest: machine.digest(),
        next: machine.nextDeadline(),
      };
    });
    expect(atOnce).toEqual(inSteps);
    expect(atOnce).toMatchObject({ before: { count: 3001 }, next: end + 1 });
  });

  test.each([[scan('full', '', 1)], [keys('full', 0, 1)]])(
    "a transaction's pages cost no more after many steps: %s",
    (page) => {
      const { machine } = restarted();
      machine.setKeyIsolation(true);
      const first = machine.query(page.with(3, 1000));
      const names = first.keys ?? first.items.map(({ key }) => key);
      const steps = names.flatMap((name, n) => [
        remove('full', name),
        put('full', `z${n}`, n),
        page,
      ]);
      const lookups = vi.spyOn(Map.prototype, 'get');
      const { status } = machine.apply(atomic([], steps), at(2));
      const { length } = lookups.mock.calls;
      lookups.mockRestore();
      expect(status).toBe('done');
      expect(length).toBeLessThan(30 * steps.length);
    },
  );
});

test('the next deadline is the earliest of all namespaces, through rewrites, deletions and flushes', async () => {
  const [space, key] = [fc.constantFrom(...'abcde'), fc.constantFrom(...'0123456789')];
  const step = fc.tuple(fc.nat(11), space, key, fc.integer({ min: 1, max: 50 }));
  await fc.assert(
    fc.property(fc.array(step, { minLength: 150, maxLength: 200 }), (steps) => {
      const machine = new KvMachine();
      const deadlines = new Map<string, number>();
      for (const [kind, namespace, name, ttl] of steps) {
        const isGone = (id: string, expires: number) =>
          kind === 0
            ? id[0] === namespace
            : kind === 1
              ? expires <= ttl / 4
              : id === namespace + name;
        for (const [id, expires] of deadlines) if (isGone(id, expires)) deadlines.delete(id);
        const context = { index: 1, time: 0, sessionId: 0 };
        if (kind === 0) machine.apply(flush(namespace), context);
        else if (kind === 1) machine.onTime(ttl / 4, 1);
        else if (kind === 2) machine.apply(remove(namespace, name), context);
        else if (kind === 3) machine.apply(put(namespace, name, 0), context);
        else {
          machine.apply(put(namespace, name, 0, { ttl }), context);
          deadlines.set(namespace + name, ttl);
        }
        expect(machine.nextDeadline()).toBe(Math.min(...deadlines.values()));
      }
      expect(machine.auditCaches()).toBeNull();
    }),
    { numRuns: 30 },
  );
});
