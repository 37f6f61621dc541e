/**
 * Cluster time: one clock for the whole cluster, kept by the log (dissertation 6.3, expiry of
 * sessions). Entries carry a timestamp, and only applying one moves the time forward, so every
 * member sees the same times. The own clock's reading is never used directly, since it differs
 * between members.
 *
 * Invariants: the applied time never goes backwards, and between two entries it never advances
 * further than a clock did. For the second one, only the leader stamps entries, and its estimate
 * continues from the last entry of its log, counted from a moment when that entry existed.
 */
export class ClusterTime {
  /** Cluster time of the last applied entry, ms. */
  now = 0;
  /** The estimate was `#anchorTime` when the own clock read `#anchorAt`. */
  #anchorTime = 0;
  #anchorAt: number;

  constructor(at: number) {
    this.#anchorAt = at;
  }

  /** The timestamp for an entry that is appended at own time `at`. */
  stamp(at: number): number {
    return this.#anchorTime + (at - this.#anchorAt);
  }

  /**
   * The log now ends with another leader's entry of this timestamp. The earlier estimate no longer
   * holds: it is ahead if that leader had lost time, for instance by a restart.
   */
  follow(stamp: number, at: number): void {
    this.#anchor(Math.max(this.now, stamp), at);
  }

  /**
   * Applies the timestamp of an entry at own time `at`. The estimate keeps running: otherwise it
   * would lose the time between append and apply, and stand still under a closed loop of requests.
   * A driver that does not call `follow` passes `leading`, and its followers start anew from here.
   */
  advance(stamp: number, at: number, leading = true): void {
    this.now = Math.max(this.now, stamp);
    if (!leading || this.stamp(at) < this.now) this.#anchor(this.now, at);
  }

  /** Sets the time from a snapshot. */
  restore(time: number, at: number): void {
    this.now = time;
    this.#anchor(time, at);
  }

  /** Reading of the own clock at which timestamps reach `deadline`. */
  dueAt(deadline: number): number {
    return this.#anchorAt + (deadline - this.#anchorTime);
  }

  #anchor(time: number, at: number): void {
    this.#anchorTime = time;
    this.#anchorAt = at;
  }
}
