/**
 * The state of a connection: database, protocol version, name, role, and the transaction that is
 * being queued. Queued commands are executed as one log entry or not at all. They are not executed
 * if any of them was refused, or if a WATCH failed.
 */
import type { KvGuard } from '../../../kv/src/index.ts';
import { DEFAULT_NAMESPACE } from '../namespace.ts';
import { type Access, mayDo, type ProtocolContext } from '../protocol.ts';
import type { RespVersion } from './codec/reply.ts';
import type { OptimisticTransaction } from './optimistic/transaction.ts';
import type { Plan } from './plan.ts';
import type { Scripts } from './scripts/scripts.ts';

export const DATABASES = 16;

/** Commands between MULTI and EXEC. */
export interface Queue {
  /** Planned at EXEC, so that an earlier SELECT takes effect. */
  readonly plans: (() => Plan)[];
  bytes: number;
  /** True if a command was refused, so that EXEC refuses all of them. */
  hasError: boolean;
}

/** Shared by all connections of one port. */
export interface RedisServer {
  readonly context: ProtocolContext;
  readonly sessions: Set<RedisSession>;
  readonly optimistic: OptimisticTransaction;
  readonly scripts: Scripts;
}

export class RedisSession {
  readonly id: number;
  readonly address: string;
  readonly server: RedisServer;
  version: RespVersion = 2;
  /** The token of the last successful AUTH, or '' without one. */
  token = '';
  access: Access;
  name = '';
  database = 0;
  /** True if reads may return the local state, which can be stale. */
  readsStale = false;
  queue: Queue | null = null;
  /** The guards of watched keys, by namespace and key. */
  guards = new Map<string, KvGuard>();
  /**
   * Keys whose WATCH has not succeeded. EXEC refuses to run without their guards.
   */
  unguarded = new Set<string>();
  /** Subscribed channels. */
  readonly channels = new Set<string>();
  /** True if the connection must close after the current reply. */
  shouldClose = false;
  /** True if the client has closed the connection, or at least its sending side. */
  hasDisconnected = false;

  constructor(id: number, address: string, server: RedisServer) {
    this.id = id;
    this.address = address;
    this.server = server;
    this.access = server.context.access('');
  }

  get namespace(): string {
    return namespaceOf(this.database);
  }

  /**
   * Looks up the token's role again, since the member may have reloaded its tokens. A transaction
   * that was queued with a higher role is aborted at EXEC.
   */
  reauthorize(): void {
    const access = this.server.context.access(this.token);
    if (this.queue !== null && !mayDo(access, this.access)) this.queue.hasError = true;
    this.access = access;
  }

  /** Drops the current transaction and all watches. */
  endTransaction(): void {
    this.queue = null;
    this.guards = new Map();
    this.unguarded = new Set();
  }

  /** Returns a function that restores everything but the transaction. */
  checkpoint(): () => void {
    const { version, token, access, name, database, readsStale } = this;
    return () => {
      Object.assign(this, { version, token, access, name, database, readsStale });
    };
  }

  /** Creates the session of a script. Changes to it, such as SELECT, end with the script. */
  forScript(): RedisSession {
    const { access, database, readsStale } = this;
    const own = new RedisSession(this.id, this.address, this.server);
    return Object.assign(own, { access, database, readsStale });
  }

  reset(): void {
    this.endTransaction();
    this.channels.clear();
    this.version = 2;
    this.token = '';
    this.access = this.server.context.access('');
    this.name = '';
    this.database = 0;
    this.readsStale = false;
  }
}

/** Database 0 is the namespace of protocols without namespaces. */
export function namespaceOf(database: number): string {
  return database === 0 ? DEFAULT_NAMESPACE : String(database);
}
