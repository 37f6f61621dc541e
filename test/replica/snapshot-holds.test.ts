/** Proves which answers renew the hold on a snapshot. */
import { expect, test, vi } from 'vitest';
import { SnapshotSender } from '../../packages/replica/src/snapshots/sender.ts';

function renewals(state: string, bytes: number): number {
  const snapshot = { id: 's', size: 100 };
  const follower = { id: 2, state: 'snapshot', silentFor: 0 };
  const raft = { snapshot, status: () => ({ followers: [follower] }) };
  const store = { readSnapshot() {} };
  const member = {
    now: 1,
    raft,
    store,
    state: { disk: null },
    config: { electionTimeoutMax: 100 },
  };
  const noteSent = vi.fn();
  const sender = new SnapshotSender(member, { rowsOf() {}, noteSent });
  sender.send({ type: 'InstallSnapshot', to: 2, snapshot, offset: 0, length: 50 });
  noteSent.mockClear();
  follower.state = state;
  sender.noteStored(2, 's', bytes);
  return noteSent.mock.calls.length;
}

test.each([
  ['snapshot', 50, 1],
  ['snapshot', 100, 0],
  ['probe', 50, 0],
])(
  'a follower in the state %s that has %i of 100 bytes renews it %i times',
  (state, bytes, count) => {
    expect(renewals(state, bytes)).toBe(count);
  },
);
