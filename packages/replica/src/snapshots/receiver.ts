/**
 * Receives a leader's snapshot: from its first chunk, until the write that installs it is durable.
 * The chunks go to the store, or straight into the rows (arriving-state.ts).
 */
import type { SnapshotChunk, SnapshotMetadata } from '../../../core/src/index.ts';
import type { Member } from '../member.ts';
import { ArrivingState } from './arriving-state.ts';
import type { SnapshotSender } from './sender.ts';
import { IncomingSnapshot } from './transfer.ts';

export class SnapshotReceiver {
  readonly arriving: ArrivingState;
  readonly #member: Member;
  readonly #sender: SnapshotSender;
  readonly #incoming: IncomingSnapshot;
  /** A received snapshot that becomes durable with persist `seq`. */
  #installing: { readonly seq: number; readonly snapshot: SnapshotMetadata } | null = null;

  constructor(member: Member, sender: SnapshotSender) {
    this.#member = member;
    this.#sender = sender;
    this.arriving = new ArrivingState(member);
    this.#incoming = new IncomingSnapshot(member.store, this.arriving);
  }

  /** The id of the snapshot being received. */
  get id(): string | null {
    return this.#incoming.id;
  }

  /** Whether the state cannot be read until a leader has sent the rest of a snapshot. */
  get isArriving(): boolean {
    return this.arriving.isUnderWay && this.#installing === null;
  }

  get isInstalling(): boolean {
    return this.#installing !== null;
  }

  /** Stores a chunk that the core received. */
  store(chunk: SnapshotChunk): void {
    if (!this.#incoming.store(chunk)) this.refuse(chunk.snapshot.id);
  }

  written(id: string, offset: number): void {
    const { now } = this.#member;
    const message = this.#incoming.written(now, id, offset);
    if (message !== null) this.#member.put(message);
  }

  /**
   * Called when entries were committed. If a snapshot is arriving for an empty state, the entries
   * start at index 1 and make it unnecessary. Any other snapshot is unnecessary once the entries
   * reach its index.
   */
  committed(): void {
    const { id } = this.#incoming;
    if (id === null) return;
    if (this.isArriving || this.#incoming.endsBy(this.#member.raft.commitIndex)) this.refuse(id);
  }

  /**
   * Abandons a transfer and informs the core, which answers no chunk while it waits for a write.
   */
  refuse(id: string): void {
    this.#incoming.abandon();
    this.#sender.reportUnavailable(id);
  }

  /** Ends a transfer that the core has either ordered to be installed, or no longer needs. */
  end(): void {
    this.#incoming.abandon();
  }

  install(seq: number, snapshot: SnapshotMetadata): void {
    this.#installing = { seq, snapshot };
    this.#incoming.installed();
  }

  /** Called when writes up to `seq` are durable. Returns the snapshot that they install, if any. */
  persisted(seq: number): SnapshotMetadata | null {
    if (this.#installing === null || seq < this.#installing.seq) return null;
    const { snapshot } = this.#installing;
    this.#installing = null;
    return snapshot;
  }
}
