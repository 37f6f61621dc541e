/// <reference types="node" preserve="true" />
/**
 * A member in production: sockets, TLS, timers and a data directory around a replica. Most programs
 * use `createNode` of `seedraft` instead.
 */

export { GuardedClass } from './driver/guarded-class.ts';
export type { NodeMetrics } from './health/status.ts';
export { recordRestore } from './join/beginning.ts';
export { type Address, formatAddress, parseAddress } from './net/address.ts';
export { connectionLimit } from './net/connection-limit.ts';
export { describeFailure } from './net/dial-failure.ts';
export type { ListenRefusal } from './net/frame-socket.ts';
export {
  dial,
  FrameSocket,
  type Listener,
  listen,
  listeningFailed,
  type SocketContext,
  turnAway,
} from './net/frame-socket.ts';
export { type NameRetry, retryUnresolved } from './net/name-retry.ts';
export type { TlsMaterial } from './net/secure-context.ts';
export {
  expiryOf,
  validateTls,
} from './net/secure-context.ts';
export { TlsAcceptor } from './net/tls-acceptor.ts';
export { Prover } from './peers/peer-handshake.ts';
export type { RunningNode } from './running-node.ts';
export { HostClock } from './runtime/clock.ts';
export type { NodeEvent } from './runtime/events.ts';
export type { StopReason } from './runtime/fatal-error.ts';
export { isInspectorOpen } from './runtime/hard-stop.ts';
export { hiddenErrorLog } from './runtime/hidden-errors.ts';
export type { HistogramSnapshot } from './runtime/histogram.ts';
export { PROBLEMS } from './runtime/problems.ts';
export { Turn } from './runtime/turn.ts';
export { describeCode, describeError } from './runtime/user-code.ts';
export { VERSION } from './runtime/version.ts';
export { flawOfToken, validateSecret } from './settings/chosen-secret.ts';
export { Credentials, type Security } from './settings/credentials.ts';
export { stateLimits } from './settings/memory-limits.ts';
export {
  type ClientRole,
  type ClientToken,
  type FirstMember,
  type JoinRequest,
  joinRequestOf,
  type NodeOptions,
  type PeerSecurity,
  type Start,
} from './settings/options.ts';
export type { Renewal } from './settings/renewal.ts';
export { type Starting, startNode } from './start-node.ts';
export { machineOfDirectory, recordMachine } from './storage/directory-machine.ts';
export type { LocalBackup } from './storage/local-backup.ts';
export type { Identity, Made, Opening, StartCode, Storage } from './storage/storage.ts';
