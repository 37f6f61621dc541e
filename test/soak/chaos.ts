/**
 * `node chaos.js [--kills 200] [--for 120s] [--members 3,5] [--state disk] [--out runs] [--json]`:
 * runs `seedraft chaos`, which kills members of a real cluster with SIGKILL under load, until the
 * given number of kills is reached with three members and again with five. Then it runs all faults
 * at once for two minutes on both. The first failing run ends it with that run's exit code, and
 * leaves its files in runs/.
 */
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT } from '../mutants/root.ts';
import { Report } from './report.ts';

const { values: flags } = parseArgs({
  options: {
    kills: { type: 'string', default: '200' },
    state: { type: 'string', default: 'memory' },
    /** The number of the first seed of the runs with kills. */
    first: { type: 'string', default: '1' },
    for: { type: 'string', default: '120s' },
    members: { type: 'string', default: '3,5' },
    out: { type: 'string', default: 'runs' },
    json: { type: 'boolean', default: false },
  },
});
const goal = Number(flags.kills);
const command = path.join(ROOT, 'packages/seedraft/bin/seedraft.js');
const report = new Report('chaos', flags.json);

/** The counters that are taken from the report of each run. */
const COUNTERS = [
  'kills',
  'elections',
  'operations',
  'ok',
  'acknowledgedWrites',
  'lostWrites',
] as const;
type Counters = { [F in (typeof COUNTERS)[number]]: number };

const emptyMetrics = (): Counters => ({
  kills: 0,
  elections: 0,
  operations: 0,
  ok: 0,
  acknowledgedWrites: 0,
  lostWrites: 0,
});

/** Runs once and adds the counters to `total`. Exits this process if the run fails. */
function run(total: Counters, seed: string, ...rest: string[]): void {
  const args = [
    command,
    'chaos',
    '--for',
    flags.for,
    '--out',
    flags.out,
    '--json',
    '--seed',
    seed,
    '--state',
    flags.state,
    ...rest,
  ];
  const { status, stdout } = spawnSync(process.execPath, args, {
    cwd: ROOT,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  if (status !== 0) {
    console.log(stdout.trim());
    process.exit(status ?? 70);
  }
  const counters = JSON.parse(stdout) as Counters;
  for (const name of COUNTERS) total[name] += counters[name];
  report.progress(`${seed}: ${lineOf(counters)}`);
}

const lineOf = ({ kills, elections, ok, acknowledgedWrites, lostWrites }: Counters): string =>
  `${kills} kills, ${elections} elections, ${ok} operations answered, ${acknowledgedWrites} acknowledged writes read back, ${lostWrites} lost`;

const totals: Record<string, Counters> = {};
for (const members of flags.members.split(',')) {
  const total = emptyMetrics();
  // With more frequent kills a majority is down most of the time, so nothing is written that could
  // be lost.
  const kills = ['-n', members, '--faults', 'kill', '--every', '1200ms'];
  for (let n = Number(flags.first); total.kills < goal; n += 1)
    run(total, `soak/${members}/${n}`, ...kills);
  totals[`${members} members, kills`] = total;
}
for (const members of flags.members.split(',')) {
  const total = emptyMetrics();
  run(total, `soak/all/${members}`, '-n', members);
  totals[`${members} members, everything`] = total;
}
const lines = Object.entries(totals).map(([name, counters]) => `${name}: ${lineOf(counters)}`);
const end = 'every history linearizable, every cluster in one state';
process.exit(report.end(`${lines.join('; ')}; ${end}`, { runs: totals }, []));
