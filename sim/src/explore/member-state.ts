/**
 * Types for the state of a member in an exploration, its inputs, and the results of a step. The
 * driver (member.ts), the rules and the search use them.
 */

import type {
  Configuration,
  Effects,
  MemberId,
  Message,
  PeerMessage,
  Raft,
  Role,
  Term,
} from '../../../packages/core/src/index.ts';
import type { Text } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import type { Hashes } from './hash.ts';
import type { LogNode } from './logs.ts';

/** The contents of a disk, or its future contents after a write. */
export interface Disk {
  readonly term: Term;
  readonly vote: MemberId;
  readonly log: LogNode;
}

export interface Write extends Disk {
  readonly seq: number;
}

export interface MemberState {
  readonly number: number;
  readonly id: MemberId;
  readonly raft: Raft;
  readonly disk: Disk;
  /** Writes in progress, oldest first. */
  readonly pending: readonly Write[];
  /** The log including all writes, which the member uses. */
  readonly log: LogNode;
  readonly role: Role;
  readonly term: Term;
  readonly vote: MemberId;
  readonly commit: number;
  /**
   * History for the rules: the members that voted for it in its candidacy, and its last
   * acknowledgement.
   */
  readonly granted: readonly MemberId[];
  readonly ackedTerm: Term;
  readonly ackedIndex: number;
  readonly hashes: Hashes;
  readonly results: Map<number, Result>;
}

/** The result of one input. */
export interface Result {
  /** The next state, or null if the member threw an error and stopped. */
  readonly next: MemberState | null;
  /** Numbers of the messages that were sent. */
  readonly sent: readonly number[];
  /** The core's effects, for descriptions. */
  readonly effects: readonly Effects[];
  readonly becameLeader: boolean;
  /** The sender of the vote in this step's message, or 0. */
  readonly granting: MemberId;
  /** The configuration before the step. */
  readonly configurationBefore: Configuration;
  /** Violations by this member alone, in the order of the rulebook. */
  readonly violations: readonly Violation[];
  /** True if the input changed nothing, so the step can be skipped. */
  readonly idle: boolean;
}

export type Input =
  /** `letter` is the number of the message in the MessageTable. */
  | { readonly type: 'deliver'; readonly letter: number }
  | { readonly type: 'tick' }
  | { readonly type: 'persisted' }
  | { readonly type: 'crash'; readonly kept: number }
  | { readonly type: 'propose'; readonly ordinal: number }
  | { readonly type: 'change'; readonly subject: MemberId; readonly add: boolean };

/** The current step, with the core's results so far. */
export interface CoreStep {
  readonly before: MemberState;
  readonly message: Message;
  readonly effects: Effects;
  readonly raft: Raft;
  readonly disk: Disk;
  /** The log after the step. */
  readonly log: LogNode;
  readonly bootstrap: Configuration;
}

export function configurationOf(log: LogNode, bootstrap: Configuration): Configuration {
  return log.configured.entry?.configuration ?? bootstrap;
}

export function isAcknowledgement(
  rpc: PeerMessage,
): rpc is PeerMessage & { type: 'AppendEntriesReply' } {
  return rpc.type === 'AppendEntriesReply' && rpc.success && rpc.matchIndex > 0;
}

/** The result of a check: how its rule is broken, a violation of another rule, or null. */
export type Finding = Text | Violation | null;
export type Report = (rule: string, finding: Finding) => void;

export function checkInto(report: (violation: Violation) => void): Report {
  return (rule, finding) => {
    if (finding !== null)
      report(finding instanceof Violation ? finding : new Violation(rule, finding));
  };
}
