/**
 * Data directories with LevelDB: create, open, verify, inspect, back up and restore them.
 */
export { type BackupFile, encodeBackup, readBackup, writeBackup } from './backup-file.ts';
export { beginJoin, createDirectory } from './create.ts';
export { DurableFiles } from './files.ts';
export { type Forceable, type Forced, forceConfiguration } from './force.ts';
export type { Identity } from './identity.ts';
export { type Inspection, inspectDirectory } from './inspect.ts';
export {
  machineRecordFile,
  readMachineMark,
  readMachineRecord,
  writeMachineMark,
  writeMachineRecord,
} from './machine-mark.ts';
export { latestConfiguration, type OpenDirectory, type Opening, openDirectory } from './open.ts';
export { type OpenRecords, openRecords, type RecordChange } from './record-store.ts';
export type { RefusalCode, Refused } from './refusal.ts';
export { refusalOf } from './refusal.ts';
export { refuseOccupied, restoreDirectory } from './restore.ts';
export { openScratchRows, type ScratchRows } from './scratch-rows.ts';
export type { StoreThresholds } from './thresholds.ts';
export { freeBytesOf, measureVolume, RESERVE_BYTES } from './volume.ts';
