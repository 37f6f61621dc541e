/**
 * Proves that `backup` saves and verifies a state, in a file or a bucket, and `restore` brings it
 * back.
 */
import { readdirSync } from 'node:fs';
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { freeAddress, temporaryFolder } from '../../../tools/members.ts';
import { startStore, terminalWithMember } from './terminal.ts';

const MEMBERS = '1=127.0.0.1:7400/127.0.0.1:7401,2=127.0.0.1:7410/127.0.0.1:7411';

test('a backup goes to a new file or to stdout, and damage to it is found', async () => {
  const { seedraft, text, json, refuses, write } = await terminalWithMember();
  expect(await text('backup saved')).toMatch(/^saved: cluster seedraft as of entry .* bytes\n$/);
  await text('kv put k v');
  await refuses('backup saved', /FILE_EXISTS: .*, or give --force/);
  const { index, bytes, stateDigest } = await json('backup saved --force --json');
  const checked = await json('backup --check saved --json');
  expect(checked).toMatchObject({ whole: true, index, bytes, stateDigest });
  expect(checked).not.toHaveProperty('machine');

  const { stdout, stderr } = await seedraft('backup -', { encoding: 'latin1' });
  expect(stderr).toContain(`; ${stdout.length} bytes`);
  write('piped', Buffer.from(stdout, 'latin1'));
  expect(await text('backup --check piped')).toMatch(/verified\n.*^state [^\n]*\nmembers +1 n1/ms);
  write('cut', Buffer.from(stdout.slice(0, -1), 'latin1'));
  expect(await json('backup --check cut --json', 1)).toMatchObject({ whole: false });
  await refuses('backup --check none', 'FILE_UNUSABLE');
  await refuses('backup --check saved --latest', 'requires an s3:// prefix');
  await refuses('backup other --latest', 'requires --check');
});

test('a named member without a leader gives only a stale backup', async () => {
  const { text, json, exists } = await terminalWithMember();
  const lone = await terminalWithMember({ cluster: 'lone' });
  const address = lone.node.clientAddress;
  const other = await terminalWithMember({ join: [address] });
  await expect.poll(() => lone.text('member list')).toMatch(/voter.*voter/s);
  other.node.setIsolated(true);
  await text(`backup saved --at ${address} --timeout 100ms`, 69);
  expect(exists('saved')).toBe(false);
  expect(await json(`backup saved --at ${address} --stale --json`)).toMatchObject({
    clusterId: 'lone',
    address,
  });
  other.node.setIsolated(false);
});

test('a restored member has the keys, a new cluster, and later revisions', async () => {
  const { text, json, refuses, file } = await terminalWithMember();
  await text('kv put k v');
  await text('backup saved');
  const [address, clientAddress] = [await freeAddress(), await freeAddress()];
  expect(
    await json(
      `restore saved --data d --members 1=${address}/${clientAddress} --cluster new --jump 4e15 --json`,
    ),
  ).toMatchObject({ clusterId: 'new', id: 1, jump: 4e15 });
  const restored = await terminalWithMember({
    address,
    clientAddress,
    data: file('d'),
    cluster: 'new',
  });
  expect(await restored.text('kv get k')).toBe('v\n');
  expect((await restored.json('kv put k w --json')).revision).toBeGreaterThan(4e15);

  expect(await text(`restore saved --data d2 --id 2 --members ${MEMBERS}`)).toMatch(
    /^d2 is member 2 of the new cluster seedraft-restored-.* of members 1 with .* --peer-listen 127.0.0.1:7410 .* --http-listen /s,
  );
  await refuses(`restore saved --members ${MEMBERS}`, /--id: .*\(1, 2\)/);
  await refuses(`restore saved --members ${MEMBERS} --members ${MEMBERS}`, 'an id appears twice');
  await refuses('restore saved --members 1', 'write id=peer-address/client-address');
  await refuses(
    `restore saved --members ${MEMBERS} --id 1 --cluster seedraft`,
    'give a name other',
  );
  await refuses(`restore saved --members ${MEMBERS} --id 1 --jump 5`, '--jump 5: give a whole');
});

test('each command finds the newest backup in the store of --s3-endpoint, and keeps no copy', async () => {
  const { store, env } = await startStore();
  const TMPDIR = temporaryFolder();
  const machine = defineMachine({
    name: 'app',
    state: () => ({ rows: table() }),
    commands: { add: ({ rows }) => void rows.set(rows.size, 0) },
  });
  const { node, text, json, refuses, write } = await terminalWithMember(
    { machine },
    { ...env, TMPDIR },
  );
  write(
    'app.ts',
    `import { defineMachine, table } from 'seedraft';
    export default defineMachine({ name: 'app', version: 2, migrate: { rows: (n) => n + 1 },
      state: () => ({ rows: table() }), commands: { add() {} } });`,
  );
  const bucket = `s3://bucket/p/ --s3-endpoint ${store.endpoint}`;
  await node.commands.add();
  expect(await text(`backup ${bucket}`)).toContain('read back and verified');
  await node.commands.add();
  store.wantedHeaders = { 'x-amz-server-side-encryption': 'AES256' };
  await text(`backup ${bucket}`, 69);
  const { file, index } = await json(`backup ${bucket} --s3-encryption AES256 --json`);

  await refuses(`backup --check ${bucket}`, 'or give --latest');
  expect(await json(`backup --check ${bucket} --latest --json`)).toMatchObject({ file, index });
  expect(await text(`rows export rows --backup ${bucket} --latest`)).toContain('"key":1');
  expect(await text(`migrate ${bucket} --latest --machine app.ts`)).toContain('passed on 2 rows');
  expect(
    await json(`restore ${bucket} --latest --machine app.ts --id 1 --members ${MEMBERS} --json`),
  ).toMatchObject({ index, start: expect.stringContaining('--machine app.ts') });
  expect(readdirSync(TMPDIR)).toEqual([]);
});
