/** Proves that a member stops instead of applying entries out of order. */
import { expect, test } from 'vitest';
import { Applier } from '../../packages/replica/src/applier.ts';

test('a gap in the committed entries breaks an invariant', () => {
  const applier = new Applier({
    member: { state: { index: 4, disk: null } },
    replacement: {},
    snapshots: { isReady: true, receiver: { committed() {} } },
  });
  expect(() => applier.commit([{ index: 6 }])).toThrow(
    'entry 6 was handed over to apply after entry 4',
  );
});
