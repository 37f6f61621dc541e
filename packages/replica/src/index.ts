/**
 * One member without I/O: `Replica`, and the ports that a driver implements. State machines
 * implement `StateMachine`.
 *
 * @module seedraft/replica
 */

export { ClientWatches } from './client-watches.ts';
export type { ReplicaOptions } from './components.ts';
export {
  BATCH,
  CLOSE_SESSION,
  COMMAND,
  decodeEnvelope,
  isJump,
  OPEN_SESSION,
  TICK,
} from './contract/envelope.ts';
export { HIGHEST_LEVEL } from './contract/levels.ts';
export type { About, Meet, ProcessFacts } from './contract/messages.ts';
export type * from './contract/ports.ts';
export {
  type AskedRequest,
  type CaptureRequest,
  type ClientRefusalCode,
  type ClientReply,
  type ClientRequest,
  type RaiseLevelRequest,
  refusalMessage,
  /** @deprecated Use `refusalMessage`. */
  refusalMessage as sentence,
} from './contract/request.ts';
export type * from './contract/rows.ts';
export { levelOfSnapshot } from './contract/snapshot-stream.ts';
export { MachineError, MemberStopped } from './contract/stopped.ts';
export type {
  BootstrapStatus,
  /** @deprecated Use `BootstrapStatus`. */
  BootstrapStatus as FoundingStatus,
} from './membership/bootstrap.ts';
export { MIN_JUMP } from './membership/index-jump.ts';
export { aboutOldMember, type KnownPeers } from './membership/known-peers.ts';
export { Replica } from './replica.ts';
export { snapshotFits } from './rows/capacity.ts';
export { ClusterTime } from './sessions/cluster-time.ts';
export { MAX_REMEMBERED } from './sessions/sessions.ts';
export { type BackupHeader, Capture, type CapturedState } from './state/capture.ts';
export { describeCommand } from './state/describe.ts';
export { OWN_ROWS, ReplicatedState } from './state/state.ts';
