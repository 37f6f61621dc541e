/**
 * A client of a cluster: commands, queries, watches, keys, locks, members and backups.
 */

export type { LockOptions } from './acquire.ts';
export { type Backup, type BackupOptions, openBackup } from './backup.ts';
export {
  type AddressOptions,
  CHANGE_OPTIONS,
  type ChangeOptions,
  Client,
  type Members,
  type TypedClient,
} from './client.ts';
export { type ConnectOptions, connect, type Timeouts } from './connect.ts';
export { assertReadMode, CALL_OPTIONS, type CallOptions } from './driver.ts';
export { SeedraftError, type SeedraftErrorCode } from './error.ts';
export type { Holder, HolderOptions } from './holders.ts';
export type { Kv, KvEvent, KvPage, ReadOptions } from './kv.ts';
export type {
  KvConflict,
  KvDone,
  KvLives,
  KvRinged,
  KvStep,
  KvStored,
  KvUnmet,
} from './kv-answers.ts';
export type { Lock } from './lock.ts';
export type { TlsOptions } from './socket.ts';
export type { JoinOptions, NewMember, ReserveOptions, Ticket } from './tickets.ts';
export {
  Deadline,
  join,
  requestId,
  type TicketDesk,
} from './tickets.ts';
export type { WatchEvent, Watcher } from './watch.ts';
