/** Proves: a stand-in has the format of its credential, and tells nothing else of it. */
import { createHmac, generateKeyPairSync } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { standInFor } from '../../packages/support/src/stand-ins/credentials.ts';
import { KeyStandIns } from '../../packages/support/src/stand-ins/keys.ts';
import { Replacements } from '../../packages/support/src/stand-ins/replacements.ts';

test.for(['hex', 'base64', 'base64url'] as const)(
  'a key in %s keeps its size',
  async (encoding) => {
    await fc.assert(
      fc.property(fc.uint8Array({ minLength: 32, maxLength: 64 }), (given) => {
        const key = Buffer.from(given).toString(encoding);
        const bytes = Buffer.from(standInFor(key, 'KEY'), encoding);
        expect(bytes).toHaveLength(given.length);
        expect(bytes.equals(given)).toBe(false);
      }),
    );
  },
);

test.for([
  ['sk_test_4eC39HqLyjWDarjtT1zdp7dc', /^sk_test_(?!4eC)\w{24}$/],
  ['JBSWY3DPEHPK3PXP', /^(?!JBS)[A-Z2-7]{16}$/],
  [
    '9b1deb4d-3b7d-4bad-9bdd-2b0d7b3dcb6d',
    /^(?!9b1)[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-9[\da-f-]{16}$/,
  ],
  ['Tr0ub4dor&3', /^(?=.*[a-z])(?=.*[A-Z])(?=.*\d)(?!Tr0)\w{9}&\w$/],
])('%s keeps its format', ([value, format]) => {
  expect(standInFor(value, 'KEY')).toMatch(format);
});

test('two values of one format have the same stand-in, so no guess can be tested against it', () => {
  expect(standInFor('x9T4kq2Lw7b', 'KEY')).toBe(standInFor('Summer2024x', 'KEY'));
  expect(standInFor('x9T4kq2Lw7b', 'KEY')).not.toBe(standInFor('x9T4kq2Lw7b', 'OTHER'));
});

test.for([
  ['SESSION_SECRET', 'keyboard cat of mine', 'keyboard'],
  ['CONCERT_API_KEY', 'q7Zr2mXv9L', 'q7Zr'],
  ['DIGEST_EMAIL_API_KEY', 'q7Zr2mXv9L', 'q7Zr'],
  ['SIGNING', 'q7Zr2mXv9LkT4bNw8YcH3dFs', 'q7Zr'],
  ['DATABASE_URL', 'postgres://shop:p%40ssw0rd@db/shop', 'ssw0rd'],
  ['HOOK', 'https://hooks.example/services/abcDEF789abcDEF789abc', 'abcDEF'],
  ['SQL', 'Server=db;Password=Correct4Horse;Database=shop', 'Correct'],
])('%s gets a stand-in', ([name, value, part]) => {
  const replacements = new Replacements();
  replacements.add([{ name, value }], '/home/shop');
  const replaced = replacements.apply(value);
  expect(replaced).toHaveLength(value.length);
  expect(replaced).not.toContain(part);
  if (/[:;]/.test(value)) expect(replaced.slice(0, 10)).toBe(value.slice(0, 10));
});

test.for([
  ['DB_PASSWORD', 'postgres'],
  ['DB_PASSWORD', '12345678'],
  ['AES_KEY', '0123456789abcdef'],
  ['SORT_KEY', 'created_at_desc'],
  ['TLS_KEY', 'certs/server1.key'],
  ['ADMIN_PASSWORD', 'x9T4kq2Lw7b'],
  ['ADMIN_PWHASH_HEX', '9f86d081884c7d659a2feaa0c55ad015'],
  ['DATABASE_URL', `postgres://shop:\${DB_PASSWORD}@db/shop`],
  ['DB_PASSWORD', 'shop2024'],
])('%s=%s stays', ([name, value]) => {
  const replacements = new Replacements();
  replacements.add([{ name, value }], '/home/shop2024');
  expect(replacements.apply(value)).toBe(value);
});

function replacementsOf(...pairs) {
  const replacements = new Replacements();
  replacements.add(
    pairs.map(([name, value]) => ({ name, value })),
    '/home/shop',
  );
  return replacements;
}

test('a stand-in depends on no other variable, and is put into no longer word', () => {
  const used = ['JWT_SECRET', 'beef1234'];
  const text = 'beef1234 0xdeadbeef1234';
  expect(replacementsOf(used).apply(text)).toMatch(/^(?!beef)\w{8} 0xdeadbeef1234$/);
  expect(replacementsOf(['JWT_SECRET', 'cafe5678'], used).apply(text)).toBe(
    replacementsOf(used).apply(text),
  );
});

test('a token that was signed anew stays so when it is met as a credential', () => {
  const secret = 'q7Zr2mXv9LkT4bNw';
  const token = `eyJh.eyJi.${createHmac('sha256', secret).update('eyJh.eyJi').digest('base64url')}`;
  const replacements = replacementsOf(['JWT_SECRET', secret]);
  const signed = replacements.apply(token);
  replacements.add([{ name: 'SERVICE_KEY', value: signed }], '/home/shop');
  expect([signed === token, replacements.apply(token)]).toEqual([false, signed]);
});

test('a key in base64 gets the stand-in of that key, whichever other keys there are', () => {
  const [other, pem] = [1, 2].map(() =>
    generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }),
  );
  const standIn = new KeyStandIns([other, pem]).apply(pem);
  expect(standIn).not.toBe(pem);
  expect(atob(new KeyStandIns([btoa(pem)]).apply(btoa(pem)))).toBe(standIn);
});
