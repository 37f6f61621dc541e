/**
 * Distinguishes a cluster that has moved from a test copy. Both fork the history in the same
 * folder, but only with a copy does the parent history keep growing.
 */
import { type ArchivedEntry, type History, MIN_JUMP } from '../../../replica/src/index.ts';
import { headerOf, ignoreFlaw, type StoredHistory } from './stored-history.ts';

/** For how many ms after a fork a lagging member may still upload entries to the parent history. */
const LATEST_UPLOAD = 300_000;

/** Finds the parent and the successor of each history. */
export async function linkHistories(all: readonly StoredHistory[]): Promise<void> {
  for (const folder of new Set(all.map(({ url }) => url))) {
    const histories = all.filter(({ url }) => url === folder);
    if (histories.length === 1) continue;
    const forks = await forksOf(histories);
    for (const [at, { child, parent: id, forkIndex, firstIndex }] of forks.entries()) {
      // Skip a new cluster, which has no parent. Also skip one restored from a backup, recognisable
      // by the jump in its log indexes: its parent is in another folder.
      if (id === '' || firstIndex - forkIndex >= MIN_JUMP) continue;
      // The direct parent may have no backup, or may have been deleted. Then use the closest
      // earlier history that is not a sibling.
      const earlier = forks.slice(0, at);
      const between = earlier.findLast((fork) => id === null || fork.parent !== id);
      child.parent = (earlier.find((fork) => fork.child.id === id) ?? between)?.child;
    }
    for (const fork of forks) {
      const { parent } = fork.child;
      const isOnly = histories.filter((one) => one.parent === parent).length === 1;
      if (parent && isOnly && !wroteLater(parent, fork.child) && (await endsAt(parent, fork)))
        parent.successor = fork.child;
    }
  }
}

/**
 * Up to three entries at a fork are in no archive: the leader's no-op, a raise of the feature
 * level, and the fork entry itself.
 */
const FORK_ENTRIES = 3;

/**
 * The successor's first index, if the state there equals this history's final state. Otherwise 0.
 */
export function unchangedUntil({ successor, listed }: StoredHistory): number {
  const firstIndex = successor?.origin?.firstIndex ?? Infinity;
  return firstIndex <= listed.lastIndex + FORK_ENTRIES ? firstIndex : 0;
}

/** Whether the successor proves that no command ran between this history's last one and `date`. */
export async function isIdleUntil(history: StoredHistory, date: number): Promise<boolean> {
  const firstIndex = unchangedUntil(history);
  if (firstIndex === 0) return false;
  const { backups, listed, archive } = history.successor!;
  const [first] = listed.segments;
  if (backups.some(({ index, takenAt }) => index <= firstIndex && date <= takenAt)) return true;
  if (first?.first !== firstIndex + 1) return false;
  const { value } = (await archive.read([first]).next().catch(ignoreFlaw)) ?? {};
  return (value?.entries.find(({ kind }) => kind === 'command')?.date ?? 0) > date;
}

interface Fork extends Pick<History, 'forkIndex' | 'firstIndex'> {
  readonly child: StoredHistory;
  /** The id of the parent history, or null if no backup records it. */
  readonly parent: string | null;
}

/** The fork point of each history, ascending. Histories whose start is unknown are omitted. */
async function forksOf(histories: readonly StoredHistory[]): Promise<Fork[]> {
  for (const history of histories)
    for (const { key } of history.backups)
      history.origin ??= (await headerOf(history.archive.backups, key))?.[2]?.history;

  const forks = histories.flatMap((child): Fork[] => {
    if (child.origin) return [{ ...child.origin, child }];
    const next = histories.find(({ origin }) => origin?.parent === child.id)?.origin;
    if (next === undefined) return [];
    const firstIndex = Math.min(
      next.forkIndex,
      child.backups[0]?.index ?? Infinity,
      (child.listed.segments[0]?.first ?? Infinity) - 1,
    );
    return [{ child, parent: null, forkIndex: firstIndex - 1, firstIndex }];
  });
  return forks.sort((a, b) => a.firstIndex - b.firstIndex);
}

/**
 * Whether the parent wrote anything after the child began, by the store's clock. That clock may
 * have only whole seconds, so the backups' own dates break ties.
 */
function wroteLater(parent: StoredHistory, child: StoredHistory): boolean {
  const began = child.storedAt[0]!;
  const firstTaken = child.backups[0]?.takenAt ?? Infinity;
  return (
    parent.claims.some((modified) => modified > began) ||
    parent.backups.some(
      ({ modified, takenAt }) => modified > began || (modified === began && takenAt > firstTaken),
    ) ||
    parent.names.some(({ modified = 0 }) => modified > began + LATEST_UPLOAD)
  );
}

/**
 * Whether the parent history ends at the fork, so that the child has all of its entries. The entry
 * just before the child's `firstIndex` never counts as shared, because a copied cluster elects its
 * own leader, which writes an entry before the fork. In an archive of 0.6.0, `forkIndex` includes
 * that entry.
 */
async function endsAt(
  parent: StoredHistory,
  { child, forkIndex, firstIndex }: Fork,
): Promise<boolean> {
  const { lastIndex, segments } = parent.listed;
  const shared = Math.min(forkIndex, firstIndex - 2);
  if (lastIndex <= shared) return true;
  const names = segments.filter(({ last }) => last > shared);
  if (lastIndex >= firstIndex || !names.some(({ last }) => last === lastIndex)) return false;

  try {
    const { value: next } = await child.archive.read(child.listed.segments.slice(0, 1)).next();
    let at = 0;
    for await (const { entries } of parent.archive.read(names)) {
      // A lagging follower may upload entries to the parent history even after the fork.
      const isLate = (names[at++]!.modified ?? 0) >= child.storedAt[0]!;
      const isKnown = ({ index, kind, term }: ArchivedEntry): boolean =>
        index <= shared || kind === 'noop' || (isLate && term === next?.entries[0]?.term);
      if (!entries.every(isKnown)) return false;
    }
    return true;
  } catch (error) {
    return ignoreFlaw(error) ?? false;
  }
}
