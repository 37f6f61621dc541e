/** What a plan needs for a definition with tables. What its scenario gives stays. */

import { PRODUCTION } from '../../../packages/replica/src/index.ts';
import { slowHandlers } from '../faults/slow-handlers.ts';
import { switches } from '../faults/switches.ts';
import type { FaultPlan, Plan } from '../plan/plan.ts';
import { isSoloSeed } from '../plan/solo-seeds.ts';
import { TABLE_LIMITS, type TableLimits } from '../plan/table-limits.ts';
import { type Draw, Randomness } from '../time/random.ts';
import { withoutFaults } from './expand-faults.ts';
import { given } from './plan-common.ts';
import { nextId } from './planned-faults.ts';
import { keepsProduction } from './production.ts';
import type { Scenario } from './schema.ts';

/** The share of the seeds that have one kind of slow handlers, in ppm. */
const SHARE_OF_EACH_KIND = 300_000;
/** The share of the seeds with an archive in which an operator pauses commands, in ppm. */
const SHARE_WITH_PAUSE = 400_000;
/**
 * The shares of the seeds that end with a drill, in ppm. `machine` is mainly about the user's code.
 */
const DRILLS = { swarm: 250_000, machine: 60_000 };
/** Each seed picks one of these probabilities, in ppm, for a limit to be small. */
const SMALL_LIMITS = [0, 300_000, 500_000, 800_000];

/**
 * All members have the feature level of tables, and every step is checked. If the seed chooses the
 * cluster, it also chooses where the rows are.
 */
export function forTables({ checks: _, ...plan }: Plan, scenario: Scenario): Plan {
  const { cluster, swarm } = scenario;
  const draw = new Randomness(plan.root).draw('plan.tables', 0);
  const state = cluster.state ?? placeOfRows(plan, scenario, draw);
  const tables = planLimits(plan, scenario, draw);
  const isDrilled = hasDrill(plan, scenario, draw);
  // A drill cannot pause the user's timers, so members catch up only if the leader stores its log.
  const storedBytes = cluster.snapshot?.storedBytes ?? PRODUCTION.snapshot.storedBytes;
  const faults = swarm.includes('process')
    ? [...plan.faults, ...drawSlowHandlers(plan)]
    : plan.faults;
  const isPaused =
    plan.archive && swarm.includes('membership') && draw.chance('pause', SHARE_WITH_PAUSE);
  return {
    ...plan,
    ...(Object.keys(tables).length > 0 && { tables }),
    ...(isDrilled && { liveness: true, drill: true, snapshot: { ...plan.snapshot, storedBytes } }),
    faults: isPaused ? [...faults, drawPause({ ...plan, faults }, draw)] : faults,
    // An entry holds rows, so a small one would reject correct commands.
    raft: {
      ...plan.raft,
      maxEntryBytes: cluster.raft?.maxEntryBytes ?? PRODUCTION.raft.maxEntryBytes,
    },
    ...(plan.mixed && { mixed: plan.mixed.map(({ level: _level, ...settings }) => settings) }),
    ...(state !== 'memory' && { state }),
  };
}

/** A real member keeps tables on disk. Solo runs have no disk, and steps name each of its writes. */
function placeOfRows(
  { seed, root }: Plan,
  { swarm, schedule }: Scenario,
  draw: Draw,
): 'memory' | 'disk' | 'mixed' {
  if (isSoloSeed(seed) || schedule !== undefined) return 'memory';
  const isDrawn = swarm.includes('cluster') || swarm.includes('machine');
  return isDrawn && !keepsProduction(root)
    ? draw.pick('state', ['memory', 'mixed'] as const)
    : 'disk';
}

function planLimits({ seed, steady }: Plan, { cluster, swarm }: Scenario, draw: Draw): TableLimits {
  if (cluster.tables !== undefined) return given(cluster.tables);
  if (isSoloSeed(seed) || !(swarm.includes('raft') || swarm.includes('machine'))) return {};
  const share = draw.pick('small limits', SMALL_LIMITS);
  const small = Object.entries(TABLE_LIMITS).filter(([name]) =>
    draw.chance(`small ${name}`, share),
  );
  const drawn = small.map(([name, values]) => [name, draw.pick<number>(name, values)]);
  // With one row per entry, a migration lasts long enough to compete with a steady load.
  return { ...Object.fromEntries(drawn), ...(steady && { migratedRows: 1 }) };
}

function hasDrill({ seed }: Plan, { drill, liveness, swarm }: Scenario, draw: Draw): boolean {
  if (!liveness || isSoloSeed(seed)) return false;
  if (drill !== undefined) return drill;
  if (swarm.includes('machine')) return draw.chance('drill', DRILLS.machine);
  return swarm.includes('membership') && draw.chance('drill', DRILLS.swarm);
}

/** A search takes only its size and its limits from the cluster of its seed. */
export function forSearch(scenario: Scenario, { workload, duration }: Plan): Scenario {
  const { clients, rate, keys, skew, operations } = workload;
  return {
    ...withoutFaults(scenario),
    cluster: {},
    clocks: {},
    archive: undefined,
    workload: { clients, rate, keys, skew, operations, for: duration },
  };
}

/** Timers go on, since a user's rules may rely on timers that are on time. */
function drawPause({ faults, duration }: Plan, draw: Draw): FaultPlan {
  return {
    id: nextId(faults),
    at: draw.between('pause at', 0, Math.floor(duration / 2)),
    duration: draw.between('pause for', ...switches.window!),
    fault: switches.name,
    parameters: { paused: 'commands' },
  };
}

function drawSlowHandlers({ root, faults, duration }: Plan): FaultPlan[] {
  const firstId = nextId(faults);
  return slowHandlers.variants!.flatMap((kind, at) => {
    const draw = new Randomness(root).draw('plan.slow-handlers', at);
    if (!draw.chance('is on', SHARE_OF_EACH_KIND)) return [];
    return {
      id: firstId + at,
      at: draw.between('at', 0, Math.floor(duration / 2)),
      duration: draw.between('for', ...slowHandlers.window!),
      fault: slowHandlers.name,
      parameters: slowHandlers.draw(draw, kind),
    };
  });
}
