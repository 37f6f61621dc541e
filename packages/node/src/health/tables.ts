/** Tells the operator how far the deployment of a definition with tables has come. */
import type { Evaluation, Replica, TableStatus } from 'seedraft/replica';
import type { MemberStatus } from 'seedraft/wire';
import type { NodeEnvironment } from '../node-environment.ts';

/** Empty without tables. */
export function rowsStatus(
  { machine: { evaluation }, supervisor }: NodeEnvironment,
  { whyNoQueries }: Replica,
): Pick<MemberStatus, 'rows'> {
  if (evaluation === undefined) return {};
  const dryRun = evaluation.dryRun();
  return {
    rows: {
      version: evaluation.head().version,
      dryRun: dryRun && { status: dryRun.status, rows: dryRun.rows },
      whyNoQueries,
      tables: readableTables(evaluation),
      handlers: supervisor!.metrics,
    },
  };
}

/** A member that has stopped, or whose rows are damaged, still has a status. */
function readableTables(evaluation: Evaluation): readonly TableStatus[] {
  try {
    return evaluation.tables();
  } catch {
    return [];
  }
}

export function describeOutdated({ machine }: NodeEnvironment): string | null {
  const { version } = machine.evaluation!.head();
  const own = machine.machineInfo!;
  if (version <= own.version) return null;
  return `The rows have version ${version}, and this member runs version ${own.version} of the machine. It stores and votes, but cannot lead or answer queries. The switch cannot be undone: start it with version ${version} or later.`;
}
