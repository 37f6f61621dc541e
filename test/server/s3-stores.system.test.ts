/**
 * Stores that are not AWS, and settings in an AWS profile: lists end, whatever their last page
 * looks like; region, endpoint and style of names are the profile's.
 */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { S3Bucket } from '../../packages/server/src/s3/bucket.ts';
import { parseEncryption } from '../../packages/server/src/s3/encryption.ts';
import { CREDENTIALS, S3Server } from './s3-server.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-s3-stores-'));
let server: S3Server;

beforeEach(async () => {
  server = new S3Server('backups');
  await server.start();
  for (const [name, value] of Object.entries(server.environment)) vi.stubEnv(name, value);
  for (const key of ['a', 'b', 'c']) {
    const object = { bytes: Buffer.from(key), metadata: {}, modified: new Date() };
    server.objects.set(`backups/${key}`, object);
  }
});
afterEach(async () => {
  await server.stop();
  vi.unstubAllEnvs();
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Returns all keys, or the error message. The listing is closed either way. */
async function listed(endpoint = ''): Promise<readonly string[] | string> {
  const bucket = await S3Bucket.open('backups', endpoint);
  const keys: string[] = [];
  try {
    for await (const { key } of bucket.with({ emptyPages: 20 }).list('')) keys.push(key);
    return keys;
  } catch (error) {
    return (error as Error).message;
  } finally {
    bucket.close();
  }
}

test('a list ends with an empty token; one that repeats itself or never ends is refused', async () => {
  expect(await listed()).toEqual(['a', 'b', 'c']);
  server.listQuirk = 'empty token';
  expect(await listed()).toEqual(['a', 'b', 'c']);
  for (const quirk of ['repeats', 'endless'] as const) {
    server.listQuirk = quirk;
    expect(await listed(), quirk).toMatch(/lists s3:\/\/backups\/ without an end/);
  }
  expect(server.asked.length).toBeLessThan(200);
});

const IN_PROFILE = [
  'AWS_REGION',
  'AWS_ENDPOINT_URL_S3',
  'AWS_ACCESS_KEY_ID',
  'AWS_SECRET_ACCESS_KEY',
];

/** What a person keeps in ~/.aws/config, and nothing in the environment. */
function profile(name: string, lines: readonly string[]): void {
  const file = path.join(folder, name);
  const keys = [
    `aws_access_key_id = ${CREDENTIALS.accessKeyId}`,
    `aws_secret_access_key = ${CREDENTIALS.secretAccessKey}`,
  ];
  writeFileSync(file, [`[profile ${name}]`, ...keys, ...lines, ''].join('\n'));
  vi.stubEnv('AWS_CONFIG_FILE', file);
  vi.stubEnv('AWS_PROFILE', name);
  for (const variable of IN_PROFILE) vi.stubEnv(variable, undefined);
}

const regions = () => [...new Set(server.asked.map(({ region }) => region))];

test('region and endpoint of a profile are used; --s3-endpoint replaces only the endpoint', async () => {
  profile('whole', ['region = eu-profile-1', `endpoint_url = ${server.endpoint}`]);
  expect(await listed()).toEqual(['a', 'b', 'c']);
  profile('region', ['region = eu-profile-2']);
  expect(await listed(server.endpoint)).toEqual(['a', 'b', 'c']);
  profile('empty', []);
  expect(await listed(server.endpoint)).toEqual(['a', 'b', 'c']);
  expect(regions()).toEqual(['eu-profile-1', 'eu-profile-2', 'us-east-1']);
  profile('nonsense', ['endpoint_url = nonsense']);
  await expect(listed()).rejects.toThrow(/AWS's settings .*name no usable S3/);
});

test('messages name the endpoint that is really asked', async () => {
  const where = async (endpoint: string) => {
    const bucket = await S3Bucket.open('backups', endpoint);
    bucket.close();
    return bucket.where;
  };
  profile('named', ['region = eu-profile-1', 'endpoint_url = https://s3.example.org/base']);
  expect(await where('')).toBe('https://s3.example.org');
  expect(await where('http://127.0.0.1:9000')).toBe('http://127.0.0.1:9000');
  profile('aws', ['region = eu-central-1']);
  expect(await where('')).toBe('AWS S3');
});

test.each([
  ['AES256', { 'x-amz-server-side-encryption': 'AES256' }],
  [
    'aws:kms=alias/backups',
    {
      'x-amz-server-side-encryption': 'aws:kms',
      'x-amz-server-side-encryption-aws-kms-key-id': 'alias/backups',
    },
  ],
])(
  'a bucket whose policy requires the headers of %s accepts small and large objects',
  async (kind, headers) => {
    server.wantedHeaders = headers;
    const write = async (encryption: string, bytes: number) => {
      const bucket = await S3Bucket.open('backups', '', parseEncryption(encryption)!);
      const chunks = (async function* () {
        yield Buffer.alloc(bytes);
      })();
      return bucket.write('written', {}, chunks).finally(() => bucket.close());
    };
    await expect(write('', 10)).rejects.toThrow(/refuse|denied|allow/i);
    expect(await write(kind, 10)).toBe(10);
    expect(await write(kind, 9 << 20)).toBe(9 << 20);
  },
);

test('other kinds of encryption are not valid', () => {
  for (const text of ['aes256', 'aws:kms=', 'kms', 'aws:kms=a b']) {
    expect(parseEncryption(text), text).toBeNull();
  }
});

test('an object in cold storage is listed as such, and reading it does not blame the credentials', async () => {
  server.makeCold('backups/a', 'DEEP_ARCHIVE');
  server.makeCold('backups/b', 'GLACIER_IR');
  server.makeCold('backups/c', 'GLACIER', true);
  const bucket = await S3Bucket.open('backups', '');
  const cold: string[] = [];
  for await (const { key, isCold } of bucket.list('')) if (isCold) cold.push(key);
  expect(cold).toEqual(['a']);
  const failure = await bucket
    .read('a')
    .next()
    .catch((error) => error);
  expect(failure.code).toBe('S3_COLD');
  expect(failure.message).toMatch(/^s3:\/\/backups\/a is in cold storage.*restore-object/);
  bucket.close();
});

test('an untrusted certificate is not retried, and the error gives the remedy', async () => {
  const [cert, key] = ['pem', 'key'].map((kind) =>
    readFileSync(new URL(`../node/certificates/member.${kind}`, import.meta.url)),
  );
  let connections = 0;
  const secure = createServer({ cert, key }).on('connection', () => connections++);
  await once(secure.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void secure.close());
  const message = await listed(`https://127.0.0.1:${secure.address().port}`);
  expect(message).toMatch(/cannot be reached .*certificate.*NODE_EXTRA_CA_CERTS/);
  expect(connections).toBe(1);
});
