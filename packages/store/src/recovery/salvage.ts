/**
 * Combines the data of several directories of one cluster, whether or not their members may still
 * vote, into the newest possible state: a complete snapshot and the log after it. Used for a member
 * that continues alone under a new cluster id.
 *
 * An entry that is intact in no directory is replaced by a no-op, so that all later entries keep
 * their index.
 */
import { crc32c } from '../../../codec/src/index.ts';
import type {
  Configuration,
  Entry,
  HardState,
  Index,
  SnapshotMetadata,
} from '../../../core/src/index.ts';
import { MIN_JUMP, type RecoveredMember } from '../../../replica/src/index.ts';
import { ChunkIndex } from '../format/chunk.ts';
import type { Put, Scan } from '../format/engine.ts';
import { Collection } from './collect.ts';
import {
  assemble,
  endOf,
  gapsIn,
  type IndexRange,
  type LogSegment,
  segmentsIn,
} from './log-segment.ts';

/** The contents of one directory, and the incarnation in its groups. */
export interface Source {
  readonly scan: Scan;
  readonly incarnation: string;
  /** The state on disk in the directory; see `recover`. */
  readonly rows?: SnapshotMetadata | null;
}

export interface Salvaged {
  readonly outcome: 'salvaged';
  readonly member: RecoveredMember;
  readonly chunkRecords: readonly Put[];
  readonly chunks: ChunkIndex;
  /** Above the number of every group that was found. */
  readonly nextSeq: number;
  /** Entries that are intact in no directory. */
  readonly missing: readonly IndexRange[];
}

export type Salvage =
  | Salvaged
  /** Nothing was ever written. */
  | { readonly outcome: 'nothing' }
  /**
   * The log builds on a snapshot that is complete in no directory, so no state machine can start
   * from it.
   */
  | { readonly outcome: 'groundless'; readonly upTo: Index }
  | { readonly outcome: 'newer'; readonly sentence: string };

/**
 * Salvages the newest state. The first source belongs to the member that continues. `fallback` is
 * the configuration to use if no record contains one.
 */
export function salvage(sources: readonly [Source, ...Source[]], fallback: Configuration): Salvage {
  // Only the rows of the member that continues can be used.
  const found = sources.map(({ scan, rows }, at) => new Collection(scan, at === 0 ? rows : null));
  for (const { newer } of found) if (newer !== null) return { outcome: 'newer', sentence: newer };

  const all = found.flatMap((one, at) => segmentsIn(one, sources[at]!.incarnation));
  const { snapshot, holder } = newestSnapshot(found);
  const snapshotIndex = snapshot?.lastIncludedIndex ?? 0;
  const top = all.reduce(later, { floor: snapshotIndex, entries: [], term: 0 });
  const log = endOf(top) <= snapshotIndex ? [] : assemble(top, all, snapshotIndex);
  const missing = gapsIn(log, snapshotIndex, Math.max(...found.map(lostUntil)));

  const wasCompacted = found.some(({ sealed }) => sealed.length > 0);
  if (snapshot === null && wasCompacted && missing[0]?.from === 1) {
    return { outcome: 'groundless', upTo: missing[0].to };
  }
  // The snapshot with which the log jumped is lost, and an older one is left.
  const jumped = log.find(
    ({ floor }, at) => floor - (at > 0 ? endOf(log[at - 1]!) : snapshotIndex) > MIN_JUMP / 2,
  );
  if (jumped !== undefined) return { outcome: 'groundless', upTo: jumped.floor };

  const [own] = found;
  const configuration = own!.bases[0]?.configuration ?? firstConfigurationIn(found) ?? fallback;
  const hardState = highestHardState(found);
  if (hardState === null) return { outcome: 'nothing' };

  const entries = fillGaps(log, snapshotIndex, snapshot?.lastIncludedTerm ?? 0);
  const { incarnation } = sources[0];
  const repairUntil = 0;
  const core = { hardState, snapshot, entries, configuration, applied: snapshotIndex, repairUntil };
  const kept = snapshot === null ? undefined : holder?.snapshots.get(snapshot.id);
  return {
    outcome: 'salvaged',
    member: { incarnation, core },
    chunkRecords: kept?.records ?? [],
    chunks: kept?.index ?? new ChunkIndex(),
    nextSeq: Math.max(...found.map(({ newestSeq }) => newestSeq)) + 1,
    missing,
  };
}

/**
 * Whether two directories are known to belong to different clusters: one has a configuration that
 * names the directories of all members, and yet they know no directory in common.
 */
export function areOfDifferentClusters(one: readonly Source[], other: readonly Source[]): boolean {
  const [its, others] = [incarnationsIn(one), incarnationsIn(other)];
  return (its.isComplete || others.isComplete) && its.known.isDisjointFrom(others.known);
}

function incarnationsIn(sources: readonly Source[]): { known: Set<string>; isComplete: boolean } {
  const known = new Set<string>();
  let isComplete = false;
  const learn = (configuration: Configuration | null): void => {
    const incarnations = configuration?.members.map(({ incarnation }) => incarnation) ?? [];
    for (const incarnation of incarnations) known.add(incarnation);
    isComplete ||= incarnations.length > 0 && !incarnations.includes('');
  };
  for (const { scan, rows, incarnation } of sources) {
    known.add(incarnation);
    const found = new Collection(scan, rows);
    for (const { configuration } of [...found.bases, ...found.sealed]) learn(configuration);
    for (const { entries } of segmentsIn(found, incarnation)) {
      for (const { configuration } of entries) learn(configuration);
    }
  }
  known.delete('');
  return { known, isComplete };
}

function newestSnapshot(found: readonly Collection[]) {
  let newest: { snapshot: SnapshotMetadata | null; holder: Collection | null } = {
    snapshot: null,
    holder: null,
  };
  for (const holder of found) {
    const snapshot = holder.newestWholeSnapshot();
    if (snapshot === null) continue;
    if (snapshot.lastIncludedIndex <= (newest.snapshot?.lastIncludedIndex ?? 0)) continue;
    newest = { snapshot, holder };
  }
  return newest;
}

/** The log that would win an election: the one with the later last term, then the longer one. */
function later(one: LogSegment, other: LogSegment): LogSegment {
  const [mine, theirs] = [one.entries.at(-1)?.term ?? 0, other.entries.at(-1)?.term ?? 0];
  if (mine !== theirs) return mine > theirs ? one : other;
  return endOf(one) >= endOf(other) ? one : other;
}

/** The last index that the log once had, if this directory lacks entries up to it; otherwise 0. */
function lostUntil({ groups, newestSeq, tailMarkers }: Collection): Index {
  const repairUntil = groups.get(newestSeq)?.group.repairUntil ?? 0;
  const marker = tailMarkers[0]?.marker;
  const isCut = marker !== undefined && marker.seq > newestSeq;
  return Math.max(repairUntil, isCut ? marker.lastIndex : 0);
}

function highestHardState(found: readonly Collection[]): HardState | null {
  const known = found.flatMap(({ groups, newestSeq, tailMarkers }) => [
    groups.get(newestSeq)?.group.hardState,
    ...tailMarkers.map(({ marker }) => marker.hardState),
  ]);
  return known.reduce<HardState | null>(
    (best, one) => (one !== undefined && (best === null || one.term > best.term) ? one : best),
    null,
  );
}

function firstConfigurationIn(found: readonly Collection[]): Configuration | null {
  for (const { bases, sealed } of found) {
    const known = bases[0]?.configuration ?? sealed[0]?.configuration;
    if (known !== undefined) return known;
  }
  return null;
}

function fillGaps(log: readonly LogSegment[], snapshotIndex: Index, snapshotTerm: number): Entry[] {
  const entries: Entry[] = [];
  const data = new Uint8Array(0);
  for (const segment of log) {
    while (snapshotIndex + entries.length < segment.floor) {
      const index = snapshotIndex + entries.length + 1;
      const term = entries.at(-1)?.term ?? snapshotTerm;
      const nothing = { kind: 'noop' as const, data, checksum: crc32c(data), configuration: null };
      entries.push({ index, term, ...nothing });
    }
    const known = snapshotIndex + entries.length;
    for (const entry of segment.entries) if (entry.index > known) entries.push(entry);
  }
  return entries;
}
