/** Proves that the rules remember the latest log that a member has lost. */
import { expect, test } from 'vitest';
import { keepFormer } from '../../../sim/src/properties/durable-state.ts';
import { LogShadow } from '../../../sim/src/properties/shadow.ts';

function logOf(terms) {
  const log = new LogShadow();
  for (const [at, term] of terms.entries()) log.write(at + 1, term);
  return log;
}

test.each([
  ['a shorter log of the same term', [1, 1], 3],
  ['a longer log of the same term', [1, 1, 1, 1], 4],
  ['a shorter log of a later term', [1, 2], 2],
])('a member loses three entries, and then %s', (_, terms, lastIndex) => {
  const shadow = { former: logOf([1, 1, 1]), durable: logOf(terms) };
  keepFormer(shadow);
  expect(shadow.former.lastIndex).toBe(lastIndex);
});
