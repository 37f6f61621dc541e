/**
 * Reads return an older version of a block, as after a lost write. Every checksum is right, and
 * only the chain of groups reveals it. Must stay recoverable: the atlas permits damage only while
 * the other voters hold a quorum of intact copies.
 */
import { damageFault } from './disk-damage.ts';

export const staleRead = damageFault('stale-read', 'reads return an older version of a block');
