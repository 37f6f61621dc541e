/**
 * Proves that subscribers to live queries have current results after any sequence of steps, and
 * that the number of subscribers and the size of their inputs are limited.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encodeRequest } from '../../../packages/machine/src/index.ts';
import { property } from '../../tools/property.ts';
import { resultOf } from './alone.ts';
import { Serving } from './serving.ts';

const key = fc.oneof(
  fc.integer({ min: 0, max: 9 }),
  fc.constantFrom('a', 'ab', 'b'),
  fc.constantFrom(['a', 1], ['a', 2], ['b']),
);
const range = fc
  .record(
    { from: key, after: key, to: key, before: key, reverse: fc.boolean(), limit: fc.nat(3) },
    { requiredKeys: [] },
  )
  .map((one) => Object.fromEntries(Object.entries(one).slice(-3)));
const step = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.tuple(fc.constant('set'), fc.tuple(key, fc.option(fc.nat(9), { freq: 3 }))),
  },
  fc.tuple(fc.constant('hide'), fc.boolean()),
  {
    weight: 2,
    arbitrary: fc.tuple(
      fc.constant('follow'),
      fc.oneof(
        fc.tuple(fc.constant('get'), fc.array(key, { maxLength: 2 })),
        fc.tuple(fc.constantFrom('range', 'byValue'), range),
        fc.tuple(fc.constantFrom('count', 'byDivisor', 'countByDivisor', 'divisors'), range),
        fc.tuple(
          fc.constantFrom('size', 'who', 'who'),
          fc.constant(null),
          fc.constantFrom('ada', 'bob', undefined),
        ),
      ),
    ),
  },
  fc.tuple(fc.constant('end'), fc.nat()),
  { weight: 3, arbitrary: fc.constant(['flush']) },
);

property([fc.array(step, { minLength: 20, maxLength: 60 })], { numRuns: 150 })(
  'every subscriber has what its query answers now, and gets no result twice in a row',
  (steps) => {
    const member = new Serving();
    const followed = [];
    for (const [name, input] of [...steps, ['flush']]) {
      if (name === 'follow') followed.push(member.follow(...input));
      else if (name === 'end') followed.splice(input % followed.length, 1)[0]?.end();
      else if (name !== 'flush') member.command(name, input);
      else {
        const counts = followed.map(({ results }) => results.length);
        member.flush();
        for (const [at, { results, current }] of followed.entries()) {
          expect(results.at(-1)).toEqual(current());
          expect(results.at(-1)).not.toEqual(results.at(-2));
          expect(results.length - counts[at]).toBeLessThan(2);
        }
      }
    }
    for (const { end } of followed) end();
    expect([member.machine.evaluation.live.size, member.runsAfter('fill', 5)]).toEqual([0, 0]);
  },
);

test('an input above 4 KiB, and a subscriber beyond 50,000, are refused', () => {
  const member = new Serving();
  const large = member.follow('get', ['x'.repeat(4096)]);
  member.flush();
  const query = { call: encodeRequest('size'), after: 0 };
  for (let count = 1; count < 50_000; count += 1) member.machine.watch(query, () => {});
  const [last, beyond] = [member.follow('size'), member.follow('size')];
  member.flush();
  expect([large, last, beyond].map(({ results }) => results[0].rejected ?? results[0])).toEqual([
    'LIMIT_EXCEEDED',
    0,
    'TOO_MANY_LIVE_QUERIES',
  ]);
  expect(resultOf(member.machine.query(query, { time: 0 })).rejected).toBe('TOO_MANY_LIVE_QUERIES');
  for (const wrong of [['size'], { call: query.call }, { ...query, after: NaN }, null])
    expect(member.machine.watch(wrong, () => {})).toBe(null);
});
