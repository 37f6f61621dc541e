/**
 * The whole replicated state at one index, to be copied out of the cluster as a backup.
 *
 * It has the same bytes as a snapshot, but is never written to this member's disk. The newest
 * snapshot would not do: it is older, and may be deleted while it is read. The metadata is read at
 * the moment of the freeze, so bytes and digest belong to the same index. A capture must be read to
 * its end or released, since the state machine records changes for it until then.
 */
import { hexOf } from '../../../codec/src/index.ts';
import type { Configuration, Index, MemberId, Term } from '../../../core/src/index.ts';
import { SnapshotWriter } from '../contract/snapshot-stream.ts';
import { FrozenRows } from '../rows/frozen-rows.ts';
import type { ReplicatedState } from './state.ts';

/** Metadata of a captured state. */
export interface CapturedState {
  /** Index and term of the last applied entry. */
  readonly index: Index;
  readonly term: Term;
  readonly clusterTime: number;
  /** 16 hex digits, over state machine, sessions and cluster time. */
  readonly stateDigest: string;
  /** The configuration in force at `index`, and the index of its entry. */
  readonly configuration: Configuration;
  readonly configurationIndex: Index;
}

/** The first record of a backup, with the cluster, member and version that it comes from. */
export interface BackupHeader extends CapturedState {
  readonly clusterId: string;
  readonly member: MemberId;
  readonly version: string;
  /** Its state machine, such as `class:Bank`. A backup from a member of 0.10.0 names none. */
  readonly machineIdentity?: string;
}

export class Capture {
  readonly about: CapturedState;
  readonly #pieces: Iterator<Uint8Array | null>;
  readonly #writer: SnapshotWriter;

  constructor(state: ReplicatedState, chunkBytes: number) {
    const { snapshot, clusterTime, digest } = state.frozen;
    const { lastIncludedIndex: index, lastIncludedTerm: term } = snapshot;
    const { configuration, configurationIndex } = snapshot;
    const stateDigest = hexOf(digest.hi) + hexOf(digest.lo);
    this.about = { index, term, clusterTime, stateDigest, configuration, configurationIndex };
    this.#pieces = state.freeze();
    this.#writer = new SnapshotWriter(this.#pieces, chunkBytes);
  }

  /**
   * Returns the next chunk, or null at the end, when `size` and `checksum` are final. Returns
   * undefined while the chunk is being read from disk; call again after `more`. Throws the state
   * machine's errors, and CodecError for values that cannot be encoded.
   */
  next(): Uint8Array | null | undefined {
    return this.#writer.next();
  }

  /** Calls `then` once, when `next` no longer returns undefined. */
  more(then: () => void): void {
    const rows = this.#pieces as FrozenRows;
    rows.onMore = () => {
      rows.onMore = () => {};
      then();
    };
  }

  /** Number of bytes returned so far, and their CRC32C. */
  get size(): number {
    return this.#writer.size;
  }
  get checksum(): number {
    return this.#writer.checksum;
  }

  /** Whether its rows do not add up to `about.stateDigest`. This is known at the end. */
  get isCorrupt(): boolean {
    return this.#pieces instanceof FrozenRows && this.#pieces.check?.hasPassed === false;
  }

  /** Ends the capture early. */
  release(): void {
    this.#pieces.return?.();
  }
}
