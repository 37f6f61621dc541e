/**
 * Distinguishes the data directory that began a history from a copy of it, by the claims (marker
 * objects) that members write to the store. See README.md.
 */

import type { History } from '../contract/cluster-state.ts';
import type { DataDirectory } from '../contract/directory.ts';

export const claimsFolder = (history: string): string => `${history}/members/`;

/**
 * Whether this history began before the data directory was copied or moved to its present place.
 */
export function isInherited({ copies, recordedAt }: DataDirectory, history: History): boolean {
  return copies > 0 && history.firstIndex <= recordedAt;
}

/**
 * Whether the history began before the directory first recorded its id. A copy made before then
 * cannot be detected.
 */
export function isUnrecorded({ recordedAt }: DataDirectory, history: History): boolean {
  return history.firstIndex <= recordedAt;
}

/**
 * Decides whether the history belongs to this data directory. `claimed` lists the directory ids
 * that the store holds for this member. If there are none, the directory's own record decides,
 * since the store may have lost them.
 */
export function judgeClaim(
  claimed: readonly string[],
  directory: DataDirectory,
  history: History,
): 'own' | 'foreign' | 'missing' {
  if (claimed.includes(directory.id)) return 'own';
  return claimed.length > 0 || isInherited(directory, history) ? 'foreign' : 'missing';
}
