/**
 * S11, an acknowledged append is durable (Figure 2: log[] is updated on stable storage before
 * responding): when a follower tells a leader that its log matches up to an index, its disk holds
 * the leader's entries up to there, and keeps them as long as that leader's term lasts.
 *
 * Leaders count these acknowledgements to commit. A member that repairs its log (entries that it
 * once acknowledged are missing) sends none until the repair is complete. Entries on its damaged
 * disk may have been overwritten before it acknowledged anything, so it may drop them. Counted:
 * acknowledgements of new entries.
 */

import type {
  AppendEntriesReply,
  Index,
  PeerMessage,
  Persist,
  Term,
} from '../../../packages/core/src/index.ts';
import { msg, ref } from '../violations/text.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';
import { firstLost, type MemberShadow } from './shadow.ts';

export class AcknowledgedIsDurable extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S11',
    name: 'Acknowledged appends are durable',
    definition:
      "A follower that acknowledges entries up to an index has the leader's entries up to that index on its disk, and keeps them while that leader's term lasts.",
    antecedent: 'acknowledgements of new entries',
    catches: [
      'M7',
      'M8',
      'M9',
      'M10',
      'M30',
      'M31',
      'FALSE-DAMAGE',
      'REPAIR',
      'REPAIR-ENDS-EARLY',
      'OLD-COPY',
      'LONG-COPY-COUNTS',
      'LONG-COPY-VOTES',
      'TAIL-DURABLE',
    ],
  };
  readonly sends = ['AppendEntriesReply', 'InstallSnapshotReply'] as const;
  readonly receives = ['AppendEntries', 'AppendEntriesReply'] as const;
  /** By member with a rolled-back disk: the first round in which it denied an acknowledged entry. */
  readonly #deniedIn: (number | undefined)[] = [];
  /** By member under repair: the first commit index that its latest leader named. */
  readonly #goals: ({ readonly term: Term; readonly commit: Index } | undefined)[] = [];

  onBoot({ id }: MemberShadow): void {
    this.#goals[id] = undefined;
    this.#deniedIn[id] = undefined;
  }

  onReceive(step: CoreStep, message: PeerMessage): void {
    const { shadow, raft, term } = step;
    const { id } = shadow;
    if (message.type === 'AppendEntriesReply') {
      if (!message.success && message.term === term) this.#checkNoticed(step, message);
    } else if (raft.repairUntil === 0) this.#goals[id] = undefined;
    else if (message.type === 'AppendEntries' && message.term === term) {
      if (this.#goals[id]?.term !== term) this.#goals[id] = { term, commit: message.leaderCommit };
    }
  }

  onSend(step: CoreStep, message: PeerMessage): void {
    if (message.type === 'AppendEntriesReply') {
      if (!message.success) return;
    } else if (message.type !== 'InstallSnapshotReply' || !message.installed) return;
    const { shadow } = step;
    const { term, matchIndex } = message;
    if (matchIndex === 0) return;

    // A member under repair may have lost acknowledged entries.
    const isKnown = shadow.repairUntil === 0;
    if (isKnown && term === shadow.ackedTerm && matchIndex <= shadow.ackedIndex) return;
    this.checks += 1;
    this.#checkDurable(step, message.to, matchIndex);
    shadow.ackedTerm = term;
    shadow.ackedIndex = matchIndex;
  }

  onPersist(step: CoreStep, persist: Persist): void {
    const { shadow, term } = step;
    if (persist.repairUntil === 0) this.#checkRepaired(step);
    if (term !== shadow.ackedTerm) return;
    if (persist.truncateFrom === 0 && persist.snapshot === null) return;
    const lost = firstLost(shadow.claimed, persist);
    if (lost > shadow.ackedIndex || this.#isStale(shadow, lost)) return;
    throw this.violation(
      msg`${shadow} drops entry ${ref.index(lost)} in term ${ref.term(term)}, although it acknowledged entries up to ${ref.index(shadow.ackedIndex)} to the leader of that term`,
    );
  }

  /** A leader must stop counting lost entries. One denial may just be late, but two are not. */
  #checkNoticed({ shadow, raft, term }: CoreStep, reply: AppendEntriesReply): void {
    const { from, round, conflictIndex, rejectedIndex } = reply;
    const { forgotten = 0, forgottenTerm } = this.ledger.shadowOf(from) ?? {};
    if (forgottenTerm !== term || rejectedIndex > forgotten || conflictIndex >= rejectedIndex)
      return;
    if (round === 0) return;
    this.#deniedIn[from] ??= round;
    const follower = raft.status().followers.find(({ id }) => id === from);
    if (round <= this.#deniedIn[from] || (follower?.matchIndex ?? 0) < forgotten) return;
    throw this.violation(
      msg`${shadow} still counts entries up to ${ref.index(forgotten)} as stored on ${ref.member(from)}, although that follower has lost them, and has said so in two heartbeat rounds`,
    );
  }

  /** The write that ends a repair must complete the lost entries and those that were committed. */
  #checkRepaired({ shadow, raft, message, term }: CoreStep): void {
    const goal = this.#goals[shadow.id];
    const rpc = message.type === 'Receive' ? message.rpc : null;
    const named = rpc?.type === 'AppendEntries' ? rpc.leaderCommit : Infinity;
    const commit = goal?.term === term ? goal.commit : named;
    const index = Math.max(commit, shadow.repairUntil, raft.repairUntil);
    const leader = this.ledger.shadowOf(raft.leader);
    const isLed = leader?.role === 'leader' && leader.term === term;
    const wanted = isLed ? leader.claimed.termAt(index) : -1;
    if (index <= raft.log.lastIndex && agree(raft.log.termAt(index) ?? -1, wanted)) return;
    throw this.violation(
      commit === Infinity
        ? msg`${shadow} ends the repair of its log before it knows what the leader of term ${ref.term(term)} has committed`
        : msg`${shadow} ends the repair of its log without its leader's entries up to ${ref.index(index)}, which it had acknowledged or which are committed`,
    );
  }

  /**
   * Whether damage has restored an entry that a later write had replaced. That entry was never
   * acknowledged to this leader: the former durable log, or the committed log, has another one
   * there. By log matching, the same holds for all later entries.
   */
  #isStale({ former, claimed }: MemberShadow, index: Index): boolean {
    if (former === null) return false;
    const before = former.termAt(index);
    const term = before < 0 ? this.ledger.canonical[index]?.entry.term : before;
    return term !== undefined && term !== claimed.termAt(index);
  }

  #checkDurable(step: CoreStep, to: number, index: Index): void {
    const { shadow, raft } = step;
    const { durable, claimed, forgotten } = shadow;
    // An old copy may get a snapshot with all that it lacks before anybody can notice the loss.
    const isUnaware = raft.repairUntil === 0 && forgotten > 0 && claimed.base >= forgotten;
    if (shadow.repairUntil > index && !isUnaware) {
      throw this.violation(
        msg`${shadow} acknowledges entries up to ${ref.index(index)} to ${ref.member(to)} while it is still missing entries up to ${ref.index(shadow.repairUntil)}, which its disk has lost`,
      );
    }
    if (index > durable.lastIndex || !agree(durable.termAt(index), claimed.termAt(index))) {
      throw this.violation(
        msg`${shadow} acknowledges index ${ref.index(index)} to ${ref.member(to)}, but its durable log ends at ${ref.entry(durable.lastIndex, durable.lastTerm)}${index > durable.lastIndex ? '' : msg`, with term ${ref.term(durable.termAt(index))} at ${index} instead of ${claimed.termAt(index)}`}`,
      );
    }

    const leader = this.ledger.shadowOf(to);
    if (leader === undefined || leader.role !== 'leader' || leader.term !== step.term) return;
    if (index <= leader.claimed.lastIndex) {
      if (agree(durable.termAt(index), leader.claimed.termAt(index))) return;
    }

    throw this.violation(
      msg`${shadow} acknowledges ${ref.entry(index, durable.termAt(index))} to ${ref.member(to)}, whose log has ${leader.claimed.termAt(index) < 0 ? 'nothing' : msg`term ${ref.term(leader.claimed.termAt(index))}`} there`,
    );
  }
}

/** Compares two terms. A term of -1 is inside a snapshot and so committed, which S9 checks. */
function agree(one: number, other: number): boolean {
  return one === other || one < 0 || other < 0;
}
