/** What `seedraft status` and the status page show of a definition with tables. */
import type { TableStatus } from 'seedraft/replica';
import type { HandlerStatus, MemberStatus } from 'seedraft/wire';
import type { ReportedRows } from '#viewer';
import { type ClusterView, nameOf } from './cluster-view.ts';

type Rows = NonNullable<MemberStatus['rows']>;

const number = (count: number): string => count.toLocaleString('en');

/** The rows are those of the member that has applied most. Null without tables. */
export function reportRows({ rows: members }: ClusterView): ReportedRows | null {
  const answers = members.flatMap((member) => {
    const { status } = member;
    return status?.rows === undefined ? [] : [{ name: nameOf(member), status, rows: status.rows }];
  });
  const [furthest] = answers.toSorted((a, b) => b.status.appliedIndex - a.status.appliedIndex);
  if (furthest === undefined || furthest.rows.version === 0) return null;

  const { version, tables } = furthest.rows;
  const dryRuns = answers.flatMap(({ name, status, rows: { dryRun } }) =>
    dryRun === null
      ? []
      : [`${name} runs version ${status.machine!.version}: ${describeDryRun(dryRun)}`],
  );
  return {
    lines: [`the rows have version ${version}`, ...dryRuns],
    tables: {
      head: ['table', 'rows', 'bytes', 'migration'],
      rows: tables.map((one) => [one.name, number(one.rows), number(one.bytes), progressOf(one)]),
    },
    handlers: {
      head: ['handler', 'kind', 'calls', 'rejected', 'failed', 'mean time'],
      rows: summed(answers.flatMap(({ rows }) => rows.handlers)).map(handlerCells),
    },
  };
}

function describeDryRun({ status, rows }: NonNullable<Rows['dryRun']>): string {
  if (status === 'running') return `its dry run has tried ${number(rows)} rows`;
  return status === 'passed'
    ? 'its dry run has passed, and the switch waits for a majority with that version'
    : 'its dry run has failed';
}

function progressOf({ rows, migratedRows, unbuiltIndexes }: TableStatus): string {
  if (migratedRows === null) return 'none';
  // Rows that it has done may have been deleted since.
  const done = `${number(Math.min(migratedRows, rows))} of ${number(rows)} rows`;
  return unbuiltIndexes.length === 0 ? done : `${done}, building ${unbuiltIndexes.join(', ')}`;
}

/** Each member has counted its own runs. */
function summed(all: readonly HandlerStatus[]): HandlerStatus[] {
  const sums = new Map<string, HandlerStatus>();
  for (const one of all) {
    const key = `${one.kind} ${one.name}`;
    const sum = { ...one };
    for (const count of ['ok', 'rejected', 'failed', 'milliseconds'] as const)
      sum[count] += sums.get(key)?.[count] ?? 0;
    sums.set(key, sum);
  }
  return [...sums.keys()].sort().map((key) => sums.get(key)!);
}

function handlerCells({ kind, name, ok, rejected, failed, milliseconds }: HandlerStatus): string[] {
  const calls = ok + rejected + failed;
  const mean = `${(milliseconds / calls).toFixed(2)} ms`;
  return [name || '(other)', kind, ...[calls, rejected, failed].map(number), mean];
}
