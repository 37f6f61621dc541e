/**
 * The interface between a protocol and the member that serves it. It works on every member, whoever
 * leads, and answers have the same meaning for all protocols. Every request ends within its time
 * limit with exactly one reply. A write is applied at most once, and exactly once if the answer is
 * Ok. `Refused` means that it had no effect and never will; `Unknown` means that the outcome is not
 * known.
 */
import type { ClientReply, ClientRequest } from 'seedraft/replica';
import type { MemberStatus } from 'seedraft/wire';

/** A ClientRequest without a session, which this interface manages itself. */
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
   * Reports each change that `query` selects, in order, as this member applies it, until the
   * returned function is called. `onLost`: changes were missed, and no more follow. Null: the state
   * machine does not know this watch. `notify` is called while an entry is applied, and must not
   * throw.
   */
  watch(
    query: unknown,
    notify: (index: number, change: unknown) => void,
    onLost: () => void,
  ): (() => void) | null;
  /** The current state of this member: members, leader, term, indexes. */
  status(): MemberStatus;
  /**
   * Calls `notify` with each role that this member takes, and again with its role when the members
   * change, until the returned function is called. It runs in the middle of the member's work, and
   * must not throw.
   */
  onChange(notify: (role: MemberStatus['role']) => void): () => void;
}

/** The functions of a member that are needed here; a RunningNode has them. */
export interface GatewayHost extends Pick<Gateway, 'watch' | 'status' | 'onChange'> {
  request(request: ClientRequest): Promise<ClientReply>;
}

export interface GatewayOptions extends Partial<GatewayLimits> {
  /**
   * Sends changes of membership and transfers to the leader, since members do not forward them.
   * Default: these work only on the leader.
   */
  readonly askLeader?: (request: ClientRequest, within: number) => Promise<ClientReply>;
}

export interface GatewayLimits {
  /** Time limit from request to reply, ms. */
  readonly within: number;
  /** How long a request waits while no leader is known, ms. */
  readonly leaderless: number;
  /** Most requests that may be open; further ones are answered with OVERLOADED at once. */
  readonly maxOpen: number;
}

export const defaultGatewayLimits: GatewayLimits = Object.freeze({
  within: 5000,
  leaderless: 2000,
  maxOpen: 8192,
});
