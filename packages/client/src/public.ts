/// <reference types="node" preserve="true" />
/**
 * A client of a cluster: commands, queries, watches, keys, locks, members and backups.
 *
 * @module seedraft/client
 */

// A project that emits declarations needs a name for the type of each result that it exports.
export type { Configuration, Entry, Member } from '../../core/src/index.ts';
export type { KvItem, KvResult, KvRing, KvValue } from '../../kv/src/index.ts';
export type { BackupHeader } from '../../replica/src/index.ts';
export type { MemberStatus, Problem } from '../../wire/src/index.ts';
export {
  type AddressOptions,
  type Backup,
  type BackupOptions,
  type CallOptions,
  Client,
  type ConnectOptions,
  connect,
  type Holder,
  type HolderOptions,
  type JoinOptions,
  type Kv,
  type KvConflict,
  type KvDone,
  type KvEvent,
  type KvLives,
  type KvPage,
  type KvRinged,
  type KvStep,
  type KvStored,
  type KvUnmet,
  type Lock,
  type LockOptions,
  type Members,
  type NewMember,
  openBackup,
  type ReadOptions,
  type ReserveOptions,
  SeedraftError,
  type SeedraftErrorCode,
  type Ticket,
  type Timeouts,
  type TlsOptions,
  type TypedClient,
  type WatchEvent,
  type Watcher,
} from './index.ts';
