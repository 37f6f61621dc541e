export { isSchemaException, parseInput, type Schema } from '../../codec/src/index.ts';
export {
  allowedNames,
  assertMayCall,
  type Group,
  mayCall,
  type Requester,
  refusalOfCall,
} from './access.ts';
export {
  type Base,
  type DefinedHandler,
  defineBase,
  type Guarded,
  type HandlerFactory,
} from './base.ts';
export { callOperation, callsOf, type Transport } from './calls.ts';
export {
  type Calls,
  defineMachine,
  isMachineDefinition,
  type MachineDefinition,
  type MachineOf,
  type TableDefinition,
} from './define.ts';
export {
  adviceOf,
  EffectError,
  type EffectErrorOptions,
} from './effect-error.ts';
export type { EffectContext, EffectSpec, TimerContext } from './effect-spec.ts';
export { hiddenErrorMessage } from './hidden-errors.ts';
export {
  INTRODUCTION_HEADER,
  type Introduction,
  MEMBER_ID_LENGTH,
  OPERATOR,
} from './introduction.ts';
export { type Indexed, type LiveEnd, type LivePort, LiveQuery } from './live-query.ts';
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
  retryDelayOf,
  UnsendableResult,
} from './protocol.ts';
export { type Culprit, culpritIn, RejectedError, Rejection, reject } from './rejection.ts';
export { DefinedMachine } from './replayed/machine.ts';
export { assertRestorable } from './replayed/snapshot.ts';
export type { Validation } from './replayed/validation.ts';
export { sendUntilRun } from './retries.ts';
export { SnapshotError, writerOf } from './snapshot.ts';
export {
  hasPublicOperations,
  needsTables,
  type Operation,
  publicNames,
  type Spec,
  specOf,
} from './spec.ts';
export { STAYS_DUE } from './stays-due.ts';
export { abandonmentOf } from './tables/built-in/abandonment.ts';
export { type EffectRow, type Owner, SHARED_OWNER } from './tables/built-in/effects.ts';
export { nextExpiry } from './tables/built-in/idempotency-keys.ts';
export { isBuiltInName } from './tables/built-in/tables.ts';
export { callerOf } from './tables/callers.ts';
export type { Ending, Run } from './tables/effects/performer.ts';
export { answerOf } from './tables/evaluation/answers.ts';
export type { ListedEffect } from './tables/evaluation/bookkeeping.ts';
export { callTask } from './tables/evaluation/calls.ts';
export type { EntryWithSteps } from './tables/evaluation/draft.ts';
export type { DroppedRows } from './tables/evaluation/drop-table.ts';
export { handleOf, namedOwner, storedOwner } from './tables/evaluation/effect-labels.ts';
export {
  BuiltInAnswer,
  Executor,
  failed,
  type Outcome,
  type Task,
} from './tables/evaluation/executor.ts';
export type { Failure } from './tables/evaluation/failure.ts';
export { errorOf, UNSUPERVISED } from './tables/evaluation/supervised.ts';
export { deadlineTask } from './tables/evaluation/tasks.ts';
export { DueTimers } from './tables/evaluation/timers/due-timers.ts';
export {
  isOfOperator,
  keyedCall,
  MAX_IDEMPOTENCY_KEY_LENGTH,
  MIN_VISITOR_KEY_LENGTH,
  withRoles,
} from './tables/keyed-calls.ts';
export type { LiveProgress } from './tables/live/progress.ts';
export { TableMachine } from './tables/machine.ts';
export {
  type Call,
  type Caller,
  dropRequest,
  type EffectsRequest,
  isCall,
  onBehalfOf,
  requesterOf,
  type User,
  VISITOR,
} from './tables/operations.ts';
export { decodeKey, encodeKey, endOfKey, isKey, type Key } from './tables/rows/keys.ts';
export {
  CATALOG,
  FIELDS,
  layoutOf,
  ownerOf,
  type RowView,
  tableOfRow,
  type Write,
} from './tables/rows/layout.ts';
export { Overlay } from './tables/rows/overlay.ts';
export { TUNING, type Tuning } from './tables/rows/tuning.ts';
export { hasTables } from './tables/state.ts';
export { type Index, Table, table } from './tables/table.ts';
export { checkFit } from './tables/tools/check-fit.ts';
export {
  type CheckedInvariant,
  checkEachInvariant,
  checkInvariants,
} from './tables/tools/check-invariants.ts';
export { type Conversion, convertToTables } from './tables/tools/convert.ts';
export { LocalLeader } from './tables/tools/local-leader.ts';
export { type Preview, previewMigration } from './tables/tools/preview-migration.ts';
export { readChange, TableReader } from './tables/tools/read-rows.ts';
export { type RowChange, rowChanges } from './tables/tools/row-changes.ts';
export { describeRows, type ReadRow, rowsReadLast } from './tables/tools/rows-read-last.ts';
export { tryMigration } from './tables/tools/try-migration.ts';
export { machineWithoutCode } from './tables/tools/without-code.ts';
export { decodeCatalog } from './tables/transactions/catalog.ts';
export { nameOfOtherKind } from './tables/transactions/conflicts.ts';
export { TIME_IS_OVER } from './tables/transactions/limits.ts';
export type { Range } from './tables/transactions/range.ts';
export { decodeStored } from './tables/transactions/stored-row.ts';
export { IndexNotBuilt } from './tables/transactions/table-rows.ts';
export { Transaction } from './tables/transactions/transaction.ts';
export type { RowTimer, Timer } from './timer-spec.ts';
export { assertNoRowTimers } from './timer-spec.ts';
export type {
  CommandContext,
  HandlerContext,
  Input,
  MigrationContext,
  ParsedInput,
  QueryContext,
  Rejections,
  Result,
} from './types.ts';
export { decodeState, decodeWritten, encodeState } from './values/cbor.ts';
export { digestOfState } from './values/digest.ts';
export { fromJson, toJson } from './values/json.ts';
export { ownCopy } from './values/own-copy.ts';
export { parseJsonText } from './values/parse-json.ts';
export { assertStorable, UnstorableError } from './values/storable.ts';
