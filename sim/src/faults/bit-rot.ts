import { damageFault } from './disk-damage.ts';

export const bitRot = damageFault('bit-rot', 'a stored bit flips');

/**
 * LevelDB merges tables without verifying them. Afterwards only the record's own checksum shows the
 * damage.
 */
export const recordRot = damageFault(
  'record-rot',
  "a bit flips in a record, and LevelDB's checksums do not show it",
);

/** The member keeps running for a while, so that it may read the damaged row itself. */
export const stateRot = damageFault('state-rot', 'a bit flips in the state on disk', 2_000_000);

/** The member must stop without writing the entry, so that a restart finds its disk intact. */
export const memoryRot = damageFault(
  'memory-rot',
  'a bit flips in an entry on its way to the disk',
  300_000,
);
