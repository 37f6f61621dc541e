/** Proves that JSON is refused exactly when it would not survive a round trip. */
import { isUtf8 } from 'node:buffer';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseJson, parseJsonBytes } from '../../packages/api/src/json-value.ts';

test('every double that JSON.stringify writes is accepted, at any position', async () => {
  const finite = fc.double({ noNaN: true, noDefaultInfinity: true });
  const double = fc.oneof(
    finite,
    fc.maxSafeInteger(),
    fc.bigInt(-(2n ** 70n), 2n ** 70n).map(Number),
  );
  await fc.assert(
    fc.property(fc.array(double), fc.string(), (numbers, text) => {
      const written = JSON.stringify({ [text]: [text, ...numbers] });
      expect(parseJson(written)).toEqual({ ok: true, value: JSON.parse(written) });
    }),
  );
});

test('an integer is kept if it comes back as it was written, and otherwise refused', async () => {
  await fc.assert(
    fc.property(fc.bigInt(-(2n ** 70n), 2n ** 70n), (integer) => {
      const isKept = JSON.stringify(Number(integer)) === `${integer}`;
      expect(parseJson(`[0.5,${integer}]`).ok).toBe(isKept);
      expect(parseJson(`["\\"",${integer}]`).ok).toBe(isKept);
      expect(parseJson(JSON.stringify([`${integer}`])).ok).toBe(true);
    }),
  );
});

test.each([
  '1e400',
  '1e-400',
  '-1E+400',
  `1${'0'.repeat(400)}`,
  '9007199254740993',
  '9007199254740993.00',
  '-9007199254740993.5',
  '9.007199254740993e15',
  '90071992547409930E-1',
])('%s is refused', (text) => {
  expect(parseJson(text)).toMatchObject({ ok: false, code: 'BAD_VALUE' });
});

test.each([
  ['9007199254740992.00', false],
  ['1.0E23', false],
  ['9.9999999999999992e+22', false],
  ['0.10000000000000001', false],
  ['-0.00000000000000000e5', false],
  ['1234567890123456.78', true],
  [`0.${'3'.repeat(101)}`, true],
])('%s is accepted; reported as rounded: %s', (text, isRounded) => {
  expect(parseJson(text)).toEqual({
    ok: true,
    value: Number(text),
    ...(isRounded && { rounded: text }),
  });
});

test('bytes are accepted if they are valid UTF-8', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ min: 0x20, maxLength: 6 }), (bytes) => {
      const inside = bytes.filter((byte) => byte !== 0x22 && byte !== 0x5c);
      const whole = Buffer.concat([Buffer.from('"'), inside, Buffer.from('"')]);
      const parsed = parseJsonBytes(whole);
      expect(parsed.ok).toBe(isUtf8(whole));
      if (parsed.ok) expect(Buffer.from(parsed.value as string)).toEqual(Buffer.from(inside));
      else expect(parsed.code).toBe('BAD_REQUEST');
    }),
  );
});
