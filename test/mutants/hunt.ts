/**
 * Runs in a process of its own, bundled with a mutant (or with none): scenarios under seeds until
 * the expected rule fires, one hunt at a time as the program asks. Also shrinks what it found, in
 * the world in which the bug lives.
 */
import { parseScenario, shrinkRun } from 'seedraft';
import { type Plan, type RunResult, run, scenarioToPlan } from 'seedraft/sim';
import { probes } from './probed.ts';

export interface Place {
  readonly scenario: string;
  readonly text: string;
  readonly seeds: readonly string[];
}

export interface HuntTask {
  readonly type: 'hunt';
  /**
   * Any of these is what is looked for. Null: nothing may be found, and a run that is not judged
   * counts as a find (the clean house). `any`: whatever ends a campaign.
   */
  readonly rules: readonly string[] | 'any' | null;
  /** Only these rules watch (beside linearizability and the liveness phase); absent: all. */
  readonly only?: readonly string[];
  readonly places: readonly Place[];
}

export interface ShrinkTask {
  readonly type: 'shrink';
  readonly scenario: string;
  readonly text: string;
  readonly seed: string;
  /** Milliseconds of wall time. */
  readonly patience: number;
}

export interface ProbeTask {
  readonly type: 'probe';
  /** They take turns, so that a machine whose speed changes favours none. */
  readonly places: readonly Place[];
  /** CPU time after which the further seeds of a place are left out. */
  readonly secondsEach?: number;
}

export type Task = HuntTask | ShrinkTask | ProbeTask;

export interface Found {
  readonly rule: string;
  readonly sentence: string;
  readonly where: string;
  readonly seed: string;
  /** To the violation. */
  readonly events: number;
}

export interface HuntResult {
  readonly found: Found | null;
  /** Seeds run in the scenario of the find, or in all of them. */
  readonly seeds: number;
  readonly seconds: number;
  /** Other rules that fired on the way, with how often. */
  readonly others: Readonly<Record<string, number>>;
}

export interface Probed {
  /** By probe: the seeds that met it. */
  readonly met: Readonly<Record<string, readonly string[]>>;
  /** By seed: the CPU time of its run. */
  readonly seconds: Readonly<Record<string, number>>;
}

export interface Shrunk {
  readonly rawEvents: number;
  readonly events: number;
  /** False: patience ended it. */
  readonly finished: boolean;
  readonly seconds: number;
  /** What people would keep: its scenario file, and the seed under which that fails. */
  readonly kept: Place;
}

function planOf(scenario: string, text: string, seed: string): Plan {
  const loaded = parseScenario(text);
  if (!loaded.ok) throw new Error(`${scenario}: ${loaded.problems[0]?.message}`);
  return scenarioToPlan(loaded.scenario, seed);
}

/**
 * A crash of the simulator breaks no rule; and the clean house must pass, not merely fail to be
 * judged.
 */
function verdictOf({ rules }: HuntTask, result: RunResult): string | null {
  if (result.verdict === 'error') return 'ERROR';
  if (rules === null && result.verdict === 'inconclusive') return 'INCONCLUSIVE';
  return result.rule;
}

function isLookedFor({ rules }: HuntTask, rule: string): boolean {
  return rules === null || rules === 'any' || rules.includes(rule);
}

function hunt(task: HuntTask): HuntResult {
  const began = performance.now();
  const others: Record<string, number> = {};
  const end = (found: Found | null, seeds: number): HuntResult => {
    const seconds = Math.round(performance.now() - began) / 1000;
    return { found, seeds, seconds, others };
  };
  let total = 0;
  for (const { scenario, text, seeds } of task.places) {
    for (const [n, seed] of seeds.entries()) {
      const options = task.only === undefined ? {} : { rules: task.only };
      const result = run(planOf(scenario, text, seed), options);
      total += 1;
      const rule = verdictOf(task, result);
      if (rule === null) continue;
      if (!isLookedFor(task, rule)) {
        others[rule] = (others[rule] ?? 0) + 1;
        continue;
      }
      const { events } = result;
      const sentence = result.sentence ?? result.reason ?? '';
      return end({ rule, sentence, where: scenario, seed, events }, n + 1);
    }
  }
  return end(null, total);
}

function shrink({ scenario, text, seed, patience }: ShrinkTask): Shrunk | null {
  const began = performance.now();
  const until = began + patience;
  const plan = planOf(scenario, text, seed);
  const shrunk = shrinkRun(plan, run(plan), {
    own: undefined,
    origin: { scenario, seed },
    budget: { runs: 2_000, stop: () => performance.now() > until },
    onProgress: () => {},
  });
  if (shrunk === null) return null;
  const { rawEvents, finished, artifacts, result } = shrunk;
  const seconds = Math.round(performance.now() - began) / 1000;
  const kept = { scenario, text: artifacts.scenario, seeds: [shrunk.plan.seed] };
  return { rawEvents, events: result.events, finished, seconds, kept };
}

/** What was met while the code was loaded counts for every seed. */
const always = [...probes.met];

function probe({ places, secondsEach = Infinity }: ProbeTask): Probed {
  const met: Record<string, string[]> = {};
  const seconds: Record<string, number> = {};
  const measure = ({ scenario, text }: Place, seed: string): number => {
    probes.met = new Set(always);
    const plan = planOf(scenario, text, seed);
    const before = process.cpuUsage();
    const { verdict, sentence, reason } = run(plan);
    const { user, system } = process.cpuUsage(before);
    if (verdict !== 'pass' && verdict !== 'inconclusive') {
      throw new Error(`${scenario}, seed ${seed}, fails without a mistake: ${sentence ?? reason}`);
    }
    for (const id of probes.met) met[id] = [...(met[id] ?? []), seed];
    return (user + system) / 1e6;
  };
  const lanes = places.map((place) => ({ place, waiting: [...place.seeds], spent: 0 }));
  for (;;) {
    const open = lanes.filter(({ waiting, spent }) => waiting.length > 0 && spent < secondsEach);
    const [lane] = open.sort((one, other) => one.spent - other.spent);
    if (lane === undefined) return { met, seconds };
    const seed = lane.waiting.shift()!;
    seconds[seed] ??= measure(lane.place, seed);
    lane.spent += seconds[seed];
  }
}

function answerTo(task: Task): unknown {
  if (task.type === 'probe') return probe(task);
  return task.type === 'hunt' ? hunt(task) : shrink(task);
}

process.on('message', (task: Task) => process.send?.({ answer: answerTo(task) }));
