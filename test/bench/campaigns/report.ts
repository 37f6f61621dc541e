/** `npm run bench -- campaigns`: runs the selected parts, and prints each line once it is known. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { PREVIOUS } from '../../released/build.ts';
import { median } from '../rounds.ts';
import { BUGS, type BugTimes, benchBug, CAP, ROOTS, type Search } from './bugs.ts';
import { benchGrowth, type Growth } from './growth.ts';
import { benchServices, type Pair } from './services.ts';
import { benchThroughput, type Speed, SUBJECTS, type Throughput } from './throughput.ts';

export interface CampaignFlags {
  readonly build?: string;
  readonly only?: string;
  readonly scale?: string;
  readonly jobs?: string;
}

const PARTS = [...SUBJECTS, 'bugs', 'growth'];

const whole = (value: number): string => Math.round(value).toLocaleString('en');

export function folderOf(build: string): string {
  if (existsSync(path.join(build, 'package.json'))) return path.resolve(build);
  const script = path.join(ROOT, 'test/tools/released.mjs');
  return execFileSync(process.execPath, [script, build], { encoding: 'utf8' }).trim();
}

export async function benchCampaigns(
  flags: CampaignFlags,
  say: (line: string) => void,
): Promise<Record<string, unknown>> {
  const only = flags.only?.split(',') ?? PARTS;
  const [scale, jobs] = [Number(flags.scale ?? 1), Number(flags.jobs ?? 2)];
  const unknown = only.find((part) => !PARTS.includes(part) && !BUGS.includes(part));
  if (unknown !== undefined) {
    throw new Error(`--only ${unknown}: choose from ${[...PARTS, ...BUGS].join(',')}`);
  }
  if (!(scale > 0 && jobs >= 1)) throw new Error('--scale and --jobs take a positive number');

  const builds = { baseline: folderOf(PREVIOUS), measured: folderOf(flags.build ?? ROOT) };
  const report: Record<string, unknown> = { build: flags.build ?? null, scale };
  say(
    `\ncampaigns of ${flags.build ?? 'this build'} against ${PREVIOUS}: cold, one worker, by CPU time`,
  );

  for (const subject of SUBJECTS.filter((part) => only.includes(part))) {
    const throughput = await benchThroughput(builds, subject, scale);
    say(throughputLines(subject, throughput));
    report[subject] = throughput;
  }

  const ids = BUGS.filter((id) => only.includes('bugs') || only.includes(id));
  if (ids.length > 0) {
    say(
      `  CPU seconds (runs) until a planted bug is found, under ${ROOTS.length} roots; at most ${CAP}`,
    );
    const bugs: BugTimes[] = [];
    for (const id of ids) {
      bugs.push(await benchBug(builds, id, jobs));
      say(bugLine(bugs.at(-1)!));
    }
    const ratio = median(bugs.map((bug) => bug.ratio));
    say(`    median of ${ids.length} of the ${BUGS.length} bugs: ${shareOf(ratio)}`);
    report.bugs = { ratio, bugs };
  }

  if (only.includes('growth')) {
    say('  the cost of ten times the');
    const all: Growth[] = [];
    for await (const growth of benchGrowth(builds.measured, scale)) {
      say(growthLine(growth));
      all.push(growth);
    }
    report.growth = all;
  }
  return report;
}

/** `npm run bench -- services`. */
export async function reportServices(
  { build }: CampaignFlags,
  say: (line: string) => void,
): Promise<Pair[]> {
  const builds = { baseline: folderOf(PREVIOUS), measured: folderOf(build ?? ROOT) };
  say(`\nservices of ${build ?? 'this build'} against ${PREVIOUS}: warm, one worker`);
  const pairs: Pair[] = [];
  await benchServices(builds, (pair) => {
    const { what, measured, baseline } = pair;
    const [ours, theirs] = [measured, baseline].map((value) => value.toPrecision(3));
    say(`  ${what}: ${ours} against ${theirs}, ${(measured / baseline).toFixed(2)}x`);
    pairs.push(pair);
  });
  return pairs;
}

function throughputLines(subject: string, { baseline, measured, ratios }: Throughput): string {
  const line = (name: string, speed: Speed): string => {
    const { args, problem, runs, reading, eventsPerSecond, opsPerSecond } = speed;
    const figures = `${whole(eventsPerSecond)} events/s, ${whole(opsPerSecond)} operations/s; ${runs} runs in ${reading.seconds.toFixed(1)} s`;
    return `    ${name.padEnd(8)} fuzz ${args.join(' ')}: ${problem === null ? figures : `FAILED, ${problem}`}`;
  };
  const head =
    ratios && `${ratios.events.toFixed(2)}x the events, ${ratios.ops.toFixed(2)}x the operations`;
  return [
    `  ${subject}: ${head ?? 'no ratio'}`,
    line(PREVIOUS, baseline),
    line('measured', measured),
  ].join('\n');
}

const shareOf = (ratio: number): string =>
  Number.isFinite(ratio) ? `${ratio.toFixed(2)}x the time` : 'NOT FOUND';

function bugLine({ id, rule, baseline, measured, ratio }: BugTimes): string {
  const cell = ({ seconds, runs, others }: Search): string =>
    `${seconds?.toFixed(1) ?? 'missed'} (${[runs, ...others.map((other) => `also ${other}`)].join(', ')})`;
  const cells = (searches: readonly Search[]): string => searches.map(cell).join(' ');
  return `    ${id} by ${rule}: ${shareOf(ratio)}; ${cells(measured)}; ${PREVIOUS}: ${cells(baseline)}`;
}

function growthLine({ what, seconds, events, megabytes, problem }: Growth): string {
  if (problem !== null) return `    ${what}: FAILED, ${problem}`;
  const times = ([small, large]: readonly [number, number]): string => (large / small).toFixed(1);
  const memory = megabytes ? `; at most ${megabytes.map(whole).join(' and ')} MB` : '';
  return `    ${what}: ${times(seconds)}x the time, for ${times(events)}x the events${memory}`;
}
