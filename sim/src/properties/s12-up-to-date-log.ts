/**
 * S12, the election restriction (5.4.1): a member votes only for a candidate whose log is at least
 * as up-to-date as its own: a later last term, or the same last term and a log at least as long.
 *
 * Checked in the step that decides the vote, with the log at that time. Also: a candidate never
 * overstates its log; a member with missing durable entries does not vote at all; and a leader that
 * stays until its successor has won (dissertation 3.10) sends TimeoutNow only to a member that has
 * its whole log, and appends nothing more. Otherwise the successor would be refused, and the
 * cluster would be without a leader for nothing. Counted: RequestVotes from candidates whose log
 * differs from the voter's, and TimeoutNow messages of such leaders.
 */
import type { MemberId, PeerMessage, Persist, Term } from 'seedraft/core';
import { type Hooks, Rule, type RuleDefinition, type Step } from './rule.ts';

export class UpToDateLog extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S12',
    name: 'Votes only for an up-to-date log',
    definition:
      'A member votes only for a candidate whose log is at least as up-to-date as its own, candidates never overstate their log, and leadership is transferred only to a member with the whole log.',
    antecedent:
      "RequestVotes from candidates whose log differs from the voter's, and leadership transfers",
    catches: ['M4', 'M29', 'TRANSFER-APPEND'],
  };
  readonly sends = ['RequestVote', 'TimeoutNow'] as const;
  readonly receives = ['RequestVote'] as const;

  /** By leader: the term in which it last sent TimeoutNow and stayed. */
  readonly #handedOver = new Map<MemberId, Term>();

  onPersist({ shadow, raft, role, term }: Step, { entries }: Persist): void {
    const [first] = entries;
    if (first === undefined || role !== 'leader' || this.#handedOver.get(shadow.id) !== term)
      return;
    const heir = raft.status().transferringTo;
    if (heir === 0) return;
    throw this.violation(
      `${shadow.name} appends ${first.index}@${first.term} after it told ${this.ledger.name(heir)}, which does not have it, to stand for election`,
    );
  }

  onSend(step: Step, message: PeerMessage): void {
    if (message.type === 'TimeoutNow') this.#onTransfer(step, message);
    if (message.type !== 'RequestVote') return;
    const { lastIndex, lastTerm } = step.shadow.claimed;
    const { lastLogIndex, lastLogTerm } = message;
    // Requests that waited until the candidate's own vote was durable may understate a log that has
    // grown since. That costs votes, and nothing else.
    if (lastLogTerm < lastTerm || (lastLogTerm === lastTerm && lastLogIndex <= lastIndex)) return;
    throw this.violation(
      `${step.shadow.name} asks for votes in term ${message.term} with a log ending at ${lastLogIndex}@${lastLogTerm}, but its log ends at ${lastIndex}@${lastTerm}`,
    );
  }

  /**
   * A leader that leaves at once (because it was removed, or its disk hangs) hands over to the best
   * available member, which does not count as a transfer.
   */
  #onTransfer({ shadow, role }: Step, message: PeerMessage): void {
    if (role !== 'leader') return;
    this.checks += 1;
    this.#handedOver.set(shadow.id, message.term);
    const { lastIndex, lastTerm } = shadow.claimed;
    if (this.ledger.durablyHolds(message.to, lastIndex, lastTerm)) return;
    throw this.violation(
      `${shadow.name} hands leadership of term ${message.term} over to ${this.ledger.name(message.to)}, which does not have its last entry, ${lastIndex}@${lastTerm}`,
    );
  }

  onReceive(step: Step, message: PeerMessage): void {
    if (message.type !== 'RequestVote') return;
    const { shadow } = step;
    const { lastLogIndex, lastLogTerm, from, term } = message;
    const { lastIndex, lastTerm } = shadow.claimed;
    if (lastLogIndex === lastIndex && lastLogTerm === lastTerm && shadow.repairUntil === 0) return;
    this.checks += 1;
    const decided =
      step.vote === from && step.term === term && (shadow.vote !== from || shadow.term !== term);
    if (!decided) return;
    const candidate = this.ledger.name(from);
    if (shadow.repairUntil > shadow.durable.lastIndex) {
      throw this.violation(
        `${shadow.name} votes for ${candidate} in term ${term} while entries up to ${shadow.repairUntil}, once durable here, are still missing`,
      );
    }
    if (lastLogTerm > lastTerm || (lastLogTerm === lastTerm && lastLogIndex >= lastIndex)) return;
    throw this.violation(
      `${shadow.name} votes for ${candidate} in term ${term}, whose log ends at ${lastLogIndex}@${lastLogTerm}, before its own at ${lastIndex}@${lastTerm}`,
    );
  }
}
