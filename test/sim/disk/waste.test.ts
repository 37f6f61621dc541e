/**
 * Proves that each kind of wasted work in a store or its rows is a finding, unless it has a reason.
 */

import { describe, it } from 'vitest';
import { chunkKey, groupKey } from '../../../packages/store/src/format/keys.ts';
import { encodeTailMarker } from '../../../packages/store/src/index.ts';
import { StoreEfficiencyRules } from '../../../sim/src/disk/store-efficiency-rules.ts';
import { CheckedRows } from '../../../sim/src/raft/checkers/checked-rows.ts';
import { expectViolation } from '../properties/violates.ts';

describe('a store', () => {
  const hardState = { term: 1, votedFor: 0 };
  const chunks = [0, 1, 2].map((offset) => chunkKey('s', offset));
  const putting = (...keys) => ({ puts: keys.map((key) => ({ key })), deletes: [] });
  const deleting = (...deletes) => ({ puts: [], deletes });

  function store() {
    const chain = {
      hardState,
      base: { firstSeq: 1 },
      snapshot: null,
      baseFor: () => ({ firstSeq: 5 }),
    };
    return {
      chain,
      rules: new StoreEfficiencyRules(
        { name: 'n1' },
        { chain },
        { deletes: 3, reclaimedChunks: 1 },
      ),
    };
  }

  it('syncs no empty batch, and syncs its tail marker only when needed', () => {
    const { rules } = store();
    const tailMarker = (term) =>
      encodeTailMarker({
        incarnation: '',
        seq: 1,
        hash: { hi: 0, lo: 0 },
        hardState: { ...hardState, term },
        lastIndex: 0,
      });
    rules.onTailMarkerSync(tailMarker(1), true);
    rules.onTailMarkerSync(tailMarker(2), false);
    expectViolation('S25', 'term and vote have not changed', () =>
      rules.onTailMarkerSync(tailMarker(2), false),
    );
    expectViolation('S25', 'nothing in it', () => rules.onWritten(putting()));
  });

  it('frees the space of deleted groups within ten writes', () => {
    const { rules } = store();
    const deleteAndGoOn = () => {
      rules.onWritten(deleting(...[1, 2, 3, 4].map(groupKey)));
      for (let seq = 5; seq < 15; seq += 1) rules.onWritten(putting(groupKey(seq)));
    };
    deleteAndGoOn();
    rules.onReclaim(groupKey(1), groupKey(4));
    rules.onWritten(putting(groupKey(7)));
    deleteAndGoOn();
    expectViolation('S22.store-space', 'does not free', () =>
      rules.onWritten(putting(groupKey(7))),
    );
  });

  it('deletes the groups that a snapshot has replaced within ten writes', () => {
    const { rules, chain } = store();
    rules.onSeal('s', 40);
    chain.snapshot = { id: 's' };
    for (let write = 0; write <= 10; write += 1) rules.checkLog();
    expectViolation('S22', 'keeps group 1', () => rules.checkLog());
    chain.base.firstSeq = 5;
    rules.checkLog();
  });

  it('deletes the chunks of a dropped snapshot, and has few compacted at once', () => {
    const { rules } = store();
    rules.onWritten(putting(...chunks));
    rules.checkSnapshots();
    rules.onDrop('s');
    expectViolation('S22', 'keeps 3 chunks', () => rules.checkSnapshots());
    rules.onWritten(deleting(...chunks));
    rules.checkSnapshots();
    expectViolation('S22', 'compacts 3 snapshot chunks at once', () =>
      rules.onReclaim(chunks[0], chunks[2]),
    );
  });
});

describe('rows', () => {
  function watched() {
    let views = 0;
    const ignore = () => {};
    const rows = { freeze: () => ++views, release: ignore, write: ignore, read: ignore };
    return new CheckedRows(rows, 'n1', true);
  }

  it('are frozen only for a reader, and released with their snapshot', () => {
    const rows = watched();
    expectViolation('S25.scan', 'no follower or backup needs it', () => rows.freeze());
    rows.wanted('follower');
    const take = (snapshot) => {
      const view = rows.freeze();
      rows.sealed(snapshot);
      rows.dropped(snapshot);
      return view;
    };
    rows.release(take('a'));
    take('b');
    expectViolation('S22', 'keeps the frozen view', () => take('c'));
  });

  it('that were dropped are cleaned up within ten writes', () => {
    const write = (rows) => rows.write(1, { saved: { snapshot: {}, dropped: ['p'] } });
    const [idle, sweeping] = [watched(), watched()];
    for (let count = 0; count < 10; count += 1) [idle, sweeping].forEach(write);
    sweeping.read(2, 0, 'p', 'q', 10, false);
    write(sweeping);
    expectViolation('S22', 'does not delete the dropped rows', () => write(idle));
  });
});
