/**
 * A write goes to a wrong place: one record is missing and another one is overwritten, and each has
 * a valid checksum. Must stay recoverable: the atlas permits damage only while the other voters
 * hold a quorum of intact copies.
 */
import { damageFault } from './disk-damage.ts';

export const misdirectedWrite = damageFault(
  'misdirected-write',
  'a write lands in the wrong place',
  500_000,
);
