/**
 * Runs seeds of the scenario `steady`. It fails if a run does, if under four fifths of the runs
 * could be judged, or if some temporary state of the table was never held. Keys have no migrations,
 * so further seeds run a definition with tables.
 */
import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { loadConfig, parseScenario, simulate } from 'seedraft';
import { TEMPORARY_STATES } from '../../packages/replica/src/index.ts';
import { run, scenarioToPlan } from '../../sim/src/index.ts';

/** With fewer seeds, a rare state may be missing by chance. */
const SEEDS_FOR_ALL_STATES = 500;
/** A run with tables costs three times as much, so there is one for this many others. */
const SEEDS_PER_TABLE_RUN = 25;
const SHOP = 'test/machine/shop.ts';

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '5000' },
    root: { type: 'string', default: `${randomInt(2 ** 31)}` },
    json: { type: 'boolean' },
  },
});
const parsed = parseScenario(readFileSync('scenarios/steady.yaml', 'utf8'));
if (!parsed.ok) throw new Error(parsed.problems[0]!.message);

const shop = await loadConfig(SHOP);

const seeds = Number(values.seeds);
const runs = seeds + Math.floor(seeds / SEEDS_PER_TABLE_RUN);
const held = Object.fromEntries(Object.keys(TEMPORARY_STATES).map((name) => [name, 0]));
const failures: string[] = [];
let judged = 0;
for (let n = 1; n <= runs; n += 1) {
  const seed = `${values.root}/${n}`;
  const hasTables = n > seeds;
  const { verdict, sentence, reason, rules, notes } = hasTables
    ? simulate(shop, 'steady', seed)
    : run(scenarioToPlan(parsed.scenario, seed));
  judged += rules.L10 ?? 0;
  for (const name of Object.keys(held)) held[name]! += notes[`held:${name}`] ?? 0;
  if (verdict === 'pass') continue;
  failures.push(seed);
  const config = hasTables ? ` --config ${SHOP}` : '';
  console.error(`npx seedraft run steady --seed ${seed}${config}: ${sentence ?? reason}`);
}

const neverHeld = Object.keys(held).filter((name) => held[name] === 0);
console.log(JSON.stringify({ runs, judged, failures, held, neverHeld }, null, values.json ? 0 : 2));
const isVacuous = runs >= SEEDS_FOR_ALL_STATES && (neverHeld.length > 0 || judged < 0.8 * runs);
if (failures.length > 0 || isVacuous) process.exitCode = 1;
