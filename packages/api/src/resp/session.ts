/**
 * The state of a connection: database, protocol version, name, rights, and a transaction that is
 * being queued. Queued commands are executed as one entry or not at all; they are not executed if
 * any of them was refused, or if a watch could not be set.
 */
import type { KvGuard } from 'seedraft/kv';
import { DEFAULT_NAMESPACE } from '../namespace.ts';
import type { Access, ApiContext } from '../protocol.ts';
import type { Plan } from './plan.ts';
import type { RespVersion } from './reply.ts';
import type { OptimisticTransaction } from './scripts/optimist.ts';
import type { Scripts } from './scripts/scripts.ts';

export const DATABASES = 16;

/** Commands between MULTI and EXEC. */
export interface Queue {
  /** Planned at EXEC, so that an earlier SELECT takes effect. */
  readonly plans: (() => Plan)[];
  bytes: number;
  /** A command was refused, so EXEC refuses all of them. */
  isFlawed: boolean;
}

/** Shared by all connections of one port. */
export interface RedisServer {
  readonly context: ApiContext;
  readonly sessions: Set<RedisSession>;
  readonly optimist: OptimisticTransaction;
  readonly scripts: Scripts;
}

export class RedisSession {
  readonly id: number;
  readonly address: string;
  readonly server: RedisServer;
  version: RespVersion = 2;
  access: Access;
  name = '';
  database = 0;
  /** Reads return this member's own state, which may be old. */
  readsStale = false;
  queue: Queue | null = null;
  /** By namespace and key. */
  guards = new Map<string, KvGuard>();
  /**
   * Watches that could not be set, as in `guards`. A transaction would run without them, so it is
   * refused.
   */
  unguarded = new Set<string>();
  /** Subscribed channels. */
  readonly channels = new Set<string>();
  isOver = false;
  /** The client has closed the connection, or at least its own direction of it. */
  hasLeft = false;

  constructor(id: number, address: string, server: RedisServer) {
    this.id = id;
    this.address = address;
    this.server = server;
    this.access = server.context.access('');
  }

  get namespace(): string {
    return namespaceOf(this.database);
  }

  /** Drops the current transaction and all watches. */
  endTransaction(): void {
    this.queue = null;
    this.guards = new Map();
    this.unguarded = new Set();
  }

  /** Returns a function that restores everything but the transaction. */
  remember(): () => void {
    const { version, access, name, database, readsStale } = this;
    return () => {
      Object.assign(this, { version, access, name, database, readsStale });
    };
  }

  /** The session of a script. Its own changes, such as SELECT, end with it. */
  forScript(): RedisSession {
    const { access, database, readsStale } = this;
    const own = new RedisSession(this.id, this.address, this.server);
    return Object.assign(own, { access, database, readsStale });
  }

  reset(): void {
    this.endTransaction();
    this.channels.clear();
    this.version = 2;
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
