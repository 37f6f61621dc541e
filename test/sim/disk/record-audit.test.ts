/**
 * Proves that the audit of records objects to what an earlier boot has left before the newest base.
 */
import { test } from 'vitest';
import { RecordAudit } from '../../../sim/src/disk/record-audit.ts';
import { BOUNDS } from '../../../sim/src/violations/bounds.ts';
import { expectViolation } from '../properties/violates.ts';

const key = (kind, seq) => `${kind}/${String(seq).padStart(14, '0')}`;

function startAndWrite(keys) {
  const audit = new RecordAudit(
    { name: 'n1' },
    keys,
    { chain: { nextSeq: 7, lastIndex: 9, snapshot: null } },
    8,
  );
  for (let n = 0; n <= BOUNDS.writesUntilDeleted; n += 1)
    audit.onWritten({ deletes: [], puts: [] });
}

test.each(['base', 'group'])('a %s before the newest base must be deleted', (kind) => {
  const needed = [key('base', 5), key('group', 5), key('group', 6)];
  startAndWrite(needed);
  expectViolation('S22', `keeps the record ${key(kind, 4)}`, () =>
    startAndWrite([...needed, key(kind, 4)]),
  );
});
