/**
 * Proves that a protocol gets a warning if, and only if, it depends on state outside `member()`.
 */

import { expect, onTestFinished, test, vi } from 'vitest';
import { run } from '../../../sim/src/index.ts';
import { notingSharedState } from '../../../sim/src/protocol/shared-state.ts';
import { pings, planOf } from './play.ts';

const SCENARIO = {
  workload: { kind: 'protocol', for: '1s', rate: 50 },
  faults: [{ at: '300ms', crash: 'n1', for: '100ms' }],
};
const checked = (protocol) =>
  notingSharedState(protocol, (own) => run(planOf(protocol, SCENARIO), { own }));

/**
 * Builds a protocol whose members answer each request by the function that `start(ports)` returns.
 */
const answering = (start, more) =>
  pings({
    faults: ['slow'],
    workload: () => ({ next: () => ({ f: 'take', input: new Uint8Array(1) }) }),
    member(ports) {
      const outputOf = start(ports);
      return {
        state: () => null,
        step({ request, tag }) {
          if (!request) return tag?.();
          const replies = [{ request: request.id, output: outputOf(request) }];
          return { persist: { records: { a: request.input }, tag: () => ({ replies }) } };
        },
      };
    },
    ...more,
  });

const SHARING = {
  'a counter': (module) => answering(() => () => ++module.count),
  'a value that is set once': (module) =>
    answering(() => () => {
      const before = module.count;
      module.count = 1;
      return before;
    }),
  'a count of boots, which each run resets': (module) => {
    const watch = () => {
      module.count = 0;
      return { check() {} };
    };
    const start = ({ name }) => {
      const boots = name === 'n1' ? ++module.count : 0;
      return () => boots;
    };
    return answering(start, { rules: [{ name: 'reset', definition: '', watch }] });
  },
  'a value that only state() shows': (module) =>
    pings({ member: () => ({ state: () => module.count, step: () => void module.count++ }) }),
};

test.each(Object.entries(SHARING))('%s only causes a warning', (_name, create) => {
  const { warnings, ...result } = checked(create({ count: 0 }));
  expect(warnings).toEqual([expect.stringContaining('a variable of their module')]);
  const plain = create({ count: 0 });
  expect(result).toEqual(run(planOf(plain, SCENARIO), { own: plain }));
});

test('random draws, faults, mutated inputs, caches and call logs cause no warning', () => {
  const [squares, calls] = [new Map(), []];
  const protocol = answering(({ draw, suffers, records }) => {
    const choices = [{ n: 1 }, { n: 2 }];
    const stored = records.get('a')?.[0] ?? null;
    records.clear();
    return ({ input }) => {
      const n = draw.integer(1, 5);
      if (!squares.has(n)) squares.set(n, n * n);
      calls.push(n);
      const picked = choices.indexOf(draw.pick(choices));
      return [squares.get(n), picked, suffers('slow'), stored, ++input[0]];
    };
  });
  const counts = [1, 2, 3].map(() => {
    const { verdict, warnings } = checked(protocol);
    expect([verdict, warnings]).toEqual(['pass', undefined]);
    return calls.splice(0).length;
  });
  // Only runs 1, 2, 4, ... are replayed for the check, so the third makes half as many calls.
  expect(counts).toEqual([2, 2, 1].map((times) => times * counts[2]));
});

test('on a host outside UTC, reading the time zone is not mistaken for shared state', () => {
  vi.stubEnv('TZ', 'Asia/Tokyo');
  onTestFinished(() => void vi.unstubAllEnvs());
  const hour = () => new Date(0).getHours();
  expect(hour()).toBe(9);
  const { verdict, warnings } = checked(answering(() => hour));
  expect([verdict, warnings]).toEqual(['pass', [expect.stringContaining('uses getHours()')]]);
});
