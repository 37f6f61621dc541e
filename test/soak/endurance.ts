/**
 * `node endurance.js [--minutes 10] [--json]`: writes at full speed to a bounded set of keys. One
 * member is stopped for the first half, until the others have compacted the entries that it lacks,
 * and must catch up by a snapshot while writes continue. Memory and disk usage of each member are
 * sampled every second. It passes if neither grows during the second half, and all members end in
 * the same state.
 */
import { parseArgs } from 'node:util';
import { connect } from 'seedraft/client';
import { type Member, ProcessCluster } from '../tools/members/processes.ts';
import { type Growth, isGrowing, measureGrowth, NOISE_BYTES } from './growth.ts';
import { megabytes, Report } from './report.ts';
import { timeoutsFor } from './timeouts.ts';
import { Writers } from './writers.ts';

const { values: flags } = parseArgs({
  options: {
    minutes: { type: 'string', default: '10' },
    /** Compacts the log early, and does not judge growth, which a short run cannot show. */
    short: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
});
const DURATION_MS = Number(flags.minutes) * 60_000;
const WRITERS = flags.short ? 2 : 64;
const KEYS = 20_000;
const VALUE_BYTES = 256;
const SAMPLE_MS = flags.short ? 100 : 1000;
const EARLY_SNAPSHOTS = { snapshot: { everyEntries: 50, keep: 10, storedBytes: 0 } };
/** A run goes on for at most this long after its duration, until the member has caught up. */
const OVERTIME_MS = 120_000;
const PROGRESS_EVERY = 15;

interface Sample {
  /** ms since the writing began. */
  readonly at: number;
  readonly resident: number;
  readonly disk: number;
}

async function main(): Promise<number> {
  const report = new Report('endurance', flags.json);
  const cluster = await ProcessCluster.start({
    size: 3,
    options: flags.short ? EARLY_SNAPSHOTS : {},
  });
  const leader = await cluster.leader();
  const late = cluster.members.find((member) => member !== leader)!;
  const client = await connect({
    endpoints: cluster.endpoints,
    timeouts: timeoutsFor(flags.short),
  });
  const samples = new Map<Member, Sample[]>(cluster.members.map((member) => [member, []]));

  const writers = new Writers(client.kv('endurance'), {
    writers: WRITERS,
    pause: flags.short ? 20 : 0,
    valueBytes: VALUE_BYTES,
    key: (n) => `k${(n * 7919) % KEYS}`,
  });
  const began = performance.now();
  const elapsed = (): number => performance.now() - began;
  await late.stop();
  const stoppedAt = Math.max(...(await statusesOf(cluster)).map(({ lastIndex }) => lastIndex));
  const isCompacted = async () =>
    (await statusesOf(cluster)).every(({ firstIndex }) => firstIndex > stoppedAt + 1);
  let backAt = 0;
  let caughtUpAfter = 0;
  for (let tick = 0; elapsed() < DURATION_MS + (caughtUpAfter === 0 ? OVERTIME_MS : 0); tick += 1) {
    await new Promise((resolve) => setTimeout(resolve, SAMPLE_MS));
    for (const [member, taken] of samples)
      if (member.isRunning) taken.push(await sample(member, elapsed()));
    if (!late.isRunning && elapsed() >= DURATION_MS / 2 && (await isCompacted())) {
      await late.start();
      backAt = elapsed();
    }
    if (backAt > 0 && caughtUpAfter === 0 && (await hasCaughtUp(late, leader))) {
      caughtUpAfter = elapsed() - backAt;
    }
    if (tick % PROGRESS_EVERY === 0) report.progress(lineOf(samples, writers, late));
  }
  const seconds = elapsed() / 1000;
  await writers.end();
  const state = await cluster.converged();
  const { events } = await late.stats();

  const growth = Object.fromEntries(
    [...samples].map(([member, taken]) => {
      const from = member === late ? backAt + caughtUpAfter : DURATION_MS / 2;
      return [`n${member.id}`, growthOf(taken.filter(({ at }) => at >= from))];
    }),
  );
  const wrong = flags.short
    ? []
    : Object.entries(growth).flatMap(([name, grown]) => errorsOf(name, grown));
  if (caughtUpAfter === 0) wrong.push('the member that was stopped never caught up');
  if (events.SnapshotInstalled === undefined) wrong.push('it caught up without a snapshot');
  await client.close();
  await cluster.stop();

  const rate = Math.round(writers.acknowledged / seconds);
  const flat = Object.entries(growth).map(
    ([name, { resident, disk }]) => `${name} resident ${shown(resident)}, disk ${shown(disk)}`,
  );
  const line =
    `${writers.acknowledged} writes (${rate}/s); caught up by snapshot in ${(caughtUpAfter / 1000).toFixed(1)} s after ` +
    `${Math.round(backAt / 1000)} s away; from the third to the last quarter: ${flat.join('; ')}; state ${state}`;
  const measurements = { writes: writers.acknowledged, rate, backAt, caughtUpAfter, growth, state };
  return report.end(line, measurements, wrong);
}

const statusesOf = (cluster: ProcessCluster) =>
  Promise.all(cluster.running().map((member) => member.status()));

async function sample(member: Member, at: number): Promise<Sample> {
  const { metrics } = await member.stats();
  return { at, resident: metrics.process.residentBytes, disk: metrics.store.diskBytes };
}

/** True if the member lags by no more than a moment's writes at full speed. */
async function hasCaughtUp(late: Member, leader: Member): Promise<boolean> {
  const [own, known] = await Promise.all([late.stats(), leader.stats()]);
  return known.status.commitIndex - own.status.appliedIndex < 5000;
}

type Growths = Readonly<Record<'resident' | 'disk', Growth>>;

const growthOf = (samples: readonly Sample[]): Growths => ({
  resident: measureGrowth(samples.map(({ resident }) => resident)),
  disk: measureGrowth(samples.map(({ disk }) => disk)),
});

function errorsOf(name: string, growths: Growths): string[] {
  return Object.entries(growths).flatMap(([what, growth]) => {
    if (!isGrowing(growth, NOISE_BYTES)) return [];
    const [first, second] = growth.map(megabytes);
    return [`${name}: ${what} grows, from ${first} to ${second} MB on average`];
  });
}

const shown = ([first, second, peak]: Growth): string =>
  `${megabytes(first)} -> ${megabytes(second)} MB (at most ${megabytes(peak)})`;

function lineOf(samples: Map<Member, Sample[]>, writers: Writers, late: Member): string {
  const each = [...samples].map(([member, taken]) => {
    const last = taken.at(-1);
    if (last === undefined || !member.isRunning) return `n${member.id} stopped`;
    const mark = member === late ? '*' : '';
    return `n${member.id}${mark} ${megabytes(last.resident)} MB, disk ${megabytes(last.disk)} MB`;
  });
  return `${writers.acknowledged} writes; ${each.join('; ')}`;
}

process.exit(await main());
