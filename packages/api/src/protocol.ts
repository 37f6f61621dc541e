/**
 * The interface of protocols: the context that each one gets, and the functions that it implements.
 */
import type { Gateway } from './gateway.ts';
import type { ApiLimits, RateGate } from './limits.ts';
import type { Dialect } from './listener.ts';
import type { PageRules } from './origin.ts';
import type { Reason } from './reason.ts';

/**
 * The role of a client. `read` allows reads, watches and status; `write` also commands; `admin`
 * also membership changes, leadership transfers and snapshots.
 */
export type Access = 'none' | 'read' | 'write' | 'admin';

export interface ProtocolContext extends PageRules {
  readonly gateway: Gateway;
  readonly limits: ApiLimits;
  readonly gate: RateGate;
  /** Returns the role of a token. Pass '' for a client without one. */
  access(token: string): Access;
  /** This member's address for this protocol, `host:port`, as others reach it. */
  ownAddress(): string;
  /** Addresses at which members serve this protocol, by id, as known to this member. */
  addresses(): Promise<ReadonlyMap<number, string>>;
  /** Adds members by their number alone. Null if the member does not support that. */
  readonly membership: Membership | null;
  /** Controls for the test routes. Null if they are disabled. */
  readonly testing: TestingControls | null;
  /**
   * Which answer to give where the original system's documentation (`doc`) and its latest code
   * (`head`) disagree.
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

/** Adds members that have not joined yet, whose addresses it knows. */
export interface Membership {
  /** Resolves with null once the change is committed, otherwise with the reason. */
  add(id: number): Promise<Reason | null>;
  /** Joins the cluster at these addresses. Absent if the member is already in one. */
  join?(endpoints: readonly string[]): Promise<Reason | null>;
  /**
   * Returns the reason to give clients while this member waits to be told which cluster to join,
   * and null once it is joining or has joined.
   */
  waiting?(): Reason | null;
}

export type Protocol = (context: ProtocolContext) => Dialect;

const RANK: Readonly<Record<Access, number>> = { none: 0, read: 1, write: 2, admin: 3 };

export function mayDo(access: Access, needed: Access): boolean {
  return RANK[access] >= RANK[needed];
}

/** The error message for an HTTP client that lacks a role. */
export function roleNeeded(needed: Access): string {
  return `This request needs the role ${needed}: send "Authorization: Bearer" with a token of that role.`;
}
