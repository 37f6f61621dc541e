/**
 * Proves that a finding's identity, by which failures are grouped into bugs, has no values that
 * vary between runs, and that an entry in a config's `known` matches only the bug that it names.
 */
import { describe, expect, test } from 'vitest';
import { validateKnown } from '../../packages/testbed/src/config/known.ts';
import { exceptionOf, identityText, knownEntryOf } from '../../sim/src/violations/identity.ts';
import { identityOfFinding } from '../../sim/src/violations/machine.ts';

test.each([
  ['book({"seat":3}) by {"id":"ann"} with the key "k1"', 'X in book'],
  ['book(3) of the earlier version', 'X in book'],
  ['the timer expire of the earlier version', 'X in expire'],
  ['at() of the timer expire', 'X in expire'],
  ['the time 1234', 'X'],
  ['the migration of state.seats.get(7)', 'X in the migration of state.seats'],
  ['the invariant "few (or none)" after book(1)', 'X "few (or none)" in book'],
  ['the rule "owners only" for drop(1)', 'owners only in drop'],
])('the identity of a failure in %s has no arguments, keys or times', (operation, name) => {
  expect(identityText(identityOfFinding('X', { problem: '', operation }))).toBe(name);
});

describe('an exception', () => {
  const thrownAt = (...frames) =>
    Object.assign(new TypeError('row 17'), {
      stack: ['TypeError: row 17', ...frames].join('\n    at '),
    });

  test.each([
    ['total', ['Object.total [as sum] (/app/a.ts:1:2)', 'run (/app/a.ts:9:2)']],
    [
      'total',
      ['/app/a.ts:1:2', 'Array.map (<anonymous>)', 'async Cart.total (file:///app/a.ts:3:2)'],
    ],
    [
      'total',
      ['JSON.parse (<anonymous>)', 'parse (/app/node_modules/x/i.js:1:1)', 'total (/app/a.ts:3:2)'],
    ],
    ['parse', ['readSync (node:fs:1:1)', 'parse (/app/node_modules/x/i.js:1:1)']],
    ['server.js', ['Server.<anonymous> (/app/server.js:4:1)', 'emit (seedraft:shims/net.js:1:1)']],
    [undefined, ['set (/app/node_modules/seedraft/packages/machine/dist/index.js:1:1)']],
  ])('is blamed on the function %s', (name, frames) => {
    expect(exceptionOf(thrownAt(...frames))).toEqual({ error: 'TypeError', function: name });
  });

  test('is identified by its class and code, even if it is not an Error', () => {
    class SoldOut extends Error {
      code = 409;
    }
    expect(exceptionOf(new SoldOut('seat 3'))).toMatchObject({ error: 'SoldOut', code: '409' });
    expect(exceptionOf('seat 3')).toEqual({ error: 'string' });
    expect(exceptionOf(null)).toEqual({ error: 'object' });
  });
});

test('a known entry matches a finding only if all of its fields do', () => {
  const finding = {
    rule: 'MACHINE.exception',
    error: 'TypeError',
    function: 'parse2',
    operation: 'pay',
  };
  const matches = (entry) => knownEntryOf([{ ...entry, reason: 'r' }], finding) !== undefined;
  const fitting = [finding, { operation: 'pay' }, { function: 'parse' }];
  const others = [
    { ...finding, operation: 'pay2' },
    { function: 'pars' },
    { code: 'E' },
    { rule: 'LIN' },
  ];
  expect(fitting.filter(matches)).toEqual(fitting);
  expect(others.filter(matches)).toEqual([]);
});

test('a known entry printed by fuzz does not match a different exception', () => {
  const inHandler = { rule: 'MACHINE.exception', error: 'TypeError', operation: 'pay' };
  const findings = [
    inHandler,
    { ...inHandler, function: 'migrateV2' },
    { ...inHandler, function: 'migrateV3' },
    { ...inHandler, code: 'E' },
    { ...inHandler, invariant: 'paid' },
    { rule: 'ALIVE' },
    { rule: 'ALIVE', error: 'Error' },
  ];
  for (const entry of findings)
    expect(findings.filter((one) => knownEntryOf([{ ...entry, reason: 'r' }], one))).toEqual([
      entry,
    ]);
});

test.each([
  [{}, /must be a list/],
  [['money is kept'], /known\[0\] must be an object/],
  [[{ invariant: 'a' }], /needs a reason/],
  [[{ invariant: 'a', reason: ' ' }], /needs a non-empty string for reason/],
  [[{ invariant: undefined, reason: 'r' }], /needs a non-empty string for invariant/],
  [[{ reason: 'r' }], /would match every finding/],
  [[{ rule: 'MACHINE.exception', reason: 'r' }], /names no error/],
  [[{ rule: 'MACHINE', reason: 'r' }], /stands for many rules/],
  [[{ command: 'a', reason: 'r' }], /has command, but the keys are rule, /],
])('known: %j is refused with an example that is valid', (known, message) => {
  const refusal = validateKnown(known);
  expect(refusal).toMatch(message);
  expect(validateKnown(new Function(`return ${/known: (\[.*\])$/.exec(refusal)[1]}`)())).toBeNull();
});

test("the text of a finding's identity includes every field", () => {
  const fields = {
    invariant: 'paid',
    error: 'Error',
    code: 'E',
    function: 'sum',
    operation: 'pay',
  };
  expect(identityText({ rule: 'R', ...fields })).toBe('R "paid" Error E from sum in pay');
});
