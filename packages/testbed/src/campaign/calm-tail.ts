/** Warns about a hand-written scenario whose runs spend most of their time after the last fault. */
import {
  type FaultPlan,
  faultNamed,
  formatDuration,
  type Plan,
  type Scenario,
  type Subject,
  scenarioToPlan,
} from '../../../../sim/src/index.ts';

const SECOND = 1_000_000;
/**
 * The warning suggests running the workload for this long after the last fault, so that the cluster
 * can recover under load.
 */
const RECOVERY = 2 * SECOND;
/** How many seeds are sampled. Fault times may be ranges, and so differ between seeds. */
const SEEDS = 16;
/** The parameters that can make a fault last longer than its `for`. */
const DELAYS = ['restart', 'stall', 'spread', 'rejoin', 'settle', 'age', 'leave', 'after', 'power'];
/** These faults have no fixed duration: it depends on how fast the cluster reacts. */
const SERIES = ['rolling-restart', 'reboots', 'interrupt'];

/** Returns no warning if the scenario sets its duration explicitly. */
export function calmTailNote(file: string, scenario: Scenario, subject: Subject): string[] {
  const { faults, swarm, workload, network, search, expect } = scenario;
  const isPlain = swarm.length === 0 && !network.drop && search !== 'steps' && expect === 'pass';
  if (faults.length === 0 || !isPlain || (workload.for ?? workload.calls) !== undefined) return [];
  const plans = plansOf(scenario, subject);
  const last = Math.max(0, ...plans.flatMap((plan) => plan.faults.map(endOf)));
  const end = Math.ceil(last / SECOND) * SECOND;
  const duration = plans[0]?.duration ?? 0;
  if (2 * end > duration || end + RECOVERY >= duration) return [];
  return [
    `${file} is calm from ${formatDuration(end)} to its end at ${formatDuration(duration)}: no fault begins or ends there. To try more seeds in the same time, set workload.for to ${formatDuration(end + RECOVERY)}`,
  ];
}

function plansOf(scenario: Scenario, subject: Subject): Plan[] {
  try {
    return Array.from({ length: scenario.ranged ? SEEDS : 1 }, (_, index) =>
      scenarioToPlan(scenario, `${index + 1}`, subject),
    );
  } catch {
    // Ignore the error here, since the scenario's first run will report it.
    return [];
  }
}

function endOf({ fault, at, duration, parameters, trigger }: FaultPlan): number {
  const isEndless = duration === 0 && faultNamed(fault)?.window !== undefined;
  if (isEndless || trigger !== undefined || SERIES.includes(fault)) return Infinity;
  const waits = fault !== 'crash' || parameters.when !== undefined;
  return [...DELAYS, ...(waits ? ['within'] : [])]
    .map((name) => parameters[name])
    .reduce<number>((sum, delay) => sum + (typeof delay === 'number' ? delay : 0), at + duration);
}
