/** Proves that no client drops an option: each call refuses one that it does not know. */
import { defineMachine, table } from 'seedraft';
import { connect as connectPage } from 'seedraft/browser';
import { connect, openBackup } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { startMembers } from '../tools/members.ts';

const TYPO = { signol: new AbortController().signal };
const REFUSED = /^signol is not an option\./;

async function start(machine) {
  const apis = machine ? { http: '127.0.0.1:0' } : {};
  const [node] = (await startMembers(machine, 1, { apis })).nodes;
  const client = await connect({ endpoints: [node.clientAddress], machine });
  onTestFinished(() => client.close());
  return { node, client };
}

/** Returns the message with which a call throws or rejects. */
async function failureOf(call) {
  try {
    await call();
    return 'accepted';
  } catch (error) {
    return error instanceof TypeError ? error.message : String(error);
  }
}

/** Each method gets its arguments and then the typo. With `isComplete`, none may be left out. */
async function expectRefusals(object, argumentsOf, isComplete = true) {
  const descriptors = Object.getOwnPropertyDescriptors(Object.getPrototypeOf(object));
  const methods = Object.keys(descriptors).filter((name) => descriptors[name].value);
  if (isComplete) expect(methods.filter((name) => !(name in argumentsOf))).toEqual([]);
  for (const [name, given] of Object.entries(argumentsOf))
    expect(await failureOf(() => object[name](...given, TYPO)), name).toMatch(REFUSED);
}

const each = (names, given) => Object.fromEntries(names.split(' ').map((name) => [name, given]));

test('every method of a client and of a member refuses an unknown option', async () => {
  const { node, client } = await start();
  const kv = client.kv();
  await expectRefusals(kv, {
    ...each('flush count', []),
    ...each('delete get describe scan persist hllCount bloomInfo ring watch', ['k']),
    ...each('deleteMany getMany exists batch', [[]]),
    ...each('put increment append expire ringSize ringAdd ringRemove', ['k', 1]),
    ...each('hllAdd hllMerge bloomAdd bloomHas bloomMerge', ['k', ['a']]),
    bloomReserve: ['k', { capacity: 9, error: 0.1 }],
    cas: ['k', { absent: true }, 1],
    transact: [[], [['put', 'k', 1]]],
  });
  const ofClient = {
    ...each('status raiseLevel snapshot close', []),
    ...each('command watch lock holders transfer', [1]),
    batch: [[]],
    query: [1, 'stale'],
    elect: ['a', 1],
    entries: [{ from: 1, to: 1 }],
  };
  await expectRefusals(client, ofClient, false);
  await expectRefusals(client.members, {
    ...each('configuration leaveJoint', []),
    ...each('requestId join add promote demote remove update', [[]]),
    ...each('replace change', [[], 'single']),
  });
  const ofNode = {
    ...each('leaveJoint leave snapshot status campaign demote', []),
    ...each('propose requestId join transferLeader', [1]),
    ...each('query changeMembership', [[], 'stale']),
  };
  await expectRefusals(node, ofNode, false);

  const lock = await client.lock('a', { ttl: 60_000, value: 1, namespace: 'n', timeout: 60_000 });
  await expectRefusals(lock, { write: [[['put', 'k', 1]]], release: [] });
  expect([lock.isHeld, await kv.count({ mode: 'stale', unknown: undefined })]).toEqual([true, 0]);
  await lock.write([['put', 'k', 1]], { namespace: 'default', timeout: 60_000 });
  await lock.release({ timeout: 60_000 });
  expect(await kv.put('k', 2, { ifAbsent: true, ttl: 60_000 })).toMatchObject({
    status: 'conflict',
  });

  const endpoints = [node.clientAddress];
  for (const [call, message] of [
    [() => kv.put('k', 3, { ifAbsnt: true }), 'ifAbsnt is not an option. Did you mean ifAbsent?'],
    [() => kv.put('k', 3, 5000), 'options must be an object'],
    [() => kv.get('k', TYPO.signol), 'options must be an object'],
    [() => kv.delete('k', { ttl: 1 }), 'ttl is not an option. Use one of timeout, signal, or'],
    [() => kv.bloomReserve('b', { capacity: 9, error: 0.1, fixd: true }), 'BAD_COMMAND'],
    [() => client.command(1, { idempotencyKey: 'k' }), 'idempotencyKey is not an option'],
    [() => node.query(1, { mode: 'stale' }), 'give the mode before the options'],
    [() => client.query(1, { mode: 'stale' }), 'give the mode before the options'],
    [() => kv.get('k', { mode: 'stael' }), 'stael is not a read mode'],
    [() => kv.get('k', { timeout: '1m' }), 'give milliseconds, such as 60000, not 1m'],
    [() => kv.get('k', { signal: null }), 'accepted'],
    [() => node.query(['get', '', 'k'], 'stale', { signal: null, timeout: null }), 'accepted'],
    [() => connect({ endpoints, timeout: 1 }), 'timeout is not an option. Did you mean timeouts?'],
    [() => connect({ endpoints, timeouts: { cal: 1 } }), 'timeouts.cal is not an option'],
    [() => connect({ endpoints, backoff: { min: 1 } }), 'backoff.min is not an option'],
    [() => connect({ endpoints, tls: { CA: '' } }), 'tls.CA is not an option. Did you mean ca?'],
    [() => connect({ endpoints, tls: true }), 'tls must be an object'],
    [() => openBackup({ endpoints, mod: 'stale' }), 'Did you mean mode?'],
  ])
    expect(await failureOf(call)).toContain(message);
  expect((await kv.get('k')).value).toBe(1);
});

test('the typed calls of every client refuse an unknown option', async () => {
  const machine = defineMachine({
    state: () => ({ rows: table() }),
    commands: { add: ({ rows }) => rows.set(rows.size, true).size },
    queries: { count: ({ rows }) => rows.size },
  });
  const { node, client } = await start(machine);
  const urls = [`http://${node.apis.http}`];
  expect(() => connectPage({ urls, timout: 1 })).toThrow('Did you mean timeout?');
  const page = connectPage({ urls });
  onTestFinished(() => page.close());

  const limits = { timeout: 60_000, signal: TYPO.signol };
  for (const [at, { commands, queries, live }] of [client, node, page].entries()) {
    for (const [call, options, message] of [
      [commands.add, { idempotencykey: 'k' }, 'Did you mean idempotencyKey?'],
      [commands.add, { mode: 'stale' }, 'mode is not an option'],
      [queries.count, { idempotencyKey: 'k' }, 'idempotencyKey is not an option'],
      [live.count, { timeout: 1 }, 'timeout is not an option'],
    ])
      expect(await failureOf(() => call(undefined, options))).toContain(message);
    const own = { token: undefined, ...limits };
    expect(await commands.add(undefined, { idempotencyKey: `${at}`, ...own })).toBe(at + 1);
    expect(await queries.count(undefined, { mode: 'lease', ...own })).toBe(at + 1);
  }
});
