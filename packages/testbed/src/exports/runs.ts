/** Saves, reads and shrinks a run. */

export {
  assertSameSecrets,
  configNeeded,
  lacksConfig,
  type RecordedRun,
  type RunFolder,
  readRecordedRun,
  readRunFolder,
} from '../run-folder/read.ts';
export { CONFIG_FILE, RECORD_FILE } from '../run-folder/record.ts';
export { assertWritable, unwritable } from '../run-folder/writable.ts';
export {
  createFolder,
  type KeptRun,
  runFolderName,
  SHRUNK,
  writeRunFolder,
  writeShrunkFolder,
} from '../run-folder/write.ts';
export {
  type ShrinkRunOptions,
  type ShrunkRun,
  shrinkRun,
  shrunkRunOf,
} from '../shrink/shrink-run.ts';
