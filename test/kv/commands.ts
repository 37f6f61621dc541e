/**
 * Commands of the key-value machine: arbitrary well-formed ones (except for sketches) over few
 * enough keys to collide, and malformed ones.
 */

import * as fc from 'fast-check';
import {
  append,
  cas,
  count,
  describe as describeKey,
  exists,
  expire,
  flush,
  get,
  getMany,
  increment,
  type KvCommand,
  type KvTransact,
  persist,
  put,
  remove,
  removeMany,
  ring,
  ringAdd,
  ringRemove,
  ringSize,
  scan,
  transact,
} from '../../packages/kv/src/index.ts';

export const space = fc.constantFrom('', 'a', '__proto__');
export const key = fc.constantFrom('', 'a', 'ab', '😀', 'constructor');
const value = fc.oneof(
  fc.integer({ min: 0, max: 3 }),
  fc.constantFrom(
    null,
    true,
    '',
    'x',
    1.5,
    2 ** 40,
    [1, [2]],
    { b: 1, a: [null] },
    { a: [null], b: 1 },
  ),
  fc.uint8Array({ maxLength: 3 }).map((b) => Uint8Array.from(b)),
);
const ttl = fc.integer({ min: 1, max: 30 });
const optional = { requiredKeys: [] };
const expected = fc.oneof(
  fc.constant(['absent'] as const),
  value.map((v) => ['value', v] as const),
  fc.nat(40).map((r) => ['revision', r] as const),
);
const tail = fc.oneof(fc.constantFrom('', 'é', '7'), fc.uint8Array({ maxLength: 2 }));
const by = fc.oneof(
  fc.integer({ min: -2, max: 2 }),
  fc.constantFrom('9223372036854775807', '-9223372036854775808', '9007199254740991', 2 ** 52),
);
const putOptions = fc
  .record(
    {
      ttl,
      keepTtl: fc.boolean(),
      ifAbsent: fc.boolean(),
      ifPresent: fc.boolean(),
      previous: fc.boolean(),
      anyType: fc.boolean(),
    },
    optional,
  )
  .filter((o) => !(o.ttl && o.keepTtl) && !(o.ifAbsent && o.ifPresent));
const some = <T>(of: fc.Arbitrary<T>) => fc.array(of, { maxLength: 4 });
const spot = fc.tuple(space, key);
export const single = fc.oneof(
  { weight: 4, arbitrary: fc.tuple(space, key, value).map(([n, k, v]) => put(n, k, v)) },
  {
    weight: 4,
    arbitrary: fc.tuple(space, key, value, putOptions).map(([n, k, v, o]) => put(n, k, v, o)),
  },
  {
    weight: 3,
    arbitrary: fc
      .tuple(
        space,
        key,
        expected,
        value,
        fc.option(fc.record({ ttl }, optional), { nil: undefined }),
      )
      .map(([n, k, e, v, o]) => cas(n, k, e, v, o)),
  },
  { weight: 2, arbitrary: spot.map(([n, k]) => remove(n, k)) },
  { weight: 1, arbitrary: fc.tuple(space, some(key)).map(([n, ks]) => removeMany(n, ks)) },
  { weight: 1, arbitrary: space.map((n) => flush(n)) },
  { weight: 3, arbitrary: fc.tuple(space, key, by).map(([n, k, b]) => increment(n, k, b)) },
  { weight: 2, arbitrary: fc.tuple(space, key, tail).map(([n, k, t]) => append(n, k, t)) },
  {
    weight: 3,
    arbitrary: fc
      .tuple(
        space,
        key,
        ttl,
        fc.constantFrom(
          undefined,
          'unset' as const,
          'set' as const,
          'later' as const,
          'earlier' as const,
        ),
      )
      .map(([n, k, t, w]) => expire(n, k, t, w)),
  },
  { weight: 1, arbitrary: spot.map(([n, k]) => persist(n, k)) },
  {
    weight: 1,
    arbitrary: fc
      .tuple(
        space,
        key,
        fc.integer({ min: 1, max: 9 }),
        fc.constantFrom(undefined, 'minimal' as const, 'continuous' as const),
      )
      .map(([n, k, s, w]) => ringSize(n, k, s, w)),
  },
  {
    weight: 3,
    arbitrary: fc
      .tuple(space, key, fc.constantFrom('x', 'y', '__proto__'), fc.nat(2))
      .map(([n, k, node, dice]) => (dice > 0 ? ringAdd(n, k, node) : ringRemove(n, k, node))),
  },
  { weight: 2, arbitrary: spot.map(([n, k]) => get(n, k)) },
  { weight: 1, arbitrary: spot.map(([n, k]) => ring(n, k)) },
  { weight: 1, arbitrary: spot.map(([n, k]) => describeKey(n, k)) },
  { weight: 1, arbitrary: fc.tuple(space, some(key)).map(([n, ks]) => getMany(n, ks)) },
  { weight: 1, arbitrary: fc.tuple(space, some(key)).map(([n, ks]) => exists(n, ks)) },
  { weight: 1, arbitrary: space.map((n) => count(n)) },
  {
    weight: 2,
    arbitrary: fc
      .tuple(space, key, fc.integer({ min: 1, max: 4 }), fc.option(key))
      .map(([n, p, l, a]) => scan(n, p, l, a)),
  },
) as fc.Arbitrary<Exclude<KvCommand, KvTransact>>;
export const command: fc.Arbitrary<KvCommand> = fc.oneof(
  { weight: 30, arbitrary: single },
  {
    weight: 3,
    arbitrary: fc
      .tuple(
        fc.array(
          fc
            .tuple(space, key, expected)
            .map((guard) => guard as [string, string, (typeof guard)[2]]),
          { maxLength: 2 },
        ),
        some(single),
      )
      .map(([guards, steps]) => transact(guards, steps)),
  },
);

/** Pairs of a description and a command. */
export const MALFORMED: readonly (readonly [string, unknown])[] = [
  ['null', null],
  ['a text', 'put'],
  ['an object', { put: 1 }],
  ['an empty tuple', []],
  ['an unknown name', ['decrement', '', 'k']],
  ['a name from a prototype', ['constructor', '', 'k', 1]],
  ['put without a value', ['put', '', 'k']],
  ['put with too much', ['put', '', 'k', 1, {}, 0]],
  ['a numeric key', ['put', '', 5, 1]],
  ['a numeric namespace', ['put', 5, 'k', 1]],
  ['a key too long', ['put', '', 'k'.repeat(4097), 1]],
  ['a lone surrogate in a key', ['put', '', '\ud800', 1]],
  ['options that are a list', ['put', '', 'k', 1, []]],
  ['an unknown option', ['put', '', 'k', 1, { nx: true }]],
  ['ttl 0', ['put', '', 'k', 1, { ttl: 0 }]],
  ['a fractional ttl', ['put', '', 'k', 1, { ttl: 1.5 }]],
  ['a ttl beyond time', ['put', '', 'k', 1, { ttl: Number.MAX_SAFE_INTEGER }]],
  ['ifAbsent 1', ['put', '', 'k', 1, { ifAbsent: 1 }]],
  ['cas that expects nothing', ['cas', '', 'k', null, 1]],
  ['cas that expects the unknown', ['cas', '', 'k', ['equal', 1], 1]],
  ['cas on half a revision', ['cas', '', 'k', ['revision', 0.5], 1]],
  ['cas with ifAbsent', ['cas', '', 'k', ['absent'], 1, { ifAbsent: true }]],
  ['both ttl and keepTtl', ['put', '', 'k', 1, { ttl: 1, keepTtl: true }]],
  ['both ifAbsent and ifPresent', ['put', '', 'k', 1, { ifAbsent: true, ifPresent: true }]],
  ['increment by half', ['increment', '', 'k', 0.5]],
  ['increment by more than 64 bits', ['increment', '', 'k', '9223372036854775808']],
  ['increment by a text with zeros before', ['increment', '', 'k', '01']],
  ['append of a number', ['append', '', 'k', 1]],
  ['expire at once', ['expire', '', 'k', 0]],
  ['expire beyond time', ['expire', '', 'k', Number.MAX_SAFE_INTEGER]],
  ['expire on a strange condition', ['expire', '', 'k', 1, 'never']],
  ['a transaction inside one', ['transact', [], [['transact', [], []]]]],
  ['a transaction with a malformed step', ['transact', [], [['put', '', 'k', 1], ['put']]]],
  ['a guard without a key', ['transact', [['', ['absent']]], []]],
  ['a ring of 0', ['ringSize', '', 'r', 0]],
  ['a ring too large', ['ringSize', '', 'r', 16_385]],
  ['a ring by another strategy', ['ringSize', '', 'r', 8, 'random']],
  ['elements that are numbers', ['hllAdd', '', 'h', [1]]],
  ['too many elements', ['hllAdd', '', 'h', Array(10_001).fill('')]],
  ['a filter that is always right', ['bloomReserve', '', 'b', { capacity: 1, error: 0 }]],
  ['a filter without a capacity', ['bloomReserve', '', 'b', { error: 0.1 }]],
  ['a cursor below 0', ['keys', '', -1, 1]],
  ['scan of 0', ['scan', '', '', 0, null]],
  ['scan of too many', ['scan', '', '', 10_001, null]],
  ['scan after a number', ['scan', '', '', 1, 7]],
];
