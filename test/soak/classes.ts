/**
 * Runs seeds of a class without `digest`. No sound member may stop, whatever upgrades, restores,
 * edited helpers and orders of chunks it meets. For each ten of those seeds, one more has members
 * that diverge, which they must find within a minute.
 */
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { DIVERGENCES, runClass } from './class-runs.ts';
import { Report } from './report.ts';

const SEEDS_PER_DIVERGENCE = 10;
const MOST_SECONDS = 60;

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '1000' },
    root: { type: 'string', default: `${randomInt(2 ** 31)}` },
    json: { type: 'boolean' },
  },
});
const seeds = Number(values.seeds);
const report = new Report('classes', values.json === true);
const totals = { seeds, upgrades: 0, restores: 0, hashedSnapshots: 0, found: 0, slowestFind: 0 };
const wrong: string[] = [];

for (let n = 1; n <= seeds; n += 1) {
  const seed = `${values.root}/${n}`;
  const sound = runClass(seed, 'none');
  for (const key of ['upgrades', 'restores', 'hashedSnapshots'] as const) totals[key] += sound[key];
  if (sound.alarm ?? sound.failure) wrong.push(`seed ${seed}: ${sound.alarm ?? sound.failure}`);
  if (n % 100 === 0) report.progress(`${n} seeds`);
  if (n % SEEDS_PER_DIVERGENCE !== 0) continue;

  const divergence = DIVERGENCES[(n / SEEDS_PER_DIVERGENCE) % DIVERGENCES.length]!;
  const { alarm, failure, secondsToFind } = runClass(seed, divergence);
  if (alarm !== null && secondsToFind >= 0 && secondsToFind <= MOST_SECONDS) {
    totals.found += 1;
    totals.slowestFind = Math.max(totals.slowestFind, secondsToFind);
  } else wrong.push(`seed ${seed}, divergence '${divergence}': ${failure ?? 'not found in time'}`);
}

const { upgrades, restores, hashedSnapshots, found, slowestFind } = totals;
process.exitCode = report.end(
  `${seeds} sound runs of root ${values.root} with ${upgrades} upgrades, ${restores} restores and ${hashedSnapshots} compared snapshots; ${found} divergences found, each within ${slowestFind.toFixed(1)} s`,
  totals,
  wrong,
);
