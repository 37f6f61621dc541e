/** Proves that a member takes only tokens that somebody chose, and sends none in plain text unasked. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { Credentials } from '../../packages/node/src/index.ts';
import { problemOf } from '../../packages/server/src/member-options.ts';
import { readTokensFile } from '../../packages/server/src/serve/tokens-file.ts';
import { temporaryFolder } from '../tools/members/embedded.ts';

const TOKEN = '5b1f0c7e9a3d48f2';
const ADMIN = { token: TOKEN, role: 'admin' };

function read(text: string) {
  const file = path.join(temporaryFolder(), 'tokens');
  writeFileSync(file, text);
  return readTokensFile(file);
}

test.each([
  `  # operators\n\tAdmin\t${TOKEN}  \n\n`,
  `admin ${TOKEN} # of "Ada"`,
  `admin "${TOKEN}" # of "Ada"`,
  `admin '${TOKEN}'`,
  `admin\u00a0“${TOKEN}”`,
  `ADMIN: ${TOKEN}`,
  `admin=${TOKEN}`,
  `# mixed line ends\radmin ${TOKEN}\n`,
])('%j reads like a clean file', (text) => {
  expect(read(text)).toEqual({ tokens: [ADMIN], flaws: [] });
});

test.each([
  'q7/Zr+Lw0pXv3Tn8Ks==',
  'k#3$Ab<x9>{p%Q7!z&',
  'JBSWY3DPEHPK3PXP',
  'exchange-metrics-7fa91c',
  'todoapp-secret-7fa91c03be',
])('the chosen token %s stays as it is', (token) =>
  expect(read(`read ${token}`).tokens).toEqual([{ token, role: 'read' }]),
);

test.each([
  ...[
    `\${SEEDRAFT_ADMIN_TOKEN}`,
    `"shop-\${TOKEN:-a-default}"`,
    '$SEEDRAFT_ADMIN_TOKEN',
    '$(openssl rand -hex 32)',
    '{{ .Values.adminToken }}',
    '%SEEDRAFT_ADMIN_TOKEN%',
    '<your-admin-token>',
    'SEEDRAFT_ADMIN_TOKEN',
    'please-change-me-soon',
    'shop-$ADMIN_TOKEN_1',
    '__ADMIN_TOKEN_V2__',
    'process.env.ADMIN_TOKEN',
    '/run/secrets/admin_token',
    'replaceWithYourToken',
    'yourAdminTokenHere',
    'your-256-bit-secret',
    'your-admin-token-1234567890',
    'ENC[AES256_GCM,data:Tr7o=,iv:1=,tag:k=,type:str]',
    '%(seedraft_token)s',
    'admin-$admin_token',
  ].map((text) => [`admin ${text}`, 'is a placeholder']),
  [`admin #${TOKEN}0`, 'has no token'],
  [`admin "${TOKEN.slice(1)}"`, 'fewer than 16'],
  [`admin "${TOKEN}`, 'quotes'],
  [`admin ${TOKEN} of Ada`, 'put # before a comment'],
  [`admin ${TOKEN}\u200b`, 'invisible'],
  [`${TOKEN} admin`, 'does not begin with a role'],
])('the line %j is left out, and not quoted', (line, cause) => {
  const { tokens, flaws } = read(`admin ${TOKEN}\n${line}\n`);
  expect(tokens).toEqual([ADMIN]);
  expect(flaws).toEqual([expect.stringMatching(`line 2: .*${cause}`)]);
  expect(flaws[0]).not.toContain(TOKEN.slice(1));
});

test('a token with two roles has none', () => {
  expect(read(`read ${TOKEN}\nadmin "${TOKEN}"`)).toMatchObject({
    tokens: [],
    flaws: [expect.stringContaining('line 1: line 2'), expect.stringContaining('line 2: line 1')],
  });
  expect(read(`admin ${TOKEN}\nadmin ${TOKEN}`).flaws).toEqual([]);
});

test('with a certificate only for peers, tokens need consent to plain text', () => {
  const problem = (clients, more = {}) =>
    problemOf({
      start: { how: 'existing' },
      credentials: new Credentials({ peers: { kind: 'tls' }, clients }),
      ...more,
    });
  const refusal = /plain text.*security\.clients\.tls.*apiTlsOnly: false/;
  expect(problem({ tokens: [ADMIN] })).toMatch(refusal);
  expect(problem({ tokens: [ADMIN] }, { insecure: true })).toMatch(refusal);
  expect(problem({}, { start: { how: 'join', token: TOKEN } })).toMatch(refusal);
  expect(problem({ tokens: [ADMIN] }, { isTlsOnly: false })).toBeNull();
  expect(problem({ tokens: [ADMIN], tls: {} })).toBeNull();
  expect(problem({})).toBeNull();
});
