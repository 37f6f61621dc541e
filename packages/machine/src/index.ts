export {
  type Calls,
  callsOf,
  defineMachine,
  isMachineDefinition,
  type MachineDefinition,
  type MachineOf,
  type TableDefinition,
  type Transport,
} from './define.ts';
export { DefinedMachine } from './machine.ts';
export {
  type Answer,
  decodeAnswer,
  encodeAnswer,
  encodeCheck,
  encodeImport,
  encodeRequest,
  inputOf,
  isRequest,
  type Request,
  resultOf,
  UnsendableResult,
} from './protocol.ts';
export { RejectedError, Rejection, reject } from './rejection.ts';
export { sendUntilRun } from './retries.ts';
export { parseInput, type Schema } from './schema.ts';
export { assertRestorable, SnapshotError, writerOf } from './snapshot.ts';
export { type Operation, type Spec, specOf } from './spec.ts';
export { answerOf } from './tables/evaluation/answers.ts';
export { EntryFull, type EntryWithSteps, STAYS_DUE } from './tables/evaluation/draft.ts';
export { Executor, type Outcome, type Task } from './tables/evaluation/executor.ts';
export { callTask, deadlineTask } from './tables/evaluation/tasks.ts';
export { TableMachine } from './tables/machine.ts';
export { decodeKey, encodeKey, endOfKey, isKey, type Key } from './tables/rows/keys.ts';
export {
  CATALOG,
  FIELDS,
  layoutOf,
  type RowView,
  tableOfRow,
  type Write,
} from './tables/rows/layout.ts';
export { hasTables } from './tables/state.ts';
export { type Index, Table, table } from './tables/table.ts';
export { type Conversion, convertToTables } from './tables/tools/convert.ts';
export { readChange, TableReader } from './tables/tools/read-rows.ts';
export { tryMigration } from './tables/tools/try-migration.ts';
export type { Range } from './tables/transactions/range.ts';
export { decodeStored } from './tables/transactions/stored-row.ts';
export { IndexNotBuilt } from './tables/transactions/table-rows.ts';
export type { HandlerContext, Input, ParsedInput, Rejections, Result, Timer } from './types.ts';
export type { Validation } from './validation.ts';
export { decodeState, decodeWritten, encodeState } from './values/cbor.ts';
export { digestOfState } from './values/digest.ts';
export { fromJson, toJson } from './values/json.ts';
export { assertStorable, UnstorableError } from './values/storable.ts';
