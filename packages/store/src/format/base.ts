/**
 * The base record: it says where the chain of groups begins after older groups were deleted. It is
 * written under a new key, and is durable before the first deletion, so at any moment the disk
 * holds a base and all groups that follow it.
 */
import type { Digest } from '../../../codec/src/index.ts';
import type { Configuration, Index, SnapshotMetadata } from '../../../core/src/index.ts';
import { field, shape } from '../../../wire/src/index.ts';
import { baseKey } from './keys.ts';
import { encodeRecord } from './record.ts';
import { versionFor } from './without-bytes.ts';

export interface Base {
  /** Sequence number of the first group of the chain. */
  readonly firstSeq: number;
  /** Hash of the group before it. */
  readonly previous: Digest;
  readonly incarnation: string;
  /** Last index of the log before the first group; no group holds entries up to here any more. */
  readonly floor: Index;
  /**
   * The current snapshot when this base was written. It covers at least everything up to `floor`,
   * and is null only while floor is 0.
   */
  readonly snapshot: SnapshotMetadata | null;
  /** The bootstrap configuration (index 0). */
  readonly configuration: Configuration;
}

export function encodeBase(base: Base): Uint8Array {
  const { firstSeq, previous, incarnation, floor, snapshot, configuration } = base;
  const body = [
    firstSeq,
    previous.hi,
    previous.lo,
    incarnation,
    floor,
    snapshot === null ? null : shape.snapshotTuple(snapshot),
    shape.configurationTuple(configuration),
  ];
  return encodeRecord(baseKey(firstSeq), body, versionFor(snapshot));
}

/** Decodes a base. Returns null if the tuple is malformed. */
export function decodeBase(body: unknown): Base | null {
  return field.readOrNull(() => {
    const [firstSeq, hi, lo, incarnation, floor, snapshot, configuration] = field.tuple(body, 7);
    return {
      firstSeq: field.natural(firstSeq),
      previous: { hi: field.natural(hi), lo: field.natural(lo) },
      incarnation: field.text(incarnation),
      floor: field.natural(floor),
      snapshot: snapshot === null ? null : shape.readSnapshot(snapshot),
      configuration: shape.readConfiguration(configuration),
    };
  });
}
