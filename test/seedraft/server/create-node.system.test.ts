/** `createNode` takes the values that `serve` takes, warns of others, and names a bundle. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { build } from 'esbuild';
import { createNode } from 'seedraft';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { readNodeOptions } from '../../../packages/seedraft/src/server/read-node-options.ts';
import { freePort } from '../../node/free-ports.ts';
import { runProgram } from '../../tools/command.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-create-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const member = async (name) => ({
  id: 1,
  address: `127.0.0.1:${await freePort()}`,
  data: path.join(folder, name),
});

function read(options) {
  const warnings = [];
  return { options: readNodeOptions(options, (one) => warnings.push(one)), warnings };
}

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
      insecure: 'false',
    }),
  ).toEqual({
    warnings: [],
    options: {
      id: 2,
      maxStateBytes: 64 << 20,
      stateCacheBytes: 4096,
      raiseLevelAfter: 600_000,
      snapshot: { everyEntries: 500, everyBytes: 1024, keep: 0 },
      config: { electionTimeoutMin: 2000, leaseReads: false, clockDriftBound: 0.01 },
      join: ['a:1', 'b:2'],
      insecure: false,
    },
  });
});

test.each([
  [{ state: 'Disk' }, /^state: "Disk" .* memory is used\. Did you mean disk\?$/],
  [{ stat: 'disk' }, /^stat is not an option.* Did you mean state\?$/],
  [{ durability: 'Paranoid' }, /Did you mean paranoid\?$/],
  [{ token: 'hidden' }, /^token is not an option, and is ignored\. Did you mean tokens\?$/],
  [{ 'max-state': '1GiB' }, /Did you mean maxStateBytes\?$/],
  [{ maxStateBytes: '64MB' }, /^maxStateBytes: "64MB" is ignored\. .* such as 64MiB/],
  [{ raiseLevelAfter: Number.NaN }, /^raiseLevelAfter: NaN is ignored/],
  [{ config: { leaseRead: true } }, /^config\.leaseRead .* Did you mean leaseReads\?$/],
  [{ snapshot: { entries: 5 } }, /Did you mean everyEntries\?$/],
  [{ peers: [{ id: 2, address: 'a:1', clientAdress: 'a:2' }] }, /^peers\[0\].* clientAddress\?$/],
  [{ tokens: [{ token: 'hidden', role: 'Admin' }] }, /^tokens\[0\]\.role.* admin\?$/],
  [{ security: { client: {} } }, /Did you mean clients\?$/],
  [{ maxStateBytes: 0 }, /^maxStateBytes: 0 is not a whole number above 0/],
  [{ stateCacheBytes: '0' }, /^stateCacheBytes: "0" is not a whole/],
  [{ raiseLevelAfter: 0.5 }, /^raiseLevelAfter: 0.5 is not a whole/],
  [{ snapshot: { everyEntries: 0, keep: 0 } }, /^snapshot\.everyEntries: 0 is not a whole/],
  [{ peers: [{ id: 2, address: 'b' }] }, /^peers\[0\]\.address: "b" is not host:port/],
  [{ join: 'a:1, http://b' }, /^join\[1\]: .* is not host:port/],
  [{ apiOrigins: ['*', 'https://a.example/'] }, /^apiOrigins\[1\]: .* is not an origin/],
  [{ cluster: ' ' }, /^cluster: " " is not a name/],
  [{ cluster: 'blue', join: ['a:1'] }, /^cluster is ignored/],
  [{ secret: 'hidden', security: { peers: { kind: 'open' } } }, /^secret is ignored/],
  [{ tokens: [] }, /^tokens is empty/],
  [{ tokens: [{ token: 'hidden\n', role: 'admin' }] }, /^tokens\[0\]\.token is empty or has white/],
  [{ insecure: 'yes' }, /^insecure: "yes" is not true or false/],
])('%j gives one warning', (options, warning) => {
  expect(read(options).warnings).toEqual([expect.stringMatching(warning)]);
});

test('a member with an invalid option starts with a warning, and honours a limit given as a string', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const node = await createNode({ ...(await member('a')), stat: 'disk', maxStateBytes: '1KiB' });
  onTestFinished(() => node.stop());
  expect(warn.mock.calls).toEqual([
    [expect.stringMatching(/^createNode: stat /), { code: 'SEEDRAFT_INVALID_OPTION' }],
  ]);
  await node.propose(['put', 'default', 'a', 'x'.repeat(2000)]).catch(() => {});
  const more = node.propose(['put', 'default', 'b', 'x']);
  await expect(more).rejects.toMatchObject({ code: 'STATE_LIMIT' });
});

function muteWarnings() {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
}

test.each([
  { data: undefined },
  { data: '' },
  { machine: {} },
  { machine: class {} },
  { machine: async () => ({}) },
  { address: '127.example.test:7400' },
  { clientAddress: ['127.0.0.1:0'] },
  { cluster: 5 },
  { cluster: null },
  { log: { info() {} } },
  { apis: null },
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
  { security: { clients: null } },
])('%o is INVALID_OPTIONS, and nothing is written', async (wrong) => {
  muteWarnings();
  const options = await member('b');
  const starting = createNode({ ...options, ...wrong });
  await expect(starting).rejects.toMatchObject({ code: 'INVALID_OPTIONS' });
  expect(existsSync(options.data)).toBe(false);
});

test('wrong types with which a member works still start it', async () => {
  muteWarnings();
  const wrong = { log: false, tokens: null, secret: Buffer.alloc(16), peers: new Set(), config: 5 };
  await (await createNode({ ...(await member('c')), ...wrong })).stop();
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
