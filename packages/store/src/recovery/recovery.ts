/**
 * Checks a data directory against its tail marker, and gives one of these verdicts:
 * - intact: the chain is complete from its base to its head, which is at or after the tail marker.
 *   A torn tail after it is cut off.
 * - repairable: the newest hard state is proven, but bytes are damaged. The member starts from the
 *   newest complete snapshot and keeps all later entries that are known to belong there. If entries
 *   are missing, it neither votes nor acknowledges until a leader has sent them. The verdict is
 *   also given if none are missing, so that damage is always reported.
 * - damaged: the newest hard state is not proven, so this id must never vote again.
 * - refused: a record has a newer format.
 *
 * The proof: a group is acknowledged only after the tail marker names it. So the newest hard state
 * that this member can have acted on is that of the newest tail marker, or of a later group. An
 * unreadable slot may have been the newer one; then the directory counts as intact only if it shows
 * no other damage.
 */
import type { Configuration, SnapshotMetadata } from '../../../core/src/index.ts';
import type { RecoveredMember } from '../../../replica/src/index.ts';
import type { Base } from '../format/base.ts';
import { ChunkIndex } from '../format/chunk.ts';
import { describeDefect, type FoundRecord, type Place, type Scan } from '../format/engine.ts';
import { isSameDigest } from '../format/integrity.ts';
import { baseKey, groupKey, parseKey } from '../format/keys.ts';
import { encodeTailMarker, type Slot, type TailMarker } from '../format/tail-marker.ts';
import { isWithoutBytes, withRows } from '../format/without-bytes.ts';
import { Chain, tailMarkerOf } from '../log/chain.ts';
import { type FreshDirectory, type FreshState, layOut } from '../log/fresh.ts';
import { ReplayedLog } from '../log/replayed-log.ts';
import type { Resumption } from '../log/resumption.ts';
import { Collection, type FoundTailMarker } from './collect.ts';
import { assemble, describeRanges, gapsIn, type IndexRange, segmentsIn } from './log-segment.ts';

export type Verdict =
  /** The directory is empty: the caller must ask for a bootstrap or a join. */
  | { readonly outcome: 'empty' }
  | {
      readonly outcome: 'intact';
      readonly member: RecoveredMember;
      readonly resumption: Resumption;
      /** If set, all files must be replaced by these before the start (and `cut` is ignored). */
      readonly rewrite: FreshDirectory | null;
      /** A torn tail that must be cut off before the engine opens the file. */
      readonly cut: Place | null;
      /**
       * A tail marker to write and sync before the member starts: the newest one may have been
       * lost, or a slot may be unreadable.
       */
      readonly tailMarker: SlotWrite | null;
    }
  | {
      readonly outcome: 'repairable';
      readonly member: RecoveredMember;
      readonly sentence: string;
      /** Lost entries that were durable here, as far as their indexes are known. */
      readonly missing: readonly IndexRange[];
      readonly resumption: Resumption;
      readonly rewrite: FreshDirectory | null;
      readonly cut: Place | null;
      readonly tailMarker: SlotWrite | null;
    }
  /** `configuration`: the newest that is known, to tell a successor where the others are. */
  | {
      readonly outcome: 'damaged';
      readonly sentence: string;
      readonly configuration: Configuration | null;
    }
  | { readonly outcome: 'refused'; readonly sentence: string };

export interface SlotWrite {
  readonly slot: Slot;
  readonly bytes: Uint8Array;
}

/**
 * Checks a scanned directory. `rows` is its state on disk, as a snapshot without bytes, or null if
 * it has none. If omitted, the rows are assumed to hold what the log needs. If they hold the newest
 * state, the member starts from them.
 */
export function recover(scan: Scan, rows?: SnapshotMetadata | null): Verdict {
  if (scan.empty) return { outcome: 'empty' };
  const found = new Collection(scan, rows);
  if (found.newer !== null) {
    const advice = 'Start the version that wrote it: an older one would misread it.';
    return { outcome: 'refused', sentence: `${found.newer}. ${advice}` };
  }
  return new Recovery(scan, found).check();
}

class Recovery {
  readonly #scan: Scan;
  readonly #found: Collection;

  constructor(scan: Scan, found: Collection) {
    this.#scan = scan;
    this.#found = found;
  }

  check(): Verdict {
    const [base] = this.#found.bases;
    const [newest] = this.#found.tailMarkers;
    if (newest === undefined)
      return this.#damaged('neither copy of the tail marker (WITNESS) is readable');
    const { marker } = newest;
    if (base === undefined)
      return this.#damaged('the base record, with which the log begins, is unreadable');
    if (base.incarnation !== marker.incarnation) {
      return this.#damaged(
        'the tail marker (WITNESS) and the database belong to different data directories',
      );
    }

    const chain = new Chain(base);
    const log = new ReplayedLog(base);
    this.#walk(chain, log);

    const head = chain.nextSeq - 1;
    const isUnbroken =
      head === this.#found.newestSeq && head >= base.firstSeq && head >= marker.seq;
    const isComplete = isUnbroken && chain.lastIndex >= (this.#found.rows?.lastIncludedIndex ?? 0);
    if (!this.#matchesMarker(marker)) {
      return this.#damaged(
        `group ${marker.seq} of the database is not the one that the tail marker (WITNESS) names`,
      );
    }
    // The unreadable slot may have been newer than the readable one.
    const hasDefects = this.#found.defects.length > 0 || !isComplete;
    if (this.#found.tailMarkers.length < 2 && hasDefects) {
      return this.#damaged(
        'one copy of the tail marker (WITNESS) is unreadable, and may have been the newer one',
      );
    }

    return isComplete
      ? this.#recoverChain(newest, chain, log)
      : this.#recoverSegments(newest.marker, base);
  }

  /** Follows the groups from the base as long as each continues the one before. */
  #walk(chain: Chain, log: ReplayedLog): void {
    for (;;) {
      const next = this.#found.groups.get(chain.nextSeq);
      if (next === undefined) return;
      const { group, hash } = next;
      const refusal = chain.refusal(group);
      if (refusal !== null) {
        const key = groupKey(group.seq);
        const record = this.#scan.records.find((candidate) => candidate.key === key)!;
        const { file, offset } = record;
        this.#found.defects.push({ file, offset, reason: `${key} ${refusal}`, kind: 'damage' });
        return;
      }
      chain.append(group, hash);
      log.apply(group.steps);
      log.compact();
    }
  }

  /** False if the database holds another group under the number that the tail marker names. */
  #matchesMarker(marker: TailMarker): boolean {
    const named = this.#found.groups.get(marker.seq);
    return named === undefined || isSameDigest(marker.hash, named.hash);
  }

  /**
   * Recovers a chain with all its groups. The snapshot may be incomplete, and unneeded bytes may be
   * damaged.
   */
  #recoverChain(newest: FoundTailMarker, chain: Chain, log: ReplayedLog): Verdict {
    const chunks = this.#chunksOf(log.snapshot);
    const isAttached = log.floor <= (log.snapshot?.lastIncludedIndex ?? 0);
    if (chunks === null || !isAttached) return this.#recoverSegments(newest.marker, chain.base);

    const { base, hardState, repairUntil, nextSeq: firstSeq, previous } = chain;
    const { incarnation, configuration } = base;
    const { snapshot, floor, entries } = log;
    const chunkRecords = this.#recordsOf(snapshot);
    const state = {
      incarnation,
      configuration,
      hardState,
      snapshot,
      floor,
      entries,
      repairUntil,
      firstSeq,
      previous,
      chunkRecords,
      chunks,
    };

    const isDamaged = this.#found.defects.some((defect) => defect.kind === 'damage');
    if (isDamaged) return this.#rewritten(state, []);

    const member = withRows(memberOf(state), this.#found.rows);
    if (this.#scan.rewrite) {
      const rewrite = layOut(state);
      const { resumption } = rewrite;
      return {
        outcome: 'intact',
        member,
        resumption,
        rewrite,
        cut: null,
        tailMarker: null,
      };
    }

    // Written to the other slot, so that the newest tail marker survives a failed write.
    const markerWrite = { slot: other(newest.slot), bytes: encodeTailMarker(tailMarkerOf(chain)) };
    const resumption = this.#resume(newest.slot, chain, snapshot, chunks);
    const unchanged = {
      member,
      resumption,
      rewrite: null,
      cut: this.#scan.cut,
      tailMarker: markerWrite,
    };
    if (repairUntil === 0) return { outcome: 'intact', ...unchanged };
    const sentence = `an earlier repair up to entry ${repairUntil} was interrupted and continues`;
    return { outcome: 'repairable', sentence, missing: [], ...unchanged };
  }

  /**
   * Groups or bytes of the snapshot are missing: starts from the newest complete snapshot, with all
   * entries that are known to follow it.
   */
  #recoverSegments(marker: TailMarker, { incarnation, configuration }: Base): Verdict {
    const { groups, newestSeq } = this.#found;
    const segments = segmentsIn(this.#found, incarnation);
    const last = newestSeq < marker.seq ? undefined : groups.get(newestSeq)?.group;
    const { hardState, lastIndex } = last ?? marker;
    // If the newest groups are missing, the tail marker says how long the log was.
    const top =
      last === undefined
        ? { floor: lastIndex, entries: [], term: hardState.term }
        : segments.at(-1)!;

    const snapshot = this.#found.newestWholeSnapshot();
    const snapshotIndex = snapshot?.lastIncludedIndex ?? 0;
    const log = assemble(top, segments, snapshotIndex);
    const missing = gapsIn(log, snapshotIndex, lastIndex);
    const [lowest] = log;
    const reachesSnapshot = lowest!.floor <= snapshotIndex;
    const isWhole = reachesSnapshot && log.length === 1;
    const repairBefore = groups.get(newestSeq)?.group.repairUntil ?? 0;
    const repairUntil = isWhole
      ? repairBefore
      : Math.max(lastIndex, repairBefore, marker.lastIndex);

    // Without a snapshot, the configuration of the lost one replaces the bootstrap configuration,
    // so that the member knows where the others are.
    const known = this.#newestSealedConfiguration();
    const isFromStart = snapshot !== null || reachesSnapshot;
    return this.#rewritten(
      {
        incarnation,
        configuration: isFromStart ? configuration : (known ?? configuration),
        hardState,
        snapshot,
        floor: reachesSnapshot ? lowest!.floor : snapshotIndex,
        entries: reachesSnapshot ? lowest!.entries : [],
        repairUntil,
        firstSeq: Math.max(newestSeq, marker.seq) + 1,
        previous: marker.hash,
        chunkRecords: this.#recordsOf(snapshot),
        chunks: this.#found.snapshots.get(snapshot?.id ?? '')?.index ?? new ChunkIndex(),
      },
      missing,
    );
  }

  /** Writes a new directory; the old one is not changed. */
  #rewritten(unjoined: FreshState, missing: readonly IndexRange[]): Verdict {
    const state = withoutSuperseded(unjoined);
    const rewrite = layOut(state);
    return {
      outcome: 'repairable',
      member: withRows(memberOf(state), this.#found.rows),
      sentence: `${this.#defects()}; ${describeLoss(state, missing)}`,
      missing,
      resumption: rewrite.resumption,
      rewrite,
      cut: null,
      tailMarker: null,
    };
  }

  #resume(
    nextSlot: Slot,
    chain: Chain,
    snapshot: SnapshotMetadata | null,
    chunks: ChunkIndex,
  ): Resumption {
    const snapshots = new Map<string, ChunkIndex>();
    const needed = new Set<string>();
    if (snapshot !== null) {
      snapshots.set(snapshot.id, chunks);
      for (const record of this.#recordsOf(snapshot)) needed.add(record.key);
    }
    needed.add(baseKey(chain.base.firstSeq));
    const garbage: string[] = [];
    for (const { key } of this.#scan.records) {
      const parsed = parseKey(key);
      const isLiveGroup = parsed?.kind === 'group' && parsed.seq >= chain.base.firstSeq;
      if (!isLiveGroup && !needed.has(key)) garbage.push(key);
    }
    return { chain, snapshots, garbage, withoutBytes: this.#found.withoutBytes, nextSlot };
  }

  /**
   * The chunks of a snapshot. Returns null if some are missing or damaged, and an empty index if
   * there is no snapshot.
   */
  #chunksOf(snapshot: SnapshotMetadata | null): ChunkIndex | null {
    if (snapshot === null) return new ChunkIndex();
    const index = this.#found.snapshots.get(snapshot.id)?.index ?? new ChunkIndex();
    if (this.#found.isWhole(snapshot)) return index;
    const file = isWithoutBytes(snapshot)
      ? '../rows-*'
      : (this.#scan.records[0]?.file ?? 'the database');
    const reason = isWithoutBytes(snapshot)
      ? `the state on disk, which covers entries 1..${snapshot.lastIncludedIndex}, is missing or damaged`
      : `snapshot ${snapshot.id} is intact only up to byte ${index.size} of ${snapshot.size}`;
    this.#found.defects.push({ file, offset: 0, reason, kind: 'damage' });
    return null;
  }

  #recordsOf(snapshot: SnapshotMetadata | null): readonly FoundRecord[] {
    return this.#found.snapshots.get(snapshot?.id ?? '')?.records ?? [];
  }

  /**
   * The configuration of the newest snapshot, even if that is incomplete; null if none was ever
   * sealed.
   */
  #newestSealedConfiguration(): Configuration | null {
    const newest = this.#found.sealed.reduce<SnapshotMetadata | null>(
      (best, one) =>
        best !== null && best.lastIncludedIndex >= one.lastIncludedIndex ? best : one,
      null,
    );
    return newest?.configuration ?? null;
  }

  #defects(): string {
    const { defects } = this.#found;
    if (defects.length === 0) return 'no file shows damage, but records are missing';
    const more = defects.length > 3 ? ` (and ${defects.length - 3} more)` : '';
    return defects.slice(0, 3).map(describeDefect).join('; ') + more;
  }

  #damaged(what: string): Verdict {
    const configuration = this.#found.latestConfiguration();
    return { outcome: 'damaged', sentence: `${this.#defects()}; ${what}`, configuration };
  }
}

const other = (slot: Slot): Slot => (slot === 0 ? 1 : 0);

function describeLoss({ floor, entries, repairUntil }: FreshState, missing: readonly IndexRange[]) {
  if (repairUntil === 0) return 'no entry of the log is missing';
  const known = `the log is intact up to entry ${floor + entries.length} of ${repairUntil}`;
  return missing.length === 0 ? known : `${describeRanges(missing)} missing: ${known}`;
}

function memberOf(state: FreshState): RecoveredMember {
  const { incarnation, hardState, snapshot, floor, entries, configuration, repairUntil } = state;
  const applied = snapshot?.lastIncludedIndex ?? 0;
  // Entries that end before the snapshot do not connect to it.
  const attached = floor + entries.length < applied ? [] : entries;
  return {
    incarnation,
    core: { hardState, snapshot, entries: attached, configuration, applied, repairUntil },
  };
}

/**
 * The remaining entries may end before the snapshot, or contradict it if their replacements are
 * missing. The snapshot then replaces them all, and the log continues after it, as in the core.
 */
function withoutSuperseded(state: FreshState): FreshState {
  const { snapshot, floor, entries } = state;
  if (snapshot === null) return state;
  const { lastIncludedIndex, lastIncludedTerm } = snapshot;
  const joins = floor === lastIncludedIndex;
  const atBase = entries[lastIncludedIndex - floor - 1];
  if (joins || atBase?.term === lastIncludedTerm) return state;
  // Rows are saved after a jump of index and term before the log follows them.
  const isBehind = state.hardState.term < lastIncludedTerm;
  const hardState = isBehind ? { term: lastIncludedTerm, votedFor: 0 } : state.hardState;
  return { ...state, hardState, entries: [], floor: lastIncludedIndex };
}
