/**
 * Proves: the black-box check gives the expected verdict on the golden histories, and blames the
 * right operation.
 */

import { expect, test } from 'vitest';
import {
  casRegister,
  checkLinearizability,
  explain,
  isPass,
  kv,
  namespacedKv,
  parseOperations,
  register,
} from '../../packages/check/src/index.ts';
import { bruteForce } from './brute-force.ts';
import { readGoldens } from './golden.ts';

const models = [register(), casRegister(), kv(), namespacedKv()];

test.each(readGoldens())('$name is $expect: $story', (golden) => {
  const model = models.find((one) => one.name === golden.model)!;
  const parsed = parseOperations(golden.text, golden.format);
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.errors));
  const verdict = checkLinearizability(parsed.operations, model);
  expect(verdict.verdict).toBe(golden.expect);
  expect(isPass(verdict)).toBe(golden.expect === 'ok');
  expect(bruteForce(parsed.operations, model)).toBe(golden.expect === 'ok');
  if (verdict.verdict === 'illegal' && golden.blocking !== null) {
    expect(verdict.blocking.invoked).toBe(golden.blocking);
  }
});

test('an explanation names the operation, the states and the window', () => {
  const golden = readGoldens().find((one) => one.name === 'stale-read.edn')!;
  const parsed = parseOperations(golden.text);
  if (!parsed.ok) throw new Error('golden history does not parse');
  const model = register();
  expect(explain(checkLinearizability(parsed.operations, model), model)).toBe(
    [
      'not linearizable: read -> 1 (process 1) cannot be linearized.',
      'Before it, the state can only have been 2.',
      'No order of these operations is legal if the state is null at first (lines [invoked, returned]):',
      '  [5, 6]  process 0  write 1 -> ok',
      '  [7, 8]  process 0  write 2 -> ok',
      '> [9, 10]  process 1  read -> 1',
    ].join('\n'),
  );
});
