/**
 * The interface of protocols: the context that each one gets, and the functions that it implements.
 */
import type { Gateway } from './gateway.ts';
import type { ApiLimits, RateGate } from './limits.ts';
import type { Dialect } from './listener.ts';
import type { Reason } from './reason.ts';

/**
 * `read`: reads, watches, status. `write`: also commands. `admin`: also changes of members,
 * transfers, snapshots.
 */
export type Access = 'none' | 'read' | 'write' | 'admin';

export interface ApiContext {
  readonly door: Gateway;
  readonly limits: ApiLimits;
  readonly gate: RateGate;
  /** Rights of a client with this token ('': none). */
  access(token: string): Access;
  /**
   * Origins of web pages that have access, besides those of this port (`http://host:port`); `*`:
   * all.
   */
  readonly origins: readonly string[];
  /** This member's address for this protocol, `host:port`, as others reach it. */
  ownAddress(): string;
  /** Addresses at which members serve this protocol, by id, as known to this member. */
  addresses(): Promise<ReadonlyMap<number, string>>;
  /** Adds members by their number alone; null: not supported here. */
  readonly membership: Membership | null;
  /** Routes for tests; null: disabled. */
  readonly testing: TestingControls | null;
  /**
   * `doc`: where the documentation and the later code of the original system give different answers
   * on one path, the documented one.
   */
  readonly answers: 'head' | 'doc';
}

/**
 * Disconnects the member from the others and connects it again, while the protocol continues to
 * answer. Repeated calls have no effect.
 */
export interface TestingControls {
  stop(): Promise<void>;
  start(): Promise<void>;
  isUp(): boolean;
}

/** Knows the addresses of members that have not joined yet. */
export interface Membership {
  /** Resolves with null once the change is committed, otherwise with the reason. */
  add(id: number): Promise<Reason | null>;
  /** Joins the cluster at these addresses. Absent: the member is already in one. */
  join?(endpoints: readonly string[]): Promise<Reason | null>;
  /**
   * Explains that this member was started without a cluster and has not been told of one. Null: it
   * is in a cluster, or joining.
   */
  waiting?(): Reason | null;
}

export type Protocol = (context: ApiContext) => Dialect;

const RANK: Readonly<Record<Access, number>> = { none: 0, read: 1, write: 2, admin: 3 };

export function mayDo(access: Access, needed: Access): boolean {
  return RANK[access] >= RANK[needed];
}

/** For clients of HTTP that may not do it. */
export function roleNeeded(needed: Access): string {
  return `This request needs the role ${needed}: send "Authorization: Bearer" with a token of that role.`;
}
