/** A state machine with queries, and a test helper that serves subscriptions to those queries. */
import { defineMachine, table } from 'seedraft';
import { encodeRequest, encodeState } from '../../../packages/machine/src/index.ts';
import { Alone, handlers, resultOf } from './alone.ts';

const definition = defineMachine({
  state: () => ({
    rows: table()
      .index('value', (row) => row)
      .multiIndex('divisor', (row) => [2, 3, 4].filter((one) => row % one === 0)),
    other: table(),
    isPrivate: false,
  }),
  commands: handlers({
    set: ({ rows }, [key, value]) =>
      void (value === null ? rows.delete(key) : rows.set(key, value)),
    fill({ rows }, count) {
      for (let key = 0; key < count; key += 1) rows.set(2 * key, key);
    },
    other: ({ other }, key) => void other.set(key, 1),
    hide(state, isPrivate) {
      state.isPrivate = isPrivate;
    },
  }),
  queries: handlers({
    get: ({ rows }, keys) => keys.map((key) => rows.get(key)),
    range: ({ rows }, range) => [...rows.entries(range)],
    byValue: ({ rows }, range) => [...rows.by.value.entries(range)],
    count: ({ rows }, range) => rows.count(range),
    byDivisor: ({ rows }, range) => [...rows.by.divisor.entries(range)],
    countByDivisor: ({ rows }, range) => rows.by.divisor.count(range),
    divisors: ({ rows }, range) => [...rows.by.divisor.indexKeys(range)],
    firstOdd: ({ rows }) => rows.values().find((row) => row % 2 === 1),
    size: ({ rows }) => rows.size,
    large: ({ rows }) => rows.get(1).repeat(1 << 20),
    who: (state, _, context) =>
      state.isPrivate ? [context.caller?.id, state.rows.size] : state.rows.size,
    time: (_, __, { time }) => time,
  }),
});

export class Serving extends Alone {
  constructor() {
    super(definition);
    this.command('hide', false);
  }

  follow(name, input, id, after = 0) {
    const request = {
      call: encodeRequest(name, input),
      ...(id && { caller: encodeState({ id }) }),
    };
    const results = [];
    const end = this.machine.watch({ ...request, after }, (_, answer) =>
      results.push(resultOf(answer)),
    );
    return { results, end, current: () => resultOf(this.machine.query(request, { time: 0 })) };
  }

  /** Returns the number of queries that have run. */
  flush() {
    const { live, head } = this.machine.evaluation;
    this.reports.length = 0;
    while (live.isDue(head().index)) live.run(head().index);
    return this.reports.length;
  }

  runsAfter(name, input) {
    this.command(name, input);
    return this.flush();
  }
}
