/**
 * The leader evaluates each proposal right before the core's step, and puts its change and its
 * results into the entry. Proposals wait here until it can.
 *
 * An entry names its own index and its base: the index of the last change that its evaluation saw.
 * By Log Matching these identify the whole state before it. An entry that meets another one has no
 * effect (state/execution.ts), and its client sends it again. Safety rests on that check alone;
 * everything here that predicts the state only saves work.
 *
 * The base does not cover the switches, so nothing is evaluated while one waits to be applied.
 */
import { crc32c } from '../../../codec/src/index.ts';
import type {
  Entry,
  ForwardProposal,
  Index,
  Proposal,
  Propose,
  Receive,
  Reply,
} from '../../../core/src/index.ts';
import {
  BATCH,
  COMMAND,
  type Envelope,
  encodeEvaluated,
  isSwitch,
  restamp,
  TICK,
} from '../contract/envelope.ts';
import type { EvaluatedEntry, Evaluation } from '../contract/evaluation.ts';
import type { Member } from '../member.ts';
import type { Budget } from './budget.ts';
import { commandsOf, groupsOf, ProposalQueue, type Queued } from './proposal-queue.ts';

/**
 * The leader evaluates proposals (runs their handlers) before it appends them, and each sees the
 * changes of the earlier ones. If the core refuses an entry, the results from the same and later
 * batches are therefore invalid too. So after the core refuses an entry of at least this size, the
 * leader evaluates proposals one at a time for a few election timeouts.
 */
const VALUE_BYTES = 512;
const CAUTIOUS_TIMEOUTS = 10;

/** An evaluated entry that is not applied. */
interface Pending {
  readonly index: Index;
  readonly base: Index;
  readonly data: Uint8Array;
  /** Its session and sequence, or '' for none. */
  readonly request: string;
}

/** What the loop does for the evaluator. */
export interface Output {
  step(message: Propose | Receive): void;
  reply(reply: Reply): void;
}

export interface Conditions {
  /** The date for an evaluation. Null while the leader cannot evaluate. */
  date(): number | null;
  isFull(): boolean;
  freeBytes(): number;
  isRestored(): boolean;
  keepsUnique(): boolean;
}

export class Evaluator {
  readonly #member: Member;
  readonly #machine: Evaluation;
  readonly #conditions: Conditions;
  readonly #budget: Budget;
  readonly #queue = new ProposalQueue();
  readonly #pending: Pending[] = [];
  readonly #pendingRequests = new Set<string>();
  #pendingBytes = 0;
  /** The term in which the machine has evaluated, or 0. */
  #term = 0;
  /** After much work, proposals wait until this time of the local clock. */
  #notBefore = 0;
  /** The local time at which the core last refused an entry of at least VALUE_BYTES. */
  #refusedAt = -Infinity;
  /**
   * The log indexes at which this leader has proposed a pause or resume. The core may have refused
   * the proposal, so the entry at such an index must be checked.
   */
  readonly #switchIndexes = new Set<Index>();

  constructor(member: Member, machine: Evaluation, budget: Budget, conditions: Conditions) {
    this.#budget = budget;
    this.#member = member;
    this.#machine = machine;
    this.#conditions = conditions;
  }

  /** Takes over an input of the loop if it is a proposal for this leader. */
  takes(input: Propose | Receive): boolean {
    const isProposal = input.type === 'Propose' || input.rpc.type === 'ForwardProposal';
    if (!isProposal || !this.#member.isLeader) return false;
    const first = input.type === 'Propose' ? input.proposals[0]! : (input.rpc as ForwardProposal);
    if (isSwitch(first)) {
      this.#switchIndexes.add(this.#member.raft.log.lastIndex + 1);
      return false;
    }
    this.#queue.add(input);
    return true;
  }

  /** When there is something to do without another input, on the local clock. */
  get dueAt(): number {
    const { oldest } = this.#queue;
    if (oldest === undefined || this.#budget.isSpent) return Infinity;
    const { now, config } = this.#member;
    if (this.#date() === null) return oldest.at + config.electionTimeoutMin;
    return Math.max(now, this.#notBefore);
  }

  get isDue(): boolean {
    return (
      this.#queue.oldest !== undefined &&
      this.#member.now >= this.#notBefore &&
      this.#date() !== null
    );
  }

  #date(): number | null {
    if (this.#switchIndexes.size > 0 && this.#awaitsSwitch()) return null;
    return this.#pendingBytes < this.#machine.maxPendingBytes ? this.#conditions.date() : null;
  }

  #awaitsSwitch(): boolean {
    const { state, raft } = this.#member;
    for (const index of this.#switchIndexes) {
      const entry = raft.log.entryAt(index);
      if (index <= state.index) this.#switchIndexes.delete(index);
      else if (entry !== undefined && isSwitch(entry)) return true;
    }
    return false;
  }

  /** Forwards or refuses the proposals that this member cannot evaluate. */
  afterInput(output: Output): void {
    const member = this.#member;
    if (this.#term !== 0 && (!member.isLeader || member.raft.currentTerm !== this.#term)) {
      this.#term = 0;
      this.#discard(0);
      this.#machine.resign();
    }
    const { oldest } = this.#queue;
    if (oldest === undefined) return;
    const { now: at, config } = member;
    const expiredAt = at - config.electionTimeoutMin;
    if (!member.isLeader) {
      for (const { proposal, rpc } of this.#queue.takeUntil(Infinity))
        output.step(
          rpc ? { type: 'Receive', at, rpc } : { type: 'Propose', at, proposals: [proposal] },
        );
    } else if (oldest.at <= expiredAt && this.#date() === null) {
      for (const { proposal, rpc } of this.#queue.takeUntil(expiredAt))
        this.#refuse(proposal, rpc, output);
    }
  }

  #refuse({ id }: Proposal, rpc: ForwardProposal | null, output: Output): void {
    const { id: leader, now: at } = this.#member;
    const code = 'NOT_READY';
    if (rpc === null)
      output.reply({ type: 'ProposalReply', id, result: { outcome: 'rejected', code, leader } });
    else
      output.step({ type: 'Receive', at, rpc: Object.assign({}, rpc, { refusal: code } as const) });
  }

  /** Evaluates and appends proposals, until the budget is spent. */
  run(output: Output): void {
    const { now, config } = this.#member;
    const ordered = this.#queue.inOrder(this.#machine.usageOf, now - config.electionTimeoutMin);
    const mayBeRefused = now < this.#refusedAt + CAUTIOUS_TIMEOUTS * config.electionTimeoutMax;
    for (const group of mayBeRefused ? ordered.map((one) => [one]) : groupsOf(ordered)) {
      const date = this.#date();
      if (date === null) return;
      const known = this.#pending.length;
      const proposals = this.#evaluate(group, date);
      const added = this.#pending.slice(known);
      if (group[0]!.rpc === null) this.#append(group, proposals, output);
      else this.#appendForwarded(group, proposals, output);
      this.#discardRefused(added);

      if (this.#budget.left <= 0) return;
      if (proposals.length < group.length) {
        this.#notBefore = now + 1;
        return;
      }
    }
  }

  #append(group: readonly Queued[], proposals: readonly Proposal[], output: Output): void {
    for (const queued of group.slice(0, proposals.length)) this.#queue.remove(queued);
    output.step({ type: 'Propose', at: this.#member.now, proposals });
  }

  /** Forwarded proposals are evaluated together, but each needs its own step of the core. */
  #appendForwarded(group: readonly Queued[], proposals: readonly Proposal[], output: Output): void {
    const { now: at, raft } = this.#member;
    let isAccepted = true;
    for (const [n, { data, checksum }] of proposals.entries()) {
      const rpc = this.#queue.announcing(group[n]!.rpc!);
      this.#queue.remove(group[n]!);
      if (!isAccepted) {
        this.#refuse(rpc, rpc, output);
        continue;
      }
      const index = raft.log.lastIndex + 1;
      output.step({ type: 'Receive', at, rpc: Object.assign({}, rpc, { data, checksum }) });
      isAccepted = raft.log.entryAt(index)?.data === data;
    }
  }

  /** What follows an entry that the core has refused was evaluated on a state that never comes. */
  #discardRefused(added: readonly Pending[]): void {
    const { log } = this.#member.raft;
    const refused = added.find(({ index, data }) => log.entryAt(index)?.data !== data);
    if ((refused?.data.length ?? 0) >= VALUE_BYTES) this.#refusedAt = this.#member.now;
    if (refused !== undefined && this.#pending.includes(refused))
      this.#discard(this.#pending.indexOf(refused));
  }

  /**
   * Returns the first of the proposals, as they are to be appended: all, unless that takes long.
   */
  #evaluate(group: readonly Queued[], date: number): Proposal[] {
    const { raft, state, now } = this.#member;
    const time = Math.max(state.time.now, state.time.stamp(now));
    const requests = new Set<string>();
    const decoded = group.map(({ proposal, envelope, isOverdue }) => ({
      proposal,
      envelope,
      isOverdue,
      commands: envelope && this.#commandsToRun(envelope, time, requests),
    }));

    const toRun = decoded.filter(({ commands }) => commands !== null);
    const entries =
      toRun.length === 0
        ? []
        : this.#run(
            toRun.map(({ commands }) => commands!),
            toRun.map(({ isOverdue }) => isOverdue),
            date,
          );
    const evaluated: Proposal[] = [];
    let next = 0;
    for (const { proposal, envelope, commands } of decoded) {
      const entry = commands ? entries[next++] : null;
      if (entry === undefined) break;
      const index = raft.log.lastIndex + 1 + evaluated.length;
      const data = envelope && this.#encode(proposal.data, envelope, time, index, entry);
      // A damaged proposal stays as it is.
      const { id, client } = proposal;
      evaluated.push(data === null ? proposal : { id, data, checksum: crc32c(data), client });
    }
    return evaluated;
  }

  #run(
    proposals: readonly (readonly unknown[])[],
    overdue: readonly boolean[],
    date: number,
  ): readonly EvaluatedEntry[] {
    const { raft, config } = this.#member;
    this.#term = raft.currentTerm;
    const { isFull, isRestored } = this.#conditions;
    const context = {
      date,
      maxBytes: config.maxEntryBytes,
      isFull: isFull(),
      freeBytes: this.#conditions.freeBytes(),
      isRestored: isRestored(),
      keepsUnique: this.#conditions.keepsUnique(),
      budget: this.#budget.left,
      overdue,
      paused: this.#member.state.paused,
    };
    return this.#machine.evaluate(proposals, context).entries;
  }

  /** Null for other kinds of entries, and for a request that its session will answer or refuse. */
  #commandsToRun(
    envelope: Envelope,
    time: number,
    earlier: Set<string>,
  ): readonly unknown[] | null {
    const { kind, sessionId, sequence } = envelope;
    if (kind === TICK) return [];
    if (kind !== COMMAND && kind !== BATCH) return null;
    if (sessionId !== 0) {
      const { sessions, index } = this.#member.state;
      const request = requestOf(envelope);
      if (this.#pendingRequests.has(request) || earlier.has(request)) return null;
      if (sessionId <= index && !sessions.wouldRun(sessionId, sequence, time)) return null;
      earlier.add(request);
    }
    return commandsOf(envelope);
  }

  #encode(
    given: Uint8Array,
    envelope: Envelope,
    time: number,
    index: Index,
    entry: EvaluatedEntry | null,
  ): Uint8Array {
    const { kind } = envelope;
    if (entry === null) {
      return kind === COMMAND || kind === BATCH
        ? encodeEvaluated(envelope, time, [], null)
        : restamp(given, time);
    }
    const base = this.#pending.at(-1)?.index ?? this.#machine.head().index;
    const result = kind === BATCH ? entry.results : (entry.results[0] ?? null);
    const data = encodeEvaluated(envelope, time, entry.commands, [
      index,
      base,
      entry.change,
      result,
    ]);
    const request = requestOf(envelope);
    this.#pending.push({ index, base, data, request });
    this.#pendingRequests.add(request);
    this.#pendingBytes += data.length;
    return data;
  }

  onApplied(entry: Entry): void {
    const { index } = entry;
    // This makes the machine look for due timers again.
    if (isSwitch(entry)) this.#discard(0);
    const oldest = this.#pending[0];
    if (oldest === undefined) return;
    const head = this.#machine.head().index;
    if (index < oldest.index && head === oldest.base) return;
    if (head !== oldest.index) {
      this.#discard(0);
      return;
    }
    this.#forget(this.#pending.shift()!);
    this.#machine.settle();
  }

  #discard(kept: number): void {
    for (const pending of this.#pending.splice(kept)) this.#forget(pending);
    this.#machine.discard(kept);
  }

  #forget({ request, data }: Pending): void {
    this.#pendingRequests.delete(request);
    this.#pendingBytes -= data.length;
  }
}

const requestOf = ({ sessionId, sequence }: Envelope): string =>
  sessionId === 0 ? '' : `${sessionId} ${sequence}`;
