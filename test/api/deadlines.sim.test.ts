/**
 * Proves the gateway's time limits, in virtual time. All protocols use these limits and no others.
 */
import { setImmediate } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { MemberGateway } from '../../packages/api/src/index.ts';
import { get, put } from '../../packages/kv/src/index.ts';

const WRITE = { type: 'Command', command: put('', 'k', 1) } as const;
const READ = { type: 'Query', mode: 'linearizable', query: get('', 'k') } as const;

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }));
afterEach(() => void vi.useRealTimers());

/**
 * Sends a request to a gateway whose member knows this leader (0 for none) and answers with
 * `reply`.
 */
async function timed(asked, leader, reply, limits = {}, timeout = undefined) {
  const host = { status: () => ({ id: 1, leader }), request: async (request) => reply(request) };
  const began = performance.now();
  const answer = new MemberGateway(host as never, limits)
    .ask(asked, timeout)
    .then((got) => ({ ...got, after: performance.now() - began }));
  await vi.advanceTimersByTimeAsync(60_000);
  return answer;
}

const noLeader = () => ({ type: 'Refused', code: 'NO_LEADER', leader: 0 });
/** A leader that was cut off after it had opened a session. */
const silent = ({ type }) =>
  type === 'OpenSession' ? { type: 'Ok', index: 1 } : new Promise(() => {});

test.each([WRITE, READ])(
  'without a leader, a $type is refused after two seconds',
  async (asked) => {
    expect(await timed(asked, 0, noLeader)).toMatchObject({ code: 'NO_LEADER', after: 2000 });
    expect(await timed(asked, 0, noLeader, { leaderless: 300 })).toMatchObject({ after: 300 });
  },
);

test('with a silent leader, a write is unknown and a read is refused after five seconds', async () => {
  expect(await timed(WRITE, 1, silent)).toMatchObject({ type: 'Unknown', after: 5000 });
  expect(await timed(READ, 1, silent)).toMatchObject({ code: 'NOT_READY', after: 5000 });
  expect(await timed(WRITE, 1, silent, { within: 1500 })).toMatchObject({ after: 1500 });
});

test('refusals that name a leader are retried for five seconds', async () => {
  const busy = () => ({ type: 'Refused', code: 'OVERLOADED', leader: 2 });
  expect(await timed(WRITE, 2, busy)).toMatchObject({ type: 'Refused', after: 5000 });
});

test.each([WRITE, READ])('a $type with a timeout waits that long for a leader', async (asked) => {
  const reply = await timed(asked, 0, noLeader, {}, 45_000);
  expect(reply).toMatchObject({ code: 'NO_LEADER', after: 45_000 });
});

/**
 * Sends a write through a member that, for the first 20 s, reports that a large message is still
 * crossing a slow link. `reply` gives the cluster's answer to each attempt.
 */
async function behindTransfer(reply, { leader = 1, limits = {}, timeout = undefined } = {}) {
  const began = performance.now();
  const elapsed = () => performance.now() - began;
  const sent = [];
  const host = {
    status: () => ({ id: 1, leader }),
    sinceSlowTransfer: () => Math.max(0, elapsed() - 20_000),
    request: async ({ type }) =>
      type === 'OpenSession' ? { type: 'Ok', index: 1 } : reply(sent.push(elapsed())),
  };
  const answer = new MemberGateway(host, limits).ask(WRITE, timeout);
  const timedAnswer = answer.then(({ type }) => ({ type, after: elapsed(), sent }));
  await setImmediate();
  await vi.advanceTimersByTimeAsync(60_000);
  return timedAnswer;
}

const after = (ms, type) => new Promise((resolve) => setTimeout(resolve, ms, { type }));

test('while a large message crosses a slow link, a write neither times out nor is resent', async () => {
  expect(await behindTransfer(() => after(22_000, 'Ok'))).toMatchObject({ type: 'Ok', sent: [0] });
  expect(await behindTransfer(() => after(50_000, 'Ok'))).toMatchObject({ after: 25_000 });
  const repeated = await behindTransfer((n) => (n === 1 ? after(8000, 'Unknown') : { type: 'Ok' }));
  expect(repeated.sent[1]).toBeGreaterThan(20_000);
});

test.each([{ leader: 0 }, { limits: { within: 5000 } }, { timeout: 5000 }])(
  'a slow transfer does not extend the timeout of a write with the options %j',
  async (options) => {
    const outcome = await behindTransfer(() => after(22_000, 'Ok'), options);
    expect(outcome).toMatchObject({ type: 'Unknown', after: 5000 });
  },
);

/** Sends 5,000 writes of one key, each with an entry of its own, which overfills a session. */
async function crowd(reply) {
  const member = { id: 1, leader: 1 };
  const submitted = [];
  const request = async ({ type, command }) => {
    if (type === 'OpenSession') return { type: 'Ok', index: 1 };
    submitted.push(command[3]);
    return reply(command[3], member);
  };
  const gateway = new MemberGateway({ status: () => member, request }, { showsRevisions: true });
  const began = performance.now();
  const replies = Array.from({ length: 5000 }, async (_, number) => {
    const got = await gateway.ask({ type: 'Command', command: put('', 'k', number) });
    return { ...got, after: performance.now() - began };
  });
  await setImmediate();
  await vi.advanceTimersByTimeAsync(60_000);
  return { submitted, replies: await Promise.all(replies) };
}

test('writes that wait for room in the session keep their order, also behind a slow one', async () => {
  const { submitted, replies } = await crowd((number) =>
    after(number % 1500 === 0 ? 203 : 5, 'Ok'),
  );
  expect(replies.filter(({ type }) => type !== 'Ok')).toEqual([]);
  expect(submitted).toEqual([...replies.keys()]);
});

test('a write whose time has run out while it waited for room is refused, and never sent', async () => {
  const { submitted, replies } = await crowd(() => new Promise(() => {}));
  expect(submitted).toHaveLength(2048);
  expect(replies.filter(({ code }) => code === 'OVERLOADED')).toHaveLength(5000 - 2048);
});

test('without a leader, the wait for room counts towards the two seconds', async () => {
  const { replies } = await crowd((_, member) => {
    member.leader = 0;
    return noLeader();
  });
  expect(replies.at(-1)).toMatchObject({ type: 'Refused', after: 2000 });
});
