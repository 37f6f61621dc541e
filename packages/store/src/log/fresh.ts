/**
 * Creates the contents of a new directory: for a new member, and after damage, when no database may
 * open the old files. Base, groups, snapshot chunks and both slots of the tail marker are one
 * state. The driver writes them under another name, and renames the directory when it is complete.
 */
import type { Digest } from '../../../codec/src/index.ts';
import { hash64 } from '../../../codec/src/index.ts';
import type {
  Configuration,
  Entry,
  HardState,
  Index,
  SnapshotMetadata,
} from '../../../core/src/index.ts';
import type { RecoveredMember } from '../../../replica/src/index.ts';
import { type Base, encodeBase } from '../format/base.ts';
import { ChunkIndex } from '../format/chunk.ts';
import type { Put } from '../format/engine.ts';
import { encodeGroup, type Group, hashOfGroup } from '../format/group.ts';
import { assertStore } from '../format/invariant.ts';
import { baseKey } from '../format/keys.ts';
import { encodeTailMarker } from '../format/tail-marker.ts';
import { isWithoutBytes } from '../format/without-bytes.ts';
import { Chain, tailMarkerOf } from './chain.ts';
import type { Resumption } from './resumption.ts';

export interface FreshState {
  readonly incarnation: string;
  readonly configuration: Configuration;
  readonly hardState: HardState;
  readonly snapshot: SnapshotMetadata | null;
  /** The index before entries[0]. */
  readonly floor: Index;
  readonly entries: readonly Entry[];
  readonly repairUntil: Index;
  /** Sequence number of the first group, and the hash to which it links. */
  readonly firstSeq: number;
  readonly previous: Digest;
  /** The verified chunk records of the snapshot, and their index. */
  readonly chunkRecords: readonly Put[];
  readonly chunks: ChunkIndex;
}

export interface FreshDirectory {
  /** Chunks are read from the old directory when they are written. */
  readonly puts: readonly Put[];
  /** The tail marker: the same bytes for both slots. Programs set this key, so it keeps its name. */
  readonly witness: Uint8Array;
  readonly resumption: Resumption;
}

/** The contents for a new member. `incarnation`: 32 random hex digits. */
export function createDirectory(bootstrap: RecoveredMember, incarnation: string): FreshDirectory {
  const { hardState, snapshot, entries, configuration, repairUntil } = bootstrap.core;
  assertStore(snapshot === null, 'a new member has no snapshot');
  return layOut({
    incarnation,
    configuration,
    hardState,
    snapshot,
    floor: 0,
    entries,
    repairUntil,
    firstSeq: 1,
    previous: hash64(incarnation),
    chunkRecords: [],
    chunks: new ChunkIndex(),
  });
}

export function layOut(state: FreshState): FreshDirectory {
  const { incarnation, configuration, snapshot, floor, firstSeq, previous } = state;
  const base: Base = { firstSeq, previous, incarnation, floor, snapshot, configuration };
  const chain = new Chain(base);
  const puts: Put[] = [{ key: baseKey(firstSeq), value: encodeBase(base) }, ...state.chunkRecords];

  for (const entries of splitIntoGroups(state.entries)) {
    const group: Group = {
      seq: chain.nextSeq,
      previous: chain.previous,
      incarnation,
      hardState: state.hardState,
      lastIndex: chain.lastIndex + entries.length,
      repairUntil: state.repairUntil,
      steps: [{ kind: 'append', truncateFrom: 0, entries }],
    };
    const put = encodeGroup(group);
    chain.append(group, hashOfGroup(put.value));
    puts.push(put);
  }

  const tailMarker = encodeTailMarker(tailMarkerOf(chain));
  const snapshots = new Map<string, ChunkIndex>();
  if (snapshot !== null) snapshots.set(snapshot.id, state.chunks);
  const withoutBytes = snapshot !== null && isWithoutBytes(snapshot) ? [baseKey(firstSeq)] : [];
  return {
    puts,
    witness: tailMarker,
    resumption: { chain, snapshots, garbage: [], withoutBytes, nextSlot: 0 },
  };
}

/**
 * Splits entries into groups of about one MiB; at least one, because the hard state needs a group.
 */
function splitIntoGroups(entries: readonly Entry[]): Entry[][] {
  const all: Entry[][] = [[]];
  let bytes = 0;
  for (const entry of entries) {
    if (bytes > 1 << 20) {
      all.push([]);
      bytes = 0;
    }
    all.at(-1)!.push(entry);
    bytes += entry.data.length;
  }
  return all;
}
