/**
 * A cluster that is restored or moved starts a new history, which is a child of its old one. Proves
 * that a restore knows which history continues which, even if one that linked them has been deleted
 * from the store.
 */

import { expect, test } from 'vitest';
import { ArchiveCatalog } from '../../../packages/replica/src/index.ts';
import { linkHistories } from '../../../packages/server/src/archive/successors.ts';

function history(id, parent, forkIndex) {
  const backups = [{ index: forkIndex + 2, takenAt: forkIndex, modified: forkIndex }];
  const origin = { id, parent, forkIndex, firstIndex: forkIndex + 2 };
  const listed = new ArchiveCatalog(backups, []);
  return { id, url: '', origin, backups, names: [], claims: [], listed, storedAt: [forkIndex] };
}

test.each([
  ['a deleted child of that one', 'deleted', true],
  ['the deleted parent of that one', 'root', false],
])(
  'a later history continues an earlier one unless they are siblings: its parent is %s',
  async (_, parent, follows) => {
    const [earlier, later] = [history('earlier', 'root', 100), history('later', parent, 5000)];
    await linkHistories([earlier, later]);
    expect(earlier.successor === later).toBe(follows);
  },
);
