/** On a leader, reports to the operator which slow links keep followers from catching up. */
import {
  type FollowerStatus,
  isVoterIn,
  MIN_BANDWIDTH,
  memberOf,
  type Raft,
} from '../../../core/src/index.ts';
import type { LinkHealth } from '../peers/peer-link.ts';
import type { Clock } from '../runtime/clock.ts';

/** A lagging follower is reported as stalled if it stores nothing for this many ms. */
const MIN_STALL_MS = 5000;
const REMEDY = 'Check the network between these members, or store smaller values.';

/** Tracks a follower that has stored nothing since its link became slow or unresponsive. */
interface Stall {
  readonly stored: number;
  readonly isSilent: boolean;
  readonly since: number;
  /** When the follower's link was last found to be slow or unresponsive. */
  seenAt: number;
  /** The text keeps the rate first measured, since every change of text would be logged again. */
  message: string | null;
}

export class SlowLinks {
  readonly #raft: Raft;
  readonly #clock: Clock;
  readonly #healthOf: (id: number) => LinkHealth;
  #stalls = new Map<number, Stall>();

  constructor(raft: Raft, clock: Clock, healthOf: (id: number) => LinkHealth) {
    this.#raft = raft;
    this.#clock = clock;
    this.#healthOf = healthOf;
  }

  /**
   * A check for `Problems.watch`. Members that are down and failing disks are reported elsewhere.
   */
  check(): Map<string, string> {
    const now = this.#clock.now();
    const before = this.#stalls;
    this.#stalls = new Map();
    const messages = new Map<string, string>();
    for (const { id, matchIndex, snapshotOffset } of this.#lagging()) {
      const stall = this.#follow(id, matchIndex + snapshotOffset, before.get(id), now);
      if (stall === null) continue;
      this.#stalls.set(id, stall);
      if (stall.message !== null) messages.set(String(id), stall.message);
    }
    return messages;
  }

  #follow(id: number, stored: number, known: Stall | undefined, now: number): Stall | null {
    const health = this.#healthOf(id);
    const last = known?.stored === stored ? known : null;
    // An unresponsive link looks healthy for a moment after each reconnect, so remember its stall
    // for MIN_STALL_MS.
    if (health === null) return last?.isSilent && now - last.seenAt < MIN_STALL_MS ? last : null;

    const isSilent = health === 'silent';
    const stall =
      last?.isSilent === isSilent
        ? last
        : { stored, isSilent, since: now, seenAt: now, message: null };
    stall.seenAt = now;
    if (now - stall.since >= MIN_STALL_MS)
      stall.message ??= `Member ${id} has stored nothing for over ${MIN_STALL_MS / 1000} s: ${this.#describe(id, health)}. ${REMEDY}`;
    return stall;
  }

  /** Whether a slow transfer of entries to some lagging voter is making progress. */
  get areBytesMoving(): boolean {
    return this.#laggingVoters().some((id) => typeof this.#healthOf(id) === 'number');
  }

  /** Names the links on which no entry reaches a voter, or returns null if there are none. */
  describe(): string | null {
    const silent = this.#laggingVoters().filter((id) => this.#healthOf(id) === 'silent');
    const links = silent.map((id) => this.#describe(id, 'silent'));
    return links.length === 0 ? null : `${links.join(', and ')}. ${REMEDY}`;
  }

  #lagging(): FollowerStatus[] {
    if (this.#raft.role !== 'leader') return [];
    const { followers, lastIndex } = this.#raft.status();
    return followers.filter(({ matchIndex }) => matchIndex < lastIndex);
  }

  #laggingVoters(): number[] {
    const ids = this.#lagging().map(({ id }) => id);
    return ids.filter((id) => isVoterIn(this.#raft.configuration, id));
  }

  #describe(id: number, health: NonNullable<LinkHealth>): string {
    const address = memberOf(this.#raft.configuration, id)?.peerAddress;
    const link = `the link from member ${this.#raft.id} to member ${id} at ${address}`;
    return health === 'silent'
      ? `${link} loses large messages, or is too slow for them (a link needs at least ${bitsOf(MIN_BANDWIDTH)})`
      : `${link} carries only ${bitsOf(health)}`;
  }
}

/** Formats bytes per ms. */
function bitsOf(rate: number): string {
  return rate < 125 ? `${8 * rate} kbit/s` : `${(rate / 125).toFixed(1)} Mbit/s`;
}
