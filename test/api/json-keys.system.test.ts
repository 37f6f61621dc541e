/**
 * Proves that a key with an escape is stored as it was sent. `JSON.parse` of Node 26.1 would
 * change it.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseJson } from '../../packages/api/src/index.ts';
import { parseJsonText } from '../../packages/machine/src/values/parse-json.ts';

test('the key of an earlier request does not replace a similar one', () => {
  parseJson(String.raw`{"id":1,"caf\\":0}`);
  const { value } = parseJson(String.raw`{"id":2,"caf\u00e9" : 3}`);
  expect(Object.keys(value)).toEqual(['id', 'café']);
});

test('a text with an escaped key gives the same value as any other', async () => {
  const key = fc.string({ unit: fc.constantFrom('\\', '"', '\n', ':', '}', 'a', '1', ' ') });
  const object = fc.dictionary(fc.oneof(key, fc.constant('__proto__')), fc.jsonValue());
  await fc.assert(
    fc.property(object, fc.constantFrom(0, 2), (fields, indent) => {
      const text = JSON.stringify([{ '\n': fields }], null, indent);
      expect(JSON.stringify(parseJsonText(text), null, indent)).toBe(text);
    }),
  );
  expect(parseJsonText('{"\\t":1,"\\t":-0}')).toEqual({ '\t': -0 });
  expect(() => parseJsonText('{"\\t":1,}')).toThrow(SyntaxError);
});
