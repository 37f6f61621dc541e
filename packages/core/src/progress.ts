/**
 * A leader's knowledge about one follower: nextIndex and matchIndex (Figure 2), the mode of
 * replication (probe, replicate, snapshot), and the window of messages in flight. Invariants:
 * matchIndex only grows in a term, unless the follower itself proves that it lost its log;
 * nextIndex > matchIndex.
 */
import type { MemberId } from './configuration.ts';
import type { Index, SnapshotMetadata } from './message.ts';

export type ProgressState = 'probe' | 'replicate' | 'snapshot';

/**
 * The message without entries that is due: none; a round (with prevLogIndex where the logs must
 * match); a heartbeat (at nextIndex - 1, which detects lost messages).
 */
export type Beat = 'none' | 'round' | 'heartbeat';

/** What receipts have shown about the link to a follower. */
export interface MeasuredLink {
  /** In bytes per millisecond. */
  readonly rate: number;
  /** The bytes that the follower has acknowledged since that rate was set. */
  readonly acknowledged: number;
}

export class Progress {
  readonly id: MemberId;
  state: ProgressState = 'probe';
  nextIndex: Index;
  matchIndex: Index = 0;
  /** probe: a message is in flight; snapshot: chunks are in flight, or there are none to send. */
  paused = false;
  beat: Beat = 'none';
  /** The highest round that the follower has answered. */
  ackedRound = 0;
  /** The time of the follower's last message in this term. */
  lastContact: number;
  /** For leases (lease.ts): the round whose answer is awaited, or 0. */
  timedRound = 0;
  /** The time at which that round began. */
  timedAt = 0;
  /** The time until which the follower votes for nobody else. */
  promisedUntil: number = -Infinity;
  /**
   * The newest round whose answer made the leader go back or move on in a snapshot: answers to
   * older ones say nothing about what it has sent since.
   */
  refusedRound = 0;
  /**
   * The leader's round when matchIndex last grew: a refusal in a later round proves that the
   * follower lost entries.
   */
  matchRound = 0;
  /**
   * Entries up to here were acknowledged in this term and lost. Messages to the follower say so
   * until they are restored.
   */
  lostUntil: Index = 0;
  /** The highest leaderCommit on which the follower can have acted. */
  commitSent: Index = 0;
  /** The follower's own lastIndex, from its last reply. */
  lastIndex: Index = 0;

  inflightEnds: Index[] = [];
  inflightSizes: number[] = [];
  inflightHead = 0;
  inflightBytes = 0;

  /** The snapshot being sent; the same one until it is installed or becomes unavailable. */
  snapshot: SnapshotMetadata | null = null;
  /** Bytes of it that the follower has stored, and that were sent. */
  snapshotOffset = 0;
  snapshotSent = 0;
  /** When a snapshot chunk, or entries read from disk, were last sent or reported as arriving. */
  sentAt: number = -Infinity;
  /** The measured speed of the link to this follower, from its first Receipt on. */
  link: MeasuredLink | null = null;
  /** True if this follower has declined to take over in this term. */
  hasDeclined = false;

  /** Catch-up rounds of a learner (dissertation 4.2.1). */
  catchUpTarget: Index;
  catchUpStartedAt: number;
  caughtUp = false;

  constructor(id: MemberId, nextIndex: Index, now: number) {
    this.id = id;
    this.nextIndex = nextIndex;
    this.lastContact = now;
    this.catchUpTarget = nextIndex - 1;
    this.catchUpStartedAt = now;
  }

  becomeProbe(nextIndex: Index): void {
    this.state = 'probe';
    this.nextIndex = nextIndex;
    this.paused = false;
    this.snapshot = null;
    this.clearInflight();
  }

  becomeReplicate(nextIndex: Index): void {
    this.state = 'replicate';
    this.nextIndex = nextIndex;
    this.paused = false;
    this.snapshot = null;
    this.clearInflight();
  }

  /** Switches from probing to replicating, without resending the entries that the probe carries. */
  continueAfterProbe(): void {
    this.state = 'replicate';
    this.nextIndex = this.inflightEnds.at(-1)! + 1;
    this.paused = false;
  }

  becomeSnapshot(snapshot: SnapshotMetadata): void {
    this.state = 'snapshot';
    this.paused = false;
    this.snapshot = snapshot;
    this.snapshotOffset = 0;
    this.snapshotSent = 0;
    this.clearInflight();
  }

  get inflightCount(): number {
    return this.inflightEnds.length - this.inflightHead;
  }

  addInflight(lastIndex: Index, bytes: number): void {
    this.inflightEnds.push(lastIndex);
    this.inflightSizes.push(bytes);
    this.inflightBytes += bytes;
  }

  /** Removes messages that `matchIndex` covers from the window, and returns their bytes. */
  freeInflight(matchIndex: Index): number {
    const before = this.inflightBytes;
    const ends = this.inflightEnds;
    let head = this.inflightHead;
    while (head < ends.length && ends[head]! <= matchIndex) {
      this.inflightBytes -= this.inflightSizes[head]!;
      head += 1;
    }
    this.inflightHead = head;
    if (head === ends.length) this.clearInflight();
    else if (head >= 64) this.dropFreed();
    return before - this.inflightBytes;
  }

  private dropFreed(): void {
    this.inflightEnds.splice(0, this.inflightHead);
    this.inflightSizes.splice(0, this.inflightHead);
    this.inflightHead = 0;
  }

  private clearInflight(): void {
    while (this.inflightEnds.length > 0) {
      this.inflightEnds.pop();
      this.inflightSizes.pop();
    }
    this.inflightHead = 0;
    this.inflightBytes = 0;
  }

  copy(): Progress {
    const copy = Object.assign(new Progress(this.id, this.nextIndex, this.lastContact), this);
    copy.inflightEnds = this.inflightEnds.slice();
    copy.inflightSizes = this.inflightSizes.slice();
    return copy;
  }
}
