/** Plans the archive of the log. The seed draws what the scenario leaves open. */
import type { ArchivePlan, Plan } from '../plan/plan.ts';
import { Randomness } from '../time/random.ts';
import { given } from './plan-common.ts';
import type { Scenario } from './schema.ts';

const REFUSALS: readonly NonNullable<ArchivePlan['refuses']>[] = [
  ['all'],
  ['all', 'writes', 'reads', 'deletions'],
  ['writes'],
  ['reads'],
  ['deletions'],
];

export function planArchive(
  { archive }: Pick<Scenario, 'archive'>,
  root: Plan['root'],
): ArchivePlan {
  const draw = new Randomness(root).draw('plan.archive', 0);
  return {
    interval: draw.pick('interval', [25_000, 100_000, 250_000, 600_000]),
    backupEvery: draw.pick('backups', [700_000, 2_000_000, 60_000_000]),
    retention: draw.pick('retention', [1_000_000, 3_000_000, 60_000_000]),
    latency: draw.pick('latency', [1_000, 20_000, 100_000, 400_000]),
    failures: draw.pick('failures', [0, 50_000, 300_000]),
    downtime: draw.pick('downtime', [0, 200_000, 500_000, 800_000]),
    pageSize: draw.pick('page size', [1, 2, 5, 1_000]),
    refuses: draw.pick('refusals', REFUSALS),
    expireAfter: draw.pick('lifecycle', [0, 0, 800_000, 3_000_000]),
    clockJump: draw.pick('clock jump', [0, 3_600_000_000]),
    keep: draw.pick('keep', [0, 1, 1, 2]),
    ...given(archive ?? {}),
  };
}
