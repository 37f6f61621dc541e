/**
 * Proves that a marker in rows and exceptions reaches no caller or visitor by any path, that the id
 * which they get instead finds the marker in the log, and that the server still gets the text.
 */
import * as current from 'seedraft';
import { connect as connectPage } from 'seedraft/browser';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { eventWriter } from '../../../packages/server/src/serve/event-log.ts';
import { allPublic, anything } from '../../machine/tables/alone.ts';
import { importReleased, releasedBuild } from '../../released/build.ts';
import { freeAddress, startMember } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';

const MARKER = 'pin-4711';
const OPERATOR = 'operator-token-0123456789';
const KEY = 'a-key-of-22-characters';

function fail() {
  throw new Error(MARKER);
}

const throwingSchema = { '~standard': { validate: fail } };

const define = ({ defineMachine, reject, table }) =>
  defineMachine({
    state: () => ({
      users: table()
        .unique('pin', ({ pin }) => pin)
        .set('bob', { pin: MARKER }),
      isBroken: false,
    }),
    caller: { schema: anything, fromToken: (id) => ({ id }) },
    commands: allPublic({
      throws: ({ users }) => JSON.parse(users.get('bob').pin),
      duplicates: ({ users }) => void users.set('eve', { ...users.get('bob') }),
      returnsFunction: ({ users }) => ({ [users.get('bob').pin]: fail }),
      schemaThrows: { input: throwingSchema, run() {} },
      rejects: { input: anything, run: (_, code) => reject(code, 'for your eyes') },
      setBroken: {
        input: anything,
        run: (state, isBroken) => void Object.assign(state, { isBroken }),
      },
    }),
    queries: allPublic({
      parses: ({ users }) => JSON.parse(users.get('bob').pin),
      breaksLater: ({ isBroken }) => (isBroken ? fail() : 'sound'),
    }),
  });

const FAILING = [
  ['commands', 'throws', 'MACHINE_ERROR'],
  ['commands', 'duplicates', 'DUPLICATE_KEY'],
  ['commands', 'returnsFunction', 'MACHINE_ERROR'],
  ['commands', 'schemaThrows', 'INVALID_INPUT'],
  ['queries', 'parses', 'MACHINE_ERROR'],
  ['live', 'parses', 'MACHINE_ERROR'],
];

/** Starts a member, whose `lines` are its log as `serve` writes it. */
async function start(options, createNode = current.createNode) {
  const lines = [];
  const write = (_, message) => lines.push(message);
  const node = await startMember(
    {
      id: 1,
      tokens: [{ token: OPERATOR, role: 'admin' }],
      apis: { http: '127.0.0.1:0' },
      log: eventWriter({ debug() {}, info() {}, warn: write, error: write }),
      ...options,
    },
    createNode,
  );
  return { node, lines };
}

async function errorOf(call) {
  try {
    const called = call();
    await (Symbol.asyncIterator in called ? called.next() : called);
  } catch (error) {
    return { ...error, message: error.message };
  }
  throw new Error('the call has succeeded');
}

function expectHidden(error, code, lines) {
  expect(JSON.stringify(error)).not.toContain(MARKER);
  expect(error).toMatchObject({ code, message: expect.stringContaining(error.errorId) });
  expect(lines.find((line) => line.startsWith(`Error ${error.errorId}`))).toContain(MARKER);
}

async function post(node, path, headers = {}, body = '') {
  const response = await fetch(`http://${node.apis.http}${path}`, {
    method: 'POST',
    headers,
    body,
  });
  return response.json();
}

function pageOf(node, token) {
  const page = connectPage({ urls: [`http://${node.apis.http}`], token });
  onTestFinished(() => page.close());
  return page;
}

async function checkUsers({ node, lines }, others = []) {
  const users = [
    ...[undefined, 'ada'].map((token) => [pageOf(node, token), {}]),
    ...[node, ...others].flatMap((one) => [undefined, 'ada'].map((token) => [one, { token }])),
  ];
  for (const [methods, options] of users) {
    for (const [kind, name, code] of FAILING)
      expectHidden(await errorOf(() => methods[kind][name](undefined, options)), code, lines);

    await node.commands.setBroken(false);
    const live = methods.live.breaksLater(undefined, options);
    expect((await live.next()).value).toBe('sound');
    await node.commands.setBroken(true);
    expectHidden(await errorOf(() => live), 'MACHINE_ERROR', lines);
  }
  return users;
}

test('with tables, on each port', async () => {
  const machine = define(current);
  const member = await start({ machine });
  const { node, lines } = member;
  await until('a leader', () => node.isLeader);
  const client = await connect({ endpoints: [node.clientAddress], machine, token: OPERATOR });
  onTestFinished(() => client.close({ within: 0 }));

  for (const [methods, options] of await checkUsers(member, [client])) {
    for (const code of ['SOLD', 'MACHINE_ERROR', 'DUPLICATE_KEY', 'INVALID_INPUT']) {
      const error = await errorOf(() => methods.commands.rejects(code, options));
      expect(error).toMatchObject({ code, details: 'for your eyes' });
    }
    const duplicate = await errorOf(() => methods.commands.duplicates(undefined, options));
    expect(duplicate).toMatchObject({ table: 'users', index: 'pin' });
  }
  for (const methods of [node, client, pageOf(node, OPERATOR)])
    for (const [kind, name] of FAILING)
      expect((await errorOf(() => methods[kind][name]())).message, name).toContain(MARKER);

  // These commands share a log entry.
  const [own, ofVisitor] = await Promise.all(
    [{}, { token: undefined }].map((one) => errorOf(() => client.commands.throws(undefined, one))),
  );
  expect(own.message).toContain(MARKER);
  expectHidden(ofVisitor, 'MACHINE_ERROR', lines);

  for (const user of [{}, { authorization: 'Bearer ada' }]) {
    const send = () => post(node, '/commands/throws', { ...user, 'idempotency-key': KEY });
    const first = await send();
    expectHidden(first.error, 'MACHINE_ERROR', lines);
    expect(await send()).toEqual(first);
  }
});

test('a follower hides the errors of an older leader, also stored ones', async ({ skip }) => {
  const build = await releasedBuild();
  if (build === null) skip();
  const old = await importReleased(build, 'packages/seedraft/dist/index.js');
  const [one, two] = [
    { id: 1, address: await freeAddress() },
    { id: 2, address: await freeAddress() },
  ];
  const [leader, follower] = await Promise.all([
    start({ ...one, peers: [two], machine: define(old) }, old.createNode),
    start({ ...two, peers: [one], machine: define(current) }),
  ]);
  await until('the old leader', async () => {
    if (follower.node.isLeader) await follower.node.transferLeader(1).catch(() => {});
    return leader.node.isLeader;
  });
  await checkUsers(follower);

  const send = (node) => post(node, '/commands/throws', { 'idempotency-key': KEY });
  const stored = await send(leader.node);
  expectHidden(stored.error, 'MACHINE_ERROR', leader.lines);
  expectHidden((await send(follower.node)).error, 'MACHINE_ERROR', follower.lines);

  const page = await importReleased(build, 'packages/machine/dist/browser/index.js');
  const visitor = page.connect({ urls: [`http://${follower.node.apis.http}`] });
  onTestFinished(() => visitor.close());
  await visitor.commands.setBroken(false);
});

class ThrowingClass {
  inputSchemas = {
    command: throwingSchema,
    query: { '~standard': { validate: (value) => ({ value }) } },
  };
  apply() {}
  query = fail;
  snapshot = () => [].values();
  restore() {}
}

const replayed = current.defineMachine({
  state: () => ({}),
  commands: {
    returnsFunction: () => ({ [MARKER]: fail }),
    schemaThrows: { input: throwingSchema, run() {} },
  },
  queries: { throws: fail },
});

test.each([
  ['a class', () => new ThrowingClass(), { '/query': 'MACHINE_ERROR', '/command': 'BAD_REQUEST' }],
  [
    'a replayed definition',
    replayed,
    {
      '/queries/throws': 'MACHINE_ERROR',
      '/commands/returnsFunction': 'RESULT_UNSENDABLE',
      '/commands/schemaThrows': 'INVALID_INPUT',
    },
  ],
])('with %s, over HTTP', async (_, machine, codes) => {
  const { node, lines } = await start({ machine, security: { clients: { anonymous: 'write' } } });
  await until('a leader', () => node.isLeader);
  for (const [path, code] of Object.entries(codes)) {
    expectHidden((await post(node, path)).error, code, lines);
    const { error } = await post(node, path, { authorization: `Bearer ${OPERATOR}` });
    expect(error.message).toContain(MARKER);
  }
});

test('a flood of errors adds a bounded number of lines, and each id is among them', async () => {
  const { node, lines } = await start({ machine: define(current) });
  await until('a leader', () => node.isLeader);
  const parse = () => errorOf(() => node.queries.parses(undefined, { token: undefined }));
  const count = () => lines.filter((line) => line.startsWith('Error ')).length;
  const errors = await Promise.all(Array.from({ length: 1100 }, parse));
  for (const error of errors.slice(990)) expectHidden(error, 'MACHINE_ERROR', lines);
  expect(count()).toBe(1000);

  await errorOf(() => node.commands.throws(undefined, { token: undefined }));
  expect(count()).toBe(1001);
  const now = performance.now.bind(performance);
  vi.spyOn(performance, 'now').mockImplementation(() => now() + 600_000);
  onTestFinished(() => vi.restoreAllMocks());
  await parse();
  expect(count()).toBe(1002);
});
