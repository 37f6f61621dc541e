/** What a config with programs offers to faults. */
import { type FaultPlan, faultNamed, type Need, UserMistake } from '../../../../sim/src/index.ts';
import type { ProgramsConfig } from '../define.ts';
import { machinesOf } from './machines.ts';

/** Returns what these programs lack of all that programs can offer. */
export function lacksOf(config: ProgramsConfig): Need[] {
  const machines = machinesOf(config);
  const hasCluster = machines.some(({ member }) => member !== undefined);
  const has = {
    clients: config.client !== undefined,
    cores: config.raft,
    configurations: config.raft || hasCluster,
    replacements: hasCluster,
    databases: machines.some(({ server }) => server !== undefined),
    replicas: machines.some(({ server }) => server?.definition.replica),
  };
  return (Object.keys(has) as (keyof typeof has)[]).filter((need) => !has[need]);
}

/** Refuses, with a UserMistake, a fault of files that names a real server. No seed draws one. */
export function refuseIdleFaults(faults: readonly FaultPlan[], config: ProgramsConfig): void {
  const machines = machinesOf(config);
  for (const { fault, parameters } of faults) {
    const named = machines.find((_, at) => parameters.target === `n${at + 1}`);
    if (named?.server === undefined || !faultNamed(fault)?.needs.includes('files')) continue;
    throw new UserMistake(
      `the fault ${fault} does not apply to ${named.name}, whose files are real; use crash, disk-slow or disk-stall`,
    );
  }
}
