/** The proposals that wait for their evaluation, and the order in which they are evaluated. */
import type { ForwardProposal, Proposal, Propose, Receive } from '../../../core/src/index.ts';
import { BATCH, COMMAND, decodeProposal, type Envelope } from '../contract/envelope.ts';

export interface Queued {
  /** The local time at which the proposal arrived. */
  readonly at: number;
  readonly proposal: Proposal;
  /** Null for a proposal of this member. */
  readonly rpc: ForwardProposal | null;
  /** Null for a damaged proposal. */
  readonly envelope: Envelope | null;
  /** An overdue proposal is answered without running its commands, and its client retries. */
  isOverdue: boolean;
}

export class ProposalQueue {
  /** In the order of arrival. */
  #all = new Set<Queued>();
  /** The forwarded proposals that the core knows nothing of. */
  readonly #unannounced = new Set<ForwardProposal>();
  #isReordered = false;

  get oldest(): Queued | undefined {
    return this.#all.size === 0 ? undefined : this.#all.values().next().value;
  }

  add(input: Propose | Receive): void {
    const rpc = input.type === 'Receive' ? (input.rpc as ForwardProposal) : null;
    for (const proposal of input.type === 'Propose' ? input.proposals : [rpc!])
      this.#all.add({
        at: input.at,
        proposal,
        rpc,
        envelope: decodeProposal(proposal),
        isOverdue: false,
      });
    if (rpc !== null) this.#unannounced.add(rpc);
  }

  /** Removes and returns the proposals that have arrived by `at`. */
  takeUntil(at: number): Queued[] {
    const taken = [...this.#all].filter((one) => one.at <= at);
    for (const one of taken) this.remove(one);
    return taken;
  }

  remove(queued: Queued): void {
    this.#all.delete(queued);
    // V8 keeps the outgrown tables of an old set, with their items, until a full collection.
    if (this.#all.size === 0) this.#all = new Set();
    if (queued.rpc !== null) this.#unannounced.delete(queued.rpc);
  }

  /**
   * Sorts the proposals by the handler time that their callers have used, the least first. A
   * proposal of a busy caller could wait until its client times out with an unknown outcome, so it
   * is marked as overdue if it arrived by `overdueAt`.
   */
  inOrder(usageOf: (commands: readonly unknown[]) => number, overdueAt: number): Queued[] {
    const ranked = Array.from(this.#all, (queued) => {
      const usage = usageOf(commandsOf(queued.envelope));
      queued.isOverdue = usage > 0 && queued.at <= overdueAt;
      return { queued, rank: queued.isOverdue ? 0 : usage };
    });
    this.#isReordered = ranked.some(({ rank }, at) => at > 0 && rank < ranked[at - 1]!.rank);
    if (this.#isReordered) ranked.sort((one, other) => one.rank - other.rank);
    return ranked.map(({ queued }) => queued);
  }

  /**
   * Adds the ids of the sender's queued proposals to the message. Without them, the core would
   * treat a reordered proposal as a duplicate.
   */
  announcing(rpc: ForwardProposal): ForwardProposal {
    if (!this.#isReordered || !this.#unannounced.has(rpc)) return rpc;
    const queued: number[] = [];
    for (const other of this.#unannounced) {
      if (other.from !== rpc.from || other.term !== rpc.term) continue;
      this.#unannounced.delete(other);
      queued.push(other.id);
    }
    return Object.assign({}, rpc, { queued });
  }
}

export function commandsOf(envelope: Envelope | null): readonly unknown[] {
  if (envelope?.kind === COMMAND) return [envelope.body];
  return envelope?.kind === BATCH ? (envelope.body as readonly unknown[]) : [];
}

/** Splits proposals into runs of this member's own and of forwarded ones. */
export function groupsOf(proposals: readonly Queued[]): Queued[][] {
  const groups: Queued[][] = [];
  for (const one of proposals) {
    const last = groups.at(-1);
    if (last !== undefined && (last[0]!.rpc === null) === (one.rpc === null)) last.push(one);
    else groups.push([one]);
  }
  return groups;
}
