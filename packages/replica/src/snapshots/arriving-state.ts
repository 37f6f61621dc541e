/**
 * Loads a received snapshot straight into the rows, without storing its bytes. This is possible
 * only for an empty state on disk, such as a new member's, which has nothing to lose.
 *
 * What is durable, and what a crash leaves:
 * - The rows are marked as saved when the snapshot is complete, and only then does the log name it.
 *   A start that does not find both begins with an empty state again.
 * - If the snapshot is abandoned, because another one or the entries from index 1 arrive instead,
 *   the rows are deleted.
 */
import type { SnapshotChunk, SnapshotMetadata } from '../../../core/src/index.ts';
import type { Member } from '../member.ts';
import type { ReplicatedState } from '../state/state.ts';

/** While rows are being written, one input loads only this many bytes. The write's end goes on. */
const MAX_BYTES_AT_ONCE = 512 * 1024;

export class ArrivingState {
  readonly #member: Member;
  /** The snapshot being loaded, or null if there is none or it was abandoned. */
  #snapshot: SnapshotMetadata | null = null;
  #rows: ReturnType<ReplicatedState['refill']> | null = null;
  /** Chunks that wait until rows are written. */
  #chunks: SnapshotChunk[] = [];
  /** True while the state cannot be used. */
  isUnderWay = false;

  constructor(member: Member) {
    this.#member = member;
  }

  /** Whether the state is on disk and empty. */
  get isPossible(): boolean {
    const { state, raft } = this.#member;
    return state.disk !== null && state.index === 0 && raft.snapshot === null;
  }

  /** Takes a chunk, which is confirmed by a `SnapshotWritten` input. Offset 0 starts over. */
  write(chunk: SnapshotChunk): void {
    if (chunk.offset === 0) this.#empty(chunk.snapshot);
    this.#chunks.push(chunk);
    this.continue();
  }

  abandon(): void {
    if (this.#snapshot !== null) this.#empty(null);
  }

  /** Puts the loaded state in force, now that the log names the snapshot. */
  adopt(snapshot: SnapshotMetadata): void {
    this.#snapshot = null;
    this.isUnderWay = false;
    this.#member.state.adopt(snapshot);
  }

  /** Loads more chunks. Called again whenever rows were written. */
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

    for (let bytes = 0; this.#chunks.length > 0 && disk.fill();) {
      if (bytes >= MAX_BYTES_AT_ONCE && disk.isWriting) break;
      const { offset, data } = this.#chunks.shift()!;
      bytes += data.length;
      const end = offset + data.length;
      this.#rows ??= state.refill(snapshot, now);
      this.#rows.take(data);
      if (end === snapshot.size) this.#rows.end();
      else this.#confirm(snapshot, end);
    }
    if (disk.saved !== null) this.#confirm(snapshot, snapshot.size);
  }

  #confirm({ id }: SnapshotMetadata, offset: number): void {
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
