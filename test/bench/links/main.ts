/**
 * `npm run bench:links` compares real seedraft and etcd clusters on links with low bandwidth and
 * high latency (../README.md).
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { freePorts } from '../../node/free-ports.ts';
import { MemberProcess } from '../../tools/members/process.ts';
import { etcdVersion } from '../node/contestants.ts';
import { JOBS, type Result } from './jobs.ts';
import type { Order } from './run.ts';
import { JOINER, PORTS_PER_MEMBER } from './system.ts';

const { values } = parseArgs({
  options: {
    rates: { type: 'string', default: '2,8,20' },
    'round-trips': { type: 'string', default: '20,600' },
    only: { type: 'string', default: JOBS.join(',') },
    megabytes: { type: 'string', default: '3' },
    buffer: { type: 'string', default: '64' },
    jobs: { type: 'string', default: '6' },
    kernel: { type: 'boolean', default: false },
    alone: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    keep: { type: 'boolean', default: false },
  },
});

type Run = Pick<Order, 'system' | 'megabits' | 'roundTrip'>;
type Row = Result & Pick<Order, 'system' | 'megabits'>;

const say = (line: string): void => void process.stderr.write(`${line}\n`);

function refuse(message: string): never {
  say(message);
  process.exit(2);
}

function numbersOf(flag: 'rates' | 'round-trips' | 'megabytes' | 'buffer' | 'jobs'): number[] {
  const numbers = values[flag].split(',').map(Number);
  return numbers.every((one) => one > 0) ? numbers : refuse(`--${flag}: give numbers above 0.`);
}

const wanted = values.only.split(',');
const jobs = JOBS.filter((job) => wanted.includes(job));
if (jobs.length < wanted.length) refuse(`--only: choose from ${JOBS.join(', ')}.`);
const hasEtcd = !values.alone && etcdVersion() !== null;
if (!hasEtcd && !values.alone) say('without etcd, which needs: apt-get install -y etcd-server');
const systems: Run['system'][] = hasEtcd ? ['ours', 'etcd'] : ['ours'];
const runs = numbersOf('rates').flatMap((megabits) =>
  numbersOf('round-trips').flatMap((roundTrip) =>
    systems.map((system): Run => ({ system, megabits, roundTrip })),
  ),
);

const root = mkdtempSync(path.join(tmpdir(), 'seedraft-links-'));
const running = new Set<MemberProcess>();
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.on(signal, () => {
    runs.length = 0;
    for (const child of running) child.signal('SIGTERM');
  });
}

async function measure(run: Run): Promise<Row[]> {
  const { system, megabits, roundTrip } = run;
  const name = `${system} at ${megabits} Mbit/s and ${roundTrip} ms`;
  const folder = path.join(root, `${system}-${megabits}-${roundTrip}`);
  mkdirSync(folder);
  const order: Order = {
    ...run,
    jobs,
    folder,
    stateBytes: numbersOf('megabytes')[0]! * 1e6,
    bufferBytes: numbersOf('buffer')[0]! * 1024,
    usesKernel: values.kernel,
    firstPort: await freePorts(JOINER * PORTS_PER_MEMBER),
  };
  const script = fileURLToPath(new URL('./run.js', import.meta.url));
  const unshare = ['unshare', '--net', ...(process.getuid?.() === 0 ? [] : ['--map-root-user'])];
  const [file, ...args] = [
    ...(values.kernel ? unshare : []),
    process.execPath,
    script,
    JSON.stringify(order),
  ];
  const child = new MemberProcess({ file: file!, args }).start();
  running.add(child);
  if ((await child.closed) !== 0) {
    const needs = values.kernel
      ? ' --kernel needs unshare, ip, tc, and the right to use them.'
      : '';
    say(`${name} could not run.${needs}\n${child.output}`);
    process.exitCode = 1;
    return [];
  }
  const results = JSON.parse(child.output.slice(child.output.lastIndexOf('[{"job"'))) as Result[];
  const rows = results.map((result) => ({ ...result, system, megabits }));
  say(`${name}: ${rows.map((row) => `${row.job} ${timeOf(row)}`).join(', ')}`);
  return rows;
}

function timeOf({ failure, milliseconds, neededMilliseconds }: Row): string {
  const ratio = (milliseconds / neededMilliseconds).toFixed(2);
  return failure === null ? `${(milliseconds / 1000).toFixed(1)} s (${ratio})` : 'failed';
}

function cellOf(row: Row | undefined): string {
  if (row === undefined) return '';
  const sent = `${(row.bytes / 1e6).toFixed(1)} MB (${(row.bytes / row.neededBytes).toFixed(2)})`;
  return `${timeOf(row)}, ${sent}${row.terms === 0 ? '' : `, term +${row.terms}`}`;
}

const pending: Promise<Row[]>[] = [];
await Promise.all(
  Array.from({ length: numbersOf('jobs')[0]! }, async () => {
    for (let run = runs.shift(); run !== undefined; run = runs.shift()) {
      const measuring = measure(run);
      pending.push(measuring);
      await measuring;
    }
  }),
);
const measured = await Promise.all(pending);
if (values.keep) say(`the members' logs are in ${root}`);
else rmSync(root, { recursive: true, force: true });

const rows = measured.flat();
if (values.json) console.log(JSON.stringify(rows));
else {
  if (values.kernel && rows.some(({ roundTrip }) => roundTrip === 0))
    console.log('This kernel has no netem, so the links have no delay.\n');
  console.log('| job | Mbit/s | round trip | the links need | seedraft | etcd |');
  console.log('| --- | --- | --- | --- | --- | --- |');
  for (const job of jobs) {
    for (let at = 0; at < measured.length; at += systems.length) {
      const [own, other] = systems.map((_, n) => measured[at + n]?.find((row) => row.job === job));
      if (own === undefined) continue;
      const needed = `${(own.neededMilliseconds / 1000).toFixed(1)} s`;
      const cells = [job, own.megabits, `${own.roundTrip} ms`, needed, cellOf(own), cellOf(other)];
      console.log(`| ${cells.join(' | ')} |`);
    }
  }
  for (const { system, job, megabits, roundTrip, failure } of rows) {
    if (failure !== null)
      console.log(`\n${system}, ${job} at ${megabits} Mbit/s and ${roundTrip} ms: ${failure}`);
  }
}
