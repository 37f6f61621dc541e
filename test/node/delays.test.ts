/**
 * Proves that a member names its own stalls, slow writes and slow or silent followers, charges its
 * own lost time to nobody else, and sums up repetitions.
 */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Delays } from '../../packages/node/src/driver/delays.ts';
import { Silence } from '../../packages/node/src/peers/silence.ts';
import { HostClock } from '../../packages/node/src/runtime/clock.ts';
import { eventLog } from '../../packages/node/src/runtime/events.ts';
import { RunningClock } from '../../packages/node/src/runtime/running-clock.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] }));
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const run = (ms) => vi.advanceTimersByTime(ms);

function member(size = 3) {
  const began = Date.now();
  let skipped = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => Date.now() - began + skipped);
  const clock = new HostClock(() => {});
  const thread = { ran: 0, waited: 0 };
  const runningClock = new RunningClock(clock, () => ({ ...thread }));
  const events = [];
  const members = ['n1', 'host-b', 'n3'].slice(0, size).map((name, at) => ({ id: at + 1, name }));
  const delays = new Delays({
    clock,
    runningClock,
    log: eventLog((event) => events.push(event)),
    electionTimeoutMin: 1000,
    electionTimeoutMax: 2000,
    configuration: () => ({ members }),
  });
  delays.start();
  const step = (message, effects = {}) =>
    delays.onStep(message, { messages: [], events: [], ...effects }, runningClock.now());
  return {
    delays,
    runningClock,
    lines: () => events.splice(0).map(({ level, sentence }) => `${level} ${sentence}`),
    /** Time passes, but no timer fires. */
    stall(ms, ran = 0, waited = 0) {
      skipped += ms;
      thread.ran += ran;
      thread.waited += waited;
    },
    become: (role) => step({ type: 'Tick' }, { events: [{ type: 'BecameRole', role }] }),
    send(to, round, index = 0) {
      const entries = index > 0 ? [{}] : [];
      const message = { type: 'AppendEntries', to, round, prevLogIndex: index - 1, entries };
      step({ type: 'Tick' }, { messages: [message] });
    },
    answer(from, round, matchIndex, type = 'AppendEntriesReply') {
      step({ type: 'Receive', rpc: { type, from, round, matchIndex, success: true } });
    },
  };
}

test.each([
  [0, 0, 'paused', 'its process or host was paused'],
  [2900, 50, 'code', 'code or garbage collection'],
  [400, 2500, 'code', 'code or garbage collection'],
  [40, 2900, 'cpu', 'its host gave it too little CPU time'],
])(
  'a stall with %i ms on a CPU and %i ms of waiting is of the kind %s',
  (ran, waited, kind, text) => {
    const { stall, lines, delays } = member();
    run(1000);
    stall(2900, ran, waited);
    run(100);
    expect(lines()).toEqual([expect.stringContaining(`warn did not run for 3.0 s: ${text}`)]);
    expect(delays.stalledMilliseconds).toEqual({ cpu: 0, code: 0, paused: 0, [kind]: 3000 });
  },
);

test('a calm member logs nothing, and a stall that can cause no election is no warning', () => {
  const { stall, lines, delays } = member(1);
  run(60_000);
  stall(300);
  delays.onWrite(400);
  run(100);
  expect(lines()).toEqual([]);
  stall(5000);
  run(100);
  expect(lines()).toEqual([expect.stringMatching(/^info did not run/)]);
});

test('a delay is logged once, and then summed up in growing periods', () => {
  const { delays, lines } = member();
  for (let second = 0; second < 31; second += 1) {
    delays.onWrite(second === 5 ? 900 : 600);
    run(1000);
  }
  delays.stop();
  expect(lines()).toEqual([
    'info its disk took 0.6 s for a write',
    'info 9 more times in the last 10 s; the longest: its disk took 0.9 s for a write',
    'info 20 more times in the last 20 s; the longest: its disk took 0.6 s for a write',
    'info once more in the last 1 s: its disk took 0.6 s for a write',
  ]);
  expect(vi.getTimerCount()).toBe(0);
});

test('a stall is not charged to a peer, whose own silence is still noticed', () => {
  const { runningClock, stall } = member();
  const onSilent = vi.fn();
  new Silence(runningClock, () => 2000, onSilent).sent({ type: 'PreVote' });
  run(1000);
  stall(60_000);
  const before = runningClock.now();
  run(800);
  expect([before, onSilent.mock.calls]).toEqual([1100, []]);
  run(200);
  expect(onSilent).toHaveBeenCalledOnce();
});

test('a timer that comes due during a stall waits for the rest of its time', () => {
  const { stall } = member();
  const timers = [];
  const clock = new RunningClock({ after: (delay, fire) => void timers.push({ delay, fire }) });
  clock.start(() => {});
  const action = vi.fn();
  clock.after(1000, action);
  stall(5000);
  timers.at(-1).fire();
  expect([action.mock.calls, timers.at(-1).delay]).toEqual([[], 900]);
});

test("a follower's slow acknowledgement is given beside its round trip", () => {
  const { become, send, answer, stall, lines } = member();
  become('leader');
  for (const id of [2, 3]) send(id, 1, 5);
  run(4);
  answer(2, 1, 4);
  run(796);
  answer(2, 1, 5);
  answer(3, 1, 5);
  expect(lines()).toEqual([
    'info member 2 (host-b) took 0.8 s to acknowledge an entry, and 4 ms to answer a heartbeat',
    'info member 3 took 0.8 s to acknowledge an entry, and 0.8 s to answer a heartbeat',
  ]);

  run(60_000);
  send(2, 2, 6);
  stall(3000);
  answer(2, 2, 6);
  send(3, 2);
  run(700);
  answer(3, 2, 5);
  expect(lines()).toEqual([
    expect.stringContaining('did not run'),
    'info member 3 took 0.7 s to answer a heartbeat',
  ]);
});

test('a quick answer to a heartbeat is not logged, however long ago the last entry was sent', () => {
  const { become, send, answer, lines } = member();
  become('leader');
  send(2, 1, 5);
  answer(2, 1, 5);
  run(5000);
  send(2, 2);
  answer(2, 2, 5);
  expect(lines()).toEqual([]);
});

test('a leader that steps down says who was silent, unless it did not run itself', () => {
  const { become, send, answer, stall, lines, delays } = member();
  const stepDown = { type: 'BecameRole', role: 'follower', reason: 'a majority fell silent' };
  become('leader');
  for (const id of [2, 3]) send(id, 1);
  run(2000);
  answer(3, 0, 0, 'PreVote');
  become('follower');
  expect(lines()).toEqual([
    'warn steps down; it ran and sent heartbeats, but got no answer from member 2 (host-b) for 2.0 s, nor from member 3 for 2.0 s, whose own requests still arrived',
  ]);
  expect(delays.explain(stepDown, { type: 'Tick' })).toBe(stepDown);

  run(60_000);
  become('leader');
  for (const id of [2, 3]) send(id, 2);
  stall(3000);
  become('follower');
  expect(lines()).toEqual([expect.stringContaining('did not run')]);
  expect(delays.explain(stepDown, { type: 'Tick' }).reason).toBe('it did not run for 3.0 s');
  expect(delays.explain(stepDown, { type: 'Receive' })).toBe(stepDown);
});
