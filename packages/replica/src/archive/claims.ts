/** Tells the data directory that has begun a history from a copy of it. README.md explains it. */

import type { History } from '../contract/cluster-state.ts';
import type { DataDirectory } from '../contract/directory.ts';

export const claimsFolder = (history: string): string => `${history}/members/`;

/** Whether the directory's own record says that it got this history by a copy or a move. */
export function isInherited({ copies, recordedAt }: DataDirectory, history: History): boolean {
  return copies > 0 && history.firstIndex <= recordedAt;
}

/** Whether the history is older than the record, which then cannot rule out an earlier copy. */
export function isUnrecorded({ recordedAt }: DataDirectory, history: History): boolean {
  return history.firstIndex <= recordedAt;
}

/**
 * `claimed` are the ids of the directories that the store has for this member's incarnation. The
 * store may have lost them, so without any the directory's own record decides.
 */
export function judgeClaim(
  claimed: readonly string[],
  directory: DataDirectory,
  history: History,
): 'own' | 'foreign' | 'missing' {
  if (claimed.includes(directory.id)) return 'own';
  return claimed.length > 0 || isInherited(directory, history) ? 'foreign' : 'missing';
}
