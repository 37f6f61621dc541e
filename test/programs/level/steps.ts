/** Generates random sequences of LevelDB calls, which observe.cjs executes. */
import * as fc from 'fast-check';
import { anyCharacter } from '../../tools/any-character.ts';

const key = fc.constantFrom(
  ...['', 'a', 'b', 'ba', 'é', '\uffff', '\u{1F600}', '!x!a'],
  ...[[0], [0x80], [0xc3], [0xff, 0]],
);
const keys = fc.array(key, { maxLength: 4 });
const value = fc.string({ unit: anyCharacter, maxLength: 8 });
const isFrozen = fc.boolean();
const range = fc.record(
  {
    gt: key,
    gte: key,
    lt: key,
    lte: key,
    reverse: fc.boolean(),
    limit: fc.integer({ min: -1, max: 6 }),
    highWaterMarkBytes: fc.nat(20),
  },
  { requiredKeys: [] },
);
/** Favours ranges with few bounds, since most random ranges with several bounds are empty. */
const wide = fc.oneof(range, fc.record({ reverse: fc.boolean() }), fc.record({ gt: key }));

const step = (name: string, fields: object = {}) => fc.record({ do: fc.constant(name), ...fields });

const changes = fc.array(fc.record({ type: fc.constantFrom('put', 'put', 'del'), key, value }));
const write = fc.oneof(
  step('put', { key, value, sync: fc.constantFrom(false, false, false, true) }),
  step('del', { key }),
  step('large', { key }),
  step('sublevel', { key, value }),
  step('batch', { changes, isChained: fc.boolean() }),
  step('clear', { range, isFrozen }),
);
const lookup = fc.oneof(
  step('get', { key, isFrozen, valueEncoding: fc.constantFrom('utf8', 'buffer', 'view', 'json') }),
  step('getMany', { keys, isFrozen }),
  step('has', { keys, isFrozen }),
  step('getSync', { key, isFrozen }),
);
const read = fc.oneof(
  lookup,
  step('all', { kind: fc.constantFrom('iterator', 'keys', 'values'), range: wide, isFrozen }),
  step('text', { isFrozen }),
);
const iteration = fc.oneof(
  step('begin', { range: wide }),
  step('next'),
  step('nextv', { size: fc.nat(4) }),
  step('seek', { key }),
);
const rare = fc.oneof(
  step('compact'),
  step('second'),
  step('overlap', { reads: fc.array(lookup, { maxLength: 3 }), last: step('close') }),
  step('property', { name: fc.constantFrom('num-files-at-level6', 'num-files-at-level7', 'none') }),
  step('reopen', {
    between: fc.constantFrom(undefined, 'destroy', 'repair'),
    options: fc.constantFrom({}, { errorIfExists: true }, { createIfMissing: false }),
  }),
);

const any = fc.oneof(
  { arbitrary: write, weight: 4 },
  { arbitrary: read, weight: 3 },
  { arbitrary: iteration, weight: 4 },
  step('overlap', { reads: fc.array(read, { maxLength: 3 }), last: write }),
  step('freeze'),
  rare,
);

/** Steps for 25 databases in one program, since starting the program costs more than the steps. */
export const runs = fc.array(
  fc
    .tuple(step('batch', { changes }), fc.array(any, { minLength: 15, maxLength: 40 }))
    .map(([first, others]) => [first, ...others]),
  { minLength: 25, maxLength: 25 },
);
