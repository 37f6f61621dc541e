/** Which faults can strike programs. A scenario with another one is refused before it runs. */
import type { FaultPlan } from '../../../../sim/src/index.ts';
import { faultsFor, UserMistake } from '../../../../sim/src/index.ts';
import type { ProgramsConfig } from '../define.ts';
import { impossibleFaults, type Machine, machinesOf } from './machines.ts';

const OFFERED = faultsFor('programs');

const needsOf = (fault: string): string | undefined =>
  OFFERED.find(({ name }) => name === fault)?.needs;

/** The values of `when` that a host, or the status of a member, can show. */
const CRASH_SITES: readonly unknown[] = [undefined, 'persist-pending', 'candidate', 'uncommitted'];
const DRIVER_SITES = [
  ...CRASH_SITES,
  'elected',
  'joint',
  'unapplied',
  'behind-snapshot',
  'snapshot-partial',
  'snapshot-sealing',
  'deleting',
];

const NEEDS: Readonly<Record<string, string>> = {
  'commit-cut': 'postgres() or redis()',
  failover: 'postgres() or redis() with replica: true',
  wipe: 'cluster()',
};

/** Refuses, with a UserMistake, a fault that would do nothing. No seed draws such a fault. */
export function refuseIdleFaults(faults: readonly FaultPlan[], config: ProgramsConfig): void {
  const machines = machinesOf(config);
  for (const planned of faults) {
    if (!config.raft && needsOf(planned.fault) === 'cores')
      throw new UserMistake(
        `the fault ${planned.fault} needs a driver of seedraft/core; add raft: true to the config, or remove the fault`,
      );
    const lacksClient = config.client === undefined && needsOf(planned.fault) === 'clients';
    const reason = lacksClient
      ? "needs a client; add client: './client.ts' to the config, or remove the fault"
      : whyIdle(planned, machines, config.raft ? DRIVER_SITES : CRASH_SITES);
    if (reason !== null) throw new UserMistake(`the fault ${planned.fault} ${reason}`);
  }
}

function whyIdle(
  { fault, parameters }: FaultPlan,
  machines: readonly Machine[],
  sites: readonly unknown[],
): string | null {
  const hasCluster = machines.some(({ member }) => member !== undefined);
  const offered = OFFERED.map(({ name }) => name).filter(
    (name) => !impossibleFaults(machines).includes(name) && (name !== 'wipe' || hasCluster),
  );
  if (!offered.includes(fault)) {
    return fault in NEEDS
      ? `needs ${NEEDS[fault]} among the programs; add one, or remove the fault`
      : `does not apply to programs; use one of ${offered.filter((name) => needsOf(name) !== 'cores').join(', ')}`;
  }

  const { target, when, operation, types } = parameters;
  const named = machines.find((_, at) => target === `n${at + 1}`);
  if (named?.server !== undefined && needsOf(fault) === 'files')
    return `does not apply to ${named.name}, whose files are real; use crash, disk-slow or disk-stall`;
  if (fault === 'crash' && !sites.includes(when) && !(when === 'joint' && hasCluster))
    return `with when: ${when} does not apply to programs; remove when, or use one of ${sites.slice(1).join(', ')}`;
  if (operation === 'read')
    return 'with operation: read does not apply to programs; remove operation';
  return types === undefined ? null : 'with types does not apply to programs; remove types';
}
