/** `createNode` takes the values that `serve` takes, refuses others, and names a bundle. */

import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { build } from 'esbuild';
import { createNode } from 'seedraft';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { readNodeOptions } from '../../packages/server/src/read-node-options.ts';
import { nodeOptions } from '../../packages/server/src/serve/node-options.ts';
import { mergeSettings } from '../../packages/server/src/serve/settings.ts';
import { freePort } from '../node/free-ports.ts';
import { runProgram, runSeedraft } from '../tools/command.ts';
import { command } from '../tools/members.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-create-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const member = async (name) => ({
  id: 1,
  address: `127.0.0.1:${await freePort()}`,
  data: path.join(folder, name),
});

const REQUIRED = { address: 'a:1', data: 'data' };
const read = (options) => readNodeOptions({ ...REQUIRED, ...options });

test('string options have the same meaning as for serve', () => {
  expect(
    read({
      id: '2',
      maxStateBytes: '64MiB',
      stateCacheBytes: '4096',
      raiseLevelAfter: '10m',
      snapshot: { everyEntries: '500', everyBytes: '1KiB', keep: 0 },
      config: { electionTimeoutMin: '2s', leaseReads: 'false', clockDriftBound: 0.01 },
      join: 'a:1, b:2',
      apiOrigins: [''],
      insecure: 'false',
    }),
  ).toEqual({
    ...REQUIRED,
    id: 2,
    maxStateBytes: 64 << 20,
    stateCacheBytes: 4096,
    raiseLevelAfter: 600_000,
    snapshot: { everyEntries: 500, everyBytes: 1024, keep: 0 },
    config: { electionTimeoutMin: 2000, leaseReads: false, clockDriftBound: 0.01 },
    join: ['a:1', 'b:2'],
    apiOrigins: [],
    insecure: false,
  });
});

test.each([
  [{ state: 'Disk' }, /^state: "Disk" is not one of memory, disk\. Did you mean disk\?$/],
  [{ stat: 'disk' }, /^stat is not an option\. Did you mean state\?$/],
  [{ durability: 'Paranoid' }, /Did you mean paranoid\?$/],
  [{ token: 'hidden' }, /^token is not an option\. Did you mean tokens\?$/],
  [{ 'max-state': '1GiB' }, /Did you mean maxStateBytes\?$/],
  [{ maxStateBytes: '64MB' }, /^maxStateBytes: "64MB" is not .* such as 64MiB/],
  [{ raiseLevelAfter: Number.NaN }, /^raiseLevelAfter: NaN is not/],
  [{ config: { leaseRead: true } }, /^config\.leaseRead .* Did you mean leaseReads\?$/],
  [{ snapshot: { entries: 5 } }, /Did you mean everyEntries\?$/],
  [{ peers: [{ id: 2, address: 'a:1', clientAdress: 'a:2' }] }, /^peers\[0\].* clientAddress\?$/],
  [{ tokens: [{ token: 'hidden'.repeat(3), role: 'Admin' }] }, /^tokens\[0\]\.role.* admin\?$/],
  [{ security: { client: {} } }, /Did you mean clients\?$/],
  [{ security: { peers: { kind: 'TLS' } } }, /^security\.peers\.kind: .* Did you mean tls\?$/],
  [{ maxStateBytes: 0 }, /^maxStateBytes: 0 is not a whole number above 0/],
  [{ stateCacheBytes: '0' }, /^stateCacheBytes: "0" is not a whole/],
  [{ raiseLevelAfter: 0.5 }, /^raiseLevelAfter: 0.5 is not a whole/],
  [{ snapshot: { everyEntries: 0, keep: 0 } }, /^snapshot\.everyEntries: 0 is not a whole/],
  [{ peers: [{ id: 2, address: 'b' }] }, /^peers\[0\]\.address: "b" is not host:port/],
  [{ join: 'a:1, http://b' }, /^join\[0\]: .* is not one or more of host:port/],
  [{ apiOrigins: ['*', 'https://a.example/'] }, /^apiOrigins\[1\]: .* origins of web pages/],
  [{ cluster: ' ' }, /^cluster: " " is not a name/],
  [{ secret: 'hidden', security: { peers: { kind: 'open' } } }, /^secret and security\.peers/],
  [{ cluster: 'blue', join: ['a:1'] }, /^cluster: a member that joins/],
  [{ tokens: [] }, /^tokens: give at least one/],
  [{ tokens: [{ token: 'hidden\n', role: 'admin' }] }, /^tokens\[0\]\.token contains white space/],
  [{ tokens: [{ token: 'hidden', role: 'admin' }] }, /^tokens\[0\]\.token has fewer than 16/],
  [
    { security: { clients: { tokens: [{ token: '<hidden-admin-token>', role: 'read' }] } } },
    /^security.clients.tokens\[0\]\.token is a placeholder/,
  ],
  [
    { tokens: ['read', 'admin'].map((role) => ({ token: 'hidden'.repeat(3), role })) },
    /^tokens\[1\] gives the token of tokens\[0\] another role/,
  ],
  [{ secret: '<hidden-cluster-secret>' }, /secret is a placeholder/],
  [{ insecure: 'yes' }, /^insecure: "yes" is not true or false/],
  [{ peers: [{ id: 1, address: 'a:1' }] }, /^id and peers: two members have the same id/],
  [{ advertise: { client: 'a:1' } }, /^advertise\.client needs clientAddress/],
])('%j is refused by name', async (wrong, message) => {
  const error = await createNode({ ...(await member('a')), ...wrong }).catch((one) => one);
  expect(error).toMatchObject({ code: 'INVALID_OPTIONS', message: expect.stringMatching(message) });
  expect(error.message).not.toContain('hidden');
});

test('a member honours a limit given as a string, and takes null for the default', async () => {
  const node = await createNode({ ...(await member('a')), tokens: null, maxStateBytes: '1KiB' });
  onTestFinished(() => node.stop());
  await node.propose(['put', 'default', 'a', 'x'.repeat(2000)]).catch(() => {});
  const more = node.propose(['put', 'default', 'b', 'x']);
  await expect(more).rejects.toMatchObject({ code: 'STATE_LIMIT' });
});

test('tokens hold beside security.clients', async () => {
  const node = await createNode({
    ...(await member('t')),
    clientAddress: '127.0.0.1:0',
    apis: { redis: '127.0.0.1:0' },
    tokens: [{ token: 'a'.repeat(20), role: 'admin' }],
    security: { clients: {} },
  });
  onTestFinished(() => node.stop());
  const socket = connect(Number(node.apis.redis.split(':')[1]), '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  socket.write('SET a b\r\n');
  expect(String(await once(socket, 'data'))).toMatch(/^-NOAUTH/);
});

test.each([
  { data: undefined },
  { data: '' },
  { machine: {} },
  { machine: class {} },
  { machine: async () => ({}) },
  { address: '127.example.test:7400' },
  { clientAddress: ['127.0.0.1:0'] },
  { cluster: 5 },
  { log: { info() {} } },
  { peers: {} },
  { peers: [null] },
  { peers: [{ id: 2 }] },
  { peers: [{ id: 2, address: 7400 }] },
  { join: 7401 },
  { ticket: '{}' },
  { secret: 1234 },
  { tokens: ['a'.repeat(20)] },
  { tokens: 'a'.repeat(20) },
  { security: { peers: { kind: 'tls' } } },
])('%o is INVALID_OPTIONS, and nothing is written', async (wrong) => {
  const options = await member('b');
  const starting = createNode({ ...options, ...wrong });
  await expect(starting).rejects.toMatchObject({ code: 'INVALID_OPTIONS' });
  expect(existsSync(options.data)).toBe(false);
});

// The directory is opened before any port, so these get past the check, and yet never listen.
test.each([
  [{ address: '0.0.0.0:1', insecure: true }],
  [{ address: '0.0.0.0:1', secret: 'sixteen characters' }],
  [{ clientAddress: '0.0.0.0:1', insecure: true }],
  [{ apis: { redis: '0.0.0.0:1' }, tokens: [{ token: 'a'.repeat(20), role: 'read' }] }],
])('%j is not refused as an open port', async (more) => {
  const data = path.join(folder, 'a file');
  writeFileSync(data, '');
  const starting = createNode({ id: 1, address: '127.0.0.1:1', data, log() {}, ...more });
  await expect(starting).rejects.toThrow(data);
});

test.each([
  ['httpAddress', (taken) => ({ httpAddress: taken })],
  ['apis.redis', (taken, free) => ({ httpAddress: free, apis: { redis: taken } })],
])('a taken port of %s is named, and leaves nothing open', async (name, portsOf) => {
  const other = await member(`other ${name}`);
  const running = await createNode(other);
  onTestFinished(() => running.stop());
  const [options, free] = [await member(name), `127.0.0.1:${await freePort()}`];
  await expect(createNode({ ...options, ...portsOf(other.address, free) })).rejects.toMatchObject({
    code: 'PORT_TAKEN',
    message: expect.stringMatching(`^${name}: `),
  });
  await (await createNode({ ...options, httpAddress: free })).stop();
});

test('serve names a taken port by its flag, and exits with 64', async () => {
  const other = await member('taken');
  const running = await createNode(other);
  onTestFinished(() => running.stop());
  const serve = `serve --bootstrap --cluster c --data ${path.join(folder, 'served')} --peer-listen 127.0.0.1:${await freePort()}`;
  for (const [ports, message] of [
    [`--http-listen ${other.address}`, /--http-listen: .* Give another, or off/],
    [`--http-listen off --api redis=${other.address}`, /--api, redis: /],
  ]) {
    const words = `${serve} --client-listen off ${ports}`.split(' ');
    const { code, stderr } = await runSeedraft({ cwd: folder }, ...words);
    expect([code, stderr]).toEqual([64, expect.stringMatching(message)]);
  }
});

test('a CA that holds no certificate is refused by serve and by createNode', async () => {
  const at = (name) => path.join(import.meta.dirname, '../node/certificates', name);
  const [cert, key] = [at('member.pem'), at('member.key')];
  const flags = { 'client-cert': cert, 'client-key': key, 'client-ca': key };
  const { settings, given } = mergeSettings({ flags, environment: {}, file: null });
  expect(() => nodeOptions(settings, given)).toThrow('(--client-ca)');

  const tls = { cert: readFileSync(cert), key: readFileSync(key), ca: readFileSync(key) };
  const starting = createNode({ ...(await member('ca')), security: { clients: { tls } } });
  await expect(starting).rejects.toThrow('security.clients.tls.ca ');
});

test('a follower forwards commands, unless its config says otherwise', async () => {
  const all = [await member('f1'), await member('f2'), await member('f3')];
  const peers = all.map(({ address }, at) => ({ id: at + 1, address }));
  // Only the first member ever stands for election.
  const never = { electionTimeoutMin: 1e6, electionTimeoutMax: 2e6 };
  const configs = [{}, never, { ...never, forwardProposals: false }];
  const nodes = await Promise.all(
    all.map((one, at) => {
      const own = { id: at + 1, peers: peers.toSpliced(at, 1), config: configs[at], log() {} };
      return createNode({ ...one, ...own });
    }),
  );
  onTestFinished(() => Promise.all(nodes.map((node) => node.stop())));
  await expect.poll(() => nodes.map(({ leaderId }) => leaderId)).toEqual([1, 1, 1]);
  const put = ['put', 'default', 'a', 'b'];
  await nodes[1].propose(put);
  expect(await nodes[2].request(command(put))).toMatchObject({ code: 'NOT_LEADER' });
});

// An error that was thrown later would fail the run.
test('a start that fails half way frees its port and its directory', async () => {
  const options = await member('d');
  const log = () => {
    throw new Error('no log');
  };
  await expect(createNode({ ...options, log })).rejects.toThrow(/no log/);
  await (await createNode(options)).stop();
});

test.each([
  ['cjs', 'cjs'],
  ['esm', 'mjs'],
])('a member in a bundle (%s) says that seedraft must stay outside', async (format, ending) => {
  const outfile = path.join(folder, `member.${ending}`);
  const options = JSON.stringify(await member(format));
  const contents = `import { createNode } from 'seedraft'; createNode(${options});`;
  const stdin = { contents, resolveDir: import.meta.dirname };
  await build({ stdin, outfile, format, bundle: true, platform: 'node', logLevel: 'silent' });
  const { stderr } = await runProgram(process.execPath, [outfile], { cwd: folder });
  expect(stderr).toMatch(/^\w*Error: seedraft must stay outside the bundle.*--packages=external/m);
});
