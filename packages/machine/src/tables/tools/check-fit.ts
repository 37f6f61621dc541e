/** Tries a definition on the rows of a running member, and writes nothing. */
import type { TableMachine } from '../machine.ts';
import type { AppliedRows } from '../rows/applied-rows.ts';
import { type CheckedInvariant, checkEachInvariant } from './check-invariants.ts';
import type { TimeLimit } from './in-time.ts';
import { performDryRun } from './try-migration.ts';

export interface Fit {
  /** Why the definition cannot run on the rows, or null. */
  readonly failure: string | null;
  readonly invariants: readonly CheckedInvariant[];
}

/**
 * The definition's version must not be below that of the rows. If the two are equal, the dry run
 * stops after `limit.timeout` of CPU time, since a member checks the remaining rows in the
 * background.
 */
export function checkFit(
  { executor }: TableMachine,
  view: AppliedRows,
  maxBytes: number,
  limit: TimeLimit,
): Fit {
  const isSwitch = executor.spec.version > view.head.version;
  const deadline = isSwitch ? Infinity : limit.cpuTime() + limit.timeout;
  const onHardStop = (): void => view.clearCaches();
  const { dryRun, failure } = performDryRun(executor, view, {
    maxBytes,
    limit,
    onHardStop,
    deadline,
  });
  if (failure !== null) return { failure, invariants: [] };
  return { failure, invariants: checkEachInvariant(executor, view, dryRun.changedIndexes, limit) };
}
