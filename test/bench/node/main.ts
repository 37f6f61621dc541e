/**
 * `npm run bench:node`: three real members of ours on loopback beside three of etcd and of
 * ZooKeeper, in interleaved rounds, with a target for each metric. It prints, and never fails for
 * speed. ../README.md lists the options.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT } from '../../mutants/root.ts';
import { folderOf } from '../campaigns/report.ts';
import { isMixed } from '../mixed-load.ts';
import { LEVELS, type Level } from './bars.ts';
import { type Cell, Cluster, type Contestant, type Measure } from './cluster.ts';
import { APT, etcd, ON_DISK, ours } from './contestants.ts';
import { GROWTH, growth, growthMinutes, writeGrowth } from './growth.ts';
import { type FailureSignal, OPERATIONS, type Operation } from './load.ts';
import { onDisk } from './on-disk.ts';
import { oneClient } from './one-client.ts';
import { spin } from './processes.ts';
import { type Failover, type Measured, type Report, write } from './report.ts';
import { ZOOKEEPER, ZOOKEEPER_APT, zookeeperVersion } from './zookeeper.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    growth: { type: 'boolean', default: false },
    'on-disk': { type: 'boolean', default: false },
    'one-client': { type: 'boolean', default: false },
    quick: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    alone: { type: 'boolean', default: false },
    leader: { type: 'boolean', default: false },
    beside: { type: 'string' },
    rounds: { type: 'string' },
    only: { type: 'string', default: [...OPERATIONS, 'failover', 'silence'].join() },
    timeouts: { type: 'string', default: '1000,200' },
    trials: { type: 'string' },
    levels: { type: 'string', default: LEVELS.join(',') },
    directory: { type: 'string', default: tmpdir() },
    profile: { type: 'string' },
    spin: { type: 'string', default: '0' },
    kept: { type: 'string' },
  },
});
const rounds = Number(values.rounds ?? (values.quick ? 1 : 3));
const toLeader = values.leader;
const measure: Measure = values.quick
  ? { warmMs: 400, measureMs: 1000, toLeader }
  : { warmMs: 700, measureMs: 2500, toLeader };
/**
 * At so many clients for so long, ms. Code that runs once a turn is compiled late where turns are
 * few, which is at one client.
 */
const WARM_UP = values.quick
  ? [
      { level: 64, ms: 1000 },
      { level: 1, ms: 4000 },
    ]
  : [
      { level: 64, ms: 2000 },
      { level: 1, ms: 20_000 },
    ];
/**
 * Otherwise it keeps every revision, and its last 100,000 entries in memory: while it is filled,
 * that is the whole state.
 */
const ETCD_COMPACTS = [
  '--snapshot-count',
  '10000',
  '--auto-compaction-mode',
  'revision',
  '--auto-compaction-retention',
  '10000',
];
const wanted = values.only.split(',');
const levels = LEVELS.filter((level) => values.levels.split(',').includes(`${level}`));
/**
 * The target applies to the first. With the second, elections are so short that all other costs
 * show.
 */
const failovers = values.quick
  ? [{ timeout: 1000, repetitions: 2 }]
  : [
      { timeout: 1000, repetitions: 5 },
      { timeout: 200, repetitions: 9 },
    ];

const say = (line: string): void => {
  process.stderr.write(`${line}\n`);
};

function isMeasuredAt(operation: Operation, level: number): boolean {
  // A client for each caller changes nothing for one caller, and for 1,000 it
  // may exceed the open-file limit.
  if (isMixed(operation) || operation === 'unshared puts') return level > 1 && level < 1000;
  // With fewer clients, puts are rarely batched.
  return operation !== 'lone puts' || level >= 64;
}

async function throughput(contestants: readonly Contestant[], folder: string): Promise<Measured[]> {
  const operations = OPERATIONS.filter((one) => wanted.includes(one));
  if (operations.length === 0) return [];
  const clusters: Cluster[] = [];
  for (const contestant of contestants) {
    if (!operations.some((one) => contestant.operations.includes(one))) continue;
    const cluster = await Cluster.start(contestant, path.join(folder, contestant.name), 1000);
    // Warm up the JIT and the caches before measuring.
    say(`warming up: ${contestant.name}`);
    for (const operation of operations) {
      for (const { level, ms } of WARM_UP) {
        if (!isMeasuredAt(operation, level) || !contestant.operations.includes(operation)) continue;
        // etcd gets a shorter warm-up, since it has no JIT compiler.
        const measureMs = contestant.name === 'etcd' ? Math.min(ms, 2000) : ms;
        await cluster.measure(operation, level, { warmMs: 0, measureMs, toLeader });
      }
    }
    clusters.push(cluster);
  }
  const measured: Measured[] = operations.flatMap((operation) =>
    levels
      .filter((level) => isMeasuredAt(operation, level))
      .map((level) => ({
        operation,
        level,
        cells: { ours: [], etcd: [], zookeeper: [], earlier: [] },
      })),
  );
  for (let round = 0; round < rounds; round += 1) {
    // The second contestant inherits the machine's state from the first.
    const order = round % 2 === 0 ? clusters : [...clusters].reverse();
    for (const { operation, level, cells } of measured) {
      for (const cluster of order) {
        const { name, operations } = cluster.contestant;
        if (!operations.includes(operation)) continue;
        const cell = await cluster.measure(operation, level, measure);
        cells[name].push(cell);
        sayCell(round, name, operation, level, cell);
      }
    }
  }
  for (const cluster of clusters) await cluster.stop();
  return measured;
}

function sayCell(round: number, name: string, operation: Operation, level: Level, cell: Cell) {
  const { perSecond, p99, cores, memberCores } = cell;
  const members = memberCores.map((one) => one.toFixed(2)).join(' ');
  const all = memberCores.reduce((sum, one) => sum + one, cores);
  say(
    `round ${round + 1} of ${rounds}: ${name}, ${operation} at ${level}: ${perSecond.toFixed(0)}/s, p99 ${p99.toFixed(1)} ms; ` +
      `cores: members ${members}, load ${cores.toFixed(2)}: ${((all * 1e6) / perSecond).toFixed(0)} us an operation`,
  );
}

async function failover(
  contestants: readonly Contestant[],
  folder: string,
  signal: FailureSignal,
  timeout: number,
  repetitions: number,
): Promise<Failover> {
  const clusters: Cluster[] = [];
  for (const contestant of contestants) {
    const data = path.join(folder, `${contestant.name}-${signal}-${timeout}`);
    clusters.push(await Cluster.start(contestant, data, timeout));
  }
  const milliseconds: Failover['milliseconds'] = { ours: [], etcd: [], zookeeper: [], earlier: [] };
  for (let repetition = 0; repetition < repetitions; repetition += 1) {
    for (const cluster of clusters) {
      const { name } = cluster.contestant;
      const one = await cluster.failover(signal);
      milliseconds[name].push(one);
      say(`${signal} at ${timeout} ms, ${repetition + 1} of ${repetitions}: ${name} ${one | 0} ms`);
    }
  }
  for (const cluster of clusters) await cluster.stop();
  return { signal, timeout, milliseconds };
}

process.on('SIGTERM', () => process.exit(143));
process.on('SIGINT', () => process.exit(130));
const folder = mkdtempSync(path.join(values.directory, 'seedraft-bench-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
for (let n = 0; n < Number(values.spin); n += 1) spin();
if (values.growth) {
  const sizes = positionals.length === 0 ? GROWTH : positionals.map(Number);
  const other = values.alone ? null : etcd(say, ETCD_COMPACTS);
  const mine = ours(values.profile ?? null, ON_DISK);
  const both = other === null ? [mine] : [mine, other];
  if (other === null && !values.alone) say(`without etcd, which needs: ${APT}`);
  say(`about ${growthMinutes(sizes, both.length)} minutes`);
  writeGrowth(await growth(sizes, both, folder, values.kept, say), values.json);
  process.exit();
}
if (values['on-disk']) {
  const earlier = values.beside === undefined ? {} : { [values.beside]: folderOf(values.beside) };
  await onDisk({ 'this build': ROOT, ...earlier }, folder, rounds, say);
  process.exit();
}
const peer = values.alone ? null : etcd(say);
const contestants = [ours(values.profile ?? null), ...(peer === null ? [] : [peer])];
if (values.beside !== undefined)
  contestants.unshift({ ...ours(null, [], folderOf(values.beside)), name: 'earlier' });
const hasZooKeeper = !values.alone && zookeeperVersion() !== null;
if (!hasZooKeeper && !values.alone) say(`without ZooKeeper, which needs: ${ZOOKEEPER_APT}`);
const writers = hasZooKeeper ? [...contestants, ZOOKEEPER] : contestants;
if (values['one-client']) {
  await oneClient(writers, folder, rounds);
  process.exit();
}
const measured = await throughput(writers, folder);
const outages: Failover[] = [];
for (const [name, signal] of [
  ['failover', 'SIGKILL'],
  ['silence', 'SIGSTOP'],
] as const) {
  if (!wanted.includes(name)) continue;
  for (const { timeout, repetitions } of failovers) {
    if (!values.timeouts.split(',').includes(`${timeout}`)) continue;
    outages.push(
      await failover(contestants, folder, signal, timeout, Number(values.trials ?? repetitions)),
    );
  }
}
const report: Report = { rounds, ...measure, folder, measured, outages };
write(report, writers, values.json);
