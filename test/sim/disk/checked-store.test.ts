/**
 * Proves that needless requests of a member to its disk are findings, and that necessary ones are
 * not.
 */
import { describe, it } from 'vitest';
import { CheckedStore } from '../../../sim/src/raft/checkers/checked-store.ts';
import { expectViolation } from '../properties/violates.ts';

const RAFT = { electionTimeoutMax: 100, heartbeatInterval: 20 };

function watched() {
  const user = { name: 'n1' };
  const ignore = () => {};
  const store = new CheckedStore({ persist: ignore, sealSnapshot: ignore }, user, {
    raft: RAFT,
    snapshot: { keep: 5 },
  });
  return { store };
}

describe('a checked store', () => {
  it('catches a repeated write that is already durable, and accepts the retry of a refused one', () => {
    const { store } = watched();
    store.persist({ seq: 1, snapshot: null });
    store.persist({ seq: 2, snapshot: null });
    store.persisted(1);
    store.persist({ seq: 2, snapshot: null });
    expectViolation('S25', 'n1 issues write 1 again', () =>
      store.persist({ seq: 1, snapshot: null }),
    );
  });

  it('catches a snapshot that keeps more entries than configured', () => {
    const { store } = watched();
    store.sealSnapshot({ id: 'a', lastIncludedIndex: 20 }, 15);
    expectViolation('S22', 'n1 keeps its entries from 16 on', () =>
      store.sealSnapshot({ id: 'b', lastIncludedIndex: 40 }, 15),
    );
  });

  it('catches retries on a full disk without backoff', () => {
    const refuse = (pause) => {
      const { store } = watched();
      for (let at = 1; at < 20; at += 1) store.refused('NO_SPACE', at * pause);
    };
    expectViolation('S25', 'n1 retries writes to its full disk again and again', () => refuse(100));
    refuse(RAFT.heartbeatInterval * 1000);
  });
});
