/** Proves: a secret is masked however it is written, and ordinary text stays as it is. */
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { holdsCredential, learnFile } from '../../packages/support/src/secrets/learn.ts';
import { masked, maskedValue } from '../../packages/support/src/secrets/masked.ts';
import {
  withCredentials,
  withPlaceholders,
} from '../../packages/support/src/secrets/placeholders.ts';
import { isEnvFile } from '../../packages/support/src/secrets/sources.ts';

const KEY = 'sk_live_4eC39HqLy/jWDar+jtT1zdp7dc';
const PHRASE = 'the "operation" failed für\\now';
const BUNDLE = createHash('shake256', { outputLength: 50_000 }).digest('hex');

learnFile(
  '/nowhere/.env',
  Buffer.from(`KEY=${KEY}
    PHRASE='${PHRASE}'
    SHORT=production
    DB=postgres://shop:p%40ssw0rd-of-shop@localhost:5432/shop
    CACHE=redis://default:tiny@cache:6379
    HOOK=https://hooks.example.com/services/T0123/B0456/abcDEF789abcDEF789abc
    APP=my-shop-4f9a2c
    SERVICE_NAME=order-service
    DB_PASSWORD=Zq7pw9Xk
    EXPANDED=postgres://app:\${DB_PASSWORD}@db/shop
    ESCAPED=dollar123\\$abcdefgh99
    JWT_SECRET=change-me-in-production
    POSTGRES_DB=reservations
    SMTP_PASS=qwertzuiopasdf
    TEST_KEY=test-9f8e7d6c5b4a39281706
    SQL=Server=db;Password=CorrectHorseBattery;AccountKey=AnotherSecretValue
    MNEMONIC=abandon ability able
    SECRET_KEY_BASE=correct-horse-staple
    LICENCE=AB12C-DE34F-GH56I-JK78L
    MODEL=model-3-5-large-20241022
    CLUSTER=MY_SHOP_production-eu-west-1a
    BUNDLE=${BUNDLE}`),
);

test.for([
  [`Bearer ${KEY}.`, 'Bearer <KEY>.'],
  [JSON.stringify(PHRASE), '"<PHRASE>"'],
  [JSON.stringify(JSON.stringify(PHRASE)), '"\\"<PHRASE>\\""'],
  [`?a=${encodeURIComponent(PHRASE)}&b`, '?a=<PHRASE>&b'],
  [`${new URLSearchParams({ a: PHRASE })}`, 'a=<PHRASE>'],
  [Buffer.from(KEY).toString('hex'), '<KEY>'],
  [`Basic ${btoa(`user:${KEY}`)}`, 'Basic dXNlcjpz<KEY>'],
  [`got ${KEY.slice(0, 6)}…`, 'got <KEY>…'],
  [`${KEY.slice(0, 9)} … ${KEY.slice(-5)}"`, '<KEY> … <KEY>"'],
  [`"${KEY.slice(0, 10)}"... is not valid JSON`, '"<KEY>"... is not valid JSON'],
  [`(${KEY.slice(9, 22)})`, '(<KEY>)'],
  ['postgres://shop:p%40ssw0rd-of-shop@localhost:5432/shop', '<DB>'],
  ['password p@ssw0rd-of-shop refused', 'password <DB> refused'],
  ['redis://default:tiny@other', 'redis:<CACHE>other'],
  ['POST /services/T0123/B0456/abcDEF789abcDEF789abc', 'POST <HOOK>'],
  ['postgres://app:Zq7pw9Xk@db/shop', '<EXPANDED>'],
  ['dollar123$abcdefgh99', '<ESCAPED>'],
  ['abandon ability able', '<MNEMONIC>'],
  ['correct-horse-staple', '<SECRET_KEY_BASE>'],
  ['login qwertzuiopasdf', 'login <SMTP_PASS>'],
  ['login CorrectHorseBattery', 'login <SQL>'],
  [`(${BUNDLE.slice(70_001, 70_025)})`, '(<BUNDLE>)'],
  ['seedraft check got test-9f8e7d6c5b4a39281706', 'seedraft check got <TEST_KEY>'],
])('%s is masked', ([text, shown]) => expect(masked(text)).toBe(shown));

test.for([
  'NODE_ENV is production',
  'the table reservations',
  'See it: runs/order-service-crash-seed-1/report.html',
  'running the test...',
  'connect ECONNREFUSED localhost:5432',
  'the "operation" succeeded',
  'npx seedraft replay runs/a-seed-1 \\\n  --config my-shop-4f9a2c.ts',
  'Replay it: npx seedraft replay runs/a-seed-1 --config apps/my-shop-4f9a2c/seedraft.config.ts',
])('%s stays', (text) => expect(masked(text)).toBe(text));

test('keys, items and bytes of a value are masked in a copy', () => {
  const value = { [KEY]: [KEY, 1, null, new TextEncoder().encode(KEY)] };
  expect(maskedValue(value)).toEqual({
    '<KEY>': ['<KEY>', 1, null, new TextEncoder().encode('<KEY>')],
  });
  expect(value[KEY][0]).toBe(KEY);
});

test.for([
  ['\ufeffA=VALUE\r\nB=1\r\n', 'utf8'],
  ['\ufeffA=VALUE\r\n', 'utf16le'],
  ['stray\nexport A = "VALUE" # note', 'utf8'],
  ["B=1\rA='VALUE'\r", 'utf8'],
  ['A="first line\nVALUE"', 'utf8'],
  ['A: VALUE', 'utf8'],
  ['"A": "VALUE",', 'utf8'],
  ['A=x#VALUE', 'utf8'],
] as const)('the value in %j (%s) is masked', ([text, encoding]) => {
  const value = createHash('sha1')
    .update(text + encoding)
    .digest('hex');
  learnFile('/nowhere/.env', Buffer.from(text.replace('VALUE', value), encoding));
  expect(masked(value)).toMatch(/^<(A|\.env:1)>$/);
});

test.for([
  [`const key = '${KEY}';`, true],
  ["fetch('https://hooks.example.com/services/T0123/B0456/abcDEF789abcDEF789abc')", true],
  ["const secret = 'change-me-in-production';", true],
  ["const secret = process.env.JWT_SECRET ?? 'change-me-in-production';", false],
  ["connect('postgres://app:Zq7pw9Xk@db/shop')", true],
  ["activate('AB12C-DE34F-GH56I-JK78L')", true],
  ["const model = 'model-3-5-large-20241022';", false],
  ["const cluster = 'MY_SHOP_production-eu-west-1a';", false],
  ["const app = 'my-shop-4f9a2c';", false],
])('whether %s holds a credential is %s', ([code, holds]) =>
  expect(holdsCredential(Buffer.from(code))).toBe(holds),
);

test('each credential of a variable comes back from its own placeholder', () => {
  const json = JSON.stringify(['CorrectHorseBattery', 'AnotherSecretValue']);
  expect(withPlaceholders(json)).toBe('["<secret:SQL>","<secret:SQL#2>"]');
  expect(withCredentials(withPlaceholders(json), Error)).toBe(json);
});

test('an example is no file with secrets', () => {
  const secret = ['.env', 'api/.env.production.local', 'prod.env', '.envrc'];
  const others = ['.env.example', '.env.local.sample', 'env.js', '.environment'];
  expect([...secret, ...others].filter(isEnvFile)).toEqual(secret);
});
