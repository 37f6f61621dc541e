/**
 * Proves how each proposal outcome of the core maps to a reply, and that only one tick entry is in
 * flight at a time.
 */
import type { Entry } from 'seedraft/core';
import { describe, expect, test } from 'vitest';
import { Proposals } from '../../packages/replica/src/clients/proposals.ts';
import { ClusterTime } from '../../packages/replica/src/sessions/cluster-time.ts';
import { TickEntries } from '../../packages/replica/src/sessions/tick-entries.ts';

const entry = (index: number, term: number): Entry => ({
  index,
  term,
  kind: 'command',
  data: new Uint8Array(0),
  checksum: 0,
  configuration: null,
});
const OK = { refused: null, value: 'result' } as const;
const APPLIED = 10;
const COMMITTED = 12;
const LEADER = 2;

function decide(result: Parameters<Proposals['decided']>[1], forwarded = -1) {
  const requests = new Proposals();
  requests.open(1, 100, forwarded);
  return { requests, answer: requests.decided(1, result, APPLIED, COMMITTED, LEADER) };
}

describe('outcomes', () => {
  test('rejected and unknown outcomes are passed on', () => {
    const rejected = { outcome: 'rejected', code: 'NO_SPACE', leader: 3 } as const;
    expect(decide(rejected).answer?.reply).toEqual({
      type: 'Refused',
      code: 'NO_SPACE',
      leader: 3,
    });
    const unknown = { outcome: 'unknown', index: 11, term: 2 } as const;
    expect(decide(unknown).answer?.reply).toEqual({ type: 'Unknown', index: 11, term: 2 });
  });

  test('a superseded proposal is refused only if another entry is committed at its index', () => {
    const superseded = (index: number) => ({ outcome: 'superseded', index, term: 2 }) as const;
    expect(decide(superseded(12)).answer?.reply).toMatchObject({ code: 'NOT_LEADER' });
    expect(decide(superseded(13)).answer?.reply).toMatchObject({ type: 'Unknown' });
  });

  test('a committed proposal waits for its own entry, not another at the same index', () => {
    const committed = { outcome: 'committed', index: 11, term: 2 } as const;
    const { requests, answer } = decide(committed);
    expect(answer).toBeNull();
    expect(requests.applied(entry(10, 2), OK, LEADER)).toBeNull();
    expect(requests.applied(entry(11, 2), OK, LEADER)).toEqual({
      requestId: 100,
      reply: { type: 'Ok', index: 11, value: 'result' },
    });
    expect(requests.applied(entry(11, 2), OK, LEADER)).toBeNull();
    expect(() => decide(committed).requests.applied(entry(11, 3), OK, LEADER)).toThrow(
      /11@2.*11@3/,
    );
  });

  test('a forwarded proposal that is already applied is answered with the kept result of its entry', () => {
    const committed = { outcome: 'committed', index: 9, term: 2 } as const;
    expect(decide(committed, 8).answer?.reply).toEqual({ type: 'Unknown', index: 9, term: 2 });
    const requests = new Proposals();
    requests.open(1, 100, 8);
    // However many entries follow before the leader's answer arrives.
    for (let index = 9; index < 2000; index += 1) {
      expect(requests.applied(entry(index, 2), OK, LEADER)).toBeNull();
    }
    expect(requests.decided(1, committed, APPLIED, COMMITTED, LEADER)?.reply).toMatchObject({
      type: 'Ok',
      value: 'result',
    });
  });

  test('an answer to a request that is not pending violates an invariant', () => {
    const unknown = { outcome: 'unknown', index: 11, term: 2 } as const;
    const { requests } = decide(unknown);
    expect(() => requests.decided(1, unknown, APPLIED, COMMITTED, LEADER)).toThrow(/not open/);
  });
});

test('only one tick entry is in flight at a time, and the next is due after the minimum interval', () => {
  const ticks = new TickEntries(new ClusterTime(0), 20);
  expect(ticks.dueAt).toBe(Infinity);
  ticks.expect(10);
  expect(ticks.dueAt).toBe(10);
  ticks.propose(10, 5);
  expect(ticks.dueAt).toBe(Infinity);
  expect(ticks.ended(4)).toBe(false);
  expect(ticks.ended(5)).toBe(true);
  expect(ticks.dueAt).toBe(30);
});
