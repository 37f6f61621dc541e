/** Proves when the data of a member's own snapshots is dropped, whatever supersedes them. */
import { EMPTY_CONFIGURATION, type SnapshotMetadata } from 'seedraft/core';
import { expect, test } from 'vitest';
import type { Store } from '../../packages/replica/src/index.ts';
import { ClusterTime } from '../../packages/replica/src/sessions/cluster-time.ts';
import { OwnSnapshots } from '../../packages/replica/src/snapshots/own-snapshots.ts';
import { ReplicatedState } from '../../packages/replica/src/state/state.ts';
import { Ledger } from './ledger.ts';

function setUp(isDisputed = () => false) {
  const log: string[] = [];
  const store: Store = {
    persist: () => {},
    writeSnapshot: (_, offset, bytes) => log.push(`write ${offset}+${bytes.length}`),
    sealSnapshot: (metadata) => log.push(`seal ${metadata.id}`),
    readSnapshot: () => {},
    dropSnapshot: (id) => log.push(`drop ${id}`),
    writeBootstrap: () => {},
  };
  const policy = { everyEntries: 1, everyBytes: 1e9, keep: 0 };
  const own = new OwnSnapshots(
    policy,
    1 << 20,
    store,
    'b',
    null,
    1,
    () => 0,
    undefined,
    isDisputed,
  );
  const state = new ReplicatedState(
    new Ledger(),
    new ClusterTime(0),
    EMPTY_CONFIGURATION,
    undefined,
  );
  return { log, own, state };
}

const received: SnapshotMetadata = {
  id: 'received',
  lastIncludedIndex: 50,
  lastIncludedTerm: 3,
  configuration: EMPTY_CONFIGURATION,
  configurationIndex: 0,
  size: 10,
  checksum: 0,
};

test('a snapshot abandoned while being written is dropped at once', () => {
  const { log, own, state } = setUp();
  own.begin(state);
  expect(own.abandon()).toBe(true);
  expect(log.at(-1)).toBe('drop 0-0-b-1');
  own.written('0-0-b-1');
  expect(log.filter((line) => line.startsWith('write'))).toHaveLength(1);
});

test('a snapshot abandoned while being sealed is dropped after the store answers, and never becomes the base', () => {
  const { log, own, state } = setUp();
  own.begin(state);
  own.written('0-0-b-1');
  expect(log.at(-1)).toBe('seal 0-0-b-1');
  own.abandon();
  own.installed(received, 0);
  expect(log.at(-1)).toBe('seal 0-0-b-1');
  expect(own.sealed('0-0-b-1', 0)).toBeNull();
  expect(log.at(-1)).toBe('drop 0-0-b-1');
  expect(own.base).toBe(received);
});

test('a disputed member keeps its log only until it has applied what others have served', () => {
  const { own, state } = setUp(() => true);
  const keepsLog = (id) => {
    own.begin(state);
    own.written(id);
    own.sealed(id, 0);
    return own.hasKeptLog;
  };
  own.noteApplied(2 ** 24);
  expect(keepsLog('0-0-b-1')).toBe(true);
  own.noteApplied(1);
  expect(keepsLog('0-0-b-2')).toBe(false);
});

test("a received snapshot replaces the member's own base", () => {
  const { log, own, state } = setUp();
  own.begin(state);
  own.written('0-0-b-1');
  expect(own.sealed('0-0-b-1', 0)?.id).toBe('0-0-b-1');
  own.noteSent('0-0-b-1', 500);
  own.installed(received, 400);
  expect(log.at(-1)).not.toContain('drop');
  own.installed({ ...received, id: 'next' }, 600);
  expect(log.slice(-2)).toEqual(['drop 0-0-b-1', 'drop received']);
});

test.each([
  [50, false],
  [51, true],
])('after a snapshot of rows saved at 50, with %i applied, the next is due: %s', (index, isDue) => {
  const { own } = setUp();
  own.begin({ index, disk: { saved: { snapshot: received } } }, 0, false);
  expect(own.sealed('50-3-b-1', 0)).not.toBeNull();
  expect(own.isDue(0)).toBe(isDue);
});
