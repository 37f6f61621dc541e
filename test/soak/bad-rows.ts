/**
 * Proves on real members that a bad row of a timer costs the other rows and the commands little.
 * The row 0 is sound, and is due five times a second.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { connect } from 'seedraft/client';
import { startBankMembers } from '../bench/tables/members.ts';
import machine, { type Action } from './bad-rows-machine.ts';
import { quantile, Report } from './report.ts';

const RECOVERY_MS = 120_000;
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { members: { type: 'string', default: '3' }, json: { type: 'boolean', default: false } },
});
const report = new Report('bad-rows', values.json);
const root = mkdtempSync(path.join(tmpdir(), 'seedraft-bad-rows-'));
process.once('exit', () => rmSync(root, { recursive: true, force: true, maxRetries: 5 }));

/** Returns the seconds until `holds`. */
async function within(what: string, limit: number, holds: () => unknown): Promise<number> {
  const began = performance.now();
  while (!(await Promise.try(holds).catch(() => false))) {
    if (performance.now() - began > limit) throw new Error(`${what} took over ${limit} ms`);
    await sleep(20);
  }
  return Math.round((performance.now() - began) / 100) / 10;
}

/** Starts members that are restarted whenever they end. */
async function supervised(size: number, flags: readonly string[] = []) {
  const members = await startBankMembers(
    mkdtempSync(path.join(root, 'cluster-')),
    ['--max-old-space-size=160'],
    { size, flags, machine: fileURLToPath(new URL('bad-rows-machine.js', import.meta.url)) },
  );
  const client = await connect({ endpoints: members.map((one) => one.client), machine });
  const ends: number[] = [];
  const supervisor = setInterval(() => {
    for (const [at, member] of members.entries()) {
      if (member.process.isRunning) continue;
      ends.push(at);
      member.start([]);
    }
  }, 500);
  const runsOf = (id: number): Promise<number> => client.commands.runs(id, { timeout: 3000 });
  const problems = async (): Promise<string[]> =>
    (await Promise.all(members.map((one) => one.status()))).flatMap((status) =>
      status!.problems.map(({ code }) => code),
    );
  const add = (ids: number[], does: Action) => client.commands.add({ ids, does });
  await add([0], 'little');
  return {
    ...{ members, client, ends, runsOf, problems, add },
    async [Symbol.asyncDispose]() {
      clearInterval(supervisor);
      await client.close({ within: 0 });
      await Promise.all(members.map((one) => one.process.end('SIGKILL')));
    },
  };
}
type Cluster = Awaited<ReturnType<typeof supervised>>;

async function fatal(does: Action): Promise<object> {
  await using cluster = await supervised(Number(values.members));
  const { client, ends, runsOf, problems } = cluster;
  await cluster.add([1], does);
  const seconds = await within('serving again', RECOVERY_MS, async () => {
    if (!(await problems()).includes('WORK_HELD_BACK')) return false;
    const before = await runsOf(0);
    await sleep(1000);
    return (await runsOf(0)) > before;
  });
  await client.commands.remove(1);
  await within('clearing the problem', 30_000, async () => (await problems()).length === 0);
  if (new Set(ends).size < ends.length) throw new Error(`a member has ended twice: ${ends}`);
  return { seconds, ends: ends.length };
}

async function powerCut(): Promise<object> {
  await using cluster = await supervised(1, ['--election-timeout', '4s']);
  const { data, process: member } = cluster.members[0]!;
  await cluster.add([1], 'much');
  const file = path.join(data, 'running-handler');
  await within('the long run', 10_000, () => readFileSync(file, 'utf8').includes('timer'));
  await member.end('SIGKILL');
  await within('the hold', 30_000, async () =>
    (await cluster.problems()).includes('WORK_HELD_BACK'),
  );
  const seconds = await within('the retry', RECOVERY_MS, () => cluster.runsOf(1));
  if (existsSync(path.join(data, 'held-work'))) throw new Error('the end is not forgotten');
  return { seconds };
}

/** Stops the lone member for `pause` ms after each `run` ms, and times commands meanwhile. */
async function throttled(cluster: Cluster, [run, pause]: [number, number], seconds: number) {
  const member = cluster.members[0]!;
  const stops = async () => (await member.until(() => true)).rows!.hardStops!;
  const [stopsBefore, runsBefore] = [await stops(), await cluster.runsOf(0)];
  const end = performance.now() + 1000 * seconds;
  const latencies: number[] = [];
  const call = async (): Promise<void> => {
    for (let began = performance.now(); began < end; began = performance.now()) {
      await cluster.client.commands.runs(0, { timeout: 60_000 });
      latencies.push(Math.round(performance.now() - began));
      await sleep(100);
    }
  };
  const throttle = async (): Promise<void> => {
    while (performance.now() < end) {
      await sleep(run);
      member.process.signal('SIGSTOP');
      await sleep(pause);
      member.process.signal('SIGCONT');
    }
  };
  await Promise.all([call(), throttle()]);
  return {
    seconds,
    hardStops: (await stops()) - stopsBefore,
    soundRuns: (await cluster.runsOf(0)) - runsBefore,
    medianMs: quantile(latencies, 0.5),
  };
}

async function slow(rows: number): Promise<object> {
  await using cluster = await supervised(1);
  const before = await throttled(cluster, [15, 35], 3);
  await cluster.add(
    Array.from({ length: rows }, (_, at) => at + 1),
    'loop',
  );
  // A row is not known to be slow before it has been tried.
  const firstTries = { hardStops: 0, seconds: 0 };
  firstTries.seconds = await within('the first tries', RECOVERY_MS, async () => {
    const { hardStops } = await throttled(cluster, [15, 35], 3);
    firstTries.hardStops += hardStops;
    return hardStops <= 1;
  });
  const later = await throttled(cluster, [15, 35], 15);
  // Each hard stop has taken half a second.
  if (later.hardStops / 2 > later.seconds / 4 || later.soundRuns < later.seconds)
    throw new Error(`the slow rows take too much time: ${JSON.stringify(later)}`);
  return { before, firstTries, later };
}

async function stall(): Promise<object> {
  await using cluster = await supervised(1, ['--frozen-timeout', '1s']);
  await cluster.add(
    Array.from({ length: 2000 }, (_, at) => at + 1),
    'little',
  );
  const measured = await throttled(cluster, [300, 1500], 20);
  const { output } = cluster.members[0]!.process;
  if (measured.hardStops === 0) throw new Error('no stall has struck a handler');
  if (cluster.ends.length > 0 || /failed, and changed nothing|fails for some rows/.test(output))
    throw new Error(`a sound row was blamed: ${output.slice(-2000)}`);
  return measured;
}

const CASES: Readonly<Record<string, () => Promise<object>>> = {
  heap: () => fatal('heap'),
  freeze: () => fatal('freeze'),
  'power-cut': powerCut,
  slow: () => slow(1),
  many: () => slow(30),
  stall,
};
const measurements: Record<string, object> = {};
const wrong: string[] = [];
for (const name of positionals.length > 0 ? positionals : Object.keys(CASES)) {
  try {
    if (!Object.hasOwn(CASES, name)) throw new Error(`choose among ${Object.keys(CASES)}`);
    measurements[name] = await CASES[name]!();
    report.progress(`${name}: ${JSON.stringify(measurements[name])}`);
  } catch (error) {
    wrong.push(`${name}: ${error}`);
  }
}
process.exit(report.end(`${Object.keys(measurements).length} cases`, measurements, wrong));
