/**
 * Proves: a secret that programs read, send and print is in no output and in no file of a run
 * folder, and the run still replays exactly, but only with the same `.env`.
 */
import { createHash, createHmac, generateKeyPairSync, scryptSync, verify } from 'node:crypto';
import { chmodSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync, inflateRawSync } from 'node:zlib';
import { loadConfig, scenarioTests } from 'seedraft';
import { expect, test } from 'vitest';
import { issue, files as pemFiles } from '../tools/certificates.ts';
import { runSeedraft } from '../tools/command.ts';
import { runInProcess } from '../tools/in-process.ts';
import { type Files, writeProject } from './project.ts';
import { hasServer } from './servers/installed.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** Each secret has this text. A process remembers secrets, so no two tests share a value. */
const MARKER = 'Zq7x';
const secret = (name: string): string => `${MARKER}-${name}-${MARKER}/+${MARKER}`;
const AGREES = /replayed: hash \w+ agrees/;

function projectWith(files: Files, programs: string, head = ''): string {
  const folder = writeProject({
    'package.json': '{ "type": "module" }',
    'seedraft.config.js': `import { defineConfig, program, redis } from 'seedraft/programs';
      ${head}
      export default defineConfig({
        programs: { ${programs} },
        client: './client.js',
        scenarios: [{ name: 'calm', workload: { for: '500ms', clients: 1, rate: 10 } }],
        always: { quiet: ({ operations }) => operations.find((one) => one.output)?.output ?? true },
      });`,
    'client.js': `import { operation } from 'seedraft/programs';
      export default () => operation('ask', async () => (await fetch('http://app/')).text());`,
    ...files,
  });
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));
  return folder;
}

/** A program that prints and sends the value of an expression. */
const telling = (value: string, before = ''): string => `import fs from 'node:fs';
  import http from 'node:http';
  ${before}
  http.createServer(async (_, response) => {
    const value = String(${value});
    console.log(JSON.stringify({ value }), encodeURIComponent(value), btoa('user:' + value));
    response.end(value);
  }).listen(80);`;

/** The bytes of each file, decompressed and with all base64 decoded. */
function everythingIn(folder: string): string {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true });
  const texts = files
    .filter((one) => one.isFile())
    .flatMap(({ parentPath, name }) => {
      const stored = readFileSync(path.join(parentPath, name));
      const text = String(stored[0] === 0x1f && stored[1] === 0x8b ? gunzipSync(stored) : stored);
      const [, report] = /id="seedraft-report">([^<]+)/.exec(text) ?? [];
      return report ? [text, String(inflateRawSync(Buffer.from(report, 'base64')))] : text;
    });
  return texts.map(withDecoded).join('\n');
}

const withDecoded = (text: string): string =>
  [
    text,
    ...(text.match(/[A-Za-z\d+/]{8,}/g) ?? []).map((one) => Buffer.from(one, 'base64')),
  ].join();

/** Runs a command, and asserts that its output has no secret. */
async function seedraft(cwd: string, args: string, env = {}, run = runInProcess) {
  const { code, stdout, stderr } = await run({ cwd, env }, ...args.split(' '));
  expect(withDecoded(stdout + stderr), args).not.toContain(MARKER);
  return { code, text: stdout + stderr };
}

const failing = (text: string | RegExp) => ({ code: 10, text: expect.stringMatching(text) });
const commandsIn = (text: string): string[] => text.match(/(?<=npx seedraft ).*/g) ?? [];

test('no command or test prints or keeps a secret of a .env that only a program reads', async () => {
  const folder = projectWith(
    {
      'app.js': telling('process.env.API_KEY', `process.loadEnvFile('api/.env.local');`),
      'api/.env.local': `API_KEY=${secret('fuzz').repeat(8)}\n`,
    },
    `app: program('./app.js')`,
    `if (process.env.CI_TOKEN) console.log(process.env.CI_TOKEN);`,
  );
  const env = {
    GITHUB_ACTIONS: 'true',
    GITHUB_STEP_SUMMARY: 'runs/summary.md',
    COLUMNS: '40',
    CI_TOKEN: secret('printed'),
  };
  const fuzz = 'fuzz --seeds 1 --verbose --junit junit.xml --results results.ndjson';
  // In a new process, only the thread of the programs sees the file.
  expect(await seedraft(folder, fuzz, env, runSeedraft)).toEqual(failing('::error.*<API_KEY>'));
  for (const command of [
    'explain runs/calm-seed-1 --all --format ndjson',
    'shrink runs/calm-seed-1 --runs 1',
  ])
    expect(await seedraft(folder, command)).toEqual(failing('<API_KEY>'));

  for (const file of ['junit.xml', 'results.ndjson', 'runs/summary.md']) {
    expect(readFileSync(path.join(folder, file), 'utf8')).toContain('API_KEY');
    expect(readFileSync(path.join(folder, file), 'utf8')).not.toContain(MARKER);
  }
  const config = await loadConfig(path.join(folder, 'seedraft.config.js'));
  const [{ run }] = scenarioTests('calm', { config, seeds: 1, out: path.join(folder, 'runs') });
  expect(run).toThrow(new RegExp(`^(?!.*${MARKER}).*<API_KEY>.*Replay it`, 's'));

  const kept = everythingIn(path.join(folder, 'runs'));
  expect(kept).toContain('prints: {\\"value\\":\\"<API_KEY>');
  expect(kept.includes(MARKER)).toBe(false);
});

test('programs get stand-ins: what they sign is invalid outside, and all that fitted still fits', async () => {
  const values = {
    JWT_SECRET: `${MARKER}2mXv9LkT4bNw8YcH3dFs6GjP1aUe`,
    API_KEY: `sk_live_${MARKER}B8vC2xZ6mK9jH4gF7dS3a`,
    AES_KEY: 'c0ffee12'.repeat(8),
    DB_PASSWORD: `${MARKER}kq2L/7b`,
    ADMIN_PASSWORD: `${MARKER}admin1`,
  };
  const hmacOf = (text) => createHmac('sha256', values.JWT_SECRET).update(text).digest('base64url');
  const rsa = generateKeyPairSync('rsa', { modulusLength: 1024 });
  const ec = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const pem = (key) =>
    key.export({ type: key.type === 'public' ? 'spki' : 'pkcs8', format: 'pem' });
  const tls = pemFiles([issue('app')], []);
  const fixtures = {
    token: `eyJh.eyJi.${hmacOf('eyJh.eyJi')}`,
    apiHash: createHash('sha256').update(values.API_KEY).digest('hex'),
    adminHash: scryptSync(values.ADMIN_PASSWORD, 'salt', 16, { N: 2 }).toString('hex'),
    rsa: pem(rsa.publicKey),
    ec: ec.publicKey.export({ format: 'jwk' }),
  };
  const folder = projectWith(
    {
      '.env': `${Object.entries(values)
        .map((pair) => pair.join('='))
        .join('\n')}
        DATABASE_URL=postgres://shop:${encodeURIComponent(values.DB_PASSWORD)}@db/shop
        EC_KEY="${pem(ec.privateKey).replaceAll('\n', '\\n')}"`,
      'keys/rsa.pem': pem(rsa.privateKey),
      'tls.key': tls.key,
      'tls.crt': tls.cert,
      'fixtures.json': JSON.stringify(fixtures),
      'app.js': `import assert from 'node:assert';
        import crypto from 'node:crypto';
        import fs from 'node:fs';
        import http from 'node:http';
        import fixtures from './fixtures.json' with { type: 'json' };
        process.loadEnvFile();
        const { env } = process;
        const hmac = (text) => crypto.createHmac('sha256', env.JWT_SECRET).update(text).digest('base64url');
        const signed = (key) => crypto.sign('sha256', Buffer.from('admin'), key);
        const [rsa, ec] = [signed(fs.readFileSync('keys/rsa.pem')), signed(env.EC_KEY)];
        assert(crypto.verify('sha256', Buffer.from('admin'), fixtures.rsa, rsa));
        assert(crypto.verify('sha256', Buffer.from('admin'), { key: fixtures.ec, format: 'jwk' }, ec));
        assert(fixtures.token.endsWith(hmac('eyJh.eyJi')));
        assert.equal(env.OF_CONFIG, hmac('config'));
        assert.equal(env.REPEATED, env.API_KEY);
        assert.match(env.API_KEY, /^sk_live_\\w{25}$/);
        assert.equal(crypto.hash('sha256', env.API_KEY), fixtures.apiHash);
        assert.equal(crypto.scryptSync(env.ADMIN_PASSWORD, 'salt', 16, { N: 2 }).toString('hex'), fixtures.adminHash);
        assert.equal(decodeURIComponent(new URL(env.DATABASE_URL).password), env.DB_PASSWORD);
        assert(new crypto.X509Certificate(fs.readFileSync('tls.crt')).checkPrivateKey(crypto.createPrivateKey(fs.readFileSync('tls.key'))));
        crypto.createCipheriv('aes-256-gcm', Buffer.from(env.AES_KEY, 'hex'), Buffer.alloc(12));
        console.log(env.ADMIN_PASSWORD, [...env.DB_PASSWORD].reverse().join(''));
        const answer = ['signed', hmac('admin'), rsa.toString('hex'), ec.toString('hex')].join(' ');
        http.createServer((_, response) => response.end(answer)).listen(80);`,
    },
    `app: program('./app.js', { env: { REPEATED: '${values.API_KEY}', OF_CONFIG: derived } })`,
    `import { createHmac } from 'node:crypto';
    import { readFileSync } from 'node:fs';
    import { parseEnv } from 'node:util';
    const { JWT_SECRET } = parseEnv(readFileSync('.env', 'utf8'));
    const derived = createHmac('sha256', JWT_SECRET).update('config').digest('base64url');`,
  );

  expect(await seedraft(folder, 'run calm --seed 1')).toEqual(failing('signed'));
  const kept = everythingIn(path.join(folder, 'runs'));
  const [, hmac, ...signatures] = /signed ([\w-]{43}) (\w{256}) (\w+)/.exec(kept);
  expect(hmac).not.toBe(hmacOf('admin'));
  for (const [at, { publicKey }] of [rsa, ec].entries())
    expect(
      verify('sha256', Buffer.from('admin'), publicKey, Buffer.from(signatures[at], 'hex')),
    ).toBe(false);
  expect(kept).toContain('<ADMIN_PASSWORD>');
  expect(kept).not.toMatch(new RegExp(`${MARKER}|x7qZ|${fixtures.token}`));
  expect(await seedraft(folder, 'replay runs/calm-seed-1')).toEqual(failing(AGREES));
});

test('a replay needs the same .env, and names one that differs or is missing', async () => {
  const text = `TOKEN=${secret('replay')}\n`;
  const folder = projectWith(
    {
      'app.js': telling('process.env.TOKEN', 'process.loadEnvFile();'),
      '.env': text,
    },
    `app: program('./app.js')`,
  );
  const file = path.join(folder, '.env');
  expect(await seedraft(folder, 'run calm --seed 1 --trace --json')).toEqual(failing('<TOKEN>'));

  writeFileSync(file, `TOKEN=${secret('another')}\n`);
  const refused = await seedraft(folder, 'replay runs/calm-seed-1');
  expect(refused).toEqual({ code: 64, text: expect.stringContaining('another version of .env.') });
  const [again, afresh] = commandsIn(refused.text);
  expect(afresh).toBe('run calm --seed 1');

  rmSync(file);
  for (const command of ['replay', 'explain', 'report', 'shrink']) {
    expect(await seedraft(folder, `${command} runs/calm-seed-1`)).toEqual({
      code: 64,
      text: expect.stringContaining('with .env, which is missing here'),
    });
  }

  writeFileSync(file, text.replace('\n', '\r\n'));
  expect(await seedraft(folder, again)).toEqual(failing(AGREES));
});

test('every file with a secret is kept as a hash, however it reaches a program', async () => {
  const read = ['.env.linked', '/app/.env', '.npmrc', 'tls/server.key', 'built.js', '.env.example'];
  const key = `${MARKER}Key1`.repeat(8);
  const folder = projectWith(
    {
      'app.js': telling(
        `[process.env.GIVEN, process.env.FROM_CI, ...${JSON.stringify(read)}.map((file) => fs.readFileSync(file))]`,
      ),
      'deploy/.env.ci': `GIVEN_TOKEN=${secret('config')}\n`,
      'vault/one': `LINKED=${secret('link')}\n`,
      '.env.linked': { link: 'vault/one' },
      'vault/other': `PLACED=${secret('files')}\n`,
      '.npmrc': `//registry.example/:_authToken=${secret('npm')}\n`,
      'tls/server.key': `-----BEGIN PRIVATE KEY-----\n${key}\n-----END PRIVATE KEY-----\n`,
      'built.js': `const inlined = '${secret('config')}';`,
      '.env': 'SHOP_URL=http://shop.example\n',
      '.env.example': 'SHOP_URL=http://shop.example\n',
    },
    `app: program('./app.js', {
      cwd: '.',
      env: { GIVEN: parseEnv(readFileSync('deploy/.env.ci', 'utf8')).GIVEN_TOKEN, FROM_CI: process.env.CI_TOKEN },
      files: { '/app/.env': './vault/other' },
    })`,
    `import { readFileSync } from 'node:fs'; import { parseEnv } from 'node:util';`,
  );
  const env = { CI_TOKEN: secret('environment') };
  const found = await seedraft(folder, 'run calm --seed 1', env);
  expect(found).toEqual(failing(/<GIVEN_TOKEN>,<CI_TOKEN>.*SHOP_URL=http:\/\/shop.example/s));
  expect(everythingIn(path.join(folder, 'runs')).includes(MARKER)).toBe(false);

  const record = readFileSync(path.join(folder, 'runs/calm-seed-1/run.json'), 'utf8');
  expect(Object.keys(JSON.parse(record).secretFiles).join(' ')).toBe(
    '.npmrc built.js deploy/.env.ci tls/server.key vault/one vault/other',
  );
  const stored = 'replay runs/calm-seed-1 --config runs/calm-seed-1/config.mjs';
  expect(await seedraft(folder, stored, env)).toEqual(failing(AGREES));
  // Without the file, the config cannot even be loaded.
  rmSync(path.join(folder, 'deploy/.env.ci'));
  expect((await seedraft(folder, 'replay runs/calm-seed-1', env)).text).toContain(
    'with deploy/.env.ci, which is missing here',
  );
});

test('a credential that a search takes as an input, or that the config imports, is in no file', async () => {
  const key = `${MARKER}Key2`.repeat(8);
  const folder = projectWith(
    {
      'seedraft.config.js': `import { defineConfig, defineMachine } from 'seedraft';
        import { z } from 'zod';
        import account from './account.json' with { type: 'json' };
        const machine = defineMachine({
          state: () => ({ code: process.env.SECRET_KEY_BASE ?? '', isOpen: false, signer: account.private_key.length }),
          commands: { open: { input: z.string(), run: (state, code) => void (state.isOpen ||= code === state.code) } },
          invariants: { closed: (state) => !state.isOpen },
        });
        export default defineConfig({ machine });`,
      'account.json': JSON.stringify({
        private_key: `-----BEGIN PRIVATE KEY-----\n${key}\n-----END PRIVATE KEY-----\n`,
      }),
    },
    '',
  );
  const env = { SECRET_KEY_BASE: secret('as-an-input') };
  const { text } = await seedraft(folder, 'fuzz --seeds 5', env);
  const shrink = commandsIn(text).find((one) => one.startsWith('shrink'));
  const shrunk = await seedraft(folder, `${shrink} --runs 5`, env);
  expect(shrunk).toEqual(failing('<SECRET_KEY_BASE>'));
  const kept = everythingIn(path.join(folder, 'runs'));
  expect([kept.includes('<secret:SECRET_KEY_BASE>'), kept.includes(MARKER)]).toEqual([true, false]);

  const [replay] = commandsIn(shrunk.text);
  expect(await seedraft(folder, replay, env)).toEqual(failing(AGREES));
  expect((await seedraft(folder, replay, {}, runSeedraft)).text).toContain(
    'needs the secret SECRET_KEY_BASE',
  );
});

test.skipIf(!hasServer('redis'))('a race keeps no secret that a database repeats', async () => {
  const folder = projectWith(
    {
      'app.js': `import http from 'node:http';
        import net from 'node:net';
        import { once } from 'node:events';
        if (!process.env.SESSION_KEY) process.loadEnvFile();
        async function ask(line) {
          const socket = net.connect(6379, 'db');
          const words = line.split(' ').map((word) => '$' + word.length + '\\r\\n' + word + '\\r\\n');
          socket.write('*' + words.length + '\\r\\n' + words.join(''));
          return String(await once(socket, 'data').finally(() => socket.end()));
        }
        http.createServer(async ({ url }, response) => {
          await ask('ECHO ' + process.env.SESSION_KEY);
          const isUsed = (await ask('EXISTS ' + url)).startsWith(':1');
          if (!isUsed) await ask('APPEND ' + url + ' ' + process.env.SESSION_KEY);
          response.writeHead(isUsed ? 409 : 200).end();
        }).listen(80);`,
      'client.js': `import { operation } from 'seedraft/programs';
        export default ({ iteration }) =>
          operation('use', async () => void (await fetch('http://app/' + iteration, { method: 'POST' })));`,
      '.env': `SESSION_KEY=${secret('race')}\n`,
    },
    `db: redis(), app: program('./app.js', { env: process.env.CI_KEY ? { SESSION_KEY: process.env.CI_KEY } : {} })`,
  );
  // Under root, the server runs as another user.
  chmodSync(folder, 0o755);
  const replay = 'replay runs/races-use-seed-1';
  expect(await seedraft(folder, 'races --junit runs.xml')).toEqual(failing('<SESSION_KEY>'));
  expect(readFileSync(path.join(folder, 'runs.xml'), 'utf8')).not.toContain(MARKER);
  expect(await seedraft(folder, replay, { CC: 'no-such-compiler' })).toEqual(failing(AGREES));

  // No file gives a key for this secret, so the replay asks the real server.
  const env = { CI_KEY: secret('of-ci') };
  await seedraft(folder, 'run calm --seed 1 --save', env);
  expect((await seedraft(folder, 'replay runs/calm-seed-1 --verbose', env)).text).toMatch(AGREES);
  expect(everythingIn(path.join(folder, 'runs')).includes(MARKER)).toBe(false);
});
