/**
 * A read returns fewer bytes than requested: a file looks shorter than it is, as after a torn
 * write. Must stay recoverable: the atlas permits damage only while the other voters hold a quorum
 * of intact copies.
 */
import { damageFault } from './disk-damage.ts';

export const shortRead = damageFault('short-read', 'a read returns fewer bytes than asked');
