/**
 * Proves on three real members that a backlog of overdue rows drains past ten rows that fail, and
 * through a `kill -9` of the leader, and that each good row runs once. Before that, it measures a
 * timer that runs row by row beside a batch that is written by hand, in alternating rounds.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs, promisify } from 'node:util';
import { connect } from 'seedraft/client';
import { BIN, startBankMembers, sumCpuSeconds } from '../bench/tables/members.ts';
import { until } from '../tools/until.ts';
import machine, { type Form } from './overdue-jobs.ts';
import { quantile, Report } from './report.ts';
import { timeoutsFor } from './timeouts.ts';

const BAD_ROWS = 10;
const ROWS_PER_CALL = 500;
const POLL_MS = 50;
/** The backlog counts as stuck if no row has run for this many ms. */
const STUCK_MS = 120_000;
/** If a small backlog has drained before the kill, the next one is twice as large. */
const MAX_KILLS = 5;

const { values } = parseArgs({
  options: {
    rows: { type: 'string', default: '100000' },
    rounds: { type: 'string', default: '3' },
    'election-timeout': { type: 'string', default: '1s' },
    json: { type: 'boolean', default: false },
  },
});
const report = new Report('backlog', values.json);
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-backlog-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
const members = await startBankMembers(folder, [], {
  flags: ['--election-timeout', values['election-timeout']],
  machine: fileURLToPath(new URL('overdue-jobs.js', import.meta.url)),
});
const endpoints = members.map(({ client }) => client);
const client = await connect({ endpoints, machine, timeouts: timeoutsFor(true) });

const wrong: string[] = [];
/** The rows that fail stay due, also in later backlogs. */
const badRows: Record<Form, number[]> = { rows: [], batch: [] };
let nextId = 0;

interface Backlog {
  readonly form: Form;
  readonly from: number;
  readonly count: number;
}

const switchTimers = (verb: 'pause' | 'resume'): Promise<unknown> =>
  promisify(execFile)(process.execPath, [
    ...[BIN, verb, 'timers'],
    ...['--endpoints', endpoints.join(), '--timeout', '120s'],
  ]);

function* partsOf({ form, from, count }: Backlog): Generator<Backlog> {
  for (let done = 0; done < count; done += ROWS_PER_CALL)
    yield { form, from: from + done, count: Math.min(ROWS_PER_CALL, count - done) };
}

/** Adds due rows while the timers are paused. The first row is among the bad ones. */
async function pileUp(form: Form, count: number, badCount: number): Promise<Backlog> {
  const backlog = { form, from: nextId, count };
  const bad = Array.from(
    { length: badCount },
    (_, n) => nextId + Math.floor((n * count) / badCount),
  );
  nextId += count;
  badRows[form].push(...bad);
  await switchTimers('pause');
  for (const part of partsOf(backlog)) await client.commands.add({ ...part, bad });
  return backlog;
}

/** Waits until no good row before `id` is due. */
async function untilReached(form: Form, id: number): Promise<void> {
  const bad = badRows[form];
  for (let [last, since] = [-1, Date.now()]; ; await sleep(POLL_MS)) {
    const due = await client.queries.due({ form, limit: bad.length + 1 });
    const first = due.find((one) => !bad.includes(one)) ?? Infinity;
    if (first >= id) return;
    if (first !== last) [last, since] = [first, Date.now()];
    if (Date.now() - since > STUCK_MS) throw new Error(`the backlog is stuck at the row ${first}`);
  }
}

/** Checks the number of runs of each row, and returns all runs. */
async function checkedRuns(backlog: Backlog): Promise<[pid: number, time: number][]> {
  const rows = [];
  for (const part of partsOf(backlog)) rows.push(...(await client.queries.runs(part)));
  const expected = (at: number): number =>
    Number(!badRows[backlog.form].includes(backlog.from + at));
  const { length } = rows.filter((runs, at) => runs.length === expected(at));
  if (length !== backlog.count)
    wrong.push(`${backlog.count - length} rows are lost, or have a wrong number of runs`);
  return rows.flat();
}

/** Returns rows per second from the first run, and per CPU second of all members. */
async function measure(form: Form, count: number): Promise<{ rate: number; cpuRate: number }> {
  const backlog = await pileUp(form, count, 0);
  const cpuBefore = sumCpuSeconds(members);
  await switchTimers('resume');
  await untilReached(form, nextId);
  const [end, cpuSeconds] = [Date.now(), sumCpuSeconds(members) - cpuBefore];
  const began = (await checkedRuns(backlog))[0]![1];
  const [rate, cpuRate] = [(1000 * count) / (end - began), count / cpuSeconds];
  report.progress(`${form}: ${rate.toFixed(0)} rows/s, ${cpuRate.toFixed(0)} rows per CPU second`);
  return { rate, cpuRate };
}

/** Returns whether the leader died before the end of the backlog, and the seconds of the whole. */
async function drainThroughKill(count: number): Promise<{ hasStruck: boolean; seconds: number }> {
  const backlog = await pileUp('rows', count, BAD_ROWS);
  const { leader } = await members[0]!.until((status) => status.leader !== 0);
  const victim = members[leader - 1]!;
  const { pid } = victim.process;
  const resumed = switchTimers('resume');
  await untilReached('rows', backlog.from + count / 4);
  await victim.process.end('SIGKILL');
  await resumed;
  await untilReached('rows', nextId);
  const end = Date.now();
  victim.start([]);

  const runs = await checkedRuns(backlog);
  const byVictim = runs.filter(([by]) => by === pid).length;
  report.progress(`the killed leader had run ${byVictim} of ${count} rows`);
  await victim.until((status) => status.leader !== 0);
  return { hasStruck: byVictim > 0 && byVictim < runs.length, seconds: (end - runs[0]![1]) / 1000 };
}

const rows = Number(values.rows);
const rounds: Record<Form, Awaited<ReturnType<typeof measure>>[]> = { rows: [], batch: [] };
for (let round = 0; round < Number(values.rounds); round += 1)
  for (const form of ['batch', 'rows'] as const) rounds[form].push(await measure(form, rows));

let killed = await drainThroughKill(rows);
for (let kills = 1; !killed.hasStruck && kills < MAX_KILLS; kills += 1)
  killed = await drainThroughKill(rows * 2 ** kills);
if (!killed.hasStruck) wrong.push('no leader was killed within a backlog');

const statuses = () => Promise.all(members.map((member) => member.until(() => true)));
await until('the problem of the bad rows', async () =>
  (await statuses()).some(({ problems }) => problems?.some(({ code }) => code === 'TIMER_FAILS')),
);
await until(
  'the same rows on all members',
  async () => new Set((await statuses()).map(({ stateDigest }) => stateDigest)).size === 1,
);

const medianOf = (form: Form, key: 'rate' | 'cpuRate'): number =>
  Math.round(
    quantile(
      rounds[form].map((round) => round[key]),
      0.5,
    ),
  );
const [rowRate, batchRate] = [medianOf('rows', 'rate'), medianOf('batch', 'rate')];
const [rowCpuRate, batchCpuRate] = [medianOf('rows', 'cpuRate'), medianOf('batch', 'cpuRate')];
process.exitCode = report.end(
  `row by row ${rowRate} rows/s and ${rowCpuRate} per CPU second, in batches ${batchRate} and ${batchCpuRate}; ${killed.seconds.toFixed(1)} s with ${BAD_ROWS} bad rows and a killed leader`,
  { rows, rowRate, batchRate, rowCpuRate, batchCpuRate, killed },
  wrong,
);
await client.close({ within: 0 });
await Promise.all(members.map((member) => member.process.end('SIGKILL')));
