/**
 * Proves that `rows import` sets rows in bounded batches and names the line at fault, and that
 * `rows export` prints only rows, from a cluster or a backup.
 */
import { defineMachine, RejectedError, table } from 'seedraft';
import { expect, test } from 'vitest';
import { Client } from '../../../../packages/client/src/client.ts';
import { BIN, runProgram } from '../../../tools/command.ts';
import { spyOn, terminal, terminalWithMember } from './terminal.ts';

const machine = defineMachine({
  name: 'users',
  state: () => ({ users: table().unique('email', (user) => user.email), empty: table() }),
  commands: { nothing() {} },
});
const line = (key, row = { email: `${key}` }) => `${JSON.stringify({ key, row })}\n`;
const lines = (count) => Array.from({ length: count }, (_, key) => line(key)).join('');

test('rows come from a file, standard input or a named pipe', async () => {
  const { seedraft, text, json, write, file, refuses } = await terminalWithMember({ machine });
  write('two', `${line(0)} \n${line(1)}`);
  expect(await json('rows import users two --json')).toEqual({ table: 'users', rows: 2 });
  expect(await seedraft('rows import users -', { stdin: line(2) })).toEqual({
    code: 0,
    stdout: '1 row of users is set\n',
    stderr: '',
  });
  await refuses('rows import users -', 'nothing was imported: standard input is empty');
  write('array', JSON.stringify([{ key: 1, row: 1 }], null, 2));
  await refuses('rows import users array', /array:1: This is a JSON array.*jq -c '\.\[\]' array/s);

  await runProgram('mkfifo', [file('pipe')]);
  write('last', line(3));
  await Promise.all([
    runProgram('cp', [file('last'), file('pipe')]),
    text('rows import users pipe'),
  ]);
  expect(await text('rows export users')).toBe(lines(4));
  expect(await text('rows export empty')).toBe('');
});

test('rows of the greatest depth come back as they were imported', async () => {
  const { text, write, refuses } = await terminalWithMember({ machine });
  const nested = (key, open, close, levels = 512) =>
    `{"key":${key},"row":${open.repeat(levels)}{"$bigint":"${2n ** 70n}"}${close.repeat(levels)}}\n`;
  const rows =
    nested(1, '{"a":', '}') + nested(2, '{"$map":[[1,', ']]}') + nested(3, '{"__proto__":', '}');
  write('deep', rows);
  await text('rows import empty deep');
  expect(await text('rows export empty')).toBe(rows);
  write('deeper', nested(1, '[', ']', 513));
  await refuses('rows import empty deeper', /deeper:1: row.*more than 512 levels/);
});

test('a file of which anything would not be stored as written is refused whole', async () => {
  const { text, write, refuses } = await terminalWithMember({ machine });
  for (const [line, message] of [
    [lines(1), /rows:301: An earlier line has the key 0 too/],
    ['{"key":"a","row":1234567890123456.78}', /rows:301: .*digits.* as 1234567890123456\.8\./],
    ['{"key":"a","row":{"b":1,"b":2}}', /rows:301: An object has a property twice/],
  ]) {
    write('rows', lines(300) + line);
    await refuses('rows import empty rows', message);
  }
  expect(await text('rows export empty')).toBe('');
  write('rows', `${lines(300)}{"key":"\\":","row":1234567890123456.8}`);
  expect(await text('rows import empty rows')).toBe('301 rows of empty are set\n');
});

test('a batch has at most 250 rows and 256 KiB', async () => {
  const { text, write } = await terminalWithMember({ machine });
  const commands = spyOn(Client.prototype, 'command');
  const batches = async (content) => {
    commands.mockClear();
    write('rows', content);
    await text('rows import empty rows');
    // The first command only checks the table.
    return new Set(commands.mock.calls.map(([command]) => command)).size - 1;
  };
  const half = (key, more = 0) =>
    line(key, 'x'.repeat(128 * 1024 + more - line(key, '').trimEnd().length));
  expect(await batches(lines(250))).toBe(1);
  expect(await batches(lines(251))).toBe(2);
  expect(await batches(half(1) + half(2) + half(3) + half(4))).toBe(2);
  expect(await batches(half(1) + half(2, 1))).toBe(2);
});

test.each([
  ['{key: 1}', /JSON.* Write each row on one line, as .*}}\.\n$/],
  ['null', 'The line must be an object with key and row'],
  ['{"key":1,"row":1,"more":1}', 'and nothing else. Write each row'],
  ['{"row":1,"key":{}}', /The key must be a string, a number, or a list of those\.\n$/],
  ['{"key":1,"row":{"$date":"never"}}', /rows:2: row.*\$date/],
  ['{"key":12345678901234567890,"row":1}', /^(?!.*Write each row).*[^.]\.\n$/],
])('the line %s is refused before a cluster is needed', async (wrong, message) => {
  const { refuses, write } = terminal();
  write('rows', line(1) + wrong);
  await refuses('rows import users rows', /^error: rows:2: /);
  await refuses('rows import users rows', message);
});

test('a rejected row is named by its line, and the rows before it stay', async () => {
  const { seedraft, text, refuses, write } = await terminalWithMember({ machine });
  const twin = line(9, { email: '0' });
  const { code, stdout, stderr } = await seedraft('rows import users - --json', {
    stdin: `\n${lines(4)}${twin}${line(5)}${line(6)}${line(7)}`,
  });
  expect(code).toBe(1);
  expect(JSON.parse(stdout)).toEqual({
    table: 'users',
    rows: 4,
    error: {
      code: 'DUPLICATE_KEY',
      line: 6,
      message: expect.stringMatching(/^DUPLICATE_KEY: .*email/),
    },
  });
  expect(stderr).toMatch(
    /^4 rows are set, up to line 5; .*\nerror: standard input:6: DUPLICATE_KEY/,
  );
  expect(await text('rows export users')).toBe(lines(4));

  write('twin', twin);
  await refuses('rows import users twin', /^error: twin:1: DUPLICATE_KEY/, 1);
  write('large', line(0) + line(1, 'x'.repeat(5 << 20)));
  await refuses(
    'rows import users large',
    /^1 row is set, .*\n.*large:2: ENTRY_TOO_LARGE: the row does not fit/,
    1,
  );
  expect(await seedraft('rows import users -', { stdin: `${lines(251)}{` })).toMatchObject({
    code: 64,
    stderr: expect.stringMatching(
      /^250 rows are set, up to line 250; .*\nerror: standard input:252/,
    ),
  });
});

test('a cluster that stays busy ends the import at the first line of the batch', async () => {
  const { refuses, write } = await terminalWithMember({ machine });
  const commands = spyOn(Client.prototype, 'command').mockRejectedValue(
    new RejectedError('the import', { code: 'TRY_AGAIN' }),
  );
  write('rows', lines(4));
  await refuses('rows import users rows', 'rows:1: TRY_AGAIN: the cluster is busy', 1);
  expect(commands).toHaveBeenCalledTimes(2);
});

test.each([
  [`"value":${'['.repeat(33)}${']'.repeat(33)}`, /keys:2: TOO_DEEP: .* 32 levels\. Write such/],
  [`"value":1,"ttl":${Number.MAX_SAFE_INTEGER}`, /keys:2: The ttl is too long/],
])('a line that the key-value store would refuse sets no later key: %#', async (bad, message) => {
  const { refuses, write, seedraft } = await terminalWithMember();
  write('keys', `{"key":"a","value":1}\n{"key":"b",${bad}}\n{"key":"c","value":3}\n`);
  await refuses('rows import default keys', message);
  expect(await seedraft('kv get c')).toMatchObject({ code: 1 });
});

test('a wrong table, file, role or machine is named', async () => {
  const { refuses } = await terminalWithMember({ machine });
  await refuses('rows import user -', /there is no table user; .*Did you mean users\?/);
  await refuses('rows export user', /no table user.*\.\n$/);
  await refuses('rows export users --latest', '--latest requires --backup');
  await terminal().refuses('rows import users none', 'none does not exist');
  await terminal().refuses('rows import users .', '. is a folder');
  await (await terminalWithMember()).refuses('rows import users -', 'has no tables');

  const guarded = await terminalWithMember({
    machine,
    tokens: [{ role: 'write', token: 'the-token-of-a-writer' }],
  });
  await guarded.refuses('rows import users - --token the-token-of-a-writer', 'UNAUTHORIZED', 69);
  await guarded.refuses(
    'rows export users --token the-token-of-a-writer --json',
    'UNAUTHORIZED',
    69,
  );
});

test('a backup is exported as it is, or as a later version would migrate it', async () => {
  const { seedraft, text, write, node } = await terminalWithMember({ machine });
  await seedraft('rows import users -', { stdin: lines(1) });
  await text('backup saved');
  await node.stop();
  expect(await text('rows export users --backup saved')).toBe(lines(1));
  write(
    'next.ts',
    `import { defineMachine, table } from 'seedraft';
    export default defineMachine({ name: 'users', version: 2, state: () => ({ users: table() }),
      migrate: { users: ({ email }) => [email] }, commands: { nothing() {} } });`,
  );
  expect(await seedraft('rows export users --backup saved --machine next.ts')).toEqual({
    code: 0,
    stdout: line(0, ['0']),
    stderr: 'a preview: the rows have version 1, and are shown as version 2 sees them\n',
  });
});

test('an export ends quietly when its reader has gone', async () => {
  const { seedraft, node } = await terminalWithMember({ machine });
  const stdin = Array.from({ length: 10 }, (_, key) => line(key, 'x'.repeat(100_000))).join('');
  await seedraft('rows import empty -', { stdin });
  const script = `set -o pipefail; "$@" rows export empty --endpoints ${node.clientAddress} | head -c 8`;
  expect(await runProgram('bash', ['-c', script, 'bash', process.execPath, BIN])).toEqual({
    code: 0,
    stdout: '{"key":0',
    stderr: '',
  });
});

test('a table can be dropped once no member declares it, and status says so', async () => {
  const first = await terminalWithMember({ machine });
  await first.seedraft('rows import users -', { stdin: lines(501) });
  await first.refuses('rows drop users', 'member 1 still declares the table users');
  await first.node.stop();

  const { text, json, refuses } = await terminalWithMember({
    data: first.data,
    machine: defineMachine({
      name: 'users',
      state: () => ({ other: table() }),
      removed: ['users', 'empty'],
      commands: { nothing() {} },
    }),
  });
  await refuses('rows drop user', 'there is no table user.');
  expect(await text('status')).toMatch(
    /declare it again.*to delete it: .*seedraft\S* rows drop users/,
  );
  expect(await text('rows drop users')).toBe('Dropped users with 501 rows.\n');
  expect(await json('rows drop empty --json')).toEqual({ table: 'empty', rows: 0 });
  expect(await text('status')).not.toContain('rows drop');
  await (await terminalWithMember()).refuses('rows drop users', 'has no tables');
});
