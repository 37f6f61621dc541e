export type { BackupAbout } from './backup/backup.ts';
export { BackupCheck, type CheckedBackup } from './backup/backup-check.ts';
export { ChunkIndex } from './format/chunk.ts';
export type { Batch, Engine, Put, Scan, WriteFailure } from './format/engine.ts';
export { isIntact } from './format/integrity.ts';
export { assertStore } from './format/invariant.ts';
export { bytesOfKey, parseKey } from './format/keys.ts';
export { encodeRecord, FORMAT_VERSION } from './format/record.ts';
export { relay } from './format/relay.ts';
export type { StoreEvents } from './format/store-events.ts';
export type { Slot } from './format/tail-marker.ts';
export {
  encodeTailMarker,
  openTailMarker,
  SLOT_BYTES,
  SLOT_OFFSETS,
  TAIL_MARKER_BYTES,
  TAIL_MARKER_FILE,
} from './format/tail-marker.ts';
export { rowsInForce, withRows } from './format/without-bytes.ts';
export { decodeWrites, encodeWrites } from './format/writes.ts';
export { ByteWriter } from './leveldb-reader/byte-writer.ts';
export { type Directory, readWhole } from './leveldb-reader/directory.ts';
export { CURRENT_FILE, logName, manifestName, tableName } from './leveldb-reader/file-names.ts';
export {
  FULL,
  fragmentChecksum,
  LAST,
  LOG_BLOCK_BYTES,
  LOG_HEADER_BYTES,
  maskChecksum,
} from './leveldb-reader/log-format.ts';
export { readLog } from './leveldb-reader/log-reader.ts';
export { writeBatch, writeFrames } from './leveldb-reader/log-writer.ts';
export { findManifestRepair } from './leveldb-reader/manifest.ts';
export { isTableWhole, scanLevelDirectory, tablesOf } from './leveldb-reader/scan.ts';
export { readTable, TABLE_MAGIC } from './leveldb-reader/table-reader.ts';
export {
  TAG_COMPARATOR,
  TAG_DELETED_FILE,
  TAG_LAST_SEQUENCE,
  TAG_LOG_NUMBER,
  TAG_NEW_FILE,
  TAG_NEXT_FILE_NUMBER,
  type TableFile,
  Version,
} from './leveldb-reader/version.ts';
export { decodeWriteBatch, TYPE_DELETION, TYPE_VALUE } from './leveldb-reader/write-batch.ts';
export type { FreshDirectory } from './log/fresh.ts';
export { createDirectory } from './log/fresh.ts';
export { type BatchPolicy, MemberStore } from './log/member-store.ts';
export { MemoryEngine } from './log/memory-engine.ts';
export type { Resumption } from './log/resumption.ts';
export type { IndexRange } from './recovery/log-segment.ts';
export { describeRanges } from './recovery/log-segment.ts';
export type { Verdict } from './recovery/recovery.ts';
export { recover } from './recovery/recovery.ts';
export {
  type FoundRows,
  HEAD_KEY,
  MemberRows,
  type Page,
  type RowEngine,
  recoverRows,
} from './rows/rows.ts';
export { lengthOfWhole, openRow, type Place } from './rows/sealed-row.ts';
export { SPACE_KEY, type Space, spaceIn } from './rows/value-log.ts';
export { createTemporaryDirectory, removeTemporaryDirectory } from './temporary-directory.ts';
