/** Proves that a JUnit report stays well-formed, whatever text a failure has. */
import { expect, test } from 'vitest';
import { testSuites } from '../../packages/testbed/src/reporters/junit.ts';

test.each([
  ['half a surrogate pair after an entity', '<\udc00&\udc00\udc00', '&lt;\ufffd&amp;\ufffd\ufffd'],
  ['control characters', 'a\0\x1b\uffff\ud800b', 'a\ufffd\ufffd\ufffd\ufffdb'],
  ['other text', 'é😀', 'é😀'],
])('%s', (_, text, written) => {
  const failure = testSuites().ele('failure', { message: text }, text);
  expect(failure.end()).toContain(`<failure message="${written}">${written}</failure>`);
});
