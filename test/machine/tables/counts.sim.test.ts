/**
 * These tests complement model.sim.test.ts, whose tables are small. They check the result and the
 * cost of counting rows across many leaves of the tree. They also cover the limits and deployment
 * of a `multiIndex`, and how a table looks when it is logged.
 */
import { inspect } from 'node:util';
import * as fc from 'fast-check';
import { defineMachine, table } from 'seedraft';
import { expect, test, vi } from 'vitest';
import { Alone, Disk, handlers } from './alone.ts';

const byTag = (rows) => rows.multiIndex('tag', (tags) => tags);

/** `write` and `read` run a function as a command and as a query. */
function start(declare = byTag, disk = null) {
  let action;
  const define = (indexed, version = 1) =>
    defineMachine({
      version,
      state: () => ({ rows: indexed(table()), last: 7 }),
      commands: handlers({ write: (state) => action(state.rows, state) }),
      queries: handlers({ read: (state) => action(state.rows, state) }),
    });
  const alone = new Alone(define(declare), disk);
  const running = (call) => (given) => {
    action = given;
    return call();
  };
  return {
    alone,
    deploy: (...given) => alone.restart(define(...given)),
    write: running(() => alone.command('write')),
    evaluate: running(() => alone.evaluate([['write']])[0][0]),
    read: running(() => alone.query('read')),
  };
}

const upTo = (length) => Array.from({ length }, (_, n) => n);

test('counts agree with a Set across leaves, unapplied entries and own writes', async () => {
  const { alone, write, evaluate } = start(byTag, new Disk());
  const stored = upTo(1500).filter((n) => n % 3 > 0);
  write((rows) => stored.map((n) => rows.set(n, [n, n + 0.5]).size));
  alone.restart();
  const number = fc.nat(1500);
  const toggled = fc.array(number, { maxLength: 20 });
  const check = (unapplied, own, from, before, limit) => {
    const model = new Set(stored);
    const toggle = (rows, keys) => {
      for (const n of keys) {
        if (!rows.delete(n)) rows.set(n, [n, n + 0.5]);
        if (!model.delete(n)) model.add(n);
      }
    };
    evaluate((rows) => toggle(rows, unapplied));
    const counts = evaluate((rows) => {
      toggle(rows, own);
      return [rows, rows.by.tag].map((one) => one.count({ from, before, limit }));
    });
    alone.discard(0);
    const { length } = [...model].filter((n) => n >= from && n < before);
    expect(counts).toEqual([Math.min(length, limit), Math.min(2 * length, limit)]);
  };
  await fc.assert(fc.property(toggled, toggled, number, number, fc.nat(3000), check));
});

test('a query counts a million entries leaf by leaf, and stops at its limits', () => {
  const { alone, write, read } = start();
  write((rows) => upTo(20).map((n) => rows.set(n, upTo(1000)).size));
  const countTimes = (times) => (rows) => upTo(times).reduce((sum) => sum + rows.by.tag.count(), 0);
  expect(read(countTimes(50))).toBe(1_000_000);
  expect(read(countTimes(51)).details).toContain('Give count a limit');

  const { rows } = alone.machine;
  const countStep = rows.countStep.bind(rows);
  const steps = vi.spyOn(rows, 'countStep');
  read(countTimes(1));
  expect(steps.mock.calls.length).toBeLessThan(2000);
  steps.mockClear().mockImplementation((...range) => {
    alone.clock += 10;
    alone.cpuTime += 10;
    return countStep(...range);
  });
  expect(read(countTimes(1)).details).toContain('has not returned within');
  expect(steps.mock.calls.length).toBeLessThan(100);
});

test.each([
  ['tag', 'MACHINE_ERROR', 'must be an array or a Set'],
  [[true], 'MACHINE_ERROR', 'not a boolean'],
  [['x'.repeat(1001)], 'LIMIT_EXCEEDED', '1,000 characters'],
  [upTo(1001), 'LIMIT_EXCEEDED', '1,000 keys'],
  [upTo(300).map((n) => `${n}`.padEnd(1000)), 'LIMIT_EXCEEDED', '256 KiB'],
])('a multi-index refuses bad keys: %#', (tags, rejected, text) => {
  expect(start().write((rows) => void rows.set(1, tags))).toEqual({
    rejected,
    details: expect.stringContaining(text),
  });
});

test('a scan of a multi-index ends although the handler adds keys ahead of it', () => {
  const { write } = start();
  const visits = write((rows) => {
    rows.set('a', new Set([1, 2]));
    return Array.from(rows.by.tag.values(), (tags) => {
      tags.add(tags.size + 1);
      return rows.by.tag.count();
    });
  });
  expect(visits).toEqual([3, 4]);
});

test('an index is rebuilt when it becomes a multi-index, and when it no longer is one', () => {
  const byFirst = (rows) => rows.index('tag', (tags) => tags[0]);
  const { alone, deploy, write, read } = start(byFirst);
  write((rows) => void rows.set(1, ['a', 'b']));
  for (const [declare, count] of [
    [byTag, 2],
    [byFirst, 1],
  ]) {
    deploy(declare);
    expect(read((rows) => rows.by.tag.count()).rejected).toBe('TRY_AGAIN');
    expect(read((rows) => inspect(rows.by.tag))).toBe('Index <being built>');
    alone.settle();
    expect(read((rows) => rows.by.tag.count())).toBe(count);
  }
});

test.each([1, 2])('version %i notices an edit that keeps the first key of each row', (version) => {
  const { alone, deploy, write, read } = start();
  write((rows) => void rows.set(1, ['a', 'b']));
  deploy((rows) => rows.multiIndex('tag', (tags) => [...tags, 'c']), version);
  if (version === 1) alone.machine.evaluation.indexes.check().step();
  else alone.dryRun();
  alone.settle();
  expect(read((rows) => [...rows.by.tag.indexKeys()])).toEqual(['a', 'b', 'c']);
});

test('a log shows the first rows as the handler sees them', () => {
  const { write, read } = start();
  write((rows) => void rows.set(1, ['b']).set(2, []));
  let kept;
  const shown = write((rows, state) => {
    kept = state;
    rows.set(3, ['a']).delete(2);
    return [state, rows.by.tag].map((one) => inspect(one).replace(/\s+/g, ' '));
  });
  expect(shown).toEqual([
    "{ rows: Table(2) { 1 => [ 'b' ], 3 => [ 'a' ] }, last: 7 }",
    "Index { 'a' => [ 'a' ], 'b' => [ 'b' ] }",
  ]);
  expect(inspect(kept)).toContain('only a running handler');
  write((rows) => upTo(100).map((n) => rows.set(n, []).size));
  expect(read((rows) => inspect(rows))).toMatch(/^Table\(100\).*19 => \[\],\s+... more rows\n}$/s);
});
