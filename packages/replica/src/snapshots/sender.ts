/**
 * Sends the chunks of snapshots: to followers for the core, and to members that repair their rows.
 *
 * With the state on disk, a snapshot has bytes only while it holds a frozen view of the rows. A
 * view keeps write buffers in memory and replaced files on the disk, so there are few of them, and
 * none stays for a member that is down, or that answers but takes nothing.
 */
import type { InstallSnapshot, MemberId, SnapshotMetadata } from '../../../core/src/index.ts';
import type { FetchSnapshot } from '../contract/messages.ts';
import type { Member } from '../member.ts';
import type { OwnSnapshots } from './own-snapshots.ts';
import { OutgoingSnapshots } from './transfer.ts';

/** A receiver counts as gone once it has been silent for this many election timeouts. */
export const RETAIN_ELECTION_TIMEOUTS = 8;
/** While this many views are being sent, a member that needs a newer one waits. */
const MAX_VIEWS = 2;

/** A transfer to one receiver. Times are on the local clock. */
interface Transfer {
  readonly snapshot: SnapshotMetadata;
  /** When the receiver last asked for a chunk; null if the core sends them. */
  fetchedAt: number | null;
  /** How many bytes the receiver has now. It has fewer than before if it has started again. */
  offset: number;
  /** The most that it has ever had. Only more renews the hold, since it may start again for ever. */
  stored: number;
  /** When the transfer last got further, and the bytes of rows that were written by then. */
  movedAt: number;
  writtenThen: number;
}

export class SnapshotSender {
  readonly outgoing: OutgoingSnapshots;
  /** When to look for unused views, on the local clock. */
  dueAt = Infinity;
  readonly #member: Member;
  readonly #own: OwnSnapshots;
  readonly #transfers = new Map<MemberId, Transfer>();
  /** The ids of the snapshots without bytes that followers are waiting for. */
  readonly #awaited = new Set<string>();
  #isFetchWaiting = false;
  /** The last snapshot that was taken for a request. It need not be the base any more. */
  #requested: SnapshotMetadata | null = null;

  constructor(member: Member, own: OwnSnapshots) {
    this.#member = member;
    this.#own = own;
    this.outgoing = new OutgoingSnapshots(member.store);
  }

  /** Whether the next snapshot is to have bytes: a member waits for them, and may have them. */
  get needsBytes(): boolean {
    if (this.#awaited.size === 0 && !this.#isFetchWaiting) return false;
    return !this.#member.state.disk?.isCorrupt && this.#own.withViews.length < MAX_VIEWS;
  }

  /** Sends a chunk for the core. Returns false if the follower must wait for a new snapshot. */
  send(message: InstallSnapshot): boolean {
    const { state, raft } = this.#member;
    const { id, size } = message.snapshot;
    const isOnDisk = state.disk !== null;
    // The core repeats chunks for as long as a follower is down. Heartbeats notice its return.
    if (!this.#receivingFollowers().includes(message.to)) return true;
    if (state.isDisputed) return true;

    const isNewest = id === raft.snapshot?.id;
    if (size > 0 && ((isNewest && !isOnDisk) || this.#own.hasBytes(id)))
      this.#sendChunk(message, null);
    else if (!isNewest && (isOnDisk || size > 0)) this.reportUnavailable(id);
    else {
      this.#awaited.add(id);
      this.#makeRoom(message.to);
      return false;
    }
    return true;
  }

  /** Answers a request for a chunk. Returns false if it needs a new snapshot, and is repeated. */
  serve({ from: to, index, snapshot: begun, offset: asked }: FetchSnapshot): boolean {
    const { id: from, config, state, now } = this.#member;
    if (state.isDisputed) return true;
    const continues = begun !== null && asked < begun.size && this.#own.hasBytes(begun.id);
    const newest = [this.#own.base, this.#requested].find(
      (one) => one?.size && this.#own.hasBytes(one.id),
    );
    const [snapshot, offset] = continues ? [begun, asked] : [newest, 0];
    if (!snapshot || snapshot.lastIncludedIndex < index) {
      this.#isFetchWaiting ||= state.index >= index;
      this.#makeRoom(to);
      return false;
    }
    const length = Math.min(config.snapshotChunkBytes, snapshot.size - offset);
    const chunk = { snapshot, offset, length, data: null, round: 0 };
    this.#sendChunk({ type: 'InstallSnapshot', from, to, term: 0, ...chunk }, now);
    return true;
  }

  #sendChunk(message: InstallSnapshot, fetchedAt: number | null): void {
    const { to, snapshot, offset } = message;
    let transfer = this.#transfers.get(to);
    if (transfer?.snapshot.id !== snapshot.id) {
      transfer = { snapshot, fetchedAt, offset: 0, stored: 0, movedAt: 0, writtenThen: 0 };
      this.#transfers.set(to, transfer);
      this.#noteMoved(to, transfer);
    }
    transfer.fetchedAt = fetchedAt;
    if (fetchedAt !== null) this.noteStored(to, snapshot.id, offset);

    const rows = this.#own.rowsOf(snapshot.id);
    if (rows === undefined) this.outgoing.fetch(message);
    else {
      // A new view costs a reading of all rows, so `releaseUnused` decides when this one goes.
      this.#own.noteSent(snapshot.id, this.#member.now);
      rows.fill(message, (filled) => this.transmit(filled));
    }
  }

  /**
   * Sends a chunk whose bytes have been read. A copy of a disputed state would make a majority for
   * it, and the dispute may have begun during the read.
   */
  transmit(chunk: InstallSnapshot): void {
    if (!this.#member.state.isDisputed) this.#member.transport.send(chunk);
  }

  /** Called when a receiver reports how many bytes of a snapshot it has. */
  noteStored(receiver: MemberId, snapshotId: string, bytes: number): void {
    const transfer = this.#transfers.get(receiver);
    if (transfer?.snapshot.id !== snapshotId) return;
    transfer.offset = bytes;
    if (bytes <= transfer.stored) return;
    transfer.stored = bytes;
    this.#noteMoved(receiver, transfer);
  }

  /** Called when a receiver reports a part of a message. On a slow link one chunk takes long. */
  noteArriving(receiver: MemberId): void {
    const transfer = this.#transfers.get(receiver);
    if (transfer === undefined || transfer.offset < transfer.stored) return;
    if (transfer.stored < transfer.snapshot.size) this.#noteMoved(receiver, transfer);
  }

  #noteMoved(receiver: MemberId, transfer: Transfer): void {
    const { now, state, raft } = this.#member;
    transfer.movedAt = now;
    transfer.writtenThen = state.disk?.batchedBytes ?? 0;
    // A late answer does not renew the hold if nothing more will be sent.
    const { snapshot, stored, fetchedAt } = transfer;
    const isWanted =
      fetchedAt !== null ||
      raft.status().followers.some((one) => one.id === receiver && one.state === 'snapshot');
    if (isWanted && stored < snapshot.size) this.#own.noteSent(snapshot.id, now);
  }

  /**
   * Changes when a follower gets further with its snapshot. It is null while the follower waits for
   * one, which may take long if the state is large, or if all views are in use.
   */
  progressOf(follower: MemberId): string | null {
    const transfer = this.#transfers.get(follower);
    if (transfer === undefined) return null;
    return `${transfer.offset} ${transfer.stored > 0 && transfer.movedAt}`;
  }

  /** Called when a snapshot with bytes is durable. The members that have waited get this one. */
  onSealed(): void {
    for (const id of this.#awaited) this.reportUnavailable(id);
    if (this.#isFetchWaiting) {
      // Under load the next snapshot replaces this one before the request is repeated.
      this.#requested = this.#own.base!;
      this.#own.noteSent(this.#requested.id, this.#member.now);
    }
    this.forgetWaiting();
    this.#schedule();
  }

  forgetWaiting(): void {
    this.#awaited.clear();
    this.#isFetchWaiting = false;
  }

  reportUnavailable(snapshotId: string): void {
    this.#member.put({ type: 'SnapshotUnavailable', at: this.#member.now, snapshotId });
  }

  /** Releases the views that no member is receiving. `isNeeded` says that another one waits. */
  releaseUnused(isNeeded = false): void {
    const { disk } = this.#member.state;
    const followers = this.#receivingFollowers();
    const since = this.#member.now - this.#patience();
    for (const [to, { fetchedAt, movedAt, writtenThen, snapshot }] of this.#transfers) {
      const isAnswering = fetchedAt === null ? followers.includes(to) : fetchedAt >= since;
      // A receiver that takes nothing gets a new view, for which all rows are read again. That is
      // worth it only if the old view is in the way, or holds more old rows than the state has.
      const isStuck =
        movedAt < since && (isNeeded || disk!.isViewCostly(writtenThen + snapshot.size));
      if (!isAnswering || isStuck) this.#transfers.delete(to);
    }
    const used = [...this.#transfers.values()].map(({ snapshot }) => snapshot.id);
    for (const id of this.#own.withViews) if (!used.includes(id)) this.#own.releaseView(id);
    this.#schedule();
  }

  /** A member that waits for a new snapshot has finished with its last one. */
  #makeRoom(waiting: MemberId): void {
    this.#transfers.delete(waiting);
    if (this.#own.withViews.length >= MAX_VIEWS) this.releaseUnused(true);
  }

  /** The delay lets a member that repeats its request once per timeout find a new view. */
  #schedule(): void {
    const { now, config, state } = this.#member;
    const hasViews = this.#own.withViews.length > 0;
    this.dueAt = hasViews ? now + 2 * config.electionTimeoutMax : Infinity;
    if (!hasViews && state.disk !== null) this.#transfers.clear();
  }

  #receivingFollowers(): readonly MemberId[] {
    return this.#member.raft
      .status()
      .followers.filter(
        ({ state, silentFor }) => state === 'snapshot' && silentFor < this.#patience(),
      )
      .map(({ id }) => id);
  }

  #patience(): number {
    return RETAIN_ELECTION_TIMEOUTS * this.#member.config.electionTimeoutMax;
  }
}
