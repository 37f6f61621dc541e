/** Follows the requests that wait in a core, and finds work that it could do without more input. */

import type {
  Effects,
  Index,
  MemberId,
  Message,
  Raft,
  Term,
} from '../../../../packages/core/src/index.ts';
import { decodeProposal, TICK } from '../../../../packages/replica/src/index.ts';
import { allVoters, isQuorum } from '../../properties/quorum.ts';

interface OpenProposal {
  /** A tick only advances the time, so no client's write waits for it. */
  readonly isTick: boolean;
  readonly isChange: boolean;
  readonly term: Term;
  /** The end of the log after a leader has appended it. It is Infinity for a forwarded proposal. */
  readonly end: Index;
}

export class CoreWork {
  readonly proposals = new Map<number, OpenProposal>();
  readonly transfers = new Set<number>();
  readonly #reads = new Set<number>();
  readonly #raft: Raft;
  /** The id of the latest ReadIndex that the leader has not answered, or 0. */
  #readRequest = 0;
  /** The member that got the last TimeoutNow of the running transfer, or 0. */
  #successor: MemberId = 0;

  constructor(raft: Raft) {
    this.#raft = raft;
  }

  /** The requests that the step has answered stay, until `answered` is called for them. */
  onStep(message: Message, { messages }: Effects): void {
    if (message.type === 'Receive') {
      const { rpc } = message;
      const isAnswer = rpc.type === 'ReadIndexReply' && rpc.id === this.#readRequest;
      if (isAnswer && rpc.term === this.#raft.currentTerm) this.#readRequest = 0;
    } else if (message.type === 'Propose') {
      for (const one of message.proposals)
        this.#open(one.id, decodeProposal(one)?.kind === TICK, false);
    } else if (message.type === 'ChangeMembership') this.#open(message.id, false, true);
    else if (message.type === 'Read') this.#reads.add(message.id);
    else if (message.type === 'TransferLeadership') this.transfers.add(message.id);

    for (const sent of messages) {
      if (sent.type === 'ReadIndex') this.#readRequest = sent.id;
      else if (sent.type === 'TimeoutNow') this.#successor = sent.to;
    }
  }

  #open(id: number, isTick: boolean, isChange: boolean): void {
    const { role, log, currentTerm: term } = this.#raft;
    const end = role === 'leader' ? log.lastIndex : Infinity;
    this.proposals.set(id, { isTick, isChange, term, end });
  }

  answered(id: number): void {
    if (!this.#reads.delete(id) && !this.proposals.delete(id)) this.transfers.delete(id);
  }

  /** Names work that nothing holds up, or returns null. */
  runnable(): string | null {
    const raft = this.#raft;
    if (raft.deliveredIndex < Math.min(raft.commitIndex, raft.durableIndex))
      return 'the delivery of a committed entry';
    const proposal = this.proposals.size > 0 ? this.#decidedProposal() : null;
    if (proposal !== null) return proposal;
    if (raft.role === 'leader') return this.#ofConfiguration() ?? this.#ofReplication();
    if (this.transfers.size > 0 && raft.leader !== 0) return 'the answer to a finished transfer';
    const hasAsked = this.#readRequest !== 0 || raft.heldMessages > 0;
    return this.#reads.size > 0 && !hasAsked
      ? 'a read that it has not yet passed to the leader'
      : null;
  }

  #decidedProposal(): string | null {
    const { role, currentTerm, deliveredIndex, configuration, configurationIndex } = this.#raft;
    for (const { isChange, term, end } of this.proposals.values()) {
      if (end === Infinity) continue;
      if (role !== 'leader' || term !== currentTerm)
        return 'the answer to a proposal from a term in which it no longer leads';
      // A joint change is answered with the entry that ends it.
      if (isChange && (configuration.autoLeave || configurationIndex > deliveredIndex)) continue;
      if (end <= deliveredIndex) return 'the answer to a committed proposal';
    }
    return null;
  }

  #ofConfiguration(): string | null {
    const raft = this.#raft;
    const { configuration, commitIndex } = raft;
    if (raft.configurationIndex > commitIndex || raft.log.termAt(commitIndex) !== raft.currentTerm)
      return null;
    if (!allVoters(configuration).includes(raft.id)) return 'the handover after its own removal';
    const mayLeave = configuration.outgoing !== null && configuration.autoLeave;
    return mayLeave && raft.status().transferringTo === 0 ? 'the end of a joint change' : null;
  }

  #ofReplication(): string | null {
    const { id: self, log, commitIndex, durableIndex, currentTerm, configuration } = this.#raft;
    const { followers, transferringTo } = this.#raft.status();
    if (transferringTo === 0) this.#successor = 0;
    for (const { id, state, matchIndex, nextIndex, inflightMessages } of followers) {
      if (id === transferringTo && matchIndex === log.lastIndex && id !== this.#successor)
        return 'a transfer to a member that has all entries';
      const isFree = state === 'replicate' && inflightMessages === 0;
      if (isFree && nextIndex > log.firstIndex && nextIndex <= log.lastIndex)
        return 'an entry for a follower with nothing in flight';
    }

    // The quorums of a new configuration are counted at the latest when its write ends.
    if (durableIndex < this.#raft.configurationIndex) return null;
    let next = commitIndex + 1;
    while (next <= log.lastIndex && log.termAt(next) !== currentTerm) next += 1;
    const has = (id: MemberId): boolean =>
      (id === self ? durableIndex : followers.find((one) => one.id === id)!.matchIndex) >= next;
    return next <= log.lastIndex && isQuorum(configuration, has)
      ? 'the commit of an entry that a quorum has'
      : null;
  }
}
