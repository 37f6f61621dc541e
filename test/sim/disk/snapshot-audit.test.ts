/** Proves which replaced snapshots a member may keep, and that a full disk excuses none. */
import { test } from 'vitest';
import { SnapshotAudit } from '../../../sim/src/raft/checkers/snapshot-audit.ts';
import { BOUNDS } from '../../../sim/src/violations/bounds.ts';
import { expectViolation } from '../properties/violates.ts';

const RETAINED = BOUNDS.snapshotTimeouts * 100;

/** The member has started from the snapshot "old", and never drops it. */
function audited() {
  const member = {
    name: 'n1',
    now: 0,
    clock: () => member.now,
    diskFaults: 'hindered',
    disk: { storedSnapshot: 'old' },
    store: { snapshots: new Set(), isWriting: () => false },
  };
  const audit = new SnapshotAudit(member, { raft: { electionTimeoutMax: 100 } });
  const replaceAt = (now) => {
    member.now = now;
    audit.onReplaced('new');
  };
  return { audit, replaceAt };
}
const expectNeedless = (action) =>
  expectViolation('S22', 'n1 keeps snapshots that nothing needs: old', action);

test('a snapshot that no follower has requested must be dropped at once', () => {
  expectNeedless(() => audited().replaceAt(1));
});

test('a snapshot may stay for as long as followers still request it', () => {
  const { audit, replaceAt } = audited();
  for (const round of [1, 2, 3]) {
    audit.onSend({ id: 'old' });
    replaceAt(round * RETAINED);
  }
  expectNeedless(() => replaceAt(3 * RETAINED + 1));
});

test('a snapshot that could not be read may stay', () => {
  const { audit, replaceAt } = audited();
  audit.onSend({ id: 'old' });
  audit.onFailed('old', 'NO_SPACE');
  expectNeedless(() => replaceAt(2 * RETAINED));
  audit.onFailed('old', 'EIO');
  replaceAt(3 * RETAINED);
});
