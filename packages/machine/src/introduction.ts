/**
 * How a member's HTTP port tells the browser client which cluster it belongs to, and whose token
 * the request has.
 *
 * The client lists the members that it has checked, as `to=IDS` in the header Accept. The member
 * answers such a request with an introduction, and runs a command only if it is on that list, and
 * if the token is that of the user in `as=USER`, where the request has that. Otherwise it holds the
 * command, and repeats the introduction as `member` in the body, since a proxy may hide the header.
 * A member of 0.10.0 ignores both parameters, and a client of 0.10.0 sends neither.
 */
import type { ClusterFacts } from '../../basics/src/index.ts';

export const INTRODUCTION_HEADER = 'seedraft-member';

/** Ids are listed without a separator, since Accept needs no CORS preflight up to 128 bytes. */
export const MEMBER_ID_LENGTH = 5;

/** A role follows this in the `user` of an operator's token. */
export const OPERATOR = 'role ';

/** The header holds this as JSON. */
export interface Introduction {
  /** It changes when the member restarts, and when its cluster gets other members or a history. */
  readonly id: string;
  /** This is equal for all tokens of one caller, and empty for a visitor. */
  readonly user: string;
  /** Present if the request does not list `id`. */
  readonly status?: ClusterFacts;
  /** The command has not run, since it is meant for other members or another user. */
  readonly isHeld?: true;
}
