/**
 * Proves the manual's table of who may call what, for each kind of definition, each setup of tokens
 * and each way to reach a real member. The expected answers are read from the manual.
 */
import { readFileSync } from 'node:fs';
import { defineMachine, table, testMachine } from 'seedraft';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { anything } from '../../machine/tables/alone.ts';
import { importReleased, releasedBuild } from '../../released/build.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { freeAddress, startMember } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';

const REQUESTERS = ['visitor', 'caller', 'server'];
const KINDS = ['commands', 'queries', 'live'];

/** For example `{ public: { visitor: true, caller: true, server: true } }`. */
const MANUAL = Object.fromEntries(
  readFileSync(new URL('../../../docs/applications/callers.md', import.meta.url), 'utf8')
    .match(/^\| [^|]+( \| (yes|no)){3} \|$/gm)
    .map((row) => {
      const [access, ...cells] = row.split('|').slice(1, -1);
      const allowed = REQUESTERS.map((requester, at) => [requester, cells[at].trim() === 'yes']);
      return [/'(\w+)'/.exec(access)?.[1] ?? 'unset', Object.fromEntries(allowed)];
    }),
);

const DEFINITIONS = {
  'a caller and a public operation': { hasCaller: true, accesses: ['public', 'unset', 'server'] },
  'only a caller': { hasCaller: true, accesses: ['unset', 'server'] },
  'only a public operation': { hasCaller: false, accesses: ['public', 'unset', 'server'] },
  neither: { hasCaller: false, accesses: ['unset', 'server'] },
};

const OPERATOR = 'operator-token-0123456789';
const tokens = [{ token: OPERATOR, role: 'admin' }];
const SETUPS = {
  'no tokens': {},
  tokens: { tokens },
  'tokens and an anonymous role': { security: { clients: { tokens, anonymous: 'write' } } },
};

/** In a stale copy, each operation still has the access `staleAccess`. */
function define({ hasCaller, accesses }, version = { defineMachine, table }, staleAccess = null) {
  const group = (kind, run) =>
    Object.fromEntries(
      accesses.map((one) => {
        const access = staleAccess ?? one;
        return [`${kind}-${one}`, { ...(access !== 'unset' && { access }), run }];
      }),
    );
  const fromToken = (id) => (id === 'ada' ? { id } : undefined);
  return version.defineMachine({
    state: () => ({ rows: version.table(), runs: 0 }),
    ...(hasCaller && { caller: { schema: anything, fromToken } }),
    commands: group('command', (state, _, { caller }) => {
      state.runs += 1;
      return caller?.id ?? 'nobody';
    }),
    queries: {
      ...group('query', (_state, _, { caller }) => caller?.id ?? 'nobody'),
      runs: { access: 'server', run: ({ runs }) => runs },
    },
  });
}

const nameOf = (kind, access) => `${kind === 'commands' ? 'command' : 'query'}-${access}`;
const OPTIONS = { visitor: { token: undefined }, caller: { token: 'ada' }, server: {} };

// Each of these ways resolves with the handler's result, or with the code of the refusal.

const byMethods = (methods) => async (kind, name, requester) => {
  try {
    const called = methods[kind][name](undefined, OPTIONS[requester]);
    if (kind !== 'live') return await called;
    for await (const result of called) return result;
  } catch (error) {
    return error.code;
  }
};

const byHttp = (node) => async (kind, name, requester) => {
  const token = { visitor: '', caller: 'ada', server: OPERATOR }[requester];
  const response = await fetch(`http://${node.apis.http}/${kind}/${name}`, {
    method: 'POST',
    headers: token === '' ? {} : { authorization: `Bearer ${token}` },
  });
  let text = '';
  for await (const chunk of response.body.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    if (/}\n\n/.test(text)) break;
  }
  const { result, error } = JSON.parse(/{.*}/.exec(text)[0]);
  return result ?? error.code;
};

const byCommandLine = (node, token) => async (_, name, requester) => {
  const env = { SEEDRAFT_ENDPOINTS: node.clientAddress, SEEDRAFT_TOKEN: token };
  const flags = requester === 'caller' ? ['--caller-token', 'ada'] : [];
  const { stdout } = await runInProcess({ env }, 'call', name, '--json', ...flags);
  const { result, error } = JSON.parse(stdout);
  return result ?? error.code;
};

const byTestMachine = (app) => async (kind, name, requester) => {
  try {
    const calls =
      requester === 'server' ? app : app.as(requester === 'caller' ? { id: 'ada' } : undefined);
    return calls[kind][name]();
  } catch (error) {
    return error.code;
  }
};

async function clientOf(node, machine, token, open = connect) {
  const timeouts = { call: 60_000, connect: 60_000 };
  const client = await open({ endpoints: [node.clientAddress], machine, token, timeouts });
  onTestFinished(() => client.close({ within: 0 }));
  return client;
}

/** Makes each call in one way, compares all answers with the manual, and counts the commands run. */
async function check(label, definition, way) {
  const { call, kinds = KINDS, requesters = REQUESTERS, isHttp, admitsVisitors = true } = way;
  const restrictsVisitors = definition.hasCaller || definition.accesses.includes('public');
  const [got, expected] = [{}, {}];
  let runs = 0;
  for (const requester of requesters) {
    if (requester === 'caller' && !definition.hasCaller) continue;
    for (const access of definition.accesses) {
      const isOpen = requester === 'visitor' && !restrictsVisitors;
      const isAllowed = isOpen ? admitsVisitors && access === 'unset' : MANUAL[access][requester];
      const isTurnedAway = isHttp && requester === 'visitor' && !(isOpen && admitsVisitors);
      const refusal = access === 'server' && !isTurnedAway ? 'UNKNOWN_OPERATION' : 'UNAUTHORIZED';
      for (const kind of kinds) {
        const cell = `${label}: ${requester}, ${access}, ${kind}`;
        got[cell] = await call(kind, nameOf(kind, access), requester);
        expected[cell] = isAllowed ? (requester === 'caller' ? 'ada' : 'nobody') : refusal;
        if (isAllowed && kind === 'commands') runs += 1;
      }
    }
  }
  expect(got).toEqual(expected);
  return runs;
}

test('the manual has a row for each access', () => {
  expect(Object.keys(MANUAL)).toEqual(['public', 'unset', 'server']);
});

const CASES = Object.keys(DEFINITIONS).flatMap((one) => Object.keys(SETUPS).map((s) => [one, s]));

test.each(CASES)('a definition with %s, on a member with %s', async (name, setup) => {
  const definition = DEFINITIONS[name];
  const machine = define(definition);
  const node = await startMember({
    id: 1,
    machine,
    apis: { http: '127.0.0.1:0' },
    ...SETUPS[setup],
  });
  await until('a leader', () => node.isLeader);
  const token = setup === 'no tokens' ? '' : OPERATOR;
  const stale = (access) => clientOf(node, define(definition, undefined, access), token);
  const ways = {
    HTTP: {
      call: byHttp(node),
      isHttp: true,
      requesters: token === '' ? ['visitor', 'caller'] : REQUESTERS,
      admitsVisitors: setup !== 'tokens',
    },
    client: { call: byMethods(await clientOf(node, machine, token)) },
    'client that takes all operations for public': { call: byMethods(await stale('public')) },
    'client that knows no access': {
      call: byMethods(
        await clientOf(
          node,
          define({ ...definition, hasCaller: false }, undefined, 'unset'),
          token,
        ),
      ),
      requesters: ['visitor', 'server'],
    },
    "createNode's handle": { call: byMethods(node) },
    'command line': {
      call: byCommandLine(node, token),
      kinds: ['commands', 'queries'],
      requesters: ['caller', 'server'],
    },
  };

  let runs = 0;
  for (const [label, way] of Object.entries(ways)) runs += await check(label, definition, way);
  expect(await node.queries.runs()).toBe(runs);
});

test.each(Object.keys(DEFINITIONS).slice(0, 2))(
  'a definition with %s, in a unit test',
  async (name) => {
    const app = testMachine(define(DEFINITIONS[name]));
    const way = { call: byTestMachine(app), kinds: ['commands', 'queries'] };
    const runs = await check('testMachine', DEFINITIONS[name], way);
    expect(app.queries.runs()).toBe(runs);
  },
);

test('the rule holds on a follower of an older leader, and for a client of that leader', async ({
  skip,
}) => {
  const build = await releasedBuild();
  if (build === null) skip();
  const old = await importReleased(build, 'packages/seedraft/dist/index.js');
  const definition = DEFINITIONS['only a caller'];
  const machine = define(definition);
  const places = [];
  for (const id of [1, 2])
    places.push({ id, address: await freeAddress(), clientAddress: await freeAddress() });
  const own = (at) => ({
    ...places[at],
    peers: [places[1 - at]],
    tokens,
    apis: { http: '127.0.0.1:0' },
  });
  const [leader, follower] = await Promise.all([
    startMember({ ...own(0), machine: define(definition, old) }, old.createNode),
    startMember({ ...own(1), machine }),
  ]);
  await until('the old leader', async () => {
    if (follower.isLeader) await follower.transferLeader(1).catch(() => {});
    return leader.isLeader;
  });

  const ways = {
    HTTP: { call: byHttp(follower), isHttp: true },
    "createNode's handle": { call: byMethods(follower) },
    client: { call: byMethods(await clientOf(leader, machine, OPERATOR)) },
  };
  let runs = 0;
  for (const [label, way] of Object.entries(ways)) runs += await check(label, definition, way);
  expect([await follower.queries.runs(), leader.isLeader]).toEqual([runs, true]);
});
