/**
 * One member without I/O: `Replica`, and the ports that a driver implements. State machines implement `StateMachine`.
 *
 * @module seedraft/replica
 */
export { snapshotFits } from './capacity.ts';
export {
  type BackupHeader,
  Capture,
  type CapturedState,
  type CaptureRequest,
} from './capture.ts';
export { ClientWatches } from './client-watches.ts';
export { ClusterTime } from './cluster-time.ts';
export { describeCommand } from './describe.ts';
export {
  BATCH,
  CLOSE_SESSION,
  COMMAND,
  decodeEnvelope,
  isJump,
  OPEN_SESSION,
  TICK,
} from './envelope.ts';
export type { FoundingStatus, Meet } from './founding.ts';
export { MIN_JUMP } from './index-jump.ts';
export { type About, aboutOldMember, type KnownPeers, type ProcessFacts } from './known-peers.ts';
export { HIGHEST_LEVEL } from './levels.ts';
export type * from './ports.ts';
export { Replica, type ReplicaOptions } from './replica.ts';
export {
  type AskedRequest,
  type ClientRefusalCode,
  type ClientReply,
  type ClientRequest,
  type RaiseLevelRequest,
  sentence,
} from './request.ts';
export type * from './rows.ts';
export { MAX_REMEMBERED } from './sessions.ts';
export { levelOfSnapshot } from './snapshot-stream.ts';
export { OWN_ROWS, ReplicatedState } from './state.ts';
export { MachineError, MemberStopped } from './stopped.ts';
