/** Proves: a class's schemas refuse a request on every path, before it is logged, and stop nothing. */
import { existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { ROOT } from '../../mutants/root.ts';
import { runSeedraft } from '../../tools/command.ts';
import { runInProcess } from '../../tools/in-process.ts';
import {
  freeAddress,
  serve,
  startMember,
  startMembers,
  temporaryFolder,
} from '../../tools/members.ts';
import { until } from '../../tools/until.ts';
import { Counter } from './counter.ts';

const apis = { http: '127.0.0.1:0' };
const ADD = z.tuple([z.literal('add'), z.int()]);
const BAD = { code: 'BAD_REQUEST' };

const counterWith = (schemas, more) => () =>
  Object.assign(
    new Counter(),
    { inputSchemas: { command: ADD, query: z.null(), ...schemas } },
    more,
  );

async function post(address, route, body) {
  const response = await fetch(`http://${address}${route}`, { method: 'POST', body });
  return [response.status, await response.json()];
}

async function connectTo(endpoints) {
  const client = await connect({ endpoints, timeouts: { call: 60_000, connect: 60_000 } });
  onTestFinished(() => client.close({ within: 0 }));
  return client;
}

test('leaders and followers refuse wrong shapes on every path, and serve the rest', async () => {
  const watched = [];
  const watch = (query) => {
    watched.push(query);
    return () => {};
  };
  const machine = counterWith({ watch: z.string().trim() }, { watch });
  const { nodes, client } = await startMembers(machine, 3, { apis });
  const wrong = { type: 'add' };

  for (const node of nodes) {
    await expect(node.propose(wrong)).rejects.toMatchObject(BAD);
    await expect(node.query(wrong)).rejects.toMatchObject(BAD);
    expect(
      node.watch(
        wrong,
        () => {},
        () => {},
      ),
    ).toBeNull();
    for (const route of ['/command', '/query'])
      expect(await post(node.apis.http, route, '{}')).toMatchObject([400, { error: BAD }]);
  }
  await expect(client.command(['add', '1'])).rejects.toThrow(/command is invalid: input\.1: /);
  await expect(client.query(wrong, 'stale')).rejects.toMatchObject(BAD);
  await expect(client.batch([['add', 100], wrong])).rejects.toThrow(/at index 1 of its batch/);
  await expect(client.watch(wrong)[Symbol.asyncIterator]().next()).rejects.toThrow(
    /watch is invalid/,
  );
  nodes[0].watch(
    ' all ',
    () => {},
    () => {},
  )();
  expect(watched).toEqual(['all']);

  // Commands that are sent together share a request, but not its refusal.
  const together = [['add', 1], wrong, ['add', 2]];
  for (const send of [(one) => client.command(one), (one) => nodes[1].propose(one)]) {
    const settled = await Promise.allSettled(together.map(send));
    expect(settled.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
  }
  for (const node of nodes) expect(await node.query(null)).toBe(6);
});

test("the log holds a schema's output, which no later schema sees", async () => {
  const data = temporaryFolder();
  const command = z.coerce.number().transform((amount) => ['add', amount]);
  const first = await startMember({ data, machine: counterWith({ command }) });
  expect(await first.propose('5')).toBe(5);
  await first.stop();

  const seen = [];
  const strict = z.unknown().refine((input) => void seen.push(input));
  const second = await startMember({ data, machine: counterWith({ command: strict }) });
  expect(await second.query(null)).toBe(5);
  expect(seen).toEqual([]);
});

const schemaOf = (validate) => ({ '~standard': { validate } });
const throwing = (thrown) => () => {
  throw thrown;
};

test.each([
  [/its schema threw Error: broken/, schemaOf(throwing(new Error('broken')))],
  [/a value that has no text/, schemaOf(throwing(Object.create(null)))],
  [/asynchronous, or threw/, schemaOf(() => Promise.reject(new Error('late')))],
  [/asynchronous, or threw/, z.unknown().refine(throwing(new Error('broken')))],
  [/not plain data/, z.coerce.date()],
])('a broken schema refuses with %s, and stops nothing', async (message, command) => {
  const node = await startMember({ machine: counterWith({ command }), apis });
  await expect(node.propose(1)).rejects.toThrow(message);
  const [status, body] = await post(node.apis.http, '/command', '1');
  expect(status).toBe(400);
  expect(JSON.stringify(body)).not.toMatch(/broken|late/);
  expect(await node.query(null)).toBe(0);
});

test.each([
  [/serves only a class that validates its inputs/, () => new Counter(), { apis }],
  [/inputSchemas\.query must be a Standard Schema/, counterWith({ query: undefined }), {}],
  [/inputSchemas\.watch must be a Standard Schema/, counterWith({ watch: () => true }), {}],
  [/has the key queries/, counterWith({ queries: ADD }), {}],
])('a start is refused with %s, and writes nothing', async (message, machine, options) => {
  const data = path.join(temporaryFolder(), 'data');
  await expect(startMember({ data, machine, ...options })).rejects.toThrow(message);
  expect(existsSync(data)).toBe(false);
});

test("the manual's class needs the lines that serve prints, and then survives a malformed command", async () => {
  const folder = temporaryFolder();
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));
  const page = readFileSync(path.join(ROOT, 'docs/applications/classes.md'), 'utf8');
  const bank = /```ts bank\.ts\n(.*?)```/s.exec(page)[1].replace('export', 'export default');
  const [IMPORT, SCHEMAS] = [/import \{ z \} from 'zod';/, /inputSchemas = \{.*?\};/s];
  const write = (imported, schemas) =>
    writeFileSync(
      path.join(folder, 'bank.ts'),
      bank.replace(IMPORT, imported).replace(SCHEMAS, schemas),
    );
  const [http, peer, client] = [await freeAddress(), await freeAddress(), await freeAddress()];
  const flags = ['--machine', 'bank.ts', '--api', `http=${http}`, '--data', 'data', '--bootstrap'];
  flags.push(
    '--cluster',
    'bank',
    '--id',
    '1',
    '--members',
    `1=${peer}/${client}`,
    '--http-listen',
    await freeAddress(),
  );
  flags.push('--peer-listen', peer, '--client-listen', client);

  write('', '');
  const up = await runInProcess(
    { cwd: folder },
    'cluster',
    'up',
    ...flags.slice(0, 2),
    '--api',
    'http=8080',
  );
  expect([up.code, up.stderr]).toEqual([64, expect.stringMatching(SCHEMAS)]);
  const { code, stdout, stderr } = await runSeedraft({ cwd: folder }, 'serve', ...flags);
  expect(code).toBe(64);
  const printed = stdout + stderr;
  write(IMPORT.exec(printed)[0], SCHEMAS.exec(printed)[0]);
  expect(readFileSync(path.join(folder, 'bank.ts'), 'utf8')).toBe(bank);

  for (const balance of [50, 100]) {
    const member = serve(flags, folder);
    onTestFinished(() => member.end('SIGKILL'));
    const ask = () => post(http, '/query', '["balance","alice"]').catch(() => []);
    await until('an answer', async () => (await ask())[0] === 200);
    for (const body of ['{"type":"deposit"}', '["deposit","alice",1e308]', ''])
      expect(await post(http, '/command', body)).toMatchObject([400, { error: BAD }]);
    await expect((await connectTo([client])).command({})).rejects.toMatchObject(BAD);
    expect(await post(http, '/command', '["deposit","alice",50]')).toEqual([
      200,
      { result: balance },
    ]);
    await member.end('SIGKILL');
  }
});
