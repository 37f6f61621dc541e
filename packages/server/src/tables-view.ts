/** What `seedraft status` and the status page show of a definition with tables. */
import { quorumSize } from '../../core/src/index.ts';
import type { BuiltInStatus, TableStatus } from '../../replica/src/index.ts';
import { commandLine } from '../../support/src/index.ts';
import type { ReportedRows } from '../../viewer/src/index.ts';
import type { HandlerStatus, MemberStatus } from '../../wire/src/index.ts';
import { describeLag } from './lag.ts';
import { type ClusterView, nameOf } from './status/cluster-view.ts';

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
      : [
          `${name} runs version ${status.machine!.version}: ${describeDryRun(dryRun, () => awaitedBy(status, answers))}`,
        ],
  );
  return {
    lines: [
      `the rows have version ${version}`,
      ...dryRuns,
      ...answers
        .filter(({ status }) => status.machine?.version === version)
        .flatMap(({ name, rows }) => indexLines(name, rows)),
      ...removedLines(furthest.rows, answers),
      ...effectsLines(furthest.rows),
      ...keysLines(furthest.rows),
      ...liveLines(answers),
    ],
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

function indexLines(member: string, { differences }: Rows): string[] {
  const { lackedIndexes, editedIndexes } = differences;
  return [
    ...lackedIndexes.map(
      (name) =>
        `${member} does not declare the unique index ${name}. As the leader it removes the index, unless a voter that declares the index takes over`,
    ),
    ...editedIndexes.map(
      (name) =>
        `${member} has another function for the index ${name}, and rebuilds the index when it leads`,
    ),
  ];
}

function removedLines(
  { tables, fields = [] }: Rows,
  answers: readonly { readonly rows: Rows }[],
): string[] {
  const linesFor = (
    kind: string,
    names: readonly string[],
    key: 'lackedTables' | 'lackedFields',
  ): string[] =>
    names
      // A member that cannot serve may lack a name by mistake, so deleting it is not advised.
      .filter((name) =>
        answers.every(({ rows }) => !rows.whyNoQueries && rows.differences[key].includes(name)),
      )
      .map(
        (name) =>
          `no running member declares the ${kind} ${name}; if you renamed it or need its data, declare it again, since this is the only copy; to delete it: ${commandLine('rows', 'drop', name)}`,
      );
  const names = tables.map(({ name }) => name);
  return [
    ...linesFor('table', names, 'lackedTables'),
    ...linesFor('field', fields, 'lackedFields'),
  ];
}

function effectsLines({ effects, builtIn }: Rows): string[] {
  const backlogs = builtIn?.backlogs ?? [];
  if (!effects || (effects.waiting === 0 && !effects.isPaused && backlogs.length === 0)) return [];
  const { waiting, failing, isPaused } = effects;
  const size = builtIn ? `, ${number(builtIn.effectBytes)} bytes` : '';
  return [
    `effects: ${number(waiting)} waiting, ${number(failing)} failing repeatedly${isPaused ? ', paused' : ''}${size}`,
    ...backlogs.flatMap((backlog) => [describeBacklog(backlog), ...ownerLines(backlog)]),
  ];
}

const lastRuns = (count: number): string => (count === 1 ? 'run' : `${number(count)} runs`);

function ownerLines({ name, failingOwners = [] }: BuiltInStatus['backlogs'][number]): string[] {
  return failingOwners.map(
    ({ owner, failedRuns, waiting }) =>
      `effect ${name}, owner ${JSON.stringify(owner)}: the last ${lastRuns(failedRuns)} failed; the owner has ${number(waiting)} waiting`,
  );
}

function describeBacklog({
  name,
  waiting,
  dueAt = Infinity,
  failedRuns,
  abandoned,
}: BuiltInStatus['backlogs'][number]): string {
  const seconds = Math.floor((Date.now() - dueAt) / 1000);
  const parts = [`${number(waiting)} waiting`];
  if (seconds > 0) parts.push(`the oldest due for ${number(seconds)} s`);
  if (failedRuns > 0) parts.push(`the last ${lastRuns(failedRuns)} failed`);
  if (abandoned !== undefined && Date.now() < abandoned.until)
    parts.push(`${number(abandoned.effects)} lately abandoned after failed attempts`);
  return `effect ${name}: ${parts.join(', ')}`;
}

function keysLines({ builtIn }: Rows): string[] {
  if (!builtIn?.keys) return [];
  return [`idempotency keys: ${number(builtIn.keys)} kept, ${number(builtIn.keyBytes)} bytes`];
}

function liveLines(answers: readonly { readonly rows: Rows }[]): string[] {
  const count = answers.reduce((sum, { rows }) => sum + rows.liveQueries, 0);
  return count > 0 ? [`live queries: ${number(count)}`] : [];
}

function describeDryRun(
  { status, rows }: NonNullable<Rows['dryRun']>,
  awaited: () => string,
): string {
  if (status === 'running') return `its dry run has tried ${number(rows)} rows`;
  return status === 'passed'
    ? `its dry run has passed, and the switch waits for ${awaited()}`
    : 'its dry run has failed';
}

/** What keeps a member whose dry run has passed from making the switch. */
function awaitedBy(
  own: MemberStatus,
  answers: readonly { readonly name: string; readonly status: MemberStatus }[],
): string {
  const voters = own.configuration.members.filter(({ role }) => role === 'voter');
  const upgraded = answers.filter(
    ({ status }) =>
      status.machine?.version === own.machine!.version && voters.some(({ id }) => id === status.id),
  );
  if (upgraded.length < quorumSize(voters.length))
    return `a majority with that version, which runs on ${upgraded.length} of ${voters.length} voters`;
  if (!answers.some(({ status }) => status.role === 'leader')) return 'a leader';

  const passed = upgraded.filter(({ status }) => status.rows!.dryRun?.status === 'passed');
  const leader = passed.find(({ status }) => status.role === 'leader');
  if (leader !== undefined)
    return `${leader.name} to finish its dry run on the most recently written rows`;
  const successor = passed.find(({ status }) => describeLag(status) === null);
  if (successor !== undefined) return `${successor.name} to become the leader`;
  const [behind] = passed;
  if (behind === undefined) return 'the dry run of a voter';
  return `${behind.name} to catch up: it ${describeLag(behind.status)}`;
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
