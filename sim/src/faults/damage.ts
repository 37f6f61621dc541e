/**
 * The faults that damage stored bytes. Checksums must detect them, and a damaged member must not
 * take part until it is repaired or replaced. Must stay recoverable: the atlas permits damage only
 * while the other voters hold a quorum of intact copies.
 */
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

/**
 * A write goes to a wrong place: one record is missing and another one is overwritten, and each has
 * a valid checksum.
 */
export const misdirectedWrite = damageFault(
  'misdirected-write',
  'a write lands in the wrong place',
  500_000,
);

/**
 * A read returns fewer bytes than requested: a file looks shorter than it is, as after a torn
 * write.
 */
export const shortRead = damageFault('short-read', 'a read returns fewer bytes than asked');

/**
 * Reads return an older version of a block, as after a lost write. Every checksum is right, and
 * only the chain of groups reveals it.
 */
export const staleRead = damageFault('stale-read', 'reads return an older version of a block');
