/** Saves the failed runs of a campaign, and shrinks the shortest one. */
import type { CampaignResult } from '../../../../testbed/src/index.ts';
import {
  type DetailedFailure,
  type FailureSaver,
  isFinding,
  withoutRepeatsOfSearch,
} from '../../../../testbed/src/index.ts';
import { note, warn } from '../output.ts';
import type { Request } from './request.ts';

export function failuresOf(
  { scenarios, flags, bundle, forMilliseconds }: Request,
  { tally, beyond }: CampaignResult,
  saver: FailureSaver,
  signal: AbortSignal,
): Promise<DetailedFailure[]> {
  const units = withoutRepeatsOfSearch([...tally.failures, ...beyond], scenarios.length);
  // Saving a failed run means running it again. When whole Node programs are simulated, that takes
  // long enough to look like a hang.
  const isSlow = units.length > 0 && bundle?.attachments !== undefined;
  if (isSlow && flags.json !== true) note('saving the failed runs');
  return saver.detail(units, () => performance.now() < forMilliseconds, signal);
}

type SavedFailure = DetailedFailure & { readonly folder: string };

/** Returns the shrinkable failure with the fewest events, among those that have a run folder. */
export function shortestFailure(failures: readonly DetailedFailure[]): SavedFailure | undefined {
  return failures
    .filter(
      (failure): failure is SavedFailure => failure.folder !== null && isFinding(failure.unit),
    )
    .sort((one, other) => one.unit.events - other.unit.events)[0];
}

/**
 * Shrinks a failure and returns the new folder. If shrinking fails, it warns and returns null, so
 * that the failure itself is still reported.
 */
export async function tryShrink(
  { folder }: SavedFailure,
  request: Request,
): Promise<string | null> {
  try {
    const { shrinkFolder } = await import('../commands/shrink.ts');
    return await shrinkFolder(folder, request, request.flags);
  } catch (error) {
    warn(`${folder} could not be shrunk: ${error instanceof Error ? error.message : error}`);
    return null;
  }
}
