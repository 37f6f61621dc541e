/**
 * Advances cluster time while no client sends commands: the leader proposes an entry with only a
 * timestamp. One is due at the earliest deadline of the sessions and the state machine. While the
 * state machine has a deadline, one is also due every second: a restarted member knows only the
 * log's time, so otherwise each rolling restart would renew every ttl. Without such a deadline an
 * idle cluster writes nothing, except for a peer that has connected and may have restarted.
 *
 * Ticks are proposed one at a time and at least a heartbeat apart, so ten thousand keys that expire
 * a millisecond apart cost ten entries per second, not a thousand.
 */
import { crc32c } from '../../../codec/src/index.ts';
import type { MemberId, Propose } from '../../../core/src/index.ts';
import { encodeEnvelope, TICK } from '../contract/envelope.ts';
import type { ClusterTime } from './cluster-time.ts';

/** The most cluster time that a restart can lose while the state machine has a deadline, ms. */
const MAX_INTERVAL = 1000;

export class TickEntries {
  readonly #time: ClusterTime;
  readonly #retryInterval: number;
  /** Cluster time at which the next entry is due. */
  #deadline = Infinity;
  /** Doubles after a start, so that time also advances if no leader lasts for a second. */
  #interval: number;
  #inFlight = 0;
  #notBefore = 0;
  /** The cluster time at which a peer last connected, or then caught up; 0 after a tick. */
  #connectedAt = 0;
  readonly #catchingUp = new Set<MemberId>();

  constructor(time: ClusterTime, retryInterval: number) {
    this.#time = time;
    this.#retryInterval = retryInterval;
    this.#interval = Math.min(retryInterval, MAX_INTERVAL);
  }

  /** Sets the earliest deadlines after entries were applied. */
  expect(ofSessions: number, ofMachine = Infinity): void {
    const checkpoint = ofMachine === Infinity ? Infinity : this.#time.now + this.#interval;
    this.#deadline = Math.min(ofSessions, ofMachine, checkpoint);
  }

  /** Followers note this too, since one of them may lead before the next entry. */
  onPeerConnected(at: number, id: MemberId): void {
    this.#connectedAt = this.#time.stamp(at);
    this.#catchingUp.add(id);
  }

  /**
   * A peer counts the time from when it gets an entry, so one that came late leaves it behind. This
   * is made up for once per connection, or else a slow peer would cause ticks for ever.
   */
  onPeerCaughtUp(at: number, id: MemberId): void {
    if (!this.#catchingUp.delete(id)) return;
    this.#connectedAt = this.#time.stamp(at);
  }

  /**
   * When the leader should propose a tick, on its local clock; Infinity if nothing expires or one
   * is in flight.
   */
  get dueAt(): number {
    if (this.#inFlight !== 0) return Infinity;
    const time = this.#time;
    // Before the first entry with a timestamp, no state depends on the time.
    const isPeerBehind = time.now > 0 && this.#connectedAt - time.now > MAX_INTERVAL;
    const deadline = isPeerBehind ? Math.min(this.#deadline, this.#connectedAt) : this.#deadline;
    return Math.max(time.dueAt(deadline), this.#notBefore);
  }

  propose(at: number, id: number): Propose {
    this.#inFlight = id;
    this.#connectedAt = 0;
    this.#notBefore = at + this.#retryInterval;
    this.#interval = Math.min(2 * this.#interval, MAX_INTERVAL);
    const data = encodeEnvelope(TICK, this.#time.stamp(at), 0, 0, 0, null)!;
    return { type: 'Propose', at, proposals: [{ id, data, checksum: crc32c(data) }] };
  }

  /** Ends a proposal and returns whether it was this class's. */
  ended(id: number): boolean {
    if (id !== this.#inFlight) return false;
    this.#inFlight = 0;
    return true;
  }
}
