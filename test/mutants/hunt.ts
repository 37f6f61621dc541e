/**
 * The program of a hunt process, bundled with a mutant or with none. It runs scenarios until the
 * expected rule fires. It also shrinks failures, which only reproduce in a build with the bug.
 */

import { SIMULATOR_FLAGS } from '../../packages/support/src/simulator-flags.ts';
import { setV8Flags } from '../../packages/support/src/v8-flags.ts';
// Importing these from `seedraft` would make the bundler read twice as many files for each mutant.
import { parseScenario } from '../../packages/testbed/src/scenario-file.ts';
import { shrinkRun } from '../../packages/testbed/src/shrink/shrink-run.ts';
import { type Plan, type RunResult, run, scenarioToPlan } from '../../sim/src/index.ts';
import { takeReached } from '../coverage/recorder.ts';

export interface Target {
  readonly scenario: string;
  readonly text: string;
  readonly seeds: readonly string[];
}

export interface HuntTask {
  readonly type: 'hunt';
  /**
   * The rules to look for; `any` accepts whatever would fail a campaign. Null is for the build
   * without a bug, where an inconclusive run also counts as a finding.
   */
  readonly rules: readonly string[] | 'any' | null;
  /** The rules to check, besides linearizability and the liveness phase. The default is all. */
  readonly only?: readonly string[];
  /**
   * Repeats a run that another rule has ended, with only the rules that are looked for. A rule that
   * sees the cause of a bug would otherwise hide the one that sees its effect.
   */
  readonly retriesAlone?: boolean;
  /** The bug to switch on, in a build of switchable.ts. */
  readonly bug?: string;
  /** CPU time after which no further seed begins. */
  readonly cpuSeconds?: number;
  readonly targets: readonly Target[];
}

export interface ShrinkTask {
  readonly type: 'shrink';
  readonly scenario: string;
  readonly text: string;
  readonly seed: string;
  /** Milliseconds of wall time. */
  readonly timeout: number;
}

export interface ProbeTask {
  readonly type: 'probe';
  /** The targets take turns, so that a change in the machine's speed favours none of them. */
  readonly targets: readonly Target[];
  /** CPU time after which the remaining seeds of a target are skipped. */
  readonly secondsEach?: number;
}

export type Task = HuntTask | ShrinkTask | ProbeTask;

export interface Found {
  readonly rule: string;
  readonly sentence: string;
  readonly where: string;
  readonly seed: string;
  /** The number of events up to the violation. */
  readonly events: number;
  /** The rule that ends this run earlier, unless it is off. */
  readonly behind: string | null;
}

export interface HuntResult {
  readonly found: Found | null;
  /** Seeds run in the scenario of the finding, or in all of them. */
  readonly seeds: number;
  readonly seconds: number;
  readonly cpuSeconds: number;
  /** Other rules that fired on the way, with how often. */
  readonly others: Readonly<Record<string, number>>;
}

export interface Probed {
  /** For each coverage probe, by number, the seeds that reached it. */
  readonly met: Readonly<Record<string, readonly string[]>>;
  /** For each seed, the CPU time of its run. */
  readonly seconds: Readonly<Record<string, number>>;
}

export interface Shrunk {
  readonly rawEvents: number;
  readonly events: number;
  /** False if the time limit ended the shrinking. */
  readonly finished: boolean;
  readonly seconds: number;
  /** The shrunk scenario file, and the seed with which it fails. */
  readonly kept: Target;
}

function planOf(scenario: string, text: string, seed: string): Plan {
  const loaded = parseScenario(text);
  if (!loaded.ok) throw new Error(`${scenario}: ${loaded.problems[0]?.message}`);
  return scenarioToPlan(loaded.scenario, seed);
}

/**
 * Names the rule that a run broke. A crash of the simulator gets a name of its own, and so does an
 * inconclusive run of the build without a bug, which has to pass.
 */
function verdictOf({ rules }: HuntTask, result: RunResult): string | null {
  if (result.verdict === 'error') return 'ERROR';
  if (rules === null && result.verdict === 'inconclusive') return 'INCONCLUSIVE';
  return result.rule;
}

function isLookedFor({ rules }: HuntTask, rule: string): boolean {
  return rules === null || rules === 'any' || rules.includes(rule);
}

function cpuSecondsSince(before: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1e6;
}

function hunt(task: HuntTask): HuntResult {
  const began = performance.now();
  const before = process.cpuUsage();
  const others: Record<string, number> = {};
  const end = (found: Found | null, seeds: number): HuntResult => {
    const seconds = Math.round(performance.now() - began) / 1000;
    return { found, seeds, seconds, cpuSeconds: cpuSecondsSince(before), others };
  };

  Object.assign(globalThis, { plantedBug: task.bug });
  let total = 0;
  for (const target of task.targets) {
    for (const [n, seed] of target.seeds.entries()) {
      if (cpuSecondsSince(before) >= (task.cpuSeconds ?? Infinity)) return end(null, total);
      const first = failureOf(task, target, seed, task.only);
      total += 1;
      if (first === null) continue;
      if (isLookedFor(task, first.rule)) return end(first, n + 1);
      others[first.rule] = (others[first.rule] ?? 0) + 1;
      const hidden = failureBehind(first, task, target);
      if (hidden !== null) return end(hidden, n + 1);
    }
  }
  return end(null, total);
}

function failureOf(
  task: HuntTask,
  { scenario, text }: Target,
  seed: string,
  rules: readonly string[] | undefined,
): Found | null {
  const result = run(planOf(scenario, text, seed), rules === undefined ? {} : { rules });
  const rule = verdictOf(task, result);
  if (rule === null) return null;
  const sentence = result.sentence ?? result.reason ?? '';
  return { rule, sentence, where: scenario, seed, events: result.events, behind: null };
}

function failureBehind(first: Found, task: HuntTask, target: Target): Found | null {
  if (!task.retriesAlone || task.rules === null || task.rules === 'any') return null;
  const found = failureOf(task, target, first.seed, task.rules);
  return found !== null && isLookedFor(task, found.rule) ? { ...found, behind: first.rule } : null;
}

function shrink({ scenario, text, seed, timeout }: ShrinkTask): Shrunk | null {
  const began = performance.now();
  const until = began + timeout;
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

/** Probes that were triggered while the code loaded count for every seed. */
const always = takeReached();

function probe({ targets, secondsEach = Infinity }: ProbeTask): Probed {
  const met: Record<string, string[]> = {};
  const seconds: Record<string, number> = {};

  const measure = ({ scenario, text }: Target, seed: string): number => {
    const plan = planOf(scenario, text, seed);
    const before = process.cpuUsage();
    const { verdict, sentence, reason } = run(plan);
    const spent = cpuSecondsSince(before);
    if (verdict !== 'pass' && verdict !== 'inconclusive') {
      throw new Error(`${scenario}, seed ${seed}, fails without a mutant: ${sentence ?? reason}`);
    }
    for (const number of new Set([...always, ...takeReached()]))
      met[number] = [...(met[number] ?? []), seed];
    return spent;
  };

  const queues = targets.map((target) => ({ target, waiting: [...target.seeds], spent: 0 }));
  for (;;) {
    const open = queues.filter(({ waiting, spent }) => waiting.length > 0 && spent < secondsEach);
    const [queue] = open.sort((one, other) => one.spent - other.spent);
    if (queue === undefined) return { met, seconds };
    const seed = queue.waiting.shift()!;
    seconds[seed] ??= measure(queue.target, seed);
    queue.spent += seconds[seed];
  }
}

function answerTo(task: Task): unknown {
  if (task.type === 'probe') return probe(task);
  return task.type === 'hunt' ? hunt(task) : shrink(task);
}

setV8Flags(SIMULATOR_FLAGS);
process.on('message', (task: Task) => process.send?.({ answer: answerTo(task) }));
