/**
 * Directories of members that start under a new cluster id by an operator's decision: from a
 * backup, or as the only member left after a majority was lost permanently. Votes and
 * acknowledgements of the old cluster do not bind them, because its members cannot connect: every
 * handshake contains the cluster id.
 */
import { crc32c, hash64 } from '../../../codec/src/index.ts';
import type {
  Configuration,
  Entry,
  HardState,
  Index,
  Member,
  MemberId,
  SnapshotMetadata,
} from '../../../core/src/index.ts';
import { isJump } from '../../../replica/src/index.ts';
import type { BackupAbout } from '../backup/backup.ts';
import type { ChunkIndex } from '../format/chunk.ts';
import type { Put } from '../format/engine.ts';
import { type FreshDirectory, layOut } from '../log/fresh.ts';
import type { IndexRange } from './log-segment.ts';
import type { Salvaged } from './salvage.ts';

/**
 * The snapshot with which all members of a restored cluster begin. It is the same on each,
 * whichever host creates it.
 */
export function restoredSnapshot(
  { index, term }: BackupAbout,
  { size, checksum }: ChunkIndex,
  configuration: Configuration,
): SnapshotMetadata {
  return {
    id: `${index}-${term}-restored-${checksum.toString(16)}`,
    lastIncludedIndex: index,
    lastIncludedTerm: term,
    configuration,
    // The configuration belongs to the snapshot itself: the new cluster's log has no entry for it,
    // and the index of the old cluster does not count.
    configurationIndex: index,
    size,
    checksum,
  };
}

/**
 * Contents for a member whose whole history is that snapshot. Its term is the snapshot's, in which
 * nobody ever votes, since candidates begin above it.
 */
export function layOutRestored(
  incarnation: string,
  snapshot: SnapshotMetadata,
  chunks: ChunkIndex,
  chunkRecords: readonly Put[],
): FreshDirectory {
  return layOut({
    incarnation,
    configuration: snapshot.configuration,
    hardState: { term: snapshot.lastIncludedTerm, votedFor: 0 },
    snapshot,
    floor: snapshot.lastIncludedIndex,
    entries: [],
    repairUntil: 0,
    firstSeq: 1,
    previous: hash64(incarnation),
    chunkRecords,
    chunks,
  });
}

/** The consequences of making a member the only one. */
export interface Forcing {
  readonly hardState: HardState;
  /** The last entry makes this member the only voter. */
  readonly entries: readonly Entry[];
  readonly configuration: Configuration;
  readonly previously: Configuration;
  /** The last index known to be committed; later entries may have been committed too. */
  readonly committed: Index;
  /** Last index of its log before the change. */
  readonly lastIndex: Index;
  /** The last index that was durable once, if entries after lastIndex are lost; otherwise 0. */
  readonly lostUntil: Index;
  /**
   * All entries that were durable once and are lost. Those up to lastIndex are replaced by no-ops.
   */
  readonly missing: readonly IndexRange[];
}

/**
 * Plans the forced configuration. Returns null if the member never held an entry, so that there is
 * nothing to save.
 */
export function planForcing(id: MemberId, { member, missing }: Salvaged): Forcing | null {
  const { core, incarnation } = member;
  const { hardState, snapshot, entries } = core;
  const known = [core.configuration, snapshot?.configuration, ...entries.map(configurationOf)];
  const named = known.filter((one) => one !== null && one !== undefined);
  const previously = named.at(-1)!;
  const own = findMember(named, id);
  if (own === null) return null;

  const { name, peerAddress, clientAddress, priority } = own;
  const alone: Member = {
    id,
    incarnation,
    name,
    peerAddress,
    clientAddress,
    role: 'voter',
    priority,
  };
  const { highestId } = previously;
  const configuration = { members: [alone], outgoing: null, autoLeave: false, highestId };

  const committed = snapshot?.lastIncludedIndex ?? 0;
  const lastIndex = Math.max(committed, entries.at(-1)?.index ?? 0);
  const term = Math.max(hardState.term, snapshot?.lastIncludedTerm ?? 0) + 1;
  const data = new Uint8Array(0);
  const index = lastIndex + 1;
  const kind = 'configuration';
  const lostLast = missing.at(-1)?.to ?? 0;
  const last: Entry = { index, term, kind, data, checksum: crc32c(data), configuration };

  // A pending index jump would skip the new last entry, so it becomes a no-op. A new jump follows.
  const kept = entries.map(
    (entry): Entry =>
      isJump(entry) ? { ...entry, kind: 'noop', data, checksum: last.checksum } : entry,
  );
  return {
    hardState: { term, votedFor: 0 },
    entries: [...kept, last],
    configuration,
    previously,
    committed,
    lastIndex,
    lostUntil: lostLast > lastIndex ? lostLast : 0,
    missing,
  };
}

const configurationOf = ({ configuration }: Entry): Configuration | null => configuration;

/** The newest description of the member. */
function findMember(configurations: readonly Configuration[], id: MemberId): Member | null {
  for (let at = configurations.length - 1; at >= 0; at -= 1) {
    const member = configurations[at]!.members.find((one) => one.id === id);
    if (member !== undefined) return member;
  }
  return null;
}

/** Contents for the member that continues alone: the old log and one more entry. */
export function layOutForced(
  { member, nextSeq, chunkRecords, chunks }: Salvaged,
  { hardState, entries }: Forcing,
): FreshDirectory {
  const { snapshot, configuration } = member.core;
  return layOut({
    incarnation: member.incarnation,
    configuration,
    hardState,
    snapshot,
    entries,
    floor: entries[0]!.index - 1,
    // No other member could send the missing entries.
    repairUntil: 0,
    firstSeq: nextSeq,
    previous: hash64(member.incarnation),
    chunkRecords,
    chunks,
  });
}
