/** Puts together the parts of one run of a definition with tables. */
import type { Spec } from '#machine';
import { type CheckedRun, MACHINE_CHECKS, type RunSetting } from '#simulator';
import { Checker } from '../checker.ts';
import { Progress } from '../progress.ts';
import type { Workload } from '../workload.ts';
import { alone } from './alone.ts';
import { TableMember } from './member.ts';
import { TableReference } from './reference.ts';
import { Seeds } from './seeded.ts';
import { Timeline } from './timeline.ts';
import { Version } from './version.ts';

export function tableRun(
  spec: Spec,
  earlier: Spec | undefined,
  workload: Workload,
  { isUpgraded, root, latestDate }: RunSetting,
): CheckedRun {
  const checker = new Checker(MACHINE_CHECKS);
  const current = new Version(spec, false, checker.watch);
  const before = earlier && new Version(earlier, true, checker.watch);
  const isSwitch = earlier !== undefined && earlier.version < spec.version;
  const progress = new Progress(spec, isSwitch ? spec.migrations.keys() : []);
  const seeds = new Seeds(root);
  const timeline = new Timeline(spec, seeds);
  const reference = new TableReference({ current, checker, progress, seeds, timeline, latestDate });
  const start = (version: Version): TableMember =>
    reference.start(version, () => new TableMember(reference, version));
  return {
    machine: () => start(current),
    ...(before && { before: () => start(before) }),
    workload: workload(isUpgraded, progress),
    observed: () => ({ handlers: progress.handlers, warnings: checker.watch.warnings }),
    inputAt: (operation, index) => timeline.inputAt(operation, index),
    alone,
  };
}
