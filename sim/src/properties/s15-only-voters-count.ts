/**
 * S15, only voters count (dissertation 4.2.1, 4.2.2): learners, removed members, and a leader
 * outside its own configuration are never counted for a commit or an election. S1 and S6 leave a
 * missing quorum to this rule if non-voters would complete it.
 *
 * Also, an id never answers with another incarnation. The rule tracks the votes and
 * acknowledgements that a member with a lost disk sends under its old id, and reports peers that
 * accept them. Answers of removed members must be ignored too, since they may be false or depose a
 * working leader. Counted: commits and elections beside non-voters, and messages of members with
 * amnesia.
 */

import { memberOf, type PeerMessage } from '../../../packages/core/src/index.ts';
import type { RecoveredMember } from '../../../packages/replica/src/index.ts';
import type { Text } from '../violations/text.ts';
import { msg, ref } from '../violations/text.ts';
import type { Decision } from './promises.ts';
import { countVoters, isQuorum } from './quorum.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

export class OnlyVotersCount extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S15',
    name: 'Only voters count',
    definition:
      'Learners and removed members are never counted towards a commit or an election, answers of a removed member are ignored, and an id never answers under another incarnation.',
    antecedent:
      'commits and elections beside non-voters, and messages of members that lost their disk',
    catches: ['M22', 'M23', 'M32', 'FOUNDING-LAST', 'M32-REMOVED'],
  };
  readonly receives = [
    'PreVoteReply',
    'RequestVoteReply',
    'AppendEntriesReply',
    'InstallSnapshotReply',
  ] as const;
  /** Messages of members with amnesia, which peers must not accept. */
  readonly #forged = new Set<string>();

  onBoot(shadow: MemberShadow, recovered: RecoveredMember): void {
    if (!shadow.wiped || shadow.hasAmnesia) return;
    throw this.violation(
      msg`${shadow} came back as incarnation ${recovered.incarnation} although its disk was lost: it must answer under a new id`,
    );
  }

  onTransition({ shadow, role, term }: CoreStep): void {
    if (role !== 'leader' || (shadow.role === 'leader' && shadow.term === term)) return;
    const election = this.ledger.electionOf(shadow, term);
    const isWon = isQuorum(election.configuration, election.holds);
    this.#checkDecision(
      election,
      isWon,
      () => msg`became leader of term ${ref.term(term)} counting the votes of`,
    );
  }

  onCommit({ shadow, commit }: CoreStep): void {
    const { committing } = this.ledger;
    if (committing === null) return;
    const entry = (): Text => ref.entry(commit, shadow.claimed.termAt(commit));
    this.#checkDecision(
      committing,
      committing.durableOnQuorum,
      () => msg`committed ${entry()} counting`,
    );
  }

  onForged(step: CoreStep, message: PeerMessage): void {
    const key = promise(message);
    if (key === null || this.#isTrueAnyway(step.shadow, message)) return;
    this.checks += 1;
    this.#forged.add(key);
  }

  onReceive(step: CoreStep, message: PeerMessage): void {
    this.#checkSender(step, message);
    if (this.#forged.size === 0) return;
    const key = promise(message);
    if (key === null || !this.#forged.has(key)) return;
    const from = ref.member(message.from);
    throw this.violation(
      msg`${step.shadow} handled ${message.type} in term ${ref.term(message.term)} from ${from}, although that sender has lost its disk, and answers under an incarnation that is not bound to its id`,
    );
  }

  #checkSender({ shadow, effects }: CoreStep, { type, from, term }: PeerMessage): void {
    const { configuration } = shadow.configurations.latest!;
    if (memberOf(configuration, from) !== undefined) return;
    // The step may have appended the next configuration.
    const before = effects.persist === null ? null : this.ledger.configurationBefore;
    if (before !== null && memberOf(before, from) !== undefined) return;
    throw this.violation(
      msg`${shadow} handled ${type} in term ${ref.term(term)} from ${ref.member(from)}, which is not in the configuration ${ref.configuration(configuration)}`,
    );
  }

  /** Checks a decision. `isRight` is true if the voters alone are a quorum. */
  #checkDecision(decision: Decision, isRight: boolean, what: () => Text): void {
    const { ledger } = this;
    const { by, configuration } = decision;
    if (ledger.memberCount > countVoters(configuration)) this.checks += 1;
    const nonVoters = isRight ? [] : ledger.strangersCounted(decision);
    if (nonVoters.length === 0) return;
    throw this.violation(
      msg`${ref.member(by)} ${what()} ${ref.members(nonVoters)}, who may not vote in ${ref.configuration(configuration)}`,
    );
  }

  /**
   * Whether the member sent the same message before it lost its disk; that one may still be in
   * transit.
   */
  #isTrueAnyway(shadow: MemberShadow, message: PeerMessage): boolean {
    if (message.type === 'RequestVoteReply') return shadow.votes.get(message.term) === message.to;
    if (message.type === 'AppendEntriesReply' || message.type === 'InstallSnapshotReply') {
      return message.term === shadow.ackedTerm && message.matchIndex <= shadow.ackedIndex;
    }
    return false;
  }
}

/** Returns a key for a vote or an acknowledgement, or null if the message promises nothing. */
function promise(message: PeerMessage): string | null {
  const { type, from, to, term } = message;
  if (type === 'RequestVoteReply') {
    return message.voteGranted ? `${type} ${from} ${to} ${term}` : null;
  }
  if (type === 'AppendEntriesReply' && !message.success) return null;
  if (type === 'InstallSnapshotReply' && !message.installed) return null;
  if (type !== 'AppendEntriesReply' && type !== 'InstallSnapshotReply') return null;
  if (message.matchIndex === 0) return null;
  return `${type} ${from} ${to} ${term} ${message.matchIndex}`;
}
