/**
 * Cluster time: one clock for the whole cluster, kept by the log (dissertation 6.3, expiry of
 * sessions). Entries carry a timestamp, and only applying one advances the time, so every member
 * sees the same times. Local clock readings differ between members, and are never used directly.
 * Time during which all members are down does not count.
 *
 * Invariants: the applied time never goes backwards, and between two entries it never advances
 * further than a real clock did. For the second, only the leader stamps entries, and its estimate
 * continues from the last entry of its log, counted from a moment when that entry existed.
 */
export class ClusterTime {
  /** Cluster time of the last applied entry, ms. */
  now = 0;
  /** The estimate was `#anchorTime` when the local clock read `#anchorAt`. */
  #anchorTime = 0;
  #anchorAt: number;

  constructor(at: number) {
    this.#anchorAt = at;
  }

  /** The timestamp for an entry that is appended at local time `at`. */
  stamp(at: number): number {
    return this.#anchorTime + (at - this.#anchorAt);
  }

  /**
   * Restarts the estimate from the timestamp of another leader's entry, which now ends the log. The
   * earlier estimate would be ahead if that leader had lost time, for instance in a restart.
   */
  follow(stamp: number, at: number): void {
    this.#anchor(Math.max(this.now, stamp), at);
  }

  /**
   * Applies an entry's timestamp at local time `at`. The estimate keeps running: otherwise it would
   * lose the time between append and apply, and stand still under constant load. A driver that does
   * not call `follow` passes `leading`, and its followers restart their estimate here.
   */
  advance(stamp: number, at: number, leading = true): void {
    this.now = Math.max(this.now, stamp);
    if (!leading || this.stamp(at) < this.now) this.#anchor(this.now, at);
  }

  /**
   * Sets the time from a snapshot. The log may have taken later entries while the snapshot was
   * being read, and the estimate then continues from those.
   */
  restore(time: number, at: number): void {
    this.now = time;
    if (this.#anchorTime <= time) this.#anchor(time, at);
  }

  /** Reading of the local clock at which timestamps reach `deadline`. */
  dueAt(deadline: number): number {
    return this.#anchorAt + (deadline - this.#anchorTime);
  }

  #anchor(time: number, at: number): void {
    this.#anchorTime = time;
    this.#anchorAt = at;
  }
}
