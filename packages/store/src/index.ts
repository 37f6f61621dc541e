export type { BackupAbout } from './backup/backup.ts';
export type {
  /** @deprecated Use `BackupError`. */
  BackupError as BackupFlaw,
} from './backup/backup-check.ts';
export { BackupCheck, type BackupError, type CheckedBackup } from './backup/backup-check.ts';
export { encodeChunk, MAX_CHUNK_BYTES } from './format/chunk.ts';
export type * from './format/engine.ts';
export { describeDefect } from './format/engine.ts';
export { isIntact } from './format/integrity.ts';
export { assertStore, StoreInvariantError } from './format/invariant.ts';
export { bytesOfKey, parseKey } from './format/keys.ts';
export { encodeRecord, FORMAT_VERSION } from './format/record.ts';
export { relay } from './format/relay.ts';
export type { StoreEvents } from './format/store-events.ts';
export {
  encodeTailMarker,
  /** @deprecated Use `encodeTailMarker`. */
  encodeTailMarker as encodeWitness,
  openTailMarker,
  /** @deprecated Use `openTailMarker`. */
  openTailMarker as openWitness,
  SLOT_BYTES,
  SLOT_OFFSETS,
  type Slot,
  TAIL_MARKER_BYTES,
  /** @deprecated Use `TAIL_MARKER_BYTES`. */
  TAIL_MARKER_BYTES as WITNESS_BYTES,
  TAIL_MARKER_FILE,
  /** @deprecated Use `TAIL_MARKER_FILE`. */
  TAIL_MARKER_FILE as WITNESS_FILE,
} from './format/tail-marker.ts';
export { rowsInForce, withRows } from './format/without-bytes.ts';
export { type Directory, readWhole } from './leveldb-reader/directory.ts';
export * from './leveldb-reader/log-format.ts';
export { readLog } from './leveldb-reader/log-reader.ts';
export {
  CURRENT_FILE,
  isTableWhole,
  logName,
  manifestName,
  scanLevelDirectory,
  tableName,
  tablesOf,
} from './leveldb-reader/scan.ts';
export {
  BLOCK_TRAILER_BYTES,
  FOOTER_BYTES,
  readTable,
  TABLE_MAGIC,
  type TableChange,
} from './leveldb-reader/table-reader.ts';
export * from './leveldb-reader/version.ts';
export {
  type Change,
  decodeWriteBatch,
  TYPE_DELETION,
  TYPE_VALUE,
} from './leveldb-reader/write-batch.ts';
export { createDirectory, type FreshDirectory } from './log/fresh.ts';
export { type BatchPolicy, MemberStore, type MemberStoreOptions } from './log/member-store.ts';
export { MemoryEngine } from './log/memory-engine.ts';
export type { Resumption } from './log/resumption.ts';
export { describeRanges, type IndexRange } from './recovery/log-segment.ts';
export type { Forcing } from './recovery/new-cluster.ts';
export { recover, type Verdict } from './recovery/recovery.ts';
export {
  type FoundRows,
  HEAD_KEY,
  MemberRows,
  type Page,
  type RowEngine,
  recoverRows,
} from './rows/rows.ts';
export { lengthOfWhole, type Place } from './rows/sealed-row.ts';
export { type Space, spaceIn } from './rows/value-log.ts';
