/**
 * Measures the scenarios `bare`, `steps` and `swarm`: events per CPU second, and the time to find a
 * planted bug.
 */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { SIMULATOR_FLAGS } from '../../packages/support/src/simulator-flags.ts';
import { setV8Flags } from '../../packages/support/src/v8-flags.ts';
import type { HuntResult } from '../mutants/hunt.ts';
import { type HuntProcess, seedRange, targetOf } from '../mutants/hunt-process.ts';
import { type Mutant, patchesOf } from '../mutants/mutant.ts';
import { MUTANTS } from '../mutants/mutants.ts';
import { ROOT } from '../mutants/root.ts';
import { measureShares } from './shares.ts';

const ROOTS = ['a', 'b', 'c'];
const LIMIT_SECONDS = 10;
const SPEED_SEEDS = { warmUp: 6, measured: 16 };

/** The scenarios of a campaign take turns. */
const CAMPAIGNS: Readonly<Record<string, readonly string[]>> = {
  bare: ['bare'],
  steps: ['steps'],
  swarm: ['swarm'],
  'swarm+steps': ['swarm', 'steps'],
  'all three': ['bare', 'swarm', 'steps'],
};

/**
 * Whether a planted bug breaks a safety rule. That excludes S13 (needless elections) and the rules
 * after S21, which concern such things as wasted work.
 */
const breaksSafety = ({ expectedRule }: Mutant): boolean =>
  /^S([1-9]|1[0-24-9]|2[01])$/.test(expectedRule);
const isInCore = (bug: Mutant): boolean =>
  patchesOf(bug).every(({ file }) => file.startsWith('packages/core/'));

const UNSAFE = MUTANTS.filter(breaksSafety);
const SETS: Readonly<Record<string, readonly Mutant[]>> = {
  core: UNSAFE.filter(isInCore).filter((_, at) => at % 3 < 2),
  outside: UNSAFE.filter((bug) => !isInCore(bug)).filter((_, at) => at % 3 === 0),
};

type Flags = Readonly<Partial<Record<'only' | 'scale' | 'build', string | undefined>>>;
type Say = (line: string) => void;
interface Campaign {
  readonly name: string;
  readonly scenarios: readonly string[];
  readonly build: string;
}

const importFrom = <T>(build: string, file: string): Promise<T> =>
  import(pathToFileURL(path.join(build, file)).href);

export async function benchSteps(flags: Flags, say: Say): Promise<Record<string, unknown>> {
  const usual = ['speed', ...Object.keys(SETS)];
  const parts = [...usual, 'shares'];
  const only = flags.only?.split(',') ?? usual;
  const named = MUTANTS.filter(({ id }) => only.includes(id));
  if (only.some((word) => !parts.includes(word) && !named.some(({ id }) => id === word)))
    throw new Error(`--only takes ${parts.join(', ')} and ids of planted bugs, such as M5`);
  const other = path.resolve(flags.build ?? ROOT);
  if (!existsSync(path.join(other, 'test/dist/mutants')))
    throw new Error('--build takes the folder of a clone in which npm run build has run');
  const campaigns = Object.entries(CAMPAIGNS).map(([name, scenarios]) => ({
    name,
    scenarios,
    build: scenarios.includes('bare') ? ROOT : other,
  }));
  if (other !== ROOT) say(`The campaigns without bare cores are those of ${other}`);

  const report: Record<string, unknown> = {};
  if (only.includes('speed')) report.speed = await measureSpeed(campaigns, say);
  const limit = LIMIT_SECONDS * Number(flags.scale ?? 1);
  if (only.includes('shares')) report.shares = await measureShares(limit, say);
  for (const [set, bugs] of Object.entries({ ...SETS, named })) {
    if (bugs === named ? named.length === 0 : !only.includes(set)) continue;
    say(`\n${set}: CPU seconds to the first failure under each root, warm, at most ${limit}`);
    report[set] = await measureFinds(campaigns, bugs, limit, say);
  }
  return report;
}

async function measureSpeed(campaigns: readonly Campaign[], say: Say): Promise<object> {
  setV8Flags(SIMULATOR_FLAGS);
  const { parseScenario } = await import('seedraft');
  const pairs = new Map(
    campaigns.flatMap(({ build, scenarios }) =>
      scenarios.map((name) => [build + name, { build, name, events: 0, seconds: 0 }]),
    ),
  );
  for (let seed = -SPEED_SEEDS.warmUp; seed < SPEED_SEEDS.measured; seed += 1) {
    for (const pair of pairs.values()) {
      const sim = await importFrom<typeof import('../../sim/src/index.ts')>(
        pair.build,
        'sim/dist/index.js',
      );
      const read = parseScenario(targetOf(pair.name, []).text);
      if (!read.ok) throw new Error(`${pair.name}: ${read.problems[0]?.message}`);
      const before = process.cpuUsage();
      const result = sim.run(sim.scenarioToPlan(read.scenario, String(seed)));
      const { user, system } = process.cpuUsage(before);
      if (seed < 0) continue;
      pair.events += (result.searched ?? result).events;
      pair.seconds += (user + system) / 1e6;
    }
  }

  say(`\n${SPEED_SEEDS.measured} seeds in a warm process`);
  const rates = campaigns.map(({ name, build, scenarios }) => {
    const sum = (key: 'events' | 'seconds'): number =>
      scenarios.reduce((total, one) => total + pairs.get(build + one)![key], 0);
    const rate = Math.round(sum('events') / sum('seconds'));
    say(`  ${name}: ${sum('seconds').toFixed(1)} CPU seconds, of ${rate} events each`);
    return [name, rate];
  });
  return Object.fromEntries(rates);
}

/**
 * Plants the bugs in `build` with that build's own patches, since the patches of this checkout may
 * not apply to its sources.
 */
async function plantIn(build: string, bugs: readonly Mutant[], folder: string) {
  const own = <T>(name: string): Promise<T> => importFrom(build, `test/dist/mutants/${name}.js`);
  const { MUTANTS: all } = await own<typeof import('../mutants/mutants.ts')>('mutants');
  const { switchable } = await own<typeof import('../mutants/switchable.ts')>('switchable');
  const hunting = await own<typeof import('../mutants/hunt-process.ts')>('hunt-process');
  const planted = all.filter(({ id }) => bugs.some((bug) => bug.id === id));
  if (planted.length < bugs.length) throw new Error(`${build} lacks some bugs; give --only`);
  return hunting.HuntProcess.plant([switchable(planted)], mkdtempSync(`${folder}/`));
}

/**
 * Returns the seconds to find each bug, by campaign, bug and root seed, or Infinity on a timeout.
 */
async function measureFinds(
  campaigns: readonly Campaign[],
  bugs: readonly Mutant[],
  limit: number,
  say: Say,
): Promise<object> {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-steps-'));
  const hunters = new Map<string, HuntProcess>();
  // Campaigns of the same build reuse each other's runs, which saves time and reduces noise.
  const runs = new Map<string, HuntResult>();
  async function hunt(build: string, scenario: string, seeds: string[], bug = '') {
    if (!hunters.has(build)) hunters.set(build, await plantIn(build, bugs, folder));
    const key = `${build} ${scenario} ${seeds}`;
    const task = { bug, rules: 'any', targets: [targetOf(scenario, seeds)] } as const;
    if (!runs.has(key)) runs.set(key, await hunters.get(build)!.hunt(task));
    return runs.get(key)!;
  }

  async function secondsToFind({ build, scenarios }: Campaign, bug: string, root: string) {
    for (let turn = 0, spent = 0; spent < limit; turn += 1) {
      // Each bug has its own seeds, so that one lucky seed cannot improve several results.
      const seed = `${root}/${bug}/${Math.floor(turn / scenarios.length)}`;
      const ran = await hunt(build, scenarios[turn % scenarios.length]!, [seed], bug);
      spent += ran.cpuSeconds;
      if (ran.found !== null && spent <= limit) return spent;
    }
    return Infinity;
  }

  const row = (cells: string[]): void =>
    say(`  ${cells.map((cell) => cell.padEnd(20)).join(' ')}`.trimEnd());
  const seconds: Record<string, Record<string, number[]>> = {};
  try {
    for (const { build, scenarios } of campaigns) {
      for (const scenario of scenarios) {
        // These runs also warm the process up.
        const { found } = await hunt(build, scenario, seedRange(1, SPEED_SEEDS.warmUp));
        if (found) throw new Error(`${scenario}, seed ${found.seed}, fails without a planted bug`);
      }
    }
    row(['', ...campaigns.map(({ name }) => name)]);
    for (const { id } of bugs) {
      for (const campaign of campaigns) {
        const times: number[] = [];
        for (const root of ROOTS) times.push(await secondsToFind(campaign, id, root));
        seconds[campaign.name] = { ...seconds[campaign.name], [id]: times };
      }
      row([id, ...campaigns.map(({ name }) => seconds[name]![id]!.map(shown).join(' '))]);
    }
  } finally {
    for (const hunter of hunters.values()) await hunter.stop();
    rmSync(folder, { recursive: true, force: true });
  }

  for (const [name, byBug] of Object.entries(seconds))
    say(`  ${name}: ${summary(Object.values(byBug), limit)}`);
  return seconds;
}

const shown = (seconds: number): string => (seconds === Infinity ? '-' : seconds.toFixed(2));

function summary(byBug: readonly number[][], limit: number): string {
  const always = byBug.filter((times) => times.every(Number.isFinite)).length;
  const ever = byBug.filter((times) => times.some(Number.isFinite)).length;
  const logs = byBug.flat().map((time) => Math.log(Math.min(time, limit)));
  const mean = Math.exp(logs.reduce((sum, one) => sum + one) / logs.length);
  return `${always} of ${byBug.length} found under all roots, ${ever} under some; geometric mean ${mean.toFixed(3)} s`;
}
