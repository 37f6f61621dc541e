/**
 * Proves, on real members and through the command line: operators see the tables and handlers of a
 * definition, export and import its rows, and learn of a migration that would fail before it does
 * harm.
 */
import { spawnSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { defineMachine, reject, table } from 'seedraft';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { encodeImport } from '../../../packages/machine/src/index.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { freeAddress, startMember, temporaryFolder } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';
import { S3Server } from '../s3-server.ts';
import { documented } from './documented.ts';

const ODD_NAME = 'a"b\\\n<i>';

const users = (more = {}) =>
  defineMachine({
    name: 'users',
    state: () => ({ users: table().unique('email', (user) => user.email), [ODD_NAME]: table() }),
    commands: {
      add: {
        input: z.string(),
        run: ({ users }, email) =>
          email ? void users.set(users.size, { email }) : reject('EMPTY'),
      },
      [ODD_NAME]: {
        input: z.string(),
        run(_, text) {
          throw new Error(text);
        },
      },
    },
    queries: { size: ({ users }) => users.size },
    ...more,
  });

/** The same machine in a file. */
function writeMachine(cwd, version, migrate, key = 'user.email') {
  writeFileSync(
    path.join(cwd, 'app.ts'),
    `import { defineMachine, table } from 'seedraft';
     export default defineMachine({ name: 'users', version: ${version}, migrate: { users: ${migrate} },
       state: () => ({ users: table().unique('email', (user) => ${key}) }), commands: { a() {} } });`,
  );
}

async function serve(options = {}) {
  const [clientAddress, httpAddress] = [await freeAddress(), await freeAddress()];
  const place = {
    address: await freeAddress(),
    clientAddress,
    httpAddress,
    data: temporaryFolder(),
  };
  // A handler gets a quarter of the election timeout.
  const config = { electionTimeoutMin: 8000, electionTimeoutMax: 16_000 };
  const start = (more) => startMember({ ...place, config, machine: users(), ...options, ...more });
  const node = await start();
  const cwd = temporaryFolder();
  const seedraft = (...words) =>
    runInProcess({ cwd, env: { SEEDRAFT_ENDPOINTS: clientAddress } }, ...words);
  const page = (name) => fetch(`http://${httpAddress}/${name}`).then((response) => response.text());
  await expect.poll(() => page('readyz')).toBe('ready\n');
  return { node, start, cwd, seedraft, page, ...place };
}

const linesOf = (rows) => rows.map(([key, row]) => `${JSON.stringify({ key, row })}\n`).join('');
const manyUsers = (count) =>
  Array.from({ length: count }, (_, n) => [n, { email: `${n}@example.org`.padEnd(100, '.') }]);

test('status, the page and the metrics show tables and handlers; the log has few, readable stacks', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const { node, seedraft, page, data } = await serve({
    log: undefined,
    apis: { http: '127.0.0.1:0' },
  });
  expect((await seedraft('call', 'add', '"ada"')).code).toBe(0);
  await expect(node.commands.add('')).rejects.toThrow('EMPTY');
  const began = performance.now();
  const url = `http://${node.apis.http}/commands/${encodeURIComponent(ODD_NAME)}`;
  const body = JSON.stringify(`\u001b${'x'.repeat(9000)}`);
  for (let n = 0; n < 30; n += 1)
    expect((await fetch(url, { method: 'POST', body })).status).toBe(500);

  const stacks = warn.mock.calls.map(([, text]) => text).filter((text) => text.includes('failed'));
  expect(stacks.length).toBeLessThanOrEqual(2 * Math.ceil((performance.now() - began) / 10_000));
  expect(stacks[0]).toMatch(/Error: \\u001bx{900,1000}\n +at .*rows\.system\.test\.ts/);

  const { stdout } = await seedraft('status');
  expect(stdout).toMatch(/^the rows have version 1$[\s\S]*^users +1 +[1-9]\d* +none$/m);
  expect(stdout).toMatch(/^a"b\\\\n<i> +command +30 +0 +30 +[\d.]+ ms\nadd +command +2 +1 +0 /m);
  expect(JSON.parse(await page('cluster')).rows.tables.rows).toContainEqual([
    ODD_NAME,
    '0',
    '0',
    'none',
  ]);

  const metrics = await page('metrics');
  expect(metrics.split('\n')).toEqual(
    expect.arrayContaining([
      'seedraft_rows_version 1',
      'seedraft_table_rows{table="users"} 1',
      'seedraft_handler_calls_total{kind="command",handler="a\\"b\\\\\\n<i>",outcome="failed"} 30',
      'seedraft_handler_calls_total{kind="query",handler="size",outcome="failed"} 0',
    ]),
  );
  const checked = spawnSync('promtool', ['check', 'metrics'], { input: metrics, encoding: 'utf8' });
  if (checked.error === undefined) expect(checked.stderr).toBe('');

  const long = { method: 'POST', body: JSON.stringify('x'.repeat(1001)) };
  expect((await fetch(`http://${node.apis.http}/commands/add`, long)).status).toBe(422);

  expect((await seedraft('debug', 'entries', data, '--json')).stdout).toContain(
    '"rows":[{"table":"users","key":0,"row":{"email":"ada"}}]',
  );
});

test('rows come back as they were imported, which only an admin may do', async () => {
  const tokens = [
    { token: 'the-long-admin-token', role: 'admin' },
    { token: 'the-long-write-token', role: 'write' },
  ];
  const { node, cwd, seedraft, clientAddress } = await serve({ tokens });
  const asAdmin = (line) =>
    seedraft(
      ...documented(`${line} --endpoints a:7401`, clientAddress),
      '--token',
      'the-long-admin-token',
    );
  const importing = (text) => {
    writeFileSync(path.join(cwd, 'users.jsonl'), text);
    return asAdmin('rows import users users.jsonl');
  };

  const writer = await connect({ endpoints: [clientAddress], token: 'the-long-write-token' });
  onTestFinished(() => writer.close());
  const command = encodeImport({ table: 'users', rows: [[1, {}]] });
  await expect(writer.command(command)).rejects.toMatchObject({ code: 'UNAUTHORIZED' });
  await expect(writer.batch([['add'], command])).rejects.toMatchObject({ code: 'UNAUTHORIZED' });

  const all = linesOf([
    ...manyUsers(700),
    [
      { $number: 'Infinity' },
      { since: { $date: '2030-01-01T00:00:00.000Z' }, n: { $bigint: '7' } },
    ],
    ['é\ud800', { $map: [[1, { $bytes: 'AQID' }]] }],
    [['a', 1], { $object: { $set: 1 } }],
  ]);
  expect(await importing(`${all}\n{"key": true, "row": 1}`)).toMatchObject({
    code: 64,
    stderr: expect.stringContaining('users.jsonl:705: The key must be'),
  });
  expect(await node.queries.size()).toBe(0);

  const fromWindows = Buffer.from(`\ufeff${all.replaceAll('\n', '\r\n')}`);
  expect(await importing(fromWindows)).toMatchObject({
    code: 0,
    stdout: '703 rows of users are set\n',
  });
  expect((await asAdmin('rows export users')).stdout).toBe(all);

  const emails = ['a', 'b', 'c', 'b', 'e'];
  const { code, stderr } = await importing(linesOf(emails.map((email, n) => [-1 - n, { email }])));
  expect([code, stderr]).toEqual([
    1,
    expect.stringMatching(/up to line 3;[\s\S]*users.jsonl:4: DUPLICATE_KEY/),
  ]);
  expect(await node.queries.size()).toBe(706);
});

test('a backup in a bucket is exported, and shows an index that has changed', async () => {
  const { node, cwd, clientAddress } = await serve();
  const bucket = new S3Server('backups');
  await bucket.start();
  onTestFinished(() => bucket.stop());
  const env = { ...bucket.environment, SEEDRAFT_ENDPOINTS: clientAddress, TMPDIR: cwd };
  const seedraft = (line) => runInProcess({ cwd, env }, ...line.split(' '));
  await node.commands.add('ada');
  expect((await seedraft('backup s3://backups/team')).code).toBe(0);

  expect(await seedraft('rows export users --backup s3://backups/team --latest')).toMatchObject({
    code: 0,
    stdout: linesOf([[0, { email: 'ada' }]]),
  });
  writeMachine(cwd, 1, '(user) => user', 'user.email.toUpperCase()');
  const [key] = bucket.keys('backups');
  expect(await seedraft(`migrate s3://backups/${key} --machine app.ts`)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('the index users.email has other keys'),
  });
  expect(await seedraft('migrate old.backup --out s3://backups/new')).toMatchObject({
    code: 64,
    stderr: expect.stringContaining('give a local file'),
  });
  expect(readdirSync(cwd).filter((name) => name.startsWith('seedraft-restore-'))).toEqual([]);
});

test('a time that a wrong clock has left ahead is a problem, which exported rows leave behind', async () => {
  const codesOf = ({ node }) => node.status().problems.map(({ code }) => code);
  const old = await serve();
  const { now } = Date;
  const ahead = vi.spyOn(Date, 'now').mockImplementation(() => now() + 3_600_000);
  onTestFinished(() => ahead.mockRestore());
  await old.node.commands.add('ada');
  expect(codesOf(old)).not.toContain('TIME_AHEAD');
  ahead.mockRestore();
  expect(codesOf(old)).toContain('TIME_AHEAD');

  const fresh = await serve();
  const { stdout } = await old.seedraft('rows', 'export', 'users');
  writeFileSync(path.join(fresh.cwd, 'users.jsonl'), stdout);
  expect((await fresh.seedraft('rows', 'import', 'users', 'users.jsonl')).stdout).toBe(
    '1 row of users is set\n',
  );
  expect(codesOf(fresh)).not.toContain('TIME_AHEAD');
});

test('a migration that would fail is found on a backup, and keeps a member from being ready', async () => {
  const { node, start, cwd, seedraft, page } = await serve();
  for (let from = 0; from < 1500; from += 250)
    await node.propose(
      encodeImport({ table: 'users', rows: manyUsers(1500).slice(from, from + 250) }),
    );
  await seedraft('backup', 'monday.backup');
  const tried = (version, migrate) => {
    writeMachine(cwd, version, migrate);
    return seedraft(...documented('migrate monday.backup --machine app.ts'));
  };

  expect(await tried(2, '(user) => user')).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('passed on 1,500 rows'),
  });
  // The two rows lie in different chunks.
  const twice = '(user, _, { key }) => (key % 1400 === 7 ? { email: "same" } : user)';
  expect(await tried(2, twice)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('the row 1407: DUPLICATE_KEY'),
  });

  expect(
    await tried(2, '(user, _, { key }) => { while (key === 900); return user; }'),
  ).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('the row 900: LIMIT_EXCEEDED: it has not returned'),
  });

  await node.stop();
  const failing = await start({
    machine: users({ version: 2, migrate: { users: (user) => user.name.first } }),
  });
  await expect
    .poll(() => page('readyz'))
    .toMatch(/^This member runs version 2.*\nThe dry run of users fails/);
  expect(await page('metrics')).toContain('seedraft_dry_run{status="failed"} 1');
  await failing.stop();

  // This one passes its dry run, and then gets stuck half way.
  let machine;
  const halting = (user, _, { key }) =>
    key >= 600 && machine.rows.head.version === 2 ? undefined : { ...user, isNew: true };
  const halted = await start({
    machine: () => (machine = users({ version: 2, migrate: { users: halting } })()),
  });
  await until('the problem', () =>
    halted.status().problems.some(({ code }) => code === 'MIGRATION_FAILS'),
  );
  // The leader raises the problem while it evaluates an entry, before that entry is applied.
  await expect
    .poll(async () => (await seedraft('status')).stdout)
    .toMatch(/^users +1,500 +[\d,]+ +600 of 1,500 rows$/m);
  expect(await seedraft('rows', 'export', 'users')).toMatchObject({
    code: 64,
    stdout: '',
    stderr: expect.stringContaining('Give --machine FILE with version 2'),
  });
  await seedraft('backup', 'monday.backup', '--force');
  writeMachine(cwd, 2, '(user) => ({ ...user, isNew: !user.isNew })');
  expect(
    (await seedraft(...documented('rows export users --backup monday.backup --machine app.ts')))
      .stdout,
  ).toBe(linesOf(manyUsers(1500).map(([key, user]) => [key, { ...user, isNew: true }])));
  await halted.stop();

  await start();
  await expect
    .poll(() => page('readyz'))
    .toMatch(/the rows have version 2\. Start it with version 2/);
});
