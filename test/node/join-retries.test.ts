/**
 * Proves that the error code of a refusal decides whether a join is retried, and that loopback
 * hosts are recognised by address.
 */
import { expect, test } from 'vitest';
import { becomeVoter } from '../../packages/node/src/join/become-voter.ts';
import { join } from '../../packages/node/src/join/join.ts';
import { isLoopbackHost } from '../../packages/node/src/net/address.ts';

/** The number of requests within ten seconds of virtual time. */
async function attempts(host, answer) {
  let now = 0;
  let count = 0;
  const clock = {
    now: () => now,
    after(ms, action) {
      now += ms;
      action();
    },
  };
  const dial = (address) => ({
    async ask() {
      count += 1;
      return typeof answer === 'function' ? answer(address) : answer;
    },
    close() {},
  });
  await join({ endpoints: [`${host}:7401`], clock, within: 10_000, log() {}, dial }, null);
  return count;
}

test.each(['db1', 'TICKETS-1', 'VERSION-2', 'UNAUTHORIZED'])('%s is retried', async (host) => {
  expect(
    await attempts(host, { ok: false, code: 'CONNECTION_LOST', reason: `${host} is unknown` }),
  ).toBeGreaterThan(5);
});

test.each([
  { ok: false, code: 'WRONG_CLUSTER', reason: 'another cluster' },
  { ok: true, reply: { type: 'Refused', code: 'UNAUTHORIZED' } },
])('%j is not retried', async (answer) => {
  expect(await attempts('db1', answer)).toBe(1);
});

test("a leader's address that times out is tried less often than the endpoint", async () => {
  const dials = { 'lb:7401': 0, 'leader:7401': 0 };
  const value = { role: 'follower', leaderAddress: 'leader:7401' };
  await attempts('lb', (address) => {
    dials[address] += 1;
    if (address === 'lb:7401') return { ok: true, reply: { type: 'Ok', value } };
    return { ok: false, code: 'TIMEOUT', reason: '' };
  });
  expect(dials['leader:7401']).toBeGreaterThan(0);
  expect(dials['lb:7401']).toBeGreaterThan(4 * dials['leader:7401']);
});

test("a learner leaves a follower behind a balancer, and keeps the leader's connection", async () => {
  const asked = [];
  const closed = [];
  const roles = ['follower', 'leader', 'follower'];
  const dial = () => {
    const role = roles.shift();
    return {
      async ask({ type }) {
        asked.push(`${type} of the ${role}`);
        const value = { role };
        const reply =
          type === 'Status' ? { type: 'Ok', value } : { type: 'Refused', code: 'LAGGING' };
        return { ok: true, reply };
      },
      close: () => closed.push(role),
    };
  };
  await becomeVoter(
    { clock: { after: (_, action) => action() }, log() {}, endpoints: ['lb:7401'], dial },
    {
      isOwn: () => true,
      role: () => 'learner',
      configurationIndex: () => 1,
      hasJoined: () => false,
      predecessors: () => [],
      leaderAddress: () => '',
      isStopped: () => asked.length >= 5,
    },
  );
  const round = ['Status of the leader', 'ChangeMembership of the leader'];
  expect(asked).toEqual(['Status of the follower', ...round, ...round]);
  expect(closed).toEqual(['follower', 'leader']);
});

test('only addresses of this machine are loopback', () => {
  const own = ['localhost', '127.0.0.1', '127.8.9.255', '127.1', '::1', '::ffff:127.0.0.1'];
  const others = ['127.example.test', '127.0.0.1.example.test', '127.0.0.256', 'localhost.test'];
  expect([...own, ...others].filter(isLoopbackHost)).toEqual(own);
});
