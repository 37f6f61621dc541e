/** Proves each sentence of the judge with a table of trials, without servers. */
import { describe, expect, test } from 'vitest';
import { judge, judgeRetry, severityRank } from '../../../packages/programs/src/run/races/judge.ts';
import {
  Masks,
  mainDifferences,
  repeatsFirstRun,
} from '../../../packages/programs/src/run/races/masks.ts';
import { added, executed, PERIOD, removed, trial, updated } from './trial.ts';

/** Each row has a title, the sequences, the concurrent trial, its verdict, and what is allowed. */
function table(rows) {
  test.each(rows)('%s', (_, sequences, concurrent, verdict, allowed = []) => {
    const failure = judge(concurrent, sequences, (subject) => allowed.includes(subject));
    const paths = mainDifferences(failure?.differences ?? []).map(({ path }) => path);
    expect([failure?.cause ?? 'pass', ...paths].join(' ')).toBe(verdict);
  });
}

const both = (...changes) => trial('ok ok', changes);
const set = (from, to, name = 't') => updated(name, { a: from }, { a: to });
const order = added('orders', { state: 'paid' });
const ordering = [both(order, order), trial('ok', [order])];
const inSeconds = (seconds) => new Date(PERIOD.from + 1000 * seconds).toISOString();

describe('every pair of replies, where a sequence removes a row and refuses the second request', () => {
  const [PASS, BOTH, DATA, FAIL, HANG] = [
    'pass',
    'both succeed',
    'state',
    'server error',
    'no answer',
  ];
  // The columns are the second reply, in the order of the rows.
  const verdicts = [
    [[BOTH, BOTH, PASS, PASS, FAIL, PASS, HANG], 'ok'],
    [[BOTH, PASS, PASS, PASS, FAIL, PASS, HANG], 'ok:deleted'],
    [[PASS, PASS, DATA, DATA, FAIL, PASS, HANG], 'refused'],
    [[PASS, PASS, DATA, DATA, FAIL, PASS, HANG], 'refused:deleted'],
    [[FAIL, FAIL, FAIL, FAIL, FAIL, FAIL, HANG], 'refused:500'],
    [[PASS, PASS, PASS, PASS, FAIL, PASS, HANG], 'unknown'],
    [[HANG, HANG, HANG, HANG, HANG, HANG, HANG], 'hung'],
  ];
  const changes = [removed('t', { a: 1 })];
  const sequences = [trial('ok refused', changes), trial('ok', changes)];
  test.each(
    verdicts.flatMap(([row, first]) =>
      verdicts.map(([, second], at) => [`${first} ${second}`, row[at]]),
    ),
  )('%s: %s', (replies, verdict) => {
    expect(judge(trial(replies, changes), sequences, () => false)?.cause ?? PASS).toBe(verdict);
  });
});

describe('nothing breaks down', () => {
  const timedOut = (micros) => {
    const lost = trial('ok unknown', [order]);
    lost.schedule.patience = 100;
    lost.replies[1].micros = micros;
    return lost;
  };
  const failed = trial('ok refused:500', [order]);
  table([
    ['a crash', ordering, { ...both(), crash: 'shop exits' }, 'crash'],
    ['a server error that a sequence gets too', [failed], failed, 'pass'],
    [
      'one with another cause',
      [failed],
      { ...failed, statements: executed({ text: '2: UPDATE t', isError: true }) },
      'server error',
    ],
    ['a timeout long after the delay', ordering, timedOut(1000), 'no answer'],
    ['one that the delay explains', ordering, timedOut(150), 'pass'],
    ['one that is allowed', ordering, failed, 'pass', ['server error']],
    ['wrong data behind it', ordering, trial('ok refused:500'), 'state orders', ['server error']],
  ]);
});

describe('only one request succeeds', () => {
  const once = (...changes) => [trial('ok refused', changes)];
  const [used, gone] = [set(null, inSeconds(1)), removed('t', { a: 1 })];
  const deletions = (...changes) => trial('ok:deleted ok:deleted', changes);
  table([
    ['a token that is marked as used', once(used), both(used), 'both succeed'],
    ['a token that is cleared', once(set('x', null)), both(set('x', null)), 'both succeed'],
    ['deletions that do more', once(gone), deletions(gone, order), 'both succeed orders'],
    [
      'two winners by their bodies',
      [trial('ok:won ok:lost')],
      trial('ok:won ok:won'),
      'both succeed',
    ],
    [
      'two reports of the later state',
      [trial('ok:open ok:full')],
      trial('ok:full ok:full'),
      'pass',
    ],
  ]);
});

describe('the data is that of a sequence', () => {
  const wrongPasswords = [trial('refused refused', [set(0, 2)]), trial('refused', [set(0, 1)])];
  const line = (id, cart) =>
    both(added('carts', { id }, { id: 'carts' }), added('lines', { cart }, { cart: 'carts' }));
  table([
    ['a lost update', [both(set(0, 2))], both(set(0, 1)), 'state t.a'],
    ['one of refused requests', wrongPasswords, trial('refused refused', [set(0, 1)]), 'state t.a'],
    ['an extra row', [both(order)], both(order, order), 'state orders'],
    ['other new ids', [line(5, 5)], line(7, 7), 'pass'],
    ['a reference to the wrong row', [line(5, 5)], line(7, 3), 'state lines.cart'],
    ['a lost answer with an effect', ordering, trial('ok unknown', [order, order]), 'pass'],
    ['a lost answer without one', ordering, trial('ok unknown', [order]), 'pass'],
    [
      'the data of another user',
      [both(), { ...both(order), start: 2 }],
      both(order),
      'state orders',
    ],
    ['more than is allowed', [both()], both(order, set(0, 1)), 'state orders', ['t.a']],
  ]);
});

describe('a request may be turned away', () => {
  const busy = (changes, ...statements) =>
    trial('ok refused:busy', [order, ...changes], executed(...statements));
  const counting = (by) => [both(order, order, set(0, 2 * by)), trial('ok', [order, set(0, by)])];
  const halfDone = [
    '2: SELECT a FROM t',
    '2: INSERT INTO orders',
    { text: '2: UPDATE t', result: 'UPDATE 0' },
  ];
  const guarded = (a, expires, ...later) =>
    trial('ok refused', [{ ...added('t', { a }), expires }], executed('2: UPDATE t', ...later));
  table([
    ['by a guard that counts it', [guarded(1, true)], guarded(2, true), 'pass'],
    ['unless it counts more', [guarded(1, true)], guarded(3, true), 'state t.a'],
    [
      'or a later write refuses it',
      [guarded(1, true)],
      guarded(2, true, '2: UPDATE claims'),
      'state t.a',
    ],
    ['or for ever', [guarded(1, false)], guarded(2, false), 'state t.a'],
    ['without a trace', ordering, busy([]), 'pass'],
    ['and so may both', ordering, trial('refused refused'), 'pass'],
    ['after it was counted', counting(1), busy([set(0, 2)], '2: UPDATE t'), 'pass'],
    ['from another start', counting(1), busy([set(10, 12)], '2: UPDATE t'), 'pass'],
    ['and logged', ordering, busy([added('log', { a: 409 })], '2: INSERT INTO log'), 'pass'],
    ['but not after a debit', counting(-1), busy([set(0, -2)], '2: UPDATE t'), 'state t.a'],
    ['or with half of its work', ordering, busy([order], ...halfDone), 'state orders'],
    ['or to excuse the other', ordering, busy([order], 'INSERT INTO orders'), 'state orders'],
  ]);
});

describe('masks hide as little as possible', () => {
  const wrote = (...values) => both(...values.map((a) => added('t', { a })));
  const until = (seconds) => both(set(inSeconds(100), inSeconds(seconds)));
  const large = (more) => both(set(PERIOD.from / 1000 + 500, PERIOD.from / 1000 + 500 + more));
  const money = (from, to) => both(set(`$1,0${from}.00`, `$1,0${to}.00`));
  table([
    ['a random text', [wrote('abc'), wrote('xyz')], wrote('klm'), 'pass'],
    ['null in its place', [wrote('abc'), wrote('xyz')], wrote(null), 'state t.a'],
    ['the number of a user', [wrote('new-1'), wrote('new-2')], wrote('new-3'), 'pass'],
    ['the words beside it', [wrote('new-1'), wrote('new-2')], wrote('old-3'), 'state t.a'],
    ['a date that moves with the clock', [until(900), until(901)], until(902), 'pass'],
    ['as far as rounding allows', [until(900), until(901)], until(904), 'pass'],
    ['a lost update of that date', [until(900), until(901)], until(500), 'state t.a'],
    ['a number that looks like a time', [large(2), large(2)], large(1), 'state t.a'],
    ['the change of a growing sum', [money(10, 20), money(20, 30)], money(30, 35), 'state t.a'],
    ['a serial number', [wrote(1, 2), wrote(3, 4)], wrote(5, 6), 'pass'],
    ['one that is given twice', [wrote(1, 2), wrote(3, 4)], wrote(5, 5), 'state t.a'],
    ['a varying number of rows', [wrote(1), wrote(1, 1)], wrote('late'), 'pass'],
  ]);
});

test.each([
  ['unknown ok', [order], undefined],
  ['unknown ok', [order, order], 'state'],
  ['refused ok', [], 'state'],
  ['refused refused', [], undefined],
])('a retry must do what one request does: %s, %j', (answers, changes, cause) => {
  expect(judgeRetry(trial(answers, changes), [trial('ok', [order])])?.cause).toBe(cause);
});

test('failures are ranked by their cause, and then by what differs', () => {
  const ranks = (cause, ...aspects) =>
    aspects.map((aspect) => severityRank({ cause, differences: aspect ? [{ aspect }] : [] }));
  expect(ranks('both succeed', 'amount', 'rows', null)).toEqual([0, 1, 2]);
  expect(ranks('crash', null)).toEqual([3]);
  expect(ranks('state', 'amount', 'rows', 'repeats', 'value')).toEqual([3, 4, 4, 5]);
  expect(ranks('server error', null)).toEqual([6]);
});

test.each([
  ['a text', both(set('a', 'b')), both(set('a', 'c')), ['t.a']],
  ['a number whose change is compared', both(set(0, 1)), both(set(1, 2)), []],
  ['a varying number of rows', both(order), both(order, order), ['orders']],
])('the list of what is masked, for %s', (_, one, other, paths) => {
  expect(new Masks([one, other]).paths([one, other])).toEqual(paths);
});

test.each([
  ['another token', [set('a', 'b')], [set('a', 'c')], 1, true],
  ['another id', [added('t', { id: 1 })], [added('t', { id: 2 })], 1, true],
  ['another count', [set(0, 1)], [set(0, 2)], 1, false],
  ['the count of another user', [set(0, 1)], [set(0, 2)], 2, true],
  ['more rows for another user', [order], [order, order], 2, false],
])('whether a sequence with %s repeats its first run', (_, first, again, start, expected) => {
  expect(repeatsFirstRun({ ...both(...again), start }, [both(...first)])).toBe(expected);
});
