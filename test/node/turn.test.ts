/**
 * Proves that a leader sends without waiting for its own disk (dissertation, 10.2.1): messages
 * reach the sockets before the write reaches the store. The store gets each call once and in order.
 */
import type { Persist } from 'seedraft/core';
import { describe, expect, test } from 'vitest';
import { StoreOutbox } from '../../packages/node/src/driver/store-outbox.ts';
import { Turn } from '../../packages/node/src/runtime/turn.ts';
import type { Store } from '../../packages/replica/src/index.ts';

function write(seq: number): Persist {
  const hardState = { term: 1, votedFor: 0 };
  return { seq, hardState, snapshot: null, truncateFrom: 0, entries: [] };
}

/** A store that records its calls. */
function noting(reported: string[]): Store {
  return {
    persist: ({ seq }) => void reported.push(`persist ${seq}`),
    writeSnapshot: (id, offset) => void reported.push(`write ${id} ${offset}`),
    sealSnapshot: ({ id }) => void reported.push(`seal ${id}`),
    readSnapshot: (id) => void reported.push(`read ${id}`),
    dropSnapshot: (id) => void reported.push(`drop ${id}`),
    writeBootstrap: () => void reported.push('bootstrap'),
  };
}

const nextTurn = () => new Promise((resolve) => setImmediate(() => setImmediate(resolve)));

describe('one turn', () => {
  test('a turn sends messages first, then writes, both in order', async () => {
    const reported: string[] = [];
    const disk = new StoreOutbox(noting(reported));
    const socket = { flush: () => void reported.push('sent') };
    const turn = new Turn(
      () => {
        disk.store.persist(write(1));
        turn.flushLater(socket);
        disk.store.writeSnapshot('s', 0, new Uint8Array(1));
        disk.store.dropSnapshot('r');
        disk.store.persist(write(2));
        reported.push('worked');
      },
      () => disk.flush(),
    );
    turn.request();
    await nextTurn();
    expect(reported).toEqual(['worked', 'sent', 'persist 1', 'write s 0', 'drop r', 'persist 2']);
    disk.flush();
    expect(reported).toHaveLength(6);
  });

  test('a follower writes at once, but never ahead of a pending write', () => {
    const reported: string[] = [];
    let isFollowing = true;
    const disk = new StoreOutbox(noting(reported), () => !isFollowing);
    disk.store.persist(write(1));
    isFollowing = false;
    disk.store.persist(write(2));
    isFollowing = true;
    disk.store.persist(write(3));
    expect(reported).toEqual(['persist 1']);
    disk.flush();
    expect(reported).toEqual(['persist 1', 'persist 2', 'persist 3']);
  });
});
