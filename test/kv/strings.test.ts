/** Proves that `append` and the lengths, which work on a value's encoding, agree with its meaning. */
import { expect, test } from 'vitest';
import {
  append,
  describe,
  each,
  get,
  KvMachine,
  keys,
  put,
  textLength,
} from '../../packages/kv/src/index.ts';
import { at } from './states.ts';

test('an append stores what a put of the joined value would, where a length needs another byte', () => {
  const forms = [(text: string) => text, (text: string) => new TextEncoder().encode(text)];
  for (const length of [0, 21, 22, 253, 254, 1022, 65_533, 65_534]) {
    for (const [front, back] of forms.flatMap((one) => forms.map((other) => [one, other]))) {
      const [machine, expected] = [new KvMachine(), new KvMachine()];
      const head = 'x'.repeat(length);
      machine.apply(put('', 'k', front(head)), at(1));
      const result = machine.apply(append('', 'k', back('é')), at(2));
      const form = front === forms[0] ? back : front;
      expected.apply(put('', 'k', form(`${head}é`)), at(2));

      expect(machine.digest()).toEqual(expected.digest());
      expect(result).toMatchObject({ length: length + 2 });
      expect(machine.query(describe('', 'k'))).toMatchObject({ length: length + 2 });
      expect(machine.query(textLength('', 'k'))).toEqual({ status: 'counted', count: length + 2 });
    }
  }
});

test('`each` refuses a bad query alone, and takes none that lists keys', () => {
  const machine = new KvMachine();
  const { results } = machine.query(['each', [['get'], get('', 'k')]]);
  expect(results.map(({ status }) => status)).toEqual(['refused', 'missing']);
  expect(machine.query(each([keys('', 0, 1)]))).toMatchObject({ code: 'BAD_COMMAND' });
  expect(machine.apply(each([]), at(1))).toMatchObject({ code: 'BAD_COMMAND' });
});
