/** Where a run gets a user's machines, which check themselves. */
import { withContractChecks } from './checked-class.ts';
import { HostUses } from './host-uses.ts';
import { clientInMix } from './in-mix.ts';
import type { CheckedRun, RunSetting, UserSystem } from './system.ts';
import { writtenWorkload } from './written-calls.ts';

export function checkedRunOf(system: UserSystem, run: RunSetting): CheckedRun {
  if (system.forRun !== undefined) return system.forRun(run);

  const uses = new HostUses();
  const classes = withContractChecks(system.machine, uses, run);
  const written = run.written && writtenWorkload(run.written);
  return {
    machine: classes.create,
    replay: classes.create,
    counts: classes.counts,
    close: classes.close,
    workload: written?.client ?? ((client) => clientInMix(system.workload(client))),
    inputSchemas: classes.inputSchemas,
    observed: () => ({ warnings: [...uses.warnings, ...(written?.notes() ?? [])] }),
  };
}
