export type { BackupAbout } from './backup/backup.ts';
export type { Put } from './format/engine.ts';
export type { StoreEvents } from './format/store-events.ts';
export type { Slot } from './format/tail-marker.ts';
export { decodeWrites, encodeWrites } from './format/writes.ts';
export type { FreshDirectory } from './log/fresh.ts';
export type { Resumption } from './log/resumption.ts';
export type { IndexRange } from './recovery/log-segment.ts';
export type { Forcing } from './recovery/new-cluster.ts';
export type { Verdict } from './recovery/recovery.ts';

// Other packages of seedraft use the exports below. They are not part of its interface.

/** @internal */
export {
  BackupCheck,
  /** @deprecated Use `BackupError`. */
  type BackupError as BackupFlaw,
  type BackupError,
  type CheckedBackup,
} from './backup/backup-check.ts';
/** @internal */
/** @internal */
export { ChunkIndex, encodeChunk, MAX_CHUNK_BYTES } from './format/chunk.ts';
/** @internal */
export {
  type Batch,
  type Defect,
  describeDefect,
  type Engine,
  type FoundRecord,
  type Scan,
  type SlotCopies,
  type WriteFailure,
} from './format/engine.ts';
/** @internal */
export { isIntact } from './format/integrity.ts';
/** @internal */
export { assertStore, StoreInvariantError } from './format/invariant.ts';
/** @internal */
export { bytesOfKey, parseKey } from './format/keys.ts';
/** @internal */
export { encodeRecord, FORMAT_VERSION } from './format/record.ts';
/** @internal */
export { relay } from './format/relay.ts';
/** @internal */
export {
  encodeTailMarker,
  /** @deprecated Use `encodeTailMarker`. */
  encodeTailMarker as encodeWitness,
  openTailMarker,
  /** @deprecated Use `openTailMarker`. */
  openTailMarker as openWitness,
  SLOT_BYTES,
  SLOT_OFFSETS,
  TAIL_MARKER_BYTES,
  /** @deprecated Use `TAIL_MARKER_BYTES`. */
  TAIL_MARKER_BYTES as WITNESS_BYTES,
  TAIL_MARKER_FILE,
  /** @deprecated Use `TAIL_MARKER_FILE`. */
  TAIL_MARKER_FILE as WITNESS_FILE,
} from './format/tail-marker.ts';
/** @internal */
export { rowsInForce, withRows } from './format/without-bytes.ts';
/** @internal */
export { ByteWriter } from './leveldb-reader/byte-writer.ts';
/** @internal */
export { type Directory, readWhole } from './leveldb-reader/directory.ts';
/** @internal */
export {
  FIRST,
  FULL,
  fragmentChecksum,
  LAST,
  LOG_BLOCK_BYTES,
  LOG_HEADER_BYTES,
  MIDDLE,
  maskChecksum,
} from './leveldb-reader/log-format.ts';
/** @internal */
export { readLog } from './leveldb-reader/log-reader.ts';
/** @internal */
export { writeBatch, writeFrames } from './leveldb-reader/log-writer.ts';
/** @internal */
export {
  CURRENT_FILE,
  isTableWhole,
  logName,
  manifestName,
  scanLevelDirectory,
  tableName,
  tablesOf,
} from './leveldb-reader/scan.ts';
/** @internal */
export { BLOCK_TRAILER_BYTES } from './leveldb-reader/table-block.ts';
/** @internal */
export {
  FOOTER_BYTES,
  readTable,
  TABLE_MAGIC,
  type TableChange,
} from './leveldb-reader/table-reader.ts';
/** @internal */
export {
  TAG_COMPACT_POINTER,
  TAG_COMPARATOR,
  TAG_DELETED_FILE,
  TAG_LAST_SEQUENCE,
  TAG_LOG_NUMBER,
  TAG_NEW_FILE,
  TAG_NEXT_FILE_NUMBER,
  TAG_PREVIOUS_LOG_NUMBER,
  type TableFile,
  Version,
} from './leveldb-reader/version.ts';
/** @internal */
export {
  type Change,
  decodeWriteBatch,
  TYPE_DELETION,
  TYPE_VALUE,
} from './leveldb-reader/write-batch.ts';
/** @internal */
export { createDirectory } from './log/fresh.ts';
/** @internal */
export { type BatchPolicy, MemberStore, type MemberStoreOptions } from './log/member-store.ts';
/** @internal */
export { MemoryEngine } from './log/memory-engine.ts';
/** @internal */
export { describeRanges } from './recovery/log-segment.ts';
/** @internal */
export { recover } from './recovery/recovery.ts';
/** @internal */
export {
  type FoundRows,
  HEAD_KEY,
  MemberRows,
  type Page,
  type RowEngine,
  recoverRows,
} from './rows/rows.ts';
/** @internal */
export { lengthOfWhole, openRow, type Place } from './rows/sealed-row.ts';
/** @internal */
export { SPACE_KEY, type Space, spaceIn } from './rows/value-log.ts';
/** @internal */
export { createTemporaryDirectory, removeTemporaryDirectory } from './temporary-directory.ts';
