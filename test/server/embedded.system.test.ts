/** Proves that a member of `createNode` fits into a service: its addresses, its role, its calls. */
import { newMember } from 'seedraft/core';
import { createNode } from 'seedraft/server';
import { expect, onTestFinished, test, vi } from 'vitest';
import { withOptionNames } from '../../packages/server/src/option-names.ts';
import { leaderAsker } from '../../packages/server/src/serve/ask-leader.ts';
import { runProgram } from '../tools/command.ts';
import { freeAddress, startMember, temporaryFolder, untilBound } from '../tools/members.ts';
import { until } from '../tools/until.ts';

class Counter {
  total = 0;
  isBroken = false;
  apply(by) {
    if (this.isBroken) throw new Error('broken');
    this.total += by;
    return this.total;
  }
  query() {
    return this.total;
  }
  snapshot() {
    return [this.total].values();
  }
  restore(chunks) {
    [this.total] = chunks;
  }
}
const machine = () => new Counter();
/** On a busy host, the default would let the leader change in the middle of a test. */
const config = { electionTimeoutMin: 4000, electionTimeoutMax: 6000 };
const PATIENT = { timeout: 120_000 };

async function startThree(optionsFor = () => ({})) {
  const all = [];
  for (const id of [1, 2, 3]) all.push({ id, address: await freeAddress() });
  const nodes = await Promise.all(
    all.map((self, at) =>
      startMember({ ...self, peers: all.toSpliced(at, 1), machine, config, ...optionsFor(self) }),
    ),
  );
  await nodes[0].propose(1, PATIENT);
  await until('a leader', () => nodes.some((node) => node.isLeader));
  const leader = nodes.find((node) => node.isLeader);
  return { nodes, leader, follower: nodes.find((node) => node !== leader) };
}

/** Records each run of a leader's task. */
function runsOn(node) {
  const runs = [];
  const end = node.whileLeader((signal, term) =>
    runs.push({ signal, term, total: node.stateMachine.total }),
  );
  return { runs, end };
}

test('members listen on every interface, and tell others the address that they advertise', async () => {
  const onAll = (address) => address.replace('127.0.0.1', '0.0.0.0');
  const client = await freeAddress();
  const { nodes, leader } = await startThree(({ id, address }) => ({
    address: onAll(address),
    clientAddress: id === 1 ? onAll(client) : undefined,
    advertise: { peer: address, ...(id === 1 && { client }) },
    secret: 'sixteen characters',
    tokens: [{ token: 'the-token-of-an-admin', role: 'admin' }],
  }));
  expect(nodes[0].clientAddress).toBe(client);
  expect(JSON.stringify(leader.peers)).not.toContain('0.0.0.0');
});

test.each([
  [
    { address: '0.0.0.0:1', insecure: true },
    /wildcard.* in the option advertise\.peer for members/,
  ],
  [{ advertise: 'a:1' }, /^advertise: give an object/],
  [{ advertise: { peer: 'a' } }, /^advertise\.peer: "a" is not host:port/],
  [{ advertise: { client: 'a:1' } }, /needs clientAddress/],
  [{ machine: () => {} }, /must return the state machine/],
  [{ machine: () => null }, /must return the state machine/],
  [{ ticket: { reservedId: 2, leaderAddr: '', peers: [] } }, /the option clientAddress/],
])('%j is refused with its remedy', async (options, message) => {
  const start = createNode({ address: await freeAddress(), data: temporaryFolder(), ...options });
  await expect(start).rejects.toThrow(message);
});

test('messages name options instead of flags, except in commands', () => {
  expect(withOptionNames('Use --join, --state disk or --stale; see `seedraft x --data d`.')).toBe(
    "Use the option join, the option state: 'disk' or --stale; see `seedraft x --data d`.",
  );
});

test('a follower without a client port is told which option it lacks', async () => {
  const { follower } = await startThree(() => ({ clientAddress: undefined }));
  await until('the first record', () => follower.status().configurationIndex > 0);
  const refusal = {
    outcome: 'not applied',
    message: expect.stringMatching(/clientAddress.*peers/),
  };
  await expect(follower.leave()).rejects.toMatchObject(refusal);
  await expect(follower.campaign()).rejects.toMatchObject(refusal);
});

test('the holder of a ticket waits for no vote, and passes `force` on to the leader', async () => {
  const leader = await startMember({ id: 1 });
  await untilBound(leader);
  const address = await freeAddress();
  const holder = await startMember({ address, ticket: await leader.requestId(address, PATIENT) });
  const isSettled = ({ commitIndex, lastIndex, configuration }) =>
    commitIndex === lastIndex &&
    configuration.members.every((one) => one.incarnation !== '' && one.clientAddress !== '');
  await until(
    'the record',
    () => holder.status().leaderAddress !== '' && isSettled(leader.status()),
  );
  expect(holder.status().joining).toBeNull();

  const member = { ...newMember(9, 'voter'), peerAddress: await freeAddress() };
  const request = { type: 'ChangeMembership', changes: [{ type: 'add', member }], mode: 'single' };
  // The member's own method has a fixed timeout, which a busy host could use up.
  const ask = leaderAsker(
    () => holder.status(),
    () => ({}),
  );
  const forced = ask({ ...request, force: true }, PATIENT.timeout);
  const reply = await Promise.race([forced, until('the change', () => leader.clusterSize === 3)]);
  expect(leader.clusterSize, JSON.stringify(reply)).toBe(3);
});

test('a listener that throws does not keep a leader from stopping', async () => {
  const node = await startMember({ id: 1, address: await freeAddress(), machine });
  await node.propose(1, PATIENT);
  const roles = [];
  node.onChange((role) => {
    if (role !== 'leader') throw new Error('careless');
  });
  node.onChange((role) => roles.push(role));
  await node.stop();
  expect([(await node.stopped).code, roles.at(-1)]).toEqual(['STOPPED', 'follower']);
});

test('a member that stops while it looks for votes is a follower', async () => {
  const peers = [{ id: 2, address: await freeAddress() }];
  const address = await freeAddress();
  const [node, other] = await Promise.all([
    startMember({ id: 1, address, peers }),
    startMember({ ...peers[0], peers: [{ id: 1, address }] }),
  ]);
  await until('a leader', () => node.leaderId !== 0);
  other.setIsolated(true);
  await until('the search', () => node.status().role === 'pre-candidate');
  await node.stop();
  expect(node.status().role).toBe('follower');
});

test('a leader that has failed no longer leads, and its task is aborted', async () => {
  const { nodes, leader } = await startThree();
  const tasks = nodes.map(runsOn);
  const { runs } = tasks[nodes.indexOf(leader)];
  await until('the task', () => runs.length > 0);
  const roles = [];
  leader.onChange((role) => roles.push(role));

  leader.stateMachine.isBroken = true;
  await leader.propose(1).catch(() => {});
  expect((await leader.stopped).code).toBe('MACHINE_ERROR');
  expect([leader.isLeader, leader.leaderId, roles.at(-1)]).toEqual([false, 0, 'follower']);
  expect(leader.status()).toMatchObject({ role: 'follower', leaderAddress: '' });
  expect(runs.every(({ signal }) => signal.aborted)).toBe(true);

  const running = () => tasks.flatMap((task) => task.runs).filter(({ signal }) => !signal.aborted);
  await until('the next task', () => running().length > 0);
  expect(running()[0].term).toBeGreaterThan(runs[0].term);
});

test('a task starts only once a restarted leader has its state, and ends when stop begins', async () => {
  const options = { id: 1, address: await freeAddress(), data: temporaryFolder(), machine };
  const first = await startMember(options);
  await Promise.all(Array.from({ length: 50 }, () => first.propose(1, PATIENT)));
  await first.stop();

  const node = await startMember(options);
  const { runs } = runsOn(node);
  const ended = runsOn(node);
  ended.end();
  await until('the task', () => runs.length > 0);
  expect(runs).toMatchObject([{ total: 50, signal: { aborted: false } }]);
  const stopping = node.stop();
  expect(runs[0].signal.aborted).toBe(true);
  await stopping;
  expect([ended.runs, runsOn(node).runs]).toEqual([[], []]);
});

test('a task that fails is a warning, and a command has a timeout and a signal', async () => {
  const { nodes, leader, follower } = await startThree();
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => vi.restoreAllMocks());
  for (const node of nodes) node.whileLeader(() => Promise.reject(new Error('no luck')));
  await until('the warning', () => warn.mock.calls.length > 0);
  expect(warn.mock.calls[0][0]).toContain('no luck');

  const signal = AbortSignal.abort();
  await expect(leader.propose(1, { signal })).rejects.toMatchObject({
    code: 'ABORTED',
    outcome: 'not applied',
  });
  follower.setIsolated(true);
  const calls = [undefined, { timeout: 1 }].map((options) =>
    follower.propose(1, options).catch(() => options),
  );
  expect(await Promise.race(calls)).toEqual({ timeout: 1 });
  follower.setIsolated(false);
  expect(await leader.propose(0, PATIENT)).toBeGreaterThan(0);
});

test('seedraft/server runs a member without loading the simulator', async () => {
  const options = {
    address: await freeAddress(),
    httpAddress: await freeAddress(),
    data: temporaryFolder(),
  };
  const hook = `export function resolve(name, context, next) {
    const found = next(name, context);
    return found.then((one) => (/(sim|testbed|programs)\\/dist\\//.test(one.url) ? Promise.reject(new Error(one.url)) : one));
  }`;
  const program = (entry) => `
    (await import('node:module')).register('data:text/javascript,' + encodeURIComponent(${JSON.stringify(hook)}));
    const node = await (await import('${entry}')).createNode(${JSON.stringify(options)});
    await node.propose(['put', 'default', 'a', 1], { timeout: 120000 });
    await node.stop();`;
  const run = (entry) =>
    runProgram(process.execPath, ['--input-type=module', '-e', program(entry)]);
  expect(await run('seedraft/server')).toMatchObject({ code: 0 });
  expect((await run('seedraft')).stderr).toContain('/dist/');
});
