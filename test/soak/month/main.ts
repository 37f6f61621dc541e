/**
 * A month in an hour: a cluster with keys on disk and one with tables run with thresholds so small
 * that their rare work happens all the time. It fails for a wrong value, a member that stops or
 * reports damage, a backup that fails its check, and disk, memory or open files that keep growing.
 */
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { S3Server } from '../../server/s3-server.ts';
import { Report } from '../report.ts';
import { ClusterRun } from './cluster-run.ts';
import { STORES } from './stores.ts';

const BUCKET = 'backups';
const PROGRESS_LINES = 20;

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '3600' },
    rate: { type: 'string', default: '4' },
    only: { type: 'string', default: Object.keys(STORES).join() },
    /** Seeds the writes and faults. Their timing differs from run to run. */
    seed: { type: 'string', default: `${randomInt(1, 2 ** 30)}` },
    /** Does not judge growth, which a short run cannot show. */
    short: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
});
const [seconds, rate, seed] = [Number(values.seconds), Number(values.rate), Number(values.seed)];
const report = new Report('month', values.json);
const objects = new S3Server(BUCKET);
await objects.start();
Object.assign(process.env, objects.environment);
// An ordinary exit ends the members, and deletes their directories.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
const wrong: string[] = [];

function fail(message: string): void {
  wrong.push(`after ${report.seconds.toFixed(0)} s, ${message}`);
  report.progress(message);
}

async function runOn(name: string) {
  const prefix = `s3://${BUCKET}/${name}/`;
  const run = await ClusterRun.start({ name, seconds, rate, seed, prefix, report });
  let shownAt = 0;
  const show = (): void => {
    for (const [{ id }, usage] of run.usage)
      report.progress(`${name} n${id}: ${usage.describe(shownAt)}`);
    shownAt = report.seconds;
    // The store would remember every request.
    objects.asked.length = 0;
  };
  const progress = setInterval(show, 1000 * Math.max(20, seconds / PROGRESS_LINES));
  try {
    await run.run();
    for (const [{ id }, usage] of values.short ? [] : run.usage)
      for (const message of usage.growing(report.seconds / 3)) fail(`${name} n${id}: ${message}`);
  } catch (error) {
    fail(`${name}: ${(error as Error).message}`);
  }
  clearInterval(progress);
  show();

  const compactions: number[] = [];
  for (const usage of run.usage.values())
    for (const [level, count] of usage.compactions.entries())
      compactions[level] = (compactions[level] ?? 0) + (count ?? 0);
  const { writes, deletions } = run.model;
  return [name, { writes, deletions, ...run.counts, compactions }] as const;
}

report.progress(`seed ${seed}`);
const results = await Promise.all(values.only.split(',').map(runOn));
const lines = results.map(
  ([name, { writes, compared, backups, kills, restarts, compactions }]) =>
    `${name}: ${writes} writes, ${compared} point reads compared, ${backups} backups, ${kills} kills, ${restarts} restarts, ${compactions.join('/')} compactions by level`,
);
process.exit(report.end(lines.join('; '), Object.fromEntries(results), wrong));
