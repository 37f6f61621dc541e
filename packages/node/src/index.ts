/// <reference types="node" preserve="true" />
/**
 * A member in production: sockets, TLS, timers and a data directory around a replica. Most programs
 * use `createNode` of `seedraft` instead.
 *
 * @module seedraft/node
 */

export type { NodeMetrics } from './health/status.ts';
export { type Address, formatAddress, parseAddress } from './net/address.ts';
export type { ListenRefusal } from './net/frame-socket.ts';
export type { TlsMaterial } from './net/secure-context.ts';
export type { RunningNode } from './running-node.ts';
export type { NodeEvent } from './runtime/events.ts';
export type {
  /** @deprecated Use `StopReason`. */
  StopReason as Ending,
  StopReason,
} from './runtime/fatal-error.ts';
export { PROBLEMS, type ProblemCode } from './runtime/problems.ts';
export { VERSION } from './runtime/version.ts';
export { Credentials, type Security } from './settings/credentials.ts';
export type {
  /** @deprecated Use `JoinRequest`. */
  JoinRequest as JoinWish,
} from './settings/options.ts';
export {
  type ClientRole,
  type ClientSecurity,
  defaultLimits,
  type FirstMember,
  type JoinRequest,
  type NodeLimits,
  type NodeOptions,
  type PeerSecurity,
  type Start,
} from './settings/options.ts';
export type { Renewal } from './settings/renewal.ts';
export { type Starting, startNode } from './start-node.ts';
export type { LocalBackup } from './storage/local-backup.ts';
export type {
  Identity,
  Made,
  OpenedStorage,
  Opening,
  StartCode,
  Storage,
  StorageRefusal,
} from './storage/storage.ts';

// Other packages of seedraft use the exports below. They are not part of its interface.

/** @internal */
export { GuardedClass, isUsersClass } from './driver/guarded-class.ts';
/** @internal */
export {
  connectionLimit,
  /** @deprecated Use `connectionLimit`. */
  connectionLimit as places,
} from './net/connection-limit.ts';
/** @internal */
export { describeFailure } from './net/dial-failure.ts';
/** @internal */
export {
  dial,
  FrameSocket,
  type Listener,
  listen,
  listeningFailed,
  type SocketContext,
  turnAway,
} from './net/frame-socket.ts';
/** @internal */
export { type NameRetry, retryUnresolved } from './net/name-retry.ts';
/** @internal */
export {
  expiryOf,
  validateTls,
  /** @deprecated Use `validateTls`. */
  validateTls as flawOfTls,
} from './net/secure-context.ts';
/** @internal */
export {
  TlsAcceptor,
  /** @deprecated Use `TlsAcceptor`. */
  TlsAcceptor as TlsDoor,
} from './net/tls-acceptor.ts';
/** @internal */
export { Prover } from './peers/peer-handshake.ts';
/** @internal */
export { HostClock } from './runtime/clock.ts';
/** @internal */
export { REPORT_FILE } from './runtime/fatal-error.ts';
/** @internal */
export { hiddenErrorLog } from './runtime/hidden-errors.ts';
/** @internal */
export type { HistogramSnapshot } from './runtime/histogram.ts';
/** @internal */
export { Turn } from './runtime/turn.ts';
/** @internal */
export { describeCode, describeError } from './runtime/user-code.ts';
/** @internal */
export { Tokens } from './settings/client-roles.ts';
/** @internal */
export { stateLimits } from './settings/memory-limits.ts';
/** @internal */
export { validateSecret } from './settings/options.ts';
/** @internal */
export { directoryIdOf } from './storage/directory-record.ts';
/** @internal */
export { describeMachine, mayContinue, tablesMismatch } from './storage/machine-match.ts';
