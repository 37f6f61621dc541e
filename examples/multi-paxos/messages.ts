/** What members send to each other, and the limits on which they agree. */

/** A write of a client. Null fills a slot that a new leader finds empty. */
export type Command = {
  readonly client: string;
  readonly operation: number;
  readonly f: string;
  readonly key: string;
  readonly value: string;
} | null;

export interface Proposal {
  readonly slot: number;
  readonly ballot: number;
  readonly command: Command;
}

export type Message =
  /** Phase 1, once for all slots from `slot` on. */
  | { type: 'Prepare'; ballot: number; slot: number }
  | { type: 'Promise'; ballot: number; accepted: Proposal[] }
  /** Phase 2, for one slot. */
  | { type: 'Accept'; ballot: number; slot: number; command: Command }
  | { type: 'Accepted'; ballot: number; slot: number }
  /** Asks for a lease. `sentAt` is a time on the leader's clock, which the grant returns. */
  | { type: 'Heartbeat'; ballot: number; sentAt: number; applied: number }
  | { type: 'Grant'; ballot: number; sentAt: number; applied: number }
  /** `Chosen` carries the commands that were chosen from `slot` on. `Ask` requests them. */
  | { type: 'Chosen'; slot: number; commands: Command[] }
  | { type: 'Ask'; slot: number }
  /** The sender has promised this higher ballot. */
  | { type: 'Reject'; ballot: number };

export type Of<Type> = Extract<Message, { type: Type }>;

export const HEARTBEAT_MS = 100;
export const RESEND_MS = 300;
export const LEASE_MS = 600;
/** No clock runs more than 1 % fast or slow. */
export const DRIFT = 0.01;
