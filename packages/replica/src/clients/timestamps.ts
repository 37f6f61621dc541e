/**
 * Gives commands their timestamps. The leader stamps each one when it appends it, also those that
 * followers forward: a follower's estimate may be behind, and a ttl would then end early.
 *
 * Leaders of 0.1.0 and 0.2.0 append forwarded commands unchanged. A follower of such a leader first
 * learns its time, by a probe: a session that expires at once, for which the leader writes a tick.
 */
import { crc32c } from '#codec';
import type { Entry, Index, Persist, Receive, Reply, Term } from '#core';
import { encodeEnvelope, OPEN_SESSION, restamp, timestampOf } from '../contract/envelope.ts';
import type { Member } from '../member.ts';
import type { KnownPeers } from '../membership/known-peers.ts';

const KEEP_FORWARDED_TIMESTAMPS: readonly unknown[] = ['0.1.0', '0.2.0'];
/** How long the result of a probe is used, ms. Clocks drift apart meanwhile. */
const PROBE_MAX_AGE = 10_000;

interface Probe {
  readonly id: number;
  readonly term: Term;
  readonly sentAt: number;
  /** The index of its entry, which is also its session id. It is 0 until the entry is committed. */
  index: Index;
}

export class Timestamps {
  readonly #member: Member;
  readonly #peers: KnownPeers;
  #probe: Probe | null = null;
  /** Ids of probes that the core has not answered. */
  readonly #unanswered = new Set<number>();
  /** The leader of `term` had reached `time` when the local clock read `at`. */
  #learned = { term: 0, time: 0, at: 0 };

  constructor(member: Member, peers: KnownPeers) {
    this.#member = member;
    this.#peers = peers;
  }

  /**
   * Returns the timestamp for a client's command, or null while the leader's time is being probed.
   */
  forRequest(at: number): number | null {
    const { raft, config, state, isLeader } = this.#member;
    if (isLeader || !config.forwardProposals) return state.time.stamp(at);
    const version = this.#peers.get(raft.leader)?.version;
    if (!KEEP_FORWARDED_TIMESTAMPS.includes(version)) return state.time.stamp(at);

    const learned = this.#learned;
    const age = at - learned.at;
    if (learned.term === raft.currentTerm && age < PROBE_MAX_AGE) return learned.time + age;
    if (!this.#isProbing(at)) this.#sendProbe(at);
    return null;
  }

  /** Restamps a forwarded command with this member's time. A damaged command is left unchanged. */
  onReceive(input: Receive): Receive {
    const { rpc, at } = input;
    if (rpc.type !== 'ForwardProposal' || crc32c(rpc.data) !== rpc.checksum) return input;
    const data = restamp(rpc.data, this.#member.state.time.stamp(at));
    const { type, from, to, term, id, hops } = rpc;
    return {
      type: 'Receive',
      at,
      rpc: { type, from, to, term, id, data, checksum: crc32c(data), hops },
    };
  }

  /** Follows the leader's time when the log has taken entries or a snapshot from it. */
  onReplicated({ entries, snapshot }: Persist, at: number): void {
    const last = entries.findLast(isCommand);
    const { time } = this.#member.state;
    if (last !== undefined) time.follow(timestampOf(last.data), at);
    else if (snapshot !== null) time.follow(0, at);
  }

  /** Consumes the reply to a probe. Returns false for any other reply. */
  onReply(reply: Reply): boolean {
    if (reply.type !== 'ProposalReply' || !this.#unanswered.delete(reply.id)) return false;
    if (reply.id !== this.#probe?.id) return true;
    if (reply.result.outcome === 'committed') this.#probe.index = reply.result.index;
    else this.#probe = null;
    this.onStateChanged();
    return true;
  }

  /**
   * Completes the probe when its session has expired: that entry was stamped after the probe was
   * sent.
   */
  onStateChanged(): void {
    const probe = this.#probe;
    if (probe === null || probe.index === 0) return;
    const { state, now } = this.#member;
    if (state.index < probe.index || state.sessions.has(probe.index)) return;
    if (this.#isProbing(now)) this.#learned = { term: probe.term, time: state.time.now, at: now };
    this.#probe = null;
  }

  /**
   * Whether a probe is still current. A late result would be behind by its delay, and is not used.
   */
  #isProbing(at: number): boolean {
    const { raft, config } = this.#member;
    const probe = this.#probe;
    return probe?.term === raft.currentTerm && at - probe.sentAt <= config.electionTimeoutMax;
  }

  #sendProbe(at: number): void {
    const member = this.#member;
    const id = member.nextId();
    const data = encodeEnvelope(OPEN_SESSION, 0, 0, 0, 0, 1)!;
    this.#probe = { id, term: member.raft.currentTerm, sentAt: at, index: 0 };
    this.#unanswered.add(id);
    member.put({ type: 'Propose', at, proposals: [{ id, data, checksum: crc32c(data) }] });
  }
}

const isCommand = ({ kind }: Entry): boolean => kind === 'command';
