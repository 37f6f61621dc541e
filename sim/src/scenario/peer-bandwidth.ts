/**
 * When a protocol or programs are tested, limits the bandwidth in a few seeds, either for the whole
 * run or as a temporary fault. These choices use their own random stream, so the other parts of a
 * plan do not depend on them.
 */
import type { FaultPlan, NetworkKnobs, Plan } from '../plan/plan.ts';
import type { Draw } from '../time/random.ts';
import type { Scenario } from './schema.ts';

export interface Bandwidths {
  /**
   * Bandwidths in bits per second. Those that apply to a whole run are enough for a typical load.
   */
  readonly ofRun: readonly number[];
  readonly ofFault: readonly number[];
  readonly queueBytes: readonly number[];
}

/**
 * The share of the seeds, in ppm, whose links are slow for the whole run. The same share gets slow
 * links as a temporary fault.
 */
const SHARE = 30_000;
/**
 * The largest allowed `network.capacity` (messages in transit per link). It is used for systems
 * that do not tolerate loss, so that a slow link's backlog is not dropped.
 */
const MAX_CAPACITY = 10_000;

interface SlowLinkOptions {
  readonly draw: Draw;
  readonly bandwidths: Bandwidths;
  /** The classes of faults that the system allows. */
  readonly classes: ReadonlySet<string>;
}

/** Adds slow links if the system allows delays, and a bounded queue only if it also allows loss. */
export function withSlowLinks(
  plan: Plan,
  { swarm, network: written }: Scenario,
  { draw, bandwidths, classes }: SlowLinkOptions,
): Plan {
  if (!swarm.includes('network') || written.bandwidth !== undefined) return plan;
  const isOfRun = classes.has('latency') && draw.chance('run', SHARE);
  const isFault = classes.has('network:latency') && draw.chance('fault', SHARE);
  if (!isOfRun && !isFault) return plan;

  const mayLose = classes.has('capacity');
  const limitOf = (rates: readonly number[]): Partial<NetworkKnobs> => ({
    bandwidth: draw.pick('bandwidth', rates),
    ...(mayLose &&
      written.queueBytes === undefined &&
      draw.chance('has queue', 500_000) && {
        queueBytes: draw.pick('queue', bandwidths.queueBytes),
      }),
  });
  const network = {
    ...plan.network,
    ...(!mayLose && { capacity: written.capacity ?? MAX_CAPACITY }),
    ...(isOfRun && limitOf(bandwidths.ofRun)),
  };
  if (!isFault) return { ...plan, network };

  const at = draw.between('start', 0, Math.floor(plan.duration / 2));
  const fault: FaultPlan = {
    id: Math.max(-1, ...plan.faults.map(({ id }) => id)) + 1,
    at,
    duration: Math.min(draw.between('window', 300_000, 4_000_000), plan.duration - at),
    fault: 'network',
    parameters: limitOf(bandwidths.ofFault),
  };
  return { ...plan, network, faults: [...plan.faults, fault] };
}
