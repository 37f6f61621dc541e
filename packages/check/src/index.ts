/**
 * Checks histories of any system for linearizability, against a sequential model.
 *
 * @module seedraft/check
 */
export { canonical } from './canonical.ts';
export type {
  ClaimedOrder,
  /** @deprecated Use `ClaimedOrder`. */
  ClaimedOrder as Witness,
  HistoryEvent,
  Linearized,
  Model,
  Operation,
  Phase,
  Verdict,
} from './history.ts';
export { type CheckOptions, checkHistory, checkLinearizability } from './linearizability.ts';
export type {
  /** @deprecated Use `ClaimedOrderVerdict`. */
  ClaimedOrderVerdict as WitnessVerdict,
} from './linearization-order.ts';
export {
  type ClaimedOrderVerdict,
  checkClaimedOrder,
  /** @deprecated Use `checkClaimedOrder`. */
  checkClaimedOrder as checkWitness,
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
export { kv, namespacedKv } from './models/kv.ts';
export { locks } from './models/locks.ts';
export { multiRegister } from './models/multi-register.ts';
export { mutex } from './models/mutex.ts';
export { queue } from './models/queue.ts';
export { casRegister, register } from './models/register.ts';
export { type RingMoves, type RingNodes, type RingState, ring } from './models/ring.ts';
export { set } from './models/set.ts';
export { sketches } from './models/sketches.ts';
export { type HistoryError, type HistoryErrorCode, type Paired, pairHistory } from './pairing.ts';
export type { StrategyName } from './search/search.ts';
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
export { describe, explain } from './verdict.ts';

// Other packages of seedraft use the exports below. They are not part of its interface.

/** @internal */
export { hasKeys, joinKeys, mayHaveKeys, splitKeys } from './keys.ts';
/** @internal */
export { partitionOf } from './linearizability.ts';
/** @internal */
export { beginningBy } from './models/initial-states.ts';
/** @internal */
export { placeAnew } from './models/ring.ts';
/** @internal */
export { readEdn } from './text/edn.ts';
/** @internal */
export { plain } from './text/plain.ts';
/** @internal */
export { isPass, settle } from './verdict.ts';
