/** Prints the results as a table with a verdict on each target, or as JSON. */
import { cpus } from 'node:os';
import { median, percentile } from '../rounds.ts';
import {
  type Bar,
  barsOf,
  ETCD_PER_SECOND,
  type Figures,
  failoverBar,
  figuresOf,
  type Level,
  NOISE,
} from './bars.ts';
import type { Cell, Contestant, Measure } from './cluster.ts';
import { APT, etcdVersion } from './contestants.ts';
import { type FailureSignal, OPERATIONS, type Operation } from './load.ts';
import { zookeeperVersion } from './zookeeper.ts';

export interface Measured {
  readonly operation: Operation;
  readonly level: Level;
  readonly cells: Readonly<Record<Contestant['name'], Cell[]>>;
}

export interface Failover {
  readonly signal: FailureSignal;
  /** The election timeout of both, ms. */
  readonly timeout: number;
  readonly milliseconds: Readonly<Record<Contestant['name'], number[]>>;
}

export interface Report extends Measure {
  readonly rounds: number;
  readonly folder: string;
  readonly measured: readonly Measured[];
  readonly outages: readonly Failover[];
}

interface Row {
  readonly operation: Operation;
  readonly level: Level;
  readonly ours: Figures;
  readonly etcd: Figures | null;
  readonly zookeeper: Figures | null;
  /** The figures of the version that `--beside` names. */
  readonly earlier: Figures | null;
  /** A warning about noise. Null if etcd is absent or close to its usual result. */
  readonly noise: string | null;
  readonly bars: readonly Bar[];
}

const PERSISTED = [
  'Persisted before an answer, by a majority of three:',
  '  ours: one record of all entries of the group commit with hard state and checksum chain, in the log of LevelDB, fdatasync; a tail marker for it in',
  '    a file, synced with the next change of term or after 100 ms. State in memory, snapshots after 200,000 entries or 16 to 64 MiB. Every put bears a session',
  '    and is applied exactly once.',
  '  etcd: each entry as a record of its WAL, fdatasync for each batch; the applied state in bbolt, fdatasync every 100 ms or 10,000 changes; every',
  '    revision is kept; snapshots after 100,000 entries. A put whose answer is lost may be applied twice if the caller repeats it.',
  '  ZooKeeper: each transaction in its preallocated log, fdatasync for each batch; state in memory, snapshots after 50,000 to 100,000 transactions.',
];

export function write(report: Report, contestants: readonly Contestant[], asJson: boolean): void {
  const rows = report.measured.map(rowOf);
  const bars = [
    ...rows.flatMap((row) => row.bars),
    ...report.outages
      .filter(({ milliseconds }) => milliseconds.etcd.length > 0)
      .map(({ signal, timeout, milliseconds }) =>
        failoverBar(signal, timeout, milliseconds.ours, milliseconds.etcd),
      ),
  ];
  if (asJson) {
    const machine = {
      node: process.version,
      etcd: etcdVersion(),
      zookeeper: zookeeperVersion(),
      cpu: cpus()[0]?.model ?? '',
    };
    console.log(JSON.stringify({ ...machine, cores: cpus().length, ...report, rows, bars }));
    return;
  }
  heading(report, contestants);
  for (const operation of OPERATIONS) {
    table(
      operation,
      rows.filter((row) => row.operation === operation),
    );
  }
  for (const outage of report.outages) failoverLine(outage);
  for (const { noise } of rows) if (noise !== null) console.log(noise);
  writeBars(bars);
}

export function writeBars(bars: readonly Bar[]): void {
  console.log('');
  for (const { met, what } of bars) console.log(`${met ? 'met    ' : 'NOT MET'} ${what}`);
  const met = bars.filter((bar) => bar.met).length;
  console.log(`\n${met} of ${bars.length} targets met`);
}

function rowOf({ operation, level, cells }: Measured): Row {
  const ours = figuresOf(cells.ours);
  const others = (all: readonly Cell[]): Figures | null =>
    all.length === 0 ? null : figuresOf(all);
  const etcd = others(cells.etcd);
  const noise = noiseOf(operation, level, cells.etcd);
  return {
    operation,
    level,
    ours,
    etcd,
    zookeeper: others(cells.zookeeper),
    earlier: others(cells.earlier),
    noise,
    bars: barsOf(operation, level, ours, etcd),
  };
}

function noiseOf(operation: Operation, level: Level, cells: readonly Cell[]): string | null {
  if (operation !== 'puts' && operation !== 'gets') return null;
  const usual = ETCD_PER_SECOND[operation][level];
  const off = cells
    .map(({ perSecond }) => perSecond / usual - 1)
    .filter((by) => Math.abs(by) > NOISE);
  if (off.length === 0) return null;
  const by = off.map((one) => `${one > 0 ? '+' : ''}${(100 * one).toFixed(0)} %`).join(', ');
  return `noise: ${operation} at ${level}: etcd is off its usual ${whole(usual)}/s by ${by} in ${off.length} of ${cells.length} rounds`;
}

function heading(report: Report, contestants: readonly Contestant[]): void {
  const { rounds, measureMs, folder, toLeader } = report;
  const cpu = `${cpus().length} x ${cpus()[0]?.model ?? 'unknown CPU'}`;
  console.log(
    `Node ${process.version}, ${etcdVersion() ?? 'no etcd'}, ${zookeeperVersion() ?? 'no ZooKeeper'}; ${cpu}`,
  );
  console.log(
    `three members on loopback, 256-byte values, data under ${folder}; medians of ${rounds} interleaved rounds of ${measureMs / 1000} s`,
  );
  if (!contestants.some(({ name }) => name === 'etcd')) {
    console.log(`Measuring seedraft without etcd. To compare with etcd: ${APT}`);
  }
  for (const { name, connections } of contestants) {
    const shared = [1, 16, 64, 256, 1000].map((clients) => connections(clients)).join(', ');
    console.log(`${name}: closed-loop clients share ${shared} clients of its own library`);
  }
  console.log(
    toLeader
      ? 'all libraries are told of the leader only'
      : "our library finds the leader, etcd's takes turns among the members, and ZooKeeper's calls the leader; with a client for each caller, all call only the leader",
  );
  for (const line of PERSISTED) console.log(line);
}

const TITLES: Readonly<Record<Operation, string>> = {
  puts: 'puts; our client lets those of different keys that wait together travel as one request and one entry, as it does for everybody',
  'lone puts': 'puts of ours, each a request and an entry of its own (maxBatch: 1)',
  'unshared puts': 'puts, with a client and a connection for each caller',
  gets: 'gets, linearizable',
  mixed95: '95 % linearizable gets and 5 % puts, with Zipfian keys and a client for each caller',
  mixed50: '50 % linearizable gets and 50 % puts, with Zipfian keys and a client for each caller',
};

const COLUMNS = [8, 9, 9, 7, 15, 15, 19, 19, 13, 13] as const;
const HEADINGS = [
  'clients',
  'ours/s',
  'etcd/s',
  'ratio',
  'p50 | p99 ms',
  'etcd',
  'cores: l f f | load',
  'etcd',
  'MB: l f f',
  'etcd',
];

function table(operation: Operation, rows: readonly Row[]): void {
  if (rows.length === 0) return;
  console.log(`\n${TITLES[operation]}`);
  console.log(line(HEADINGS));
  for (const { level, ours, etcd, zookeeper, earlier } of rows) {
    const ratio = etcd === null ? '' : `${(ours.perSecond / etcd.perSecond).toFixed(2)}x`;
    console.log(
      line([
        `${level}`,
        whole(ours.perSecond),
        etcd === null ? '' : whole(etcd.perSecond),
        ratio,
        latency(ours),
        latency(etcd),
        cores(ours),
        cores(etcd),
        memory(ours),
        memory(etcd),
      ]),
    );
    for (const [name, other] of Object.entries({
      ZooKeeper: zookeeper,
      'the earlier version': earlier,
    })) {
      if (other === null) continue;
      console.log(
        `  ${(ours.perSecond / other.perSecond).toFixed(2)}x ${name}: ${whole(other.perSecond)}/s, ${latency(other)} ms, cores ${cores(other)}, ${memory(other)} MB, ${other.failed} failed`,
      );
    }
    const failed = ours.failed + (etcd?.failed ?? 0);
    if (failed > 0) console.log(`  failed: ours ${ours.failed}, etcd ${etcd?.failed ?? 0}`);
  }
}

function failoverLine({ signal, timeout, milliseconds }: Failover): void {
  const of = (all: readonly number[]): string =>
    all.length === 0
      ? 'not measured'
      : `median ${median(all).toFixed(0)} ms, p95 ${percentile(all, 95).toFixed(0)} ms (${all.map((one) => one.toFixed(0)).join(' ')})`;
  console.log(
    `\nfailover, election timeout ${timeout} ms, from ${signal} of the leader to the first write: ours ${of(milliseconds.ours)}; etcd ${of(milliseconds.etcd)}`,
  );
  if (milliseconds.earlier.length > 0)
    console.log(`  the earlier version: ${of(milliseconds.earlier)}`);
}

function latency(results: Figures | null): string {
  return results === null ? '' : `${results.p50.toFixed(1)} | ${results.p99.toFixed(1)}`;
}

function cores(results: Figures | null): string {
  if (results === null) return '';
  const members = results.memberCores.map((one) => one.toFixed(2)).join(' ');
  return `${members} | ${results.loadCores.toFixed(2)}`;
}

function memory(results: Figures | null): string {
  return results === null ? '' : results.residentMegabytes.map((one) => one.toFixed(0)).join(' ');
}

function line(cells: readonly string[]): string {
  return cells.map((cell, at) => cell.padStart(COLUMNS[at] ?? 0)).join(' ');
}

function whole(value: number): string {
  return Math.round(value).toLocaleString('en');
}
