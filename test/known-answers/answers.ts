/**
 * Known answers for the random stream, drawn plans and whole runs. They are pinned separately, so
 * that a difference shows which of the three changed.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { parseScenario } from 'seedraft';
import { hash64 } from 'seedraft/codec';
import {
  defineScenario,
  expandSeed,
  type Plan,
  type Protocol,
  Randomness,
  type RunResult,
  run,
  type ScenarioInput,
  scenarioToPlan,
  subjectOf,
} from '../../sim/src/index.ts';
import { ROOT } from '../mutants/root.ts';
import { echo, hasty } from '../sim/counter-protocol.ts';
import { ELECTION, type Played, SCHEDULES } from './schedules.ts';
import { searchAnswer } from './search.ts';

export const FILE = path.join(ROOT, 'test/known-answers/answers.json');
const SCENARIOS = ['swarm', 'paper/figure-8', 'disks/torn-tails', 'membership/joint-leader-crash'];
const SEEDS = ['1', '2', '3', 'a longer seed, with ünïcode', '4294967296'];

export type Answers = Record<'stream' | 'plans' | 'runs', Record<string, string>>;

const hex = ({ hi, lo }: { hi: number; lo: number }): string =>
  (hi >>> 0).toString(16).padStart(8, '0') + (lo >>> 0).toString(16).padStart(8, '0');

function streamAnswer(seed: string): string {
  const randomness = new Randomness(expandSeed(seed));
  const words: number[] = [];
  for (const purpose of ['latency', 'drop']) {
    const stream = randomness.stream(purpose, 2, 3);
    for (let n = 0; n < 8; n += 1) words.push(stream.uint32());
  }
  return words.map((word) => word.toString(16).padStart(8, '0')).join('');
}

const planAnswer = (plan: Plan): string =>
  hex(hash64(new TextEncoder().encode(JSON.stringify(plan))));

/** Returns the run's hash, with its verdict if it did not pass. */
function runAnswer({ hash, verdict, rule, sentence, reason }: RunResult): string {
  return verdict === 'pass' ? hash : `${hash} ${verdict} ${rule ?? ''}: ${sentence ?? reason}`;
}

const PROTOCOLS: Readonly<Record<string, () => Protocol>> = {
  counter: echo,
  'hasty counter': hasty,
};
/** With this crash, the hasty protocol gives out a number twice. */
const CRASH: NonNullable<ScenarioInput['faults']> = [
  { at: '1s', crash: 'leader', when: 'persist-pending', disk: 'dropped', restart: '100ms' },
];

function protocolAnswer(own: Protocol, seed: string): string {
  const scenario = defineScenario({ name: 'protocol', swarm: 'all', faults: CRASH });
  return runAnswer(run(scenarioToPlan(scenario, seed, subjectOf(own)), { own }));
}

function scheduleAnswer({ cluster, steps, ...options }: Played, seed: string): string {
  const schedule = [...ELECTION, ...steps];
  const plan = scenarioToPlan(defineScenario({ name: 'steps', cluster, schedule }), seed);
  return runAnswer(run(plan, options));
}

/** Selects the quick runs: those with seed 1 whose names do not begin with "swarm" or "search". */
export const isShortRun = (name: string): boolean => /^(?!swarm|search).* 1$/.test(name);

/** Returns the recorded answers, keeping only the runs that `isWanted` accepts. */
export function recordedAnswers(isWanted: (run: string) => boolean): Answers {
  const all = JSON.parse(readFileSync(FILE, 'utf8')) as Answers;
  const runs = Object.entries(all.runs).filter(([name]) => isWanted(name));
  return { ...all, runs: Object.fromEntries(runs) };
}

/**
 * Computes the current values of everything that is recorded for the seeds. Skips the simulations
 * whose names `isWanted` rejects.
 */
export function answers(isWanted: (run: string) => boolean = () => true): Answers {
  const result: Answers = { stream: {}, plans: {}, runs: {} };
  const addRun = (name: string, answer: () => string): void => {
    if (isWanted(name)) result.runs[name] = answer();
  };
  for (const seed of SEEDS) result.stream[seed] = streamAnswer(seed);
  for (const name of SCENARIOS) {
    const file = path.join(ROOT, 'scenarios', `${name}.yaml`);
    const loaded = parseScenario(readFileSync(file, 'utf8'));
    if (!loaded.ok) throw new Error(`${file}: ${loaded.problems[0]?.message}`);
    for (const seed of SEEDS) {
      const plan = scenarioToPlan(loaded.scenario, seed);
      result.plans[`${name} ${seed}`] = planAnswer(plan);
      addRun(`${name} ${seed}`, () => run(plan).hash);
    }
  }
  // A swarm draws only some of its faults for each seed, and a plan costs little.
  const swarm = defineScenario({ name: 'swarm', swarm: 'all' });
  for (let n = 0; n < 8; n += 1)
    result.plans[`swarm seed-${n}`] = planAnswer(scenarioToPlan(swarm, `seed-${n}`));
  for (const seed of SEEDS) {
    for (const [name, create] of Object.entries(PROTOCOLS)) {
      addRun(`${name} ${seed}`, () => protocolAnswer(create(), seed));
    }
    for (const [name, played] of Object.entries(SCHEDULES)) {
      addRun(`${name} ${seed}`, () => scheduleAnswer(played, seed));
    }
  }
  const bare = defineScenario({ name: 'bare', swarm: 'all', bare: true });
  addRun('bare series', () => run(scenarioToPlan(bare, '1')).seriesHash!);
  addRun('search', () => searchAnswer(false, '1'));
  for (const seed of SEEDS.slice(0, 2))
    addRun(`search with a bug ${seed}`, () => searchAnswer(true, seed));
  return result;
}
