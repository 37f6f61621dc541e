/**
 * Proves that tables and indexes agree with a plain sorted list: within a command, over unapplied
 * entries, and through rejections, exceptions, hard stops, discarded entries, restarts and
 * restores.
 */
import * as fc from 'fast-check';
import { defineBase, defineMachine, reject, table } from 'seedraft';
import { expect, test } from 'vitest';
import { Alone, anything, compareKeys, Disk, handlers } from './alone.ts';

const INDEXES = {
  rank: (row) => row.rank,
  pair: (row, key) => [row.tag, typeof key],
  code: (row) => row.code,
  labels: (row) => row.labels,
};

const isPage = ({ after, reverse, limit }) =>
  after !== undefined && !reverse && limit !== undefined;

/** Performs one command's actions on a table or on the model, and returns their results. */
function perform(rows, actions) {
  const act = ({ type, key, row, order, range }) => {
    if (type === 'set') return rows.set(key, structuredClone(row)).size;
    if (type === 'delete') return rows.delete(key);
    if (type === 'has') return rows.has(key);
    if (type === 'change')
      return structuredClone(rows.get(key) && Object.assign(rows.get(key), structuredClone(row)));
    if (type === 'label') return rows.get(key)?.labels?.push(row.tag);
    if (type === 'extend') {
      // The index is read before and after its tuples are changed in place.
      for (const [, { labels }] of [...rows.by.labels.entries({})]) {
        rows.by.labels.count({});
        labels.find((label) => Array.isArray(label) && label.length < 3)?.push(row.tag);
      }
      return structuredClone([...rows.by.labels.indexKeys({})]);
    }
    if (type === 'count') return (order === 'key' ? rows : rows.by[order]).count(range);
    if (type === 'indexKeys') return order !== 'key' && [...rows.by[order].indexKeys(range)];
    if (type === 'lookup')
      return order !== 'key' && [rows.by[order].getKey(key), rows.by[order].count(key)];
    const found = [...(order === 'key' ? rows : rows.by[order]).entries(range)];
    if (type === 'take') for (const [one] of found) rows.delete(one);
    return structuredClone(found);
  };
  return actions.map((action) => {
    try {
      return act(action);
    } catch (thrown) {
      if (/ambiguous/.test(thrown.message)) return 'ambiguous';
      throw thrown;
    }
  });
}

const base = defineBase({
  state: () => ({
    rows: table()
      .index('rank', INDEXES.rank)
      .index('pair', INDEXES.pair)
      .multiIndex('labels', INDEXES.labels)
      .unique('code', INDEXES.code),
    commands: 0,
  }),
  caller: { schema: anything, fromToken() {} },
});
/** This guard replaces the caller with one that depends on the state. */
const numbered = base.guard(({ commands }) => ({ caller: { id: `user ${commands}` } }));

const machine = defineMachine({
  ...base,
  commands: {
    run: numbered.command({
      input: anything,
      run(state, { actions, end }, { caller }) {
        const seen = [perform(state.rows, actions), caller?.id, state.commands++];
        if (end === 'throw') throw new Error('thrown');
        return end === 'reject' ? reject('NO', seen) : seen;
      },
    }),
  },
  queries: handlers({ read: ({ rows }, actions) => perform(rows, actions) }),
});

const distinct = (keys) => [...new Map(keys.map((key) => [JSON.stringify(key), key])).values()];

class Model {
  list = [];
  commands = 0;
  by = Object.fromEntries(
    Object.entries(INDEXES).map(([name, keyOf]) => [
      name,
      this.index((...given) => (name === 'labels' ? (keyOf(...given) ?? []) : [keyOf(...given)])),
    ]),
  );

  copy() {
    return Object.assign(
      new Model(),
      structuredClone({ list: this.list, commands: this.commands }),
    );
  }
  get size() {
    return this.list.length;
  }
  get = (key) => this.list.find(([one]) => compareKeys(one, key) === 0)?.[1];
  has = (key) => this.get(key) !== undefined;
  delete(key) {
    const had = this.has(key);
    this.list = this.list.filter(([one]) => compareKeys(one, key) !== 0);
    return had;
  }
  set(key, row) {
    this.delete(key);
    this.list = [...this.list, [key, row]].sort(([a], [b]) => compareKeys(a, b));
    return this;
  }
  index(keysOf) {
    const having = (key) => this.select({}, keysOf).filter(([one]) => compareKeys(one, key) === 0);
    return {
      entries: (range) => this.entries(range, keysOf),
      count: (given) =>
        (given.constructor === Object ? this.select(given, keysOf) : having(given)).length,
      getKey: (key) => having(key)[0]?.[1],
      indexKeys: ({ limit, ...range }) =>
        distinct(this.select(range, keysOf, isPage({ limit, ...range })).map(([one]) => one)).slice(
          0,
          limit,
        ),
    };
  }
  count = (range) => this.select(range).length;
  entries(range, keysOf) {
    const isCursor = ([one]) => compareKeys(one, range.after) === 0;
    if (isPage(range) && this.select({}, keysOf).filter(isCursor).length > 1)
      throw new TypeError('ambiguous');
    return this.select(range, keysOf, isPage(range)).map((one) => one.slice(1));
  }

  /** Returns `[key in the index, key, row]` for each entry in a range. */
  select(
    { from, after, to, before, prefix, reverse, limit },
    keysOf = (_, key) => [key],
    isPaged = false,
  ) {
    const begins = (key) =>
      typeof key === typeof prefix && compareKeys(key.slice(0, prefix.length), prefix) === 0;
    const cut = (key, bound) =>
      Array.isArray(key) && Array.isArray(bound) ? key.slice(0, bound.length) : key;
    const isIn = (key) =>
      (from === undefined || compareKeys(key, from) >= 0) &&
      (after === undefined || compareKeys(cut(key, after), after) > 0) &&
      (to === undefined || compareKeys(cut(key, to), to) <= 0) &&
      (before === undefined || compareKeys(key, before) < 0) &&
      (prefix === undefined || begins(key));
    const all = this.list
      .flatMap(([key, row]) => distinct(keysOf(row, key)).map((one) => [one, key, row]))
      .filter(([one]) => one !== undefined)
      .sort(([a], [b]) => compareKeys(a, b));
    if (Array.isArray(after)) {
      const isSkipped = ([one]) =>
        Array.isArray(one) &&
        one.length > after.length &&
        compareKeys(cut(one, after), after) === 0;
      const [first, last] = [all.findIndex(isSkipped), all.findLastIndex(isSkipped)];
      const neighbours = first < 0 ? [] : [all[first - 1]?.[0], all[last + 1]?.[0]];
      if (neighbours.some((one) => isPaged || (Array.isArray(one) && one.length === after.length)))
        throw new TypeError('ambiguous');
    }
    const found = all.filter(([one]) => isIn(one));
    return (reverse ? found.reverse() : found).slice(0, limit);
  }

  /** Returns the result, and the model afterwards. */
  run({ actions, end }) {
    const next = this.copy();
    const seen = [perform(next, actions), `user ${next.commands}`, next.commands++];
    if (end === 'throw') return [{ rejected: 'MACHINE_ERROR', details: 'Error: thrown' }, this];
    if (end === 'reject') return [{ rejected: 'NO', details: seen }, this];
    const codes = next.list.flatMap(([, { code }]) => code ?? []);
    if (new Set(codes).size === codes.length) return [seen, next];
    return [{ rejected: 'DUPLICATE_KEY', details: expect.stringContaining('rows.code') }, this];
  }
}

const small = fc.integer({ min: -2, max: 4 });
const text = fc.constantFrom('', 'a', 'a\0', 'ab', 'b', 'é');
const tuple = fc.array(fc.oneof(text, fc.constantFrom('string', 1)), { maxLength: 2 });
const key = fc.oneof(small, text, tuple);
const sometimes = (arbitrary) =>
  fc.oneof({ weight: 5, arbitrary: fc.constant(undefined) }, { weight: 1, arbitrary });
const row = fc.record(
  {
    rank: fc.option(small, { nil: undefined }),
    tag: text,
    code: sometimes(small),
    labels: fc.option(fc.array(fc.option(key, { nil: undefined }), { maxLength: 4 })),
  },
  { noNullPrototype: true },
);
const range = fc.record(
  {
    from: sometimes(key),
    after: sometimes(key),
    to: sometimes(key),
    before: sometimes(key),
    prefix: sometimes(fc.oneof(text, tuple)),
    reverse: fc.boolean(),
    limit: fc.option(fc.nat(3), { nil: undefined }),
  },
  { noNullPrototype: true },
);
const actions = (...types) =>
  fc.array(
    fc.record(
      {
        type: fc.constantFrom(...types),
        key,
        row,
        order: fc.constantFrom('key', ...Object.keys(INDEXES)),
        range,
      },
      { noNullPrototype: true },
    ),
    { minLength: 1, maxLength: 6 },
  );
const command = fc.record(
  {
    actions: actions(
      'set',
      'set',
      'set',
      'change',
      'change',
      'delete',
      'has',
      'scan',
      'scan',
      'take',
      'set',
      'label',
      'extend',
      'count',
      'count',
      'indexKeys',
      'lookup',
    ),
    end: fc.constantFrom('ok', 'ok', 'ok', 'ok', 'reject', 'throw'),
  },
  { noNullPrototype: true },
);
const step = fc.record({
  type: fc.constantFrom(
    ...'entry entry entry entry entry apply apply query discard restart restore'.split(' '),
  ),
  batch: fc.array(command, { minLength: 1, maxLength: 3 }),
  reads: actions('has', 'scan', 'scan', 'count', 'indexKeys', 'lookup'),
  count: fc.nat(3),
  isStopped: sometimes(fc.constant(true)),
});

test.each(['memory', 'disk'])('tables in %s agree with a sorted list', async (place) => {
  const seen = new Set();
  const property = fc.property(fc.array(step, { minLength: 15, maxLength: 30 }), (steps) => {
    const alone = new Alone(machine, place === 'disk' ? new Disk() : null);
    // `models[0]` holds the expected state after all applied entries. `models[n]` holds the
    // expected state after n more entries, which are not applied yet.
    let models = [new Model()];
    for (const { type, batch, reads, count, isStopped } of steps) {
      const some = Math.min(count, models.length - 1);
      if (type === 'entry') {
        let model = models.at(-1);
        alone.stopsNextJob = isStopped === true;
        for (const [at, result] of alone.evaluate(batch.map((one) => ['run', one]))[0].entries()) {
          const [expected, next] = model.run(batch[at]);
          expect(result).toEqual(expected);
          seen.add(result.rejected);
          model = next;
        }
        expect(alone.stopsNextJob, 'the hard stop has not struck').toBe(false);
        models.push(model);
      } else if (type === 'query')
        expect(alone.query('read', reads)).toEqual(perform(models[0], reads));
      else if (type === 'apply') {
        alone.apply(some);
        models = models.slice(some);
      } else if (type === 'discard') {
        alone.discard(some);
        models.length = some + 1;
      } else {
        const digest = alone.machine.digest();
        if (type === 'restart') alone.restart();
        else alone.restore(alone.chunks());
        expect(alone.machine.digest()).toEqual(digest);
        models.length = 1;
      }
    }
  });
  await fc.assert(property, { numRuns: 60 });
  expect(seen).toEqual(new Set([undefined, 'NO', 'MACHINE_ERROR', 'DUPLICATE_KEY']));
});

test('paging by after skips no longer key, also if the last row of the page is gone', () => {
  const alone = new Alone(machine);
  const act = (...list) => alone.command('run', { actions: list })[0];
  const page = (given) => act({ type: 'scan', order: 'key', range: given })[0];
  const keys = [['docs'], ['docs', 'a'], ['pictures']];
  act(...keys.map((one) => ({ type: 'set', key: one, row: { tag: '' } })));
  expect(page({ after: ['docs'] })).toBe('ambiguous');
  expect(
    [{ from: ['docs', -Infinity] }, { from: ['docs\0'] }].map((one) => page(one).length),
  ).toEqual([2, 1]);
  act({ type: 'delete', key: ['docs'] });
  expect(page({ after: ['docs'] })).toBe('ambiguous');
  act({ type: 'delete', key: ['pictures'] });
  expect(page({ after: ['docs'], limit: 2 })).toBe('ambiguous');
  expect(page({ after: ['docs'], to: ['pictures'] })).toEqual([]);
  expect(page({ after: ['docs', 'a'], limit: 2 })).toEqual([]);
});

test('paging an index by after is refused only among the rows of one index key', () => {
  const alone = new Alone(machine);
  const act = (...list) => alone.command('run', { actions: list })[0];
  const page = (given) => act({ type: 'scan', order: 'rank', range: given })[0];
  act(
    ...['a', 'b', 'b', 'c'].map((rank, at) => ({ type: 'set', key: at, row: { tag: '', rank } })),
  );
  expect(page({ after: 'b', limit: 2 })).toBe('ambiguous');
  const ranges = [{ after: 'a', limit: 2 }, { after: 'b' }, { from: 'b\0', limit: 2 }];
  expect(ranges.map((one) => page(one).length)).toEqual([2, 1, 1]);
});
