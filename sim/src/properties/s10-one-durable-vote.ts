/**
 * S10, terms and votes (Figure 2: currentTerm and votedFor are updated on stable storage before
 * responding to RPCs): a member's term never decreases, it votes for one candidate per term, both
 * also across crashes, and both are durable before a message depends on them.
 *
 * Messages are compared with the durable state at the moment of sending, without the step's own
 * write. A leader's AppendEntries must wait for its term too: otherwise it could win the same term
 * twice, with different logs. Counted: votes granted, and restarts of members that had voted.
 */

import type { MemberId, PeerMessage, Persist, Term } from '../../../packages/core/src/index.ts';
import type { Text } from '../violations/text.ts';
import { msg, ref } from '../violations/text.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

/** The messages that may leave only when their term is durable. */
export const NEED_DURABLE_TERM = [
  'RequestVote',
  'RequestVoteReply',
  'AppendEntries',
  'AppendEntriesReply',
  'InstallSnapshot',
  'InstallSnapshotReply',
] as const;

export class OneDurableVote extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S10',
    name: 'One vote a term, durable before it is sent',
    definition:
      "A member's term never decreases and it votes once per term, even across crashes. Both are durable before a message depends on them.",
    antecedent: 'votes granted, and restarts with a vote on record',
    catches: ['M1', 'M2', 'M3', 'STEP-DOWN-VOTE'],
  };
  readonly sends = NEED_DURABLE_TERM;

  onBoot(shadow: MemberShadow): void {
    if (shadow.boots > 1 && shadow.durableVote !== 0) this.checks += 1;
  }

  onTransition(step: CoreStep): void {
    this.failIf(revertsTermOrVote(step.shadow.id, step.shadow, step));
  }

  onSend({ shadow }: CoreStep, message: PeerMessage): void {
    if (
      message.type === 'RequestVoteReply' &&
      message.voteGranted &&
      message.term <= shadow.durableTerm
    )
      this.checks += 1;
    const vote = message.type === 'RequestVoteReply' ? (shadow.votes.get(message.term) ?? 0) : 0;
    this.failIf(sendsBeforeDurable(message, shadow.durableTerm, vote));
  }

  onDurable({ id, durableTerm, durableVote }: MemberShadow, { hardState }: Persist): void {
    if (hardState.term === durableTerm && hardState.votedFor === durableVote) return;

    const written = { term: hardState.term, vote: hardState.votedFor };
    this.failIf(overwritesTermOrVote(id, { term: durableTerm, vote: durableVote }, written));
  }
}

// The predicates below are shared with explore/. Each describes a violation, or returns null.

interface TermAndVote {
  readonly term: Term;
  readonly vote: MemberId;
}

export function revertsTermOrVote(
  id: MemberId,
  before: TermAndVote,
  after: TermAndVote,
): Text | null {
  if (after.term < before.term)
    return msg`${ref.member(id)} went back from term ${ref.term(before.term)} to ${after.term}`;
  if (!changesVote(before, after)) return null;
  return msg`${ref.member(id)} changed its vote in term ${ref.term(after.term)} from ${ref.member(before.vote)} to ${ref.member(after.vote)}`;
}

export function overwritesTermOrVote(
  id: MemberId,
  disk: TermAndVote,
  write: TermAndVote,
): Text | null {
  if (write.term < disk.term)
    return msg`${ref.member(id)} wrote term ${ref.term(write.term)} over term ${ref.term(disk.term)} on its disk`;
  if (!changesVote(disk, write)) return null;
  return msg`${ref.member(id)} wrote a vote for ${ref.member(write.vote)} in term ${ref.term(write.term)} over its vote for ${ref.member(disk.vote)}`;
}

function changesVote(before: TermAndVote, after: TermAndVote): boolean {
  return after.term === before.term && before.vote !== 0 && after.vote !== before.vote;
}

/** `durableVote` is the sender's durable vote in the term of the message. */
export function sendsBeforeDurable(
  message: PeerMessage,
  durableTerm: Term,
  durableVote: MemberId,
): Text | null {
  const { type, from, to, term } = message;
  // A refusal may contain a higher term than its sender's own, since it promises nothing.
  if (type === 'RequestVoteReply' && !message.voteGranted) return null;
  if (term > durableTerm) {
    return msg`${ref.member(from)} sends ${type} in term ${ref.term(term)} to ${ref.member(to)}, but only term ${ref.term(durableTerm)} is durable on its own disk`;
  }

  if (type !== 'RequestVoteReply' || durableVote === to) return null;
  return msg`${ref.member(from)} grants its vote in term ${ref.term(term)} to ${ref.member(to)}, but its durable vote in that term is for ${ref.member(durableVote)}`;
}
