/**
 * The leader evaluates each proposal right before the core's step, and puts its change and its
 * results into the entry. Proposals wait here until it can.
 *
 * An entry names its own index and its base: the index of the last change that its evaluation saw.
 * By Log Matching these identify the whole state before it. An entry that meets another one has no
 * effect (state/execution.ts), and its client sends it again. Safety rests on that check alone;
 * everything here that predicts the state only saves work.
 */
import { crc32c } from 'seedraft/codec';
import type { Entry, Index, Proposal, Propose, Receive, Reply } from 'seedraft/core';
import {
  BATCH,
  COMMAND,
  decodeProposal,
  type Envelope,
  encodeEvaluated,
  restamp,
  TICK,
} from '../contract/envelope.ts';
import type { EvaluatedEntry, Evaluation } from '../contract/evaluation.ts';
import type { Member } from '../member.ts';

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
}

/** Bounds the overlay while a slow disk keeps the leader from applying its entries. */
const MAX_PENDING_BYTES = 16 << 20;

export class Evaluator {
  /** While further messages of the same turn follow, proposals wait for them. */
  isGathering = false;
  readonly #member: Member;
  readonly #machine: Evaluation;
  readonly #conditions: Conditions;
  readonly #waiting: (Propose | Receive)[] = [];
  readonly #pending: Pending[] = [];
  readonly #pendingRequests = new Set<string>();
  #pendingBytes = 0;
  /** The term in which the machine has evaluated, or 0. */
  #term = 0;
  /**
   * After much work, proposals wait for some ms. The clock was last read before that work, so
   * `until` is set by the next input.
   */
  #pause: { readonly milliseconds: number; until?: number } | null = null;

  constructor(member: Member, machine: Evaluation, conditions: Conditions) {
    this.#member = member;
    this.#machine = machine;
    this.#conditions = conditions;
  }

  /** Takes over an input of the loop if it is a proposal for this leader. `drain` must follow. */
  takes(input: Propose | Receive): boolean {
    const isProposal = input.type === 'Propose' || input.rpc.type === 'ForwardProposal';
    if (!isProposal || !this.#member.isLeader) return false;
    this.#waiting.push(input);
    return true;
  }

  /** When `drain` has something to do without another input, on the local clock. */
  get dueAt(): number {
    const first = this.#waiting[0];
    if (first === undefined) return Infinity;
    const { now, config } = this.#member;
    return this.#pause === null ? first.at + config.electionTimeoutMin : (this.#pause.until ?? now);
  }

  /** Passes on the proposals that can be evaluated, forwarded or refused now. */
  drain(output: Output): void {
    const member = this.#member;
    if (this.#term !== 0 && (!member.isLeader || member.raft.currentTerm !== this.#term)) {
      this.#term = 0;
      this.#discard(0);
      this.#machine.resign();
    }
    if (this.#pause !== null) {
      this.#pause.until ??= member.now + this.#pause.milliseconds;
      if (member.now >= this.#pause.until) this.#pause = null;
    }

    for (let input = this.#waiting[0]; input !== undefined; input = this.#waiting[0]) {
      if (!member.isLeader) {
        this.#waiting.shift();
        output.step(this.#renewed(input));
        continue;
      }
      if (this.#pause !== null || this.isGathering) return;
      const date = this.#pendingBytes < MAX_PENDING_BYTES ? this.#conditions.date() : null;
      if (date === null && member.now < input.at + member.config.electionTimeoutMin) return;
      if (date === null) this.#refuse(this.#waiting.shift()!, output);
      else if (input.type === 'Propose') this.#append(input, date, output);
      else this.#appendForwarded(date, output);
    }
  }

  #renewed(input: Propose | Receive): Propose | Receive {
    const at = this.#member.now;
    return input.type === 'Propose'
      ? { type: 'Propose', at, proposals: input.proposals }
      : { type: 'Receive', at, rpc: input.rpc };
  }

  #refuse(input: Propose | Receive, output: Output): void {
    const { id: leader, now: at } = this.#member;
    if (input.type === 'Receive') {
      output.step({
        type: 'Receive',
        at,
        rpc: Object.assign({}, input.rpc, { refusal: 'NOT_READY' } as const),
      });
      return;
    }
    const result = { outcome: 'rejected', code: 'NOT_READY', leader } as const;
    for (const { id } of input.proposals) output.reply({ type: 'ProposalReply', id, result });
  }

  #append({ at, proposals: given }: Propose, date: number, output: Output): void {
    const known = this.#pending.length;
    const proposals = this.#evaluate(given, date);
    const rest = given.slice(proposals.length);
    if (rest.length > 0) this.#waiting[0] = { type: 'Propose', at, proposals: rest };
    else this.#waiting.shift();
    if (proposals.length === 0) return;

    const added = this.#pending.slice(known);
    output.step({ type: 'Propose', at: this.#member.now, proposals });
    this.#discardRefused(added);
  }

  /** Each is a step of the core, but they are evaluated together, under one timeout. */
  #appendForwarded(date: number, output: Output): void {
    const { now: at, raft } = this.#member;
    const given: Proposal[] = [];
    for (const input of this.#waiting) {
      if (input.type === 'Propose') break;
      given.push(input.rpc as Proposal);
    }
    const known = this.#pending.length;
    const proposals = this.#evaluate(given, date);
    const added = this.#pending.slice(known);

    let isAccepted = true;
    for (const [n, input] of (this.#waiting.splice(0, proposals.length) as Receive[]).entries()) {
      if (!isAccepted) {
        this.#refuse(input, output);
        continue;
      }
      const { data, checksum } = proposals[n]!;
      const index = raft.log.lastIndex + 1;
      output.step({ type: 'Receive', at, rpc: Object.assign({}, input.rpc, { data, checksum }) });
      isAccepted = raft.log.entryAt(index)?.data === data;
    }
    this.#discardRefused(added);
  }

  /** What follows an entry that the core has refused was evaluated on a state that never comes. */
  #discardRefused(added: readonly Pending[]): void {
    const { log } = this.#member.raft;
    const refused = added.find(({ index, data }) => log.entryAt(index)?.data !== data);
    if (refused !== undefined && this.#pending.includes(refused))
      this.#discard(this.#pending.indexOf(refused));
  }

  /**
   * Returns the first of the proposals, as they are to be appended: all, unless that takes long.
   */
  #evaluate(proposals: readonly Proposal[], date: number): Proposal[] {
    const { raft, state, now } = this.#member;
    const time = Math.max(state.time.now, state.time.stamp(now));
    const requests = new Set<string>();
    const decoded = proposals.map((proposal) => {
      const envelope = decodeProposal(proposal);
      return {
        proposal,
        envelope,
        commands: envelope && this.#commandsToRun(envelope, time, requests),
      };
    });

    const toRun = decoded.flatMap(({ commands }) => (commands ? [commands] : []));
    const entries = toRun.length === 0 ? [] : this.#run(toRun, date);
    const evaluated: Proposal[] = [];
    let next = 0;
    for (const { proposal, envelope, commands } of decoded) {
      const entry = commands ? entries[next++] : null;
      if (entry === undefined) break;
      const index = raft.log.lastIndex + 1 + evaluated.length;
      const data = envelope && this.#encode(proposal.data, envelope, time, index, entry);
      // A damaged proposal stays as it is.
      evaluated.push(data === null ? proposal : { id: proposal.id, data, checksum: crc32c(data) });
    }
    if (evaluated.length < proposals.length) this.#pause ??= { milliseconds: 1 };
    return evaluated;
  }

  #run(proposals: readonly (readonly unknown[])[], date: number): readonly EvaluatedEntry[] {
    const { raft, config } = this.#member;
    this.#term = raft.currentTerm;
    const { isFull, isRestored } = this.#conditions;
    const context = {
      date,
      maxBytes: config.maxEntryBytes,
      isFull: isFull(),
      freeBytes: this.#conditions.freeBytes(),
      isRestored: isRestored(),
    };
    const { entries, hasTimedOut } = this.#machine.evaluate(proposals, context);
    // Several endless handlers in a row would keep the heartbeats from going out.
    if (hasTimedOut) this.#pause = { milliseconds: config.heartbeatInterval };
    return entries;
  }

  /** Null for other kinds of entries, and for a request that its session will answer or refuse. */
  #commandsToRun(
    envelope: Envelope,
    time: number,
    earlier: Set<string>,
  ): readonly unknown[] | null {
    const { kind, body, sessionId, sequence } = envelope;
    if (kind === TICK) return [];
    if (kind !== COMMAND && kind !== BATCH) return null;
    if (sessionId !== 0) {
      const { sessions, index } = this.#member.state;
      const request = requestOf(envelope);
      if (this.#pendingRequests.has(request) || earlier.has(request)) return null;
      if (sessionId <= index && !sessions.wouldRun(sessionId, sequence, time)) return null;
      earlier.add(request);
    }
    return kind === COMMAND ? [body] : (body as readonly unknown[]);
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

  onApplied({ index }: Entry): void {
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
