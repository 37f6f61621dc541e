/** Opens the files of `--learn` and `--steer`. This module imports the simulator. */
import type { Subject } from '../../../../../sim/src/index.ts';
import type { CampaignWork, FuzzRequest } from '../../../../testbed/src/index.ts';
import { Learning, reload, Steering, subjectOfConfig } from '../../../../testbed/src/index.ts';
import { warn } from '../output.ts';
import type { SteeringFlags } from './steering-flags.ts';

export interface SeedFiles {
  readonly guide?: Learning | Steering;
  readonly learning?: Learning;
  readonly learned?: Steering['learned'];
}

/** Throws UsageError. */
export async function openSeedFiles(
  request: FuzzRequest,
  flags: SteeringFlags,
): Promise<SeedFiles> {
  const active = await reload(request);
  const guide = guideOf(flags, request, subjectOfConfig(active.config));
  if (guide instanceof Learning) return { guide, learning: guide };
  return guide ? { guide, learned: guide.learned } : {};
}

/**
 * Returns the object that chooses seeds for --learn or --steer, or null if neither flag is given.
 * Throws UsageError.
 */
function guideOf(
  { learn, steer }: SteeringFlags,
  work: CampaignWork,
  subject: Subject,
): Learning | Steering | null {
  if (learn !== undefined) return new Learning(learn, work, subject);
  if (steer === undefined) return null;
  const steering = new Steering(steer, work, subject);
  const files = work.scenarios.map(({ file }) => file);
  const unknown = [...new Set(files.filter((_, index) => steering.learned[index]!.length === 0))];
  if (unknown.length > 0) {
    const more = unknown.length > 1 ? ` and ${unknown.length - 1} more` : '';
    warn(
      `--steer ${steer} has no seeds for ${unknown[0]}${more}. To add them, use --learn in place of --steer.`,
    );
  }
  return steering;
}
