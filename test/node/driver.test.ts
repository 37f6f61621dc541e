/**
 * Proves that a leader batches the commands that arrive during a disk write, and sets a timer so
 * that they do not wait for ever.
 */

import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ReplicaDriver } from '../../packages/node/src/driver/driver.ts';
import { StoreInbox } from '../../packages/node/src/driver/store-inbox.ts';
import { HostClock } from '../../packages/node/src/runtime/clock.ts';
import { RunningClock } from '../../packages/node/src/runtime/running-clock.ts';
import { PRODUCTION } from '../../packages/replica/src/index.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }));
afterEach(() => void vi.useRealTimers());

const ignore = () => {};

/** The only member of a cluster, whose writes end when the test says so. */
function leader() {
  const writes = [];
  const inbox = new StoreInbox();
  const turn = () => {
    driver.turn();
    driver.endTurn();
  };
  const clock = new HostClock(turn);
  const members = [{ id: 1, name: 'n1', role: 'voter', address: '', clientAddress: '' }];
  const driver = new ReplicaDriver({
    id: 1,
    raft: PRODUCTION.raft,
    seed: [1, 2, 3, 4],
    snapshot: PRODUCTION.snapshot,
    isDiskNearlyFull: () => false,
    facts: () => ({}),
    verdicts: { kept: [] },
    openReplayLog: () => ({ take: () => [], add: ignore, flush: ignore, close: ignore }),
    skipEntries: [],
    recovered: {
      incarnation: 'first',
      core: {
        hardState: { term: 0, votedFor: 0 },
        snapshot: null,
        entries: [],
        configuration: { members, outgoing: null, highestId: 1 },
        applied: 0,
        repairUntil: 0,
      },
    },
    machine: { apply: () => null, query: () => null },
    store: { persist: (write) => void writes.push(write) },
    clock,
    runningClock: new RunningClock(clock, () => ({ ran: 0, waited: 0 })),
    inbox,
    host: {
      ...Object.fromEntries(
        ['send', 'onConfiguration', 'onLeader', 'onRole'].map((name) => [name, ignore]),
      ),
      onFatalError(thrown) {
        throw thrown;
      },
    },
    log: ignore,
    wake: ignore,
  });
  const finishWrites = () => {
    inbox.persisted(writes.at(-1).seq);
    turn();
  };
  const command = (asker = { answered: ignore }) => {
    const request = { type: 'Command', sessionId: 0, sequence: 0, firstIncomplete: 0, command: 1 };
    driver.request(request, asker, 0);
    turn();
  };
  const query = (asker) => {
    driver.request({ type: 'Query', mode: 'linearizable', query: 1 }, asker, 0);
    turn();
  };

  turn();
  while (writes.length === 0) vi.advanceTimersToNextTimer();
  while (inbox.persistedSeq < writes.at(-1).seq) finishWrites();
  expect(driver.replica.raft.role).toBe('leader');
  const elected = writes.length;
  const entriesPerWrite = () => writes.slice(elected).map(({ entries }) => entries.length);
  return { driver, command, query, finishWrites, entriesPerWrite };
}

test('a stall during a write is not charged to the disk', () => {
  const { driver, command, finishWrites } = leader();
  command();
  const now = performance.now();
  vi.spyOn(performance, 'now').mockReturnValue(now + 3000);
  finishWrites();
  expect(driver.delays.stalledMilliseconds.paused).toBeGreaterThanOrEqual(3000);
  expect(driver.persistTimes.snapshot().sumMilliseconds).toBeLessThanOrEqual(100);
});

test('commands that reach a leader during a write share the next write', () => {
  const { command, finishWrites, entriesPerWrite } = leader();
  for (let n = 0; n < 3; n += 1) command();
  expect(entriesPerWrite()).toEqual([1]);
  finishWrites();
  expect(entriesPerWrite()).toEqual([1, 2]);
});

test('if a write does not end, a timer releases the waiting command before the next tick', () => {
  const { driver, command, entriesPerWrite } = leader();
  command();
  command();
  expect(entriesPerWrite()).toEqual([1]);
  const tick = driver.replica.deadline;
  vi.advanceTimersToNextTimer();
  expect(entriesPerWrite()).toEqual([1, 1]);
  expect(performance.now()).toBeLessThan(tick);
});

test('a query is answered during a write, and flushes waiting commands only if its client sent one', () => {
  const { command, query, entriesPerWrite } = leader();
  const [writer, reader] = [{ answered: ignore }, { answered: vi.fn() }];
  command();
  command(writer);
  query(reader);
  expect(reader.answered).toHaveBeenCalledWith(0, expect.objectContaining({ type: 'Ok' }));
  expect(entriesPerWrite()).toEqual([1]);
  query(writer);
  expect(entriesPerWrite()).toEqual([1, 1]);
});
