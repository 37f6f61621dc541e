/** Where a run gets a user's machines, which check themselves. */
import { withContractChecks } from './checked-class.ts';
import { HostUses } from './host-uses.ts';
import type { CheckedRun, Sampling, UserSystem } from './system.ts';

export function checkedRunOf(
  system: UserSystem,
  isUpgraded: () => boolean,
  sampling: Sampling | undefined,
): CheckedRun {
  if (system.forRun !== undefined) return system.forRun(isUpgraded, sampling);

  const uses = new HostUses();
  const machine = withContractChecks(system.machine, sampling, uses);
  return {
    machine,
    replay: machine,
    workload: system.workload,
    observed: () => ({ warnings: uses.warnings }),
  };
}
