/**
 * The interface between a protocol and the member that serves it. It works on leaders and followers
 * alike, and its replies mean the same in all protocols. Every request gets exactly one reply
 * within its timeout. A write is applied at most once, and exactly once if the reply is `Ok`.
 * `Refused` means that it had no effect and never will; after `Unknown` it may or may not take
 * effect.
 */
import type { ClientReply, ClientRequest } from '../../replica/src/index.ts';
import type { MemberStatus } from '../../wire/src/index.ts';

/** A ClientRequest without a session: the gateway manages the session. */
export type GatewayRequest =
  | { readonly type: 'Command'; readonly command: unknown }
  /**
   * Commands in one entry: in order, with nothing in between. `Ok.value` is the list of results.
   */
  | { readonly type: 'Batch'; readonly commands: readonly unknown[] }
  | Extract<
      ClientRequest,
      { type: 'Query' | 'ChangeMembership' | 'TransferLeadership' | 'Snapshot' }
    >;

export interface Gateway {
  ask(request: GatewayRequest): Promise<ClientReply>;
  /**
   * Reports each change that `query` selects, in order, as this member applies it. `notify` runs
   * while an entry is applied, and must not throw. `onLost` is called if changes were missed, and
   * ends the watch. Returns a function that cancels the watch, or null if the state machine does
   * not support the query.
   */
  watch(
    query: unknown,
    notify: (index: number, change: unknown) => void,
    onLost: () => void,
  ): (() => void) | null;
  /** The current state of this member: members, leader, term, indexes. */
  status(options?: { readonly digest?: boolean }): MemberStatus;
  /**
   * This member's estimate of the cluster time, in ms. It runs on between entries. On a follower it
   * lags by the time that the latest entry took to arrive.
   */
  clusterTimeNow(): number;
  /**
   * Calls `notify` with each role that this member takes, and again with its role when the members
   * change, until the returned function is called. `notify` runs in the middle of a Raft step, and
   * must not throw.
   */
  onChange(notify: (role: MemberStatus['role']) => void): () => void;
}

/** What a gateway needs from a member. A RunningNode provides it. */
export interface GatewayHost
  extends Pick<Gateway, 'watch' | 'status' | 'clusterTimeNow' | 'onChange'> {
  /** Resolves when the member has stopped. No request is retried after that. */
  readonly stopped?: Promise<unknown>;
  request(request: ClientRequest): Promise<ClientReply>;
  /** The ms since a slow transfer between members last made progress, or Infinity. */
  sinceSlowTransfer?(): number;
}

export interface GatewayOptions extends Partial<GatewayLimits> {
  /**
   * Sends membership changes and leadership transfers to the leader, since members do not forward
   * them. Without it, these requests work only on the leader.
   */
  readonly askLeader?: (request: ClientRequest, within: number) => Promise<ClientReply>;
  /**
   * Set this if callers see the revisions of their writes. A revision is the index of a log entry, so
   * two writes of one key then get separate entries. Otherwise a guard on the revision of the first
   * write would not notice the second.
   */
  readonly showsRevisions?: boolean;
}

export interface GatewayLimits {
  /**
   * Timeout of a request, in ms. The default timeout restarts while a message is crossing a slow
   * link between members, for up to five minutes. An explicit timeout is never extended.
   */
  readonly within: number;
  /** How long a request waits while no leader is known, in ms. */
  readonly leaderless: number;
  /** Maximum number of open requests. Further ones are refused with OVERLOADED at once. */
  readonly maxOpen: number;
}

export const defaultGatewayLimits: GatewayLimits = Object.freeze({
  within: 5000,
  leaderless: 2000,
  maxOpen: 8192,
});
