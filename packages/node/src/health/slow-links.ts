/** Tells a leader's operator which links hold up its followers. */
import { type FollowerStatus, MIN_BANDWIDTH, memberOf, type Raft } from 'seedraft/core';
import type { LinkHealth } from '../peers/peer-link.ts';
import type { HostClock } from '../runtime/clock.ts';

/** A follower that lacks entries must store something within this time, in ms. */
const MIN_STALL_MS = 5000;

interface Position {
  readonly stored: number;
  readonly since: number;
}

export class SlowLinks {
  readonly #raft: Raft;
  readonly #clock: HostClock;
  readonly #healthOf: (id: number) => LinkHealth;
  #positions = new Map<number, Position>();

  constructor(raft: Raft, clock: HostClock, healthOf: (id: number) => LinkHealth) {
    this.#raft = raft;
    this.#clock = clock;
    this.#healthOf = healthOf;
  }

  /** A check for `Problems.watch`. Other problems name a member that is down, or its disk. */
  check(): string | null {
    const now = this.#clock.now();
    const before = this.#positions;
    this.#positions = new Map();
    const stalled: string[] = [];
    for (const follower of this.#lagging()) {
      const { id, matchIndex, snapshotOffset } = follower;
      // The time for which a member was down is not the fault of its link.
      const link = this.#describe(id);
      if (link === null) continue;
      const known = before.get(id);
      const stored = matchIndex + snapshotOffset;
      const since = known?.stored === stored ? known.since : now;
      this.#positions.set(id, { stored, since });
      if (now - since < MIN_STALL_MS) continue;
      stalled.push(
        `Member ${id} has stored nothing for ${Math.floor((now - since) / 1000)} s: ${link}.`,
      );
    }
    return stalled.length === 0 ? null : `${stalled.join(' ')} ${REMEDY}`;
  }

  /** Whether the bytes of entries are on their way to a follower. */
  get areBytesMoving(): boolean {
    return this.#lagging().some(({ id }) => typeof this.#healthOf(id) === 'number');
  }

  /** Names the links that keep entries from followers, or returns null if there are none. */
  describe(): string | null {
    const links = this.#lagging().flatMap(({ id }) => this.#describe(id) ?? []);
    return links.length === 0 ? null : `${links.join(', and ')}. ${REMEDY}`;
  }

  #lagging(): FollowerStatus[] {
    if (this.#raft.role !== 'leader') return [];
    const { followers, lastIndex } = this.#raft.status();
    return followers.filter(({ matchIndex }) => matchIndex < lastIndex);
  }

  #describe(id: number): string | null {
    const health = this.#healthOf(id);
    if (health === null) return null;
    const address = memberOf(this.#raft.configuration, id)?.peerAddress;
    const link = `the link from member ${this.#raft.id} to member ${id} at ${address}`;
    return health === 'silent'
      ? `${link} loses large messages, or is too slow for them (the least is ${bitsOf(MIN_BANDWIDTH)})`
      : `${link} carries only ${bitsOf(health)}`;
  }
}

const REMEDY = 'Check the network between these members, or store smaller values.';

/** Formats bytes per ms. */
function bitsOf(rate: number): string {
  return rate < 125 ? `${8 * rate} kbit/s` : `${(rate / 125).toFixed(1)} Mbit/s`;
}
