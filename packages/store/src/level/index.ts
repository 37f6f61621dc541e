/**
 * Data directories with LevelDB: create, open, verify, inspect, back up and restore them.
 *
 * @module seedraft/store/level
 */
export { type BackupFile, readBackup, type WrittenBackup, writeBackup } from './backup-file.ts';
export type { Created } from './create.ts';
export { type Forceable, type Forced, forceConfiguration } from './force.ts';
export type { Identity } from './identity.ts';
export { type Inspection, inspectDirectory } from './inspect.ts';
export type { RefusalCode, Refused } from './refusal.ts';
export { restoreDirectory } from './restore.ts';

// Other packages of seedraft use the exports below. They are not part of its interface.

/** @internal */
export { encodeBackup } from './backup-file.ts';
/** @internal */
export { beginJoin, createDirectory } from './create.ts';
/** @internal */
export { DurableFiles } from './files.ts';
/** @internal */
export {
  type MachineMark,
  machineMarkFile,
  readMachineMark,
  writeMachineMark,
} from './machine-mark.ts';
/** @internal */
export {
  type LevelOptions,
  latestConfiguration,
  type OpenDirectory,
  type Opening,
  openDirectory,
} from './open.ts';
/** @internal */
export { type OpenRecords, openRecords, type RecordChange } from './record-store.ts';
/** @internal */
export { refusalOf } from './refusal.ts';
/** @internal */
export { refuseOccupied } from './restore.ts';
/** @internal */
export { openScratchRows, type ScratchRows } from './scratch-rows.ts';
/** @internal */
export type { StoreThresholds } from './thresholds.ts';
/** @internal */
export { freeBytesOf, measureVolume, RESERVE_BYTES } from './volume.ts';
