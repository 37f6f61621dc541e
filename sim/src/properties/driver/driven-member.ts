/** A core that a user's program drives, as the rules see it. The object outlasts its restarts. */
import type {
  Effects,
  MemberId,
  Message,
  Persist,
  Raft,
  RaftOptions,
} from '../../../../packages/core/src/index.ts';
import type { MemberView, StoreStep } from '../../plan/observer.ts';
import { msg } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';

export class DrivenMember implements MemberView {
  readonly id: MemberId;
  readonly incarnation = '';
  readonly replica = null;
  readonly metDamage = false;
  /** The rules cannot see the driver's reads, so any of them may have failed. */
  readonly diskFaults = 'damaged';
  /** This is the name of its host. */
  readonly name: string;
  readonly seeds = new Set<string>();
  /** The voters of its first start. */
  voters: string | null = null;
  raft: Raft | null = null;
  /** The seq of the last write that the core has issued, and of the last that was answered. */
  issued = 0;
  persisted = 0;
  hasFailed = false;
  needsSnapshot = false;
  /** The snapshot that is arriving, and how many bytes were handed out and reported as stored. */
  incoming: { readonly id: string; readonly size: number; handed: number; stored: number } | null =
    null;
  /** How often it has been in the situations that run the rarest code of a driver. */
  readonly moments = {
    'a restart after a truncation': 0,
    'a restart after a vote without a new term': 0,
    'a restart from a snapshot': 0,
    'a snapshot from the leader': 0,
  };
  #at = 0;
  #sealing = false;
  /** The seq of the last write that has truncated the log, until a snapshot hides its outcome. */
  #truncation = Infinity;
  /** The seq of the last write that has changed the vote but not the term, until the next term. */
  #vote = Infinity;
  #hardState = { term: 0, votedFor: 0 };

  constructor(id: MemberId, name: string) {
    this.id = id;
    this.name = name;
  }

  get status(): MemberView['status'] {
    return this.raft === null ? 'down' : 'up';
  }

  clock(): number {
    return this.#at;
  }

  isAt(step: StoreStep): boolean {
    if (step === 'deleting') return this.hasStored('truncation');
    return step === 'snapshot-partial' ? this.incoming !== null : this.#sealing;
  }

  /** Whether it has reported such a write as durable, and a restart would still show its loss. */
  hasStored(write: 'truncation' | 'vote'): boolean {
    return this.persisted >= (write === 'vote' ? this.#vote : this.#truncation);
  }

  boot(raft: Raft, { at }: RaftOptions): void {
    if (this.hasStored('truncation')) this.moments['a restart after a truncation'] += 1;
    if (this.hasStored('vote')) this.moments['a restart after a vote without a new term'] += 1;
    if (raft.snapshot !== null) this.moments['a restart from a snapshot'] += 1;

    this.raft = raft;
    this.#at = at;
    this.#hardState = { term: raft.currentTerm, votedFor: raft.votedFor };
    [this.#truncation, this.#vote] = [Infinity, Infinity];
    [this.issued, this.persisted, this.incoming] = [0, 0, null];
    [this.hasFailed, this.needsSnapshot, this.#sealing] = [false, false, false];
  }

  /** Records an input of the core, and throws a Violation if it claims what cannot be true. */
  noteInput(message: Message): void {
    // These two reset timeouts and check leases, which a stale time would get wrong.
    if (message.at === undefined && (message.type === 'Receive' || message.type === 'Read'))
      throw violated(
        'DRIVER.clock',
        msg`${this} passed ${message.type} to step() without the time. Add at: performance.now()`,
      );
    if (message.at < this.#at)
      throw violated(
        'DRIVER.clock',
        msg`${this} passed ${message.type} to step() with the time ${message.at} ms, which is before the previous step's ${this.#at} ms. Read performance.now() right before each step, since the date can jump`,
      );
    this.#at = message.at ?? this.#at;

    if (message.type === 'Persisted') this.persisted = Math.max(this.persisted, message.seq);
    if (message.type === 'PersistFailed') this.hasFailed ||= message.code !== 'NO_SPACE';
    const { incoming } = this;
    if (incoming === null || !('snapshotId' in message) || message.snapshotId !== incoming.id)
      return;
    if (message.type === 'SnapshotUnavailable' || message.complete) this.incoming = null;
    if (message.type === 'SnapshotUnavailable') return;
    incoming.stored = message.complete ? incoming.size : message.offset;
    if (incoming.stored > incoming.handed)
      throw violated(
        'DRIVER.snapshot',
        msg`${this} reported ${incoming.stored} bytes of a snapshot as stored, but has received only ${incoming.handed}`,
      );
  }

  noteEffects({ type }: Message, { persist, snapshotChunk, events }: Effects): void {
    this.#sealing = type === 'Compact' || Boolean(persist?.snapshot);
    if (this.#sealing) [this.needsSnapshot, this.#truncation] = [false, Infinity];
    if (persist !== null) this.#noteWrite(persist);
    this.needsSnapshot ||= events.some((event) => event.type === 'SnapshotNeeded');
    if (snapshotChunk === null) return;
    const { snapshot, offset, data } = snapshotChunk;
    // A report on an earlier transfer of the same bytes may still be under way.
    if (this.incoming?.id !== snapshot.id) this.incoming = { ...snapshot, handed: 0, stored: 0 };
    this.incoming.handed = Math.max(this.incoming.handed, offset + data.length);
  }

  #noteWrite({ seq, hardState, truncateFrom, snapshot }: Persist): void {
    this.issued = seq;
    if (snapshot !== null) this.moments['a snapshot from the leader'] += 1;
    else if (truncateFrom > 0) this.#truncation = seq;
    if (hardState.term !== this.#hardState.term) this.#vote = Infinity;
    else if (hardState.votedFor !== this.#hardState.votedFor) this.#vote = seq;
    this.#hardState = { ...hardState };
  }
}
