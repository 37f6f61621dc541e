/**
 * Fetches a snapshot from another member, one chunk at a time, and yields its bytes. Raft sends no
 * snapshot to a member whose log is complete, however wrong its state is.
 */
import { crc32c } from '../../../codec/src/index.ts';
import type { InstallSnapshot, MemberId, SnapshotMetadata } from '../../../core/src/index.ts';
import type { Member } from '../member.ts';
import type { LatePieces } from './own-snapshots.ts';

/**
 * The delay before a request is repeated doubles up to this many election timeouts, since a chunk
 * may be slow instead of lost. The source keeps its view for twice as long.
 */
const MAX_DELAY = 4;

export class FetchedSnapshot implements LatePieces {
  readonly source: MemberId;
  /** Null until the first chunk was taken. */
  snapshot: SnapshotMetadata | null = null;
  /** When to call `ask` again, on the local clock. */
  dueAt = Infinity;
  onMore: () => void = () => {};
  readonly #member: Member;
  #chunk: Uint8Array | null = null;
  #offset = 0;
  #checksum = 0;
  #delay = 1;

  constructor(member: Member, source: MemberId) {
    this.#member = member;
    this.source = source;
  }

  /** Asks for the next chunk. */
  ask(): void {
    const { id: from, state, transport, now, config } = this.#member;
    const [to, snapshot, offset] = [this.source, this.snapshot, this.#offset];
    transport.send({
      type: 'FetchSnapshot',
      from,
      to,
      term: 0,
      index: state.index,
      snapshot,
      offset,
    });
    this.dueAt = now + this.#delay * config.electionTimeoutMax;
    if (snapshot !== null) this.#delay = Math.min(2 * this.#delay, MAX_DELAY);
  }

  /** Takes a chunk of `snapshot`. Returns false if the bytes fail their checksum. */
  take({ offset, length, data }: InstallSnapshot): boolean {
    if (offset !== this.#offset || this.#chunk !== null || data?.length !== length) return true;
    this.#offset += length;
    this.#checksum = crc32c(data, this.#checksum);
    if (this.#isComplete() && this.#checksum !== this.snapshot!.checksum) return false;
    this.#chunk = data;
    this.#delay = 1;
    this.dueAt = Infinity;
    this.onMore();
    return true;
  }

  next(): IteratorResult<Uint8Array | null, undefined> {
    const chunk = this.#chunk;
    this.#chunk = null;
    if (chunk === null && this.#isComplete()) return { done: true, value: undefined };
    if (chunk !== null && !this.#isComplete()) this.ask();
    return { done: false, value: chunk };
  }

  #isComplete(): boolean {
    return this.#offset === this.snapshot!.size;
  }
}
