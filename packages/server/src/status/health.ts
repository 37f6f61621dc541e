/** Judges whether a cluster works. */
import { blocksWrites, corruptionIn, problemsOf, wrongStateIn } from '../problems-of.ts';
import { type ClusterView, spareAmong } from './cluster-view.ts';

export function isWell(view: ClusterView): boolean {
  const { leader, hasMajority } = view;
  return (
    leader !== null &&
    hasMajority &&
    divergedIds(view).length === 0 &&
    !view.rows.some(({ status }) => status && corruptionIn(status)) &&
    whyNoWrites(view) === null &&
    describeStuckIndexes(view).length === 0
  );
}

/** Explains why a cluster with a leader and a majority accepts no write, or returns null. */
export function whyNoWrites({ leader, rows, hasMajority }: ClusterView): string | null {
  if (leader === null || !hasMajority) return null;
  const storing = rows.filter(
    ({ status }) => status !== null && !problemsOf(status).some(blocksWrites),
  );
  const isStalled = problemsOf(leader).some(({ code }) => code === 'COMMITS_STALLED');
  if (isStalled || spareAmong(leader.configuration, new Set(storing.map(({ id }) => id))) < 0)
    return 'Nothing can be written until a majority of the voters can store entries again.';
  if (
    rows.every(({ member, status }) => member?.role !== 'voter' || !status || wrongStateIn(status))
  )
    return 'Nothing can be read or written, because every voter that answers reports STATE_CORRUPT or STATE_DIVERGED about its own state.';
  return storing.some(
    ({ member, status }) => member?.role === 'voter' && !status!.rows?.whyNoQueries,
  )
    ? null
    : 'No command can run until the leader is a voter whose version of the state machine is compatible with the stored rows.';
}

export function describeStuckIndexes({ leader }: ClusterView): string[] {
  const failing = (leader?.problems ?? []).filter(({ code }) => code === 'MIGRATION_FAILS');
  return (leader?.rows?.tables ?? [])
    .filter(({ name }) => failing.some(({ subject }) => subject === name))
    .flatMap(({ name, unbuiltIndexes }) =>
      unbuiltIndexes.map(
        (index) =>
          `Operations that need the index ${name}.${index} are refused, since its build is stuck. If the index is unique, inserts into the table are refused too.`,
      ),
    );
}

/** The ids of the members that another one reports as having another state. */
export function divergedIds({ rows }: ClusterView): readonly number[] {
  const problems = rows.flatMap(({ status }) => status?.problems ?? []);
  const ids = problems.flatMap(({ code, subject }) =>
    code === 'STATE_DIVERGED' ? [+subject] : [],
  );
  return [...new Set(ids)].sort((one, other) => one - other);
}
