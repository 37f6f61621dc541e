/**
 * Checks histories of any system for linearizability, against a sequential model.
 */
export { canonical } from './canonical.ts';
export type {
  ClaimedOrder,
  HistoryEvent,
  Linearized,
  Model,
  Operation,
  Phase,
  Verdict,
} from './history.ts';
export { hasKeys, joinKeys, mayHaveKeys, splitKeys } from './keys.ts';
export {
  type CheckOptions,
  checkHistory,
  checkLinearizability,
  partitionOf,
} from './linearizability.ts';
export {
  type ClaimedOrderVerdict,
  checkClaimedOrder,
} from './linearization-order.ts';
export { counter } from './models/counter.ts';
export {
  type Box,
  type Definition,
  defineModel,
  ModelError,
  type OperationRule,
  type Outcome,
} from './models/define.ts';
export { expiringKv } from './models/expiry.ts';
export { beginningBy } from './models/initial-states.ts';
export { kv, namespacedKv } from './models/kv.ts';
export { locks } from './models/locks.ts';
export { multiRegister } from './models/multi-register.ts';
export { mutex } from './models/mutex.ts';
export { queue } from './models/queue.ts';
export { casRegister, register } from './models/register.ts';
export { placeAnew, type RingMoves, type RingNodes, type RingState, ring } from './models/ring.ts';
export { set } from './models/set.ts';
export { sketches } from './models/sketches.ts';
export { type HistoryError, type HistoryErrorCode, type Paired, pairHistory } from './pairing.ts';
export type { StrategyName } from './search/search.ts';
export { readEdn } from './text/edn.ts';
export {
  guessFormat,
  type HistoryFormat,
  type ParsedHistory,
  type ParsedOperations,
  parseHistory,
  parseOperations,
  printHistory,
} from './text/history.ts';
export type { Node as TextNode, Place, ReadResult } from './text/node.ts';
export { plain } from './text/plain.ts';
export { describe, explain, isPass, settle } from './verdict.ts';
