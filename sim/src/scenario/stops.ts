/** Draws graceful stops of a cluster's members. */
import type { FaultPlan, Plan } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw, Randomness } from '../time/random.ts';
import { planArchive } from './archive.ts';
import { CALM_WORKLOAD } from './defaults.ts';
import { START, withLongFault } from './long-fault.ts';
import { crash, gracefulStop, withFaults } from './planned-faults.ts';
import { type Intensity, WARM_UP } from './swarm.ts';

/**
 * Half of the seeds have up to three stops. Some meet the crash of a
 * member, which may be the one that stops, its successor, or the voter that makes the majority.
 */
export function drawStops(
  randomness: Randomness,
  intensity: Intensity,
  duration: number,
  firstId: number,
): FaultPlan[] {
  const draw = randomness.draw('plan.stops', 0);
  if (intensity === 'calm' || (intensity === 'swarm' && !draw.chance('included', 500_000)))
    return [];
  const faults: Omit<FaultPlan, 'id'>[] = [];
  for (let left = draw.between('times', 1, 3); left > 0; left -= 1) {
    const at = draw.between('start', WARM_UP, Math.max(WARM_UP, duration - 1));
    const target = draw.pick('target', ['leader', 'leader', 'follower', 'random', 'all']);
    const downtime = draw.pick('downtime', [1_000, 50_000, 300_000, 1_000_000]);
    faults.push(gracefulStop(at, target, Math.max(1, Math.min(downtime, duration - at))));
    if (!draw.chance('beside a crash', 300_000)) continue;
    const apart = draw.pick('apart', [-400_000, -1_000, 500, 3_000, 20_000]);
    faults.push(crash(at + apart, draw.pick('crashing', [target, 'follower']), 500_000));
  }
  return faults.filter(({ at }) => at < duration).map((one, n) => ({ id: firstId + n, ...one }));
}

const ROUNDS = 3;
const ROUND: Micros = 700_000;
/** Long enough for the last stop to use up its time. */
const END: Micros = START + ROUNDS * ROUND + 2_500_000;

/**
 * Gives the stops of the store something to finish. The archive lacks entries and may not answer,
 * and a member stops again soon after a start that may have moved its state into memory.
 */
export function withUnfinishedWork(plan: Plan, draw: Draw): Plan {
  const calm = withLongFault(plan, draw);
  const faults = Array.from({ length: ROUNDS }, (_, round) => {
    const { name } = draw.pick('stopping', calm.members);
    const at = START + round * ROUND;
    const again = at + draw.between('again', 100_000, 600_000);
    return [gracefulStop(at, name, 20_000), gracefulStop(again, name, 20_000)];
  });
  const archive = { latency: draw.pick('latency', [1_000, 1_000, 20_000, 3_000_000]) };
  return withFaults(faults.flat(), {
    ...calm,
    state: 'mixed',
    ...(draw.chance('archive', 600_000) && { archive: planArchive({ archive }, plan.root) }),
    bytes: draw.chance('bytes', 300_000),
    workload: { ...CALM_WORKLOAD, rate: 20 },
    faults: [],
    duration: END,
  });
}
