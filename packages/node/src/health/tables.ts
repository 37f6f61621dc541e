/** Tells the operator how far the deployment of a definition with tables has come. */
import type { Evaluation, MachineInfo } from 'seedraft/replica';
import type { MemberStatus } from 'seedraft/wire';
import type { NodeEnvironment } from '../node-environment.ts';

export function rowsStatus(evaluation: Evaluation): NonNullable<MemberStatus['rows']> {
  const dryRun = evaluation.dryRun();
  return {
    version: evaluation.head().version,
    dryRun: dryRun && { status: dryRun.status, rows: dryRun.rows },
    tables: evaluation.tables(),
  };
}

export function describeOutdated({ machine }: NodeEnvironment): string | null {
  const { version } = machine.evaluation!.head();
  const own = machine.machineInfo as MachineInfo;
  if (version <= own.version) return null;
  return `The rows have version ${version}, and this member runs version ${own.version} of the machine. It stores and votes, but cannot lead or answer queries. The switch cannot be undone: start it with version ${version} or later.`;
}
