/**
 * A received snapshot whose bytes become the state at once, and are written nowhere else: for a
 * state on disk that is empty until then, as that of a new member is.
 *
 * What is durable, and what a crash leaves:
 * - The rows get their head when the snapshot is whole, and only then does the log name it. A start
 *   that does not find both begins with an empty state again.
 * - If the snapshot is given up, because another one follows, or entries from the first on, the
 *   rows are deleted.
 */
import type { SnapshotChunk, SnapshotMetadata } from 'seedraft/core';
import type { Member } from '../member.ts';
import type { ReplicatedState } from '../state/state.ts';

export class ArrivingState {
  readonly #member: Member;
  /** Null: it was given up, or there is none. */
  #snapshot: SnapshotMetadata | null = null;
  #rows: ReturnType<ReplicatedState['refill']> | null = null;
  /** That wait until rows are written. */
  #chunks: SnapshotChunk[] = [];
  /** The state cannot be used. */
  isUnderWay = false;

  constructor(member: Member) {
    this.#member = member;
  }

  /** Whether there is nothing that a snapshot would replace. */
  get isPossible(): boolean {
    const { state, raft } = this.#member;
    return state.disk !== null && state.index === 0 && raft.snapshot === null;
  }

  /** Followed by `SnapshotWritten`. Offset 0 starts over. */
  write(chunk: SnapshotChunk): void {
    if (chunk.offset === 0) this.#empty(chunk.snapshot);
    this.#chunks.push(chunk);
    this.continue();
  }

  giveUp(): void {
    if (this.#snapshot !== null) this.#empty(null);
  }

  /** The log names the snapshot. */
  adopt(snapshot: SnapshotMetadata): void {
    this.#snapshot = null;
    this.isUnderWay = false;
    this.#member.state.adopt(snapshot);
  }

  /** Rows were written: takes more bytes. */
  continue(): void {
    const { state, now } = this.#member;
    const disk = state.disk!;
    const snapshot = this.#snapshot;
    if (!this.isUnderWay) return;
    if (snapshot === null) {
      if (disk.isWriting) return;
      this.isUnderWay = false;
      state.reset(now);
      return;
    }
    while (this.#chunks.length > 0 && disk.fill()) {
      const { offset, data } = this.#chunks.shift()!;
      const end = offset + data.length;
      this.#rows ??= state.refill(snapshot, now);
      this.#rows.take(data);
      if (end === snapshot.size) this.#rows.end();
      else this.#tell(snapshot, end);
    }
    if (disk.saved !== null) this.#tell(snapshot, snapshot.size);
  }

  #tell({ id }: SnapshotMetadata, offset: number): void {
    this.#member.put({ type: 'SnapshotWritten', at: this.#member.now, id, offset });
  }

  #empty(next: SnapshotMetadata | null): void {
    this.#snapshot = next;
    this.#rows = null;
    this.#chunks = [];
    this.isUnderWay = true;
    this.#member.state.empty(next !== null);
  }
}
