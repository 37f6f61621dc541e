/**
 * Times a leader's followers: one entry and one heartbeat of each at a time. A follower answers a
 * heartbeat at once, but acknowledges an entry only when its disk has it.
 */
import type { MemberId, PeerMessage } from '../../../core/src/index.ts';

/** In ms. `entry` is null if no entry was waiting for the follower. */
export interface AnswerTimes {
  readonly entry: number | null;
  readonly roundTrip: number;
}

export interface SilentFollower {
  readonly id: MemberId;
  /** For how long it has left a message unanswered. */
  readonly milliseconds: number;
  /** Whether other messages have come from it since, so that the link works in that direction. */
  readonly isHeard: boolean;
}

class Follower {
  /** The entry and the round that are being timed, or 0. */
  index = 0;
  round = 0;
  indexAt = 0;
  roundAt = 0;
  lastRound = 0;
  lastTrip = 0;
  /** The longest round trip that has ended since the timed entry was sent. */
  longestTrip = 0;
  /** When the first unanswered message was sent. */
  askedAt = Infinity;
  isHeard = false;
}

export class FollowerTimes {
  readonly #followers = new Map<MemberId, Follower>();
  readonly #limit: number;
  readonly #onSlow: (id: MemberId, times: AnswerTimes) => void;

  /** `onSlow` is called for each answer that took over `limit` ms. */
  constructor(limit: number, onSlow: (id: MemberId, times: AnswerTimes) => void) {
    this.#limit = limit;
    this.#onSlow = onSlow;
  }

  sent(message: PeerMessage, now: number): void {
    if (message.type !== 'AppendEntries' && message.type !== 'InstallSnapshot') return;
    let one = this.#followers.get(message.to);
    if (one === undefined) {
      one = new Follower();
      this.#followers.set(message.to, one);
    }
    if (one.askedAt > now) one.askedAt = now;
    if (message.type === 'InstallSnapshot') {
      // The transfer of a snapshot may take long, and delays heartbeats.
      one.index = 0;
      one.round = 0;
      return;
    }
    if (one.index === 0 && message.entries.length > 0) {
      one.index = message.prevLogIndex + message.entries.length;
      one.indexAt = now;
      one.longestTrip = 0;
    }
    if (one.round === 0 && message.round > one.lastRound) {
      one.round = message.round;
      one.roundAt = now;
    }
    one.lastRound = message.round;
  }

  received(message: PeerMessage, now: number): void {
    const one = this.#followers.get(message.from);
    if (one === undefined) return;
    const { type } = message;
    if (type !== 'AppendEntriesReply' && type !== 'InstallSnapshotReply' && type !== 'Receipt') {
      // A message that was sent at about the same time shows nothing.
      if (now - one.askedAt > this.#limit) one.isHeard = true;
      return;
    }
    one.askedAt = Infinity;
    one.isHeard = false;
    if (message.type !== 'AppendEntriesReply') return;

    if (!message.success) one.index = 0;
    if (one.round > 0 && message.round >= one.round) {
      const roundTrip = now - one.roundAt;
      one.round = 0;
      one.lastTrip = roundTrip;
      one.longestTrip = Math.max(one.longestTrip, roundTrip);
      if (one.index === 0 && roundTrip > this.#limit)
        this.#onSlow(message.from, { entry: null, roundTrip });
    }
    if (one.index === 0 || message.matchIndex < one.index) return;
    const entry = now - one.indexAt;
    one.index = 0;
    if (entry > this.#limit) {
      const unanswered = one.round > 0 ? now - one.roundAt : 0;
      const roundTrip = Math.max(one.lastTrip, one.longestTrip, unanswered);
      this.#onSlow(message.from, { entry, roundTrip });
    }
  }

  /** Messages on the old connection may be lost, and would count as slow. */
  reconnected(id: MemberId): void {
    const one = this.#followers.get(id);
    if (one === undefined) return;
    one.index = 0;
    one.round = 0;
  }

  /** Forgets all followers, and returns those that have not answered within the limit. */
  end(now: number): SilentFollower[] {
    const all = Array.from(this.#followers, ([id, { askedAt, isHeard }]) => {
      return { id, milliseconds: now - askedAt, isHeard };
    });
    this.#followers.clear();
    return all.filter(({ milliseconds }) => milliseconds > this.#limit);
  }
}
