/**
 * When the simulator tests a user's Node programs, it makes some runs and their faults last longer.
 * The faults then outlast timeouts and leases of up to half a minute. The choices made here use
 * their own random streams, so they do not affect the other runs.
 */

import type { SimulatedPrograms } from '../engine/programs.ts';
import { faultNamed } from '../faults/index.ts';
import type { FaultPlan, Plan } from '../plan/plan.ts';
import { type Draw, Randomness } from '../time/random.ts';
import { takesDuration } from './expand-faults.ts';
import { derived } from './plan-common.ts';
import { nextId, numbered } from './planned-faults.ts';
import type { Scenario } from './schema.ts';

/** Large scales are rare, because the cost of simulating heartbeats grows with a run's length. */
const SCALES = [
  { scale: 5, percent: 30 },
  { scale: 25, percent: 8 },
];
/** Faults begin once an operation has succeeded, or after this many µs at the latest. */
export const WARM_UP = 60_000_000;
/** The probability, in ppm, that a stretched run gives each host one long outage. */
const OUTAGES_IN_TURN = 700_000;
/**
 * The hosts are split into this many groups, which fail one after another. A third of the hosts is
 * a minority, so the rest should keep working.
 */
const TURNS = 3;
/** The fault parameters that are scaled. Latencies and clock errors are not scaled. */
const STRETCHED = ['restart', 'within'];

/**
 * Calls `draw` to choose the run's settings and faults, and may then scale their times. Faults that
 * the scenario lists explicitly are not scaled.
 */
export function withTimeScale(
  scenario: Scenario,
  programs: SimulatedPrograms,
  draw: (scenario: Scenario) => Plan,
): Plan {
  const { for: length, timeScale } = scenario.workload;
  const plan = draw(
    length === undefined || timeScale === undefined
      ? scenario
      : { ...scenario, workload: { ...scenario.workload, for: Math.ceil(length / timeScale) } },
  );
  const written = plan.faults.slice(0, scenario.faults.length);
  const drawn = plan.faults.slice(written.length);
  const dice = new Randomness(plan.root).draw('plan.time-scale', 0);
  const scale = timeScale ?? (length === undefined && drawn.length > 0 ? drawScale(dice) : 1);
  if (scale === 1) return plan;

  const duration = length ?? plan.duration * scale;
  if (scenario.swarm.length === 0) return derived({ ...plan, duration });

  const outages = dice.chance('in turn', OUTAGES_IN_TURN)
    ? drawOutages(dice, scenario, programs, duration)
    : [];
  const faults = [
    ...written,
    // If there are long outages, keep the other faults short, or nothing would work in the whole
    // run.
    ...drawn.map((fault) => stretched(fault, scale, outages.length > 0 ? 1 : scale, duration)),
    ...numbered(outages, nextId(plan.faults)),
  ];
  const workload = {
    timeScale: scale,
    ...(plan.workload.clients > 0 && { warmUp: WARM_UP }),
    grace: longestOutage(faults, duration),
    ...plan.workload,
  };
  return derived({ ...plan, duration, faults, workload });
}

function drawScale(draw: Draw): number {
  let dice = draw.between('dice', 0, 99);
  for (const { scale, percent } of SCALES) {
    if (dice < percent) return scale;
    dice -= percent;
  }
  return 1;
}

function stretched(planned: FaultPlan, later: number, longer: number, end: number): FaultPlan {
  // Do not lengthen clock faults, because that would also increase the clock's error.
  const factor = faultNamed(planned.fault)?.group === 'clock' ? 1 : longer;
  const at = planned.at * later;
  const parameters = { ...planned.parameters };
  for (const key of STRETCHED) {
    const time = parameters[key];
    if (typeof time === 'number') parameters[key] = Math.min(time * factor, end);
  }
  return { ...planned, at, duration: Math.min(planned.duration * factor, end - at), parameters };
}

/**
 * Isolates or pauses every host once, a minority at a time. The simulator does not know which
 * program is the leader or holds a lock, and random faults would rarely hit just that program.
 */
function drawOutages(
  draw: Draw,
  { swarm }: Scenario,
  { machines, spared = [] }: SimulatedPrograms,
  length: number,
): Omit<FaultPlan, 'id'>[] {
  const mayCut = swarm.includes('partition') && machines.length > 1;
  const pauses = swarm.includes('process') && (!mayCut || draw.chance('pauses', 200_000));
  if (!mayCut && !pauses) return [];

  const all = machines.map((_, position) => `n${position + 1}`);
  const targets = all.filter((_, position) => !spared.includes(machines[position]!));
  const order = draw.shuffle('order', targets);
  const turns = Math.min(TURNS, order.length);
  const turn = Math.floor(length / Math.max(2, turns));
  const gap = Math.floor(turn / 16);
  return order.slice(0, turns).flatMap((_, index): Omit<FaultPlan, 'id'>[] => {
    const hosts = order.filter((_, position) => position % turns === index);
    const times = { at: index * turn + gap, duration: turn - 2 * gap };
    if (pauses)
      return hosts.map((target) => ({ ...times, fault: 'pause', parameters: { target } }));
    const groups = [hosts, all.filter((name) => !hosts.includes(name))];
    const parameters = { shape: 'groups', groups, direction: 'symmetric', clients: false };
    return [{ ...times, fault: 'partition', parameters }];
  });
}

/**
 * Returns the length of the longest outage. Overlapping faults count as one outage, because a
 * connection's retry backoff keeps growing until the last of them ends.
 */
function longestOutage(faults: readonly FaultPlan[], length: number): number {
  let [from, to, longest] = [0, 0, 0];
  for (const { fault, at, duration, parameters } of faults.toSorted(
    (one, other) => one.at - other.at,
  )) {
    if (at > to) from = at;
    // A fault that names no end lasts for the rest of the run.
    const lasts = duration || Number(parameters.restart ?? (takesDuration(fault) ? length : 0));
    to = Math.min(length, Math.max(to, at + lasts));
    longest = Math.max(longest, to - from);
  }
  return longest;
}
