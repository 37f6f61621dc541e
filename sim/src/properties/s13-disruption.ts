/**
 * S13, PreVote and CheckQuorum (dissertation 9.6 and 6.2): a PreVote changes nothing durable on
 * either side, and a leader that has not heard from a quorum of its configuration within a bound
 * stops leading.
 *
 * The bound, on the leader's own clock, is two longest election timeouts and a heartbeat, checked
 * at its ticks. So a leader that can send but not receive cannot block its followers. Plans without
 * CheckQuorum are checked for the rest only.
 *
 * Also, messages of a former leader must not reset the election timer (Figure 2, Followers: without
 * AppendEntries from the *current* leader). Bytes of an unfinished message and their receipts count
 * as contact, if they arrive at the least bandwidth. Counted: PreVotes and messages of older
 * leaders received, and quorum checks of leaders that had not heard from everybody.
 */

import type { Arriving, MemberId, PeerMessage } from '../../../packages/core/src/index.ts';
import { longestTimeout } from '../plan/settings.ts';
import { BOUNDS } from '../violations/bounds.ts';
import { msg, ref } from '../violations/text.ts';
import type { Ledger } from './ledger.ts';
import { isQuorum } from './quorum.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';

/** When a leader last had contact with each member, in ms of its own clock. */
interface Contacts {
  term: number;
  configurationIndex: number;
  /** When it began to lead in this configuration. */
  since: number;
  /** Time of the next check. */
  next: number;
  readonly lastContact: number[];
}

export class NoDisruption extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S13',
    name: 'PreVote changes nothing; a leader without a majority steps down',
    definition:
      'PreVote changes no durable state. Messages from a former leader do not reset the election timer. A message from the current leader resets the timer. A partly received message counts too, if its bytes arrive at 128 kbit/s or more. With CheckQuorum, a leader steps down if it has not heard from a quorum for two election timeouts plus one heartbeat.',
    antecedent:
      'PreVotes and messages of older leaders received, and quorum checks by leaders that had not heard from everybody',
    catches: ['M14', 'M28', 'CHECK-QUORUM-OFF', 'STALE-LEADER', 'TRICKLE'],
  };
  readonly steps = ['Tick', 'Arriving'] as const;
  readonly receives = [
    'PreVote',
    'AppendEntries',
    'InstallSnapshot',
    'AppendEntriesReply',
    'InstallSnapshotReply',
    'ReadIndex',
    'ForwardProposal',
    'TimeoutNowReply',
    'Receipt',
  ] as const;
  readonly #bound: number;
  readonly #pause: number;
  readonly #checkQuorum: boolean;
  readonly #contacts: (Contacts | undefined)[] = [];

  constructor(ledger: Ledger) {
    super(ledger);
    const { checkQuorum, heartbeatInterval } = ledger.world.plan.raft;
    this.#checkQuorum = checkQuorum;
    this.#bound = 2 * longestTimeout(ledger.world.plan) + heartbeatInterval;
    this.#pause = Math.max(1, heartbeatInterval);
  }

  onReceive(step: CoreStep, message: PeerMessage): void {
    if (message.type === 'AppendEntries' || message.type === 'InstallSnapshot') {
      if (message.term < step.term && message.term < step.shadow.term)
        this.#onStaleLeader(step, message);
      return;
    }
    if (message.type !== 'PreVote') {
      if (step.role === 'leader' && message.term === step.term) {
        this.#contactsOf(step).lastContact[message.from] = step.message.at;
      }
      return;
    }

    this.checks += 1;
    const { shadow, term, vote, role, effects } = step;
    if (term === shadow.term && vote === shadow.vote) {
      // A leader may append entries that are due in any step, such as the promotion of a learner
      // after a failed transfer.
      const isLeading = role === 'leader' && shadow.role === 'leader';
      if (effects.persist === null || isLeading) return;
    }

    throw this.violation(
      msg`${shadow} changed its durable state on a PreVote of ${ref.member(message.from)} for term ${ref.term(message.term)}: from term ${ref.term(shadow.term)} to ${ref.term(term)}, its vote from ${ref.member(shadow.vote)} to ${ref.member(vote)}`,
    );
  }

  onTransition(step: CoreStep): void {
    const { shadow, role, term } = step;
    if (role !== 'pre-candidate' || term === shadow.term) return;
    if (step.message.type === 'Receive' && step.message.rpc.term >= term) return;
    throw this.violation(
      msg`${shadow} raised its term from ${ref.term(shadow.term)} to ${ref.term(term)} while only asking for pre-votes`,
    );
  }

  #onStaleLeader(step: CoreStep, message: PeerMessage): void {
    if (step.role === 'leader') return;
    this.checks += 1;
    const before = step.shadow.electionDeadline;
    const deadline = step.raft.electionDeadline;
    // Work that was due before, such as a forwarded request, may be done in any step.
    if (before <= step.message.at || deadline <= before) return;
    throw this.violation(
      msg`${step.shadow}, in term ${ref.term(step.term)}, postpones its election timer from ${before} to ${deadline} ms of its clock because of ${message.type} from ${ref.member(message.from)} in the older term ${ref.term(message.term)}`,
    );
  }

  /**
   * Checks a step in which a member learns that a message has partly arrived. That may postpone its
   * election only if the bytes come from its leader, and fast enough.
   */
  #onArriving(step: CoreStep, { from, rate, at }: Arriving): void {
    const isFastEnough = rate >= BOUNDS.leastBandwidth;
    if (step.role === 'leader') {
      if (isFastEnough) this.#contactsOf(step).lastContact[from] = at;
      return;
    }
    this.checks += 1;
    const before = step.shadow.electionDeadline;
    const deadline = step.raft.electionDeadline;
    // At a member's first step, there is no earlier election deadline to compare with.
    if (before === -Infinity) return;
    if (deadline <= before || (isFastEnough && from === step.raft.leader)) return;
    throw this.violation(
      msg`${step.shadow} postpones its election timer from ${before} to ${deadline} ms of its clock because part of a message is arriving at ${rate} bytes per ms from ${ref.member(from)}, while its leader is ${ref.member(step.raft.leader)}`,
    );
  }

  onStep(step: CoreStep): void {
    if (step.message.type === 'Arriving') this.#onArriving(step, step.message);
    if (step.role !== 'leader' || step.message.type !== 'Tick' || !this.#checkQuorum) return;
    const { at } = step.message;
    const contacts = this.#contactsOf(step);
    if (at < contacts.next) return;
    contacts.next = at + this.#pause;
    if (at - contacts.since > this.#bound) this.#checkContacts(step, contacts, at);
  }

  /** Separate from onStep, so that not every call pays for the closures here. */
  #checkContacts(step: CoreStep, contacts: Contacts, at: number): void {
    const { configuration } = step.shadow.configurations.latest!;
    const oldest = at - this.#bound;
    let everybody = true;
    for (const { id } of configuration.members) {
      if (id !== step.shadow.id && (contacts.lastContact[id] ?? 0) < oldest) everybody = false;
    }

    if (everybody) return;
    this.checks += 1;
    const hasContact = (id: MemberId) =>
      id === step.shadow.id || (contacts.lastContact[id] ?? 0) >= oldest;
    if (isQuorum(configuration, hasContact)) return;

    const heard = configuration.members.filter(({ id }) => hasContact(id)).map(({ id }) => id);
    throw this.violation(
      msg`${step.shadow} still leads term ${ref.term(step.term)} at ${at} ms of its clock, although within ${this.#bound} ms it heard from ${ref.members(heard)} only, which is not a quorum of ${ref.configuration(configuration)}`,
    );
  }

  #contactsOf(step: CoreStep): Contacts {
    const { shadow, term, raft } = step;
    const known = this.#contacts[shadow.id];
    const { configurationIndex } = raft;
    if (known !== undefined && known.term === term) {
      if (known.configurationIndex === configurationIndex) return known;
      known.configurationIndex = configurationIndex;
      known.since = step.message.at;
      return known;
    }

    const since = step.message.at;
    const contacts: Contacts = { term, configurationIndex, since, next: since, lastContact: [] };
    this.#contacts[shadow.id] = contacts;
    return contacts;
  }
}
