/**
 * Proves that needless requests of a member to its disk are findings, and that necessary ones are
 * not.
 */
import { describe, it } from 'vitest';
import { CheckedStore } from '../../../sim/src/raft/checked-store.ts';
import { expectViolation } from '../properties/violates.ts';

const RAFT = { electionTimeoutMax: 100, heartbeatInterval: 20 };

function watched() {
  const user = { name: 'n1', diskFaults: 'none', at: 0, clock: () => user.at };
  const ignore = () => {};
  const store = new CheckedStore(
    {
      persist: ignore,
      writeSnapshot: ignore,
      sealSnapshot: ignore,
      readSnapshot: ignore,
      dropSnapshot: ignore,
    },
    user,
    { raft: RAFT },
  );
  const take = (id, at) => {
    user.at = at;
    store.writeSnapshot(id, 0, new Uint8Array(1));
    store.sealSnapshot({ id }, 0);
  };
  return { store, take };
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

  it('catches retries on a full disk without backoff', () => {
    const refuse = (pause) => {
      const { store } = watched();
      for (let at = 1; at < 20; at += 1) store.refused('NO_SPACE', at * pause);
    };
    expectViolation('S25', 'n1 asks its full disk again and again', () => refuse(100));
    refuse(RAFT.heartbeatInterval * 1000);
  });

  it('catches replaced snapshots that are kept, unless followers still request them', () => {
    const { take } = watched();
    for (const [place, id] of ['a', 'b', 'c'].entries()) take(id, place * 2500);
    expectViolation('S22', 'n1 keeps old snapshots: a, b', () => {
      take('d', 7500);
      take('e', 10_000);
    });
    const tidy = watched();
    for (const [place, id] of ['a', 'b', 'c', 'd', 'e'].entries()) {
      tidy.take(id, place * 2500);
      tidy.store.readSnapshot('a', 0, 1);
      if (id !== 'a') tidy.store.dropSnapshot(String.fromCharCode(id.charCodeAt(0) - 1));
    }
  });
});
