/// <reference types="node" preserve="true" />
/**
 * A member in production: sockets, TLS, timers and a data directory around a replica. Most programs use `createNode` of `seedraft` instead.
 *
 * @module seedraft/node
 */
export { type Address, formatAddress, parseAddress } from './address.ts';
export { Tokens } from './client-roles.ts';
export { connectionLimit, connectionLimit as places } from './connection-limit.ts';
export { Credentials, type Renewal, type Security } from './credentials.ts';
export type { NodeEvent } from './events.ts';
export { type Ending, REPORT_FILE } from './fatal-error.ts';
export { type ListenRefusal, listeningFailed, turnAway } from './frame-socket.ts';
export { stateLimits } from './heap.ts';
export type { HistogramSnapshot } from './histogram.ts';
export type { LocalBackup } from './local-backup.ts';
export type { RunningNode } from './node.ts';
export {
  type ClientRole,
  type ClientSecurity,
  defaultLimits,
  type FirstMember,
  type JoinWish,
  type NodeLimits,
  type NodeOptions,
  type PeerSecurity,
  type Start,
} from './options.ts';
export { PROBLEMS, type ProblemCode } from './problems.ts';
export { expiryOf, flawOfTls, type TlsMaterial } from './secure-context.ts';
export { type Starting, startNode } from './start-node.ts';
export { type NodeMetrics, VERSION } from './status.ts';
export type {
  Identity,
  Made,
  OpenedStorage,
  Opening,
  StartCode,
  Storage,
  StorageRefusal,
} from './storage.ts';
export { TlsAcceptor, TlsAcceptor as TlsDoor } from './tls-acceptor.ts';
