/**
 * S12, the election restriction (5.4.1): a member votes only for a candidate whose log is at least
 * as up to date as its own, going by the log at the time of the vote.
 *
 * Also, a candidate never overstates its log, and a member that lacks once-durable entries does not
 * vote. A leader that transfers leadership (dissertation 3.10) sends TimeoutNow only to a member
 * with its whole log, and appends nothing more; otherwise the successor would lose the election.
 * Counted: RequestVotes from candidates whose log differs from the voter's, and transfers.
 */

import type {
  Index,
  MemberId,
  PeerMessage,
  Persist,
  PreVote,
  RequestVote,
  Term,
} from '../../../packages/core/src/index.ts';
import type { Text } from '../violations/text.ts';
import { msg, ref } from '../violations/text.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';

export class UpToDateLog extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S12',
    name: 'Votes only for an up-to-date log',
    definition:
      'A member votes only for a candidate whose log is at least as up-to-date as its own, candidates never overstate their log, and leadership is transferred only to a member with the whole log.',
    antecedent:
      "RequestVotes from candidates whose log differs from the voter's, and leadership transfers",
    catches: ['M4', 'M29', 'TRANSFER-APPEND', 'REPAIR-RETURNS'],
  };
  readonly sends = ['RequestVote', 'TimeoutNow'] as const;
  readonly receives = ['RequestVote'] as const;

  /** By leader: the term in which it last sent TimeoutNow and remained leader. */
  readonly #handedOver = new Map<MemberId, Term>();
  /**
   * The uncommitted entries that were on a member's disk when a later leader cut its log. A deposed
   * leader cannot know of that, and rightly trusts the acknowledgement that it has.
   */
  readonly #heldBefore = new Set<`${MemberId} ${Index}@${Term}`>();

  onPersist({ shadow, raft, role, term }: CoreStep, persist: Persist): void {
    const { entries, truncateFrom, snapshot } = persist;
    if (truncateFrom > 0 || snapshot !== null) {
      const { id, commit, durable } = shadow;
      for (let index = Math.max(commit, durable.base) + 1; index <= durable.lastIndex; index += 1)
        if (durable.termAt(index) < term)
          this.#heldBefore.add(`${id} ${index}@${durable.termAt(index)}`);
    }

    const [first] = entries;
    if (first === undefined || role !== 'leader' || this.#handedOver.get(shadow.id) !== term)
      return;
    const successor = raft.status().transferringTo;
    if (successor === 0) return;
    throw this.violation(
      msg`${shadow} appends ${ref.entry(first.index, first.term)} after it told ${ref.member(successor)} to start an election, so that successor lacks the entry`,
    );
  }

  onSend(step: CoreStep, message: PeerMessage): void {
    if (message.type === 'TimeoutNow') this.#onTransfer(step, message);
    if (message.type === 'RequestVote') this.failIf(overstatesLog(message, step.shadow.claimed));
  }

  /**
   * A leader that leaves at once (because it was removed, or its disk hangs) hands over to the best
   * available member, which does not count as a transfer.
   */
  #onTransfer({ shadow, role }: CoreStep, message: PeerMessage): void {
    if (role !== 'leader') return;
    this.checks += 1;
    this.#handedOver.set(shadow.id, message.term);
    const { lastIndex, lastTerm } = shadow.claimed;
    if (this.ledger.durablyHolds(message.to, lastIndex, lastTerm)) return;
    if (this.#heldBefore.has(`${message.to} ${lastIndex}@${lastTerm}`)) return;
    throw this.violation(
      msg`${shadow} hands leadership of term ${ref.term(message.term)} over to ${ref.member(message.to)}, which does not have the leader's last entry, ${ref.entry(lastIndex, lastTerm)}`,
    );
  }

  onReceive(step: CoreStep, message: PeerMessage): void {
    if (message.type !== 'RequestVote') return;
    const { shadow } = step;
    const { lastLogIndex, lastLogTerm, from, term } = message;
    const { lastIndex, lastTerm } = shadow.claimed;
    if (lastLogIndex === lastIndex && lastLogTerm === lastTerm && shadow.repairUntil === 0) return;

    this.checks += 1;
    const decided =
      step.vote === from && step.term === term && (shadow.vote !== from || shadow.term !== term);
    if (!decided) return;

    if (shadow.repairUntil > 0) {
      throw this.violation(
        msg`${shadow} votes for ${ref.member(from)} in term ${ref.term(term)} while it is still missing entries up to ${ref.index(shadow.repairUntil)}, which its disk has lost`,
      );
    }
    this.failIf(votesForOlderLog(message, shadow.claimed));
  }
}

// The predicates below are shared with explore/. Each describes a violation, or returns null.

interface LogEnd {
  readonly lastIndex: Index;
  readonly lastTerm: Term;
}

/**
 * A request that waited until the candidate's own vote was durable may understate a log that has
 * grown since. That costs votes, and nothing else.
 */
export function overstatesLog(request: RequestVote, own: LogEnd): Text | null {
  if (compareLogs(request, own) <= 0) return null;
  const { from, term, lastLogIndex, lastLogTerm } = request;
  return msg`${ref.member(from)} asks for votes in term ${ref.term(term)}, and claims a log ending at ${ref.entry(lastLogIndex, lastLogTerm)}, but its log ends at ${ref.entry(own.lastIndex, own.lastTerm)}`;
}

/** Call it for a request that was granted. */
export function votesForOlderLog(request: RequestVote, own: LogEnd): Text | null {
  if (compareLogs(request, own) >= 0) return null;
  const { from, to, term, lastLogIndex, lastLogTerm } = request;
  return msg`${ref.member(to)} votes for ${ref.member(from)} in term ${ref.term(term)}, although the candidate's log ends at ${ref.entry(lastLogIndex, lastLogTerm)}, behind the voter's own log at ${ref.entry(own.lastIndex, own.lastTerm)}`;
}

/** Positive if the candidate's log is more up to date than `own`, and negative if it is less. */
export function compareLogs(candidate: RequestVote | PreVote, own: LogEnd): number {
  return candidate.lastLogTerm - own.lastTerm || candidate.lastLogIndex - own.lastIndex;
}
