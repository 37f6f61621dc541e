/**
 * S27, reasons hold: a refusal of the core names a true cause, and its events report what happened.
 * Clients use the cause to decide whether to wait or to ask elsewhere, and the events become logs,
 * metrics and back-pressure. Counted: refusals.
 */

import {
  type Event,
  entrySize,
  type Index,
  type Raft,
  type Reply,
} from '../../../packages/core/src/index.ts';
import { BOUNDS } from '../violations/bounds.ts';
import { msg, ref } from '../violations/text.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

type Refused = Extract<Reply['result'], { outcome: 'rejected' }>;

/** Messages that carry the refusal of another member. */
const RELAYED: ReadonlySet<string> = new Set([
  'ForwardProposalReply',
  'ReadIndexReply',
  'TimeoutNowReply',
]);

export class ReasonsHold extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S27',
    name: 'Reasons hold',
    definition:
      'The reason given for a refusal is true, for example that another member leads or that the log is full. A member emits an event whenever it changes its role or truncates its log. A leader reports its backlog of uncommitted entries with the events `HighWater` and `LowWater`, which must alternate.',
    antecedent: 'requests that a member refused',
    catches: [
      'FULL-TOO-SOON',
      'OPEN-LEAK',
      'LOCK-AT-LIMIT',
      'QUOTA-LEAK',
      'NEVER-FORWARDS',
      'ONE-HOP-SHORT',
    ],
  };
  readonly steps = ['persist', 'replies', 'events'] as const;
  /** By leader: the uncommitted bytes at its high-water report, or null if it is not above it. */
  readonly #highWater: (number | null)[] = [];

  onBoot({ id }: MemberShadow): void {
    this.#highWater[id] = null;
  }

  onTransition({ shadow, role, term, effects }: CoreStep): void {
    if (role === shadow.role) return;
    const actual = effects.events.findLast(({ type }) => type === 'BecameRole');
    if (actual?.type === 'BecameRole' && actual.role === role && actual.term === term) return;
    throw this.violation(
      msg`${shadow} becomes ${role} in term ${ref.term(term)}, but emits no event for that`,
    );
  }

  onStep(step: CoreStep): void {
    const { message, effects } = step;
    const { events, replies, persist } = effects;
    for (let i = 0; i < events.length; i += 1) this.#checkEvent(step, events[i]!);
    if (persist !== null && persist.truncateFrom > 0 && persist.snapshot === null) {
      this.#checkTruncation(step, persist.truncateFrom);
    }
    if (replies.length === 0) return;
    const isRelayed = message.type === 'Receive' && RELAYED.has(message.rpc.type);
    for (const reply of replies) {
      const { result } = reply;
      // All members allow the same number of hops.
      if (result.outcome === 'rejected' && (!isRelayed || result.code === 'TOO_MANY_HOPS'))
        this.#checkRefusal(step, reply, result);
    }
  }

  #checkRefusal(step: CoreStep, reply: Reply, { code }: Refused): void {
    this.checks += 1;
    if (this.#holds(step, reply, code)) return;
    const { shadow, role, term, raft } = step;
    throw this.violation(
      msg`${shadow} refuses request ${reply.id} with ${code}, but that reason is not true: the member is ${role} in term ${ref.term(term)}, its leader is ${ref.member(raft.leader)}, and it has committed index ${ref.index(shadow.commit)} of ${raft.log.lastIndex}`,
    );
  }

  #holds(step: CoreStep, { type, id }: Reply, code: Refused['code']): boolean {
    const { shadow, raft, member, message } = step;
    const { maxUncommittedBytes, maxLogBytes, forwardProposals, maxForwardHops } =
      this.ledger.config;
    switch (code) {
      case 'NOT_LEADER':
        // A follower that forwards has no reason to send a command's client elsewhere.
        if (
          message.type === 'Propose' &&
          forwardProposals &&
          message.proposals.some((one) => one.id === id)
        )
          return false;
        return step.role !== 'leader' && (type === 'ReadReply' || raft.leader !== 0);
      case 'TOO_MANY_HOPS':
        return maxForwardHops === 0;
      case 'NO_LEADER':
        // A read that timed out gets the same answer.
        return (
          raft.leader === 0 ||
          (type === 'ReadReply' && (message.type !== 'Read' || message.id !== id))
        );
      case 'TRANSFER_TIMEOUT':
        return raft.leader === 0 || raft.leader === shadow.id;
      case 'NO_SPACE':
      case 'STOPPED':
        return member.diskFaults === 'hindered';
      case 'NO_COMMIT_IN_TERM':
        return shadow.claimed.termAt(shadow.commit) !== step.term;
      case 'CHANGE_IN_FLIGHT':
        return raft.configurationIndex > shadow.commit || raft.configuration.outgoing !== null;
      case 'UNCOMMITTED_LIMIT':
      case 'LOG_LIMIT': {
        if (message.type !== 'Propose') return false;
        const { data } = message.proposals.find((proposal) => proposal.id === id)!;
        const size = entrySize({
          index: 0,
          term: 0,
          kind: 'command',
          data,
          checksum: 0,
          configuration: null,
        });
        if (code === 'LOG_LIMIT') {
          const used = bytesAfter(raft, 0);
          return used + size > maxLogBytes && 2 * used > maxLogBytes;
        }
        const waiting = bytesAfter(raft, shadow.commit);
        // Slow links lower the limit, but not below what the slowest supported link can send in an
        // election timeout.
        const { electionTimeoutMin } = member.settings ?? this.ledger.config;
        if (waiting - size > BOUNDS.leastBandwidth * electionTimeoutMin) return true;
        return waiting > 0 && waiting + size > maxUncommittedBytes;
      }
      default:
        return true;
    }
  }

  #checkTruncation({ shadow, effects }: CoreStep, from: Index): void {
    if (effects.events.some((event) => event.type === 'Truncated' && event.fromIndex === from))
      return;
    throw this.violation(
      msg`${shadow} drops its log from index ${ref.index(from)} on, but emits no event for that`,
    );
  }

  #checkEvent({ shadow }: CoreStep, event: Event): void {
    if (event.type === 'BecameRole') this.#highWater[shadow.id] = null;
    if (event.type !== 'HighWater' && event.type !== 'LowWater') return;

    const isHigh = event.type === 'HighWater';
    const high = this.#highWater[shadow.id] ?? null;
    const isInTurn = isHigh === (high === null);
    this.#highWater[shadow.id] = isHigh ? event.uncommittedBytes : null;
    if (isInTurn && (high === null ? event.uncommittedBytes > 0 : event.uncommittedBytes < high))
      return;

    throw this.violation(
      msg`${shadow} reports ${event.type}${isInTurn ? '' : ' again'} with ${event.uncommittedBytes} uncommitted bytes, which is the wrong time for that event`,
    );
  }
}

/** Size of the entries in memory after `index`. */
function bytesAfter({ log }: Raft, index: Index): number {
  let bytes = 0;
  for (let at = Math.max(index + 1, log.firstIndex); at <= log.lastIndex; at += 1) {
    bytes += entrySize(log.entryAt(at)!);
  }
  return bytes;
}
