/**
 * The fault classes that `--faults` accepts, and the schedule that a seed draws from them. Faults
 * are drawn in the format of scenario files, so that a drawn plan reads like a written one. The
 * schedule is reproducible; its effect on a cluster in real time is not.
 */
import {
  type Draw,
  expandSeed,
  type FaultPlan,
  faultNamed,
  Randomness,
} from '../../../sim/src/index.ts';

interface Drawn {
  readonly fault: string;
  /** In the units of a plan: microseconds, ppm. */
  readonly parameters: Readonly<Record<string, unknown>>;
  /** In microseconds, or 0 for a fault that ends by itself. */
  readonly duration: number;
}

interface ChaosClass {
  readonly summary: string;
  readonly draw: (draw: Draw) => Drawn;
}

const TARGETS = ['leader', 'leader', 'follower', 'random', 'random'] as const;
const SHAPES = [
  'isolate-leader',
  'isolate-leader',
  'split',
  'half',
  'isolate',
  'minority-third',
  'majorities-ring',
  'bridge',
  'random-pair',
] as const;

const drawPartition = (draw: Draw, direction: 'symmetric' | 'inbound' | 'outbound'): Drawn => ({
  fault: 'partition',
  parameters: { shape: draw.pick('shape', SHAPES), direction, clients: false },
  duration: draw.between('window', 400_000, 4_000_000),
});

const drawAsInSimulator = (fault: string, draw: Draw): Drawn => {
  const { window: [shortest, longest] = [0, 0], draw: parametersOf } = faultNamed(fault)!;
  return {
    fault,
    parameters: parametersOf(draw),
    duration: draw.between('window', shortest, longest),
  };
};

export const CHAOS_CLASSES = {
  kill: {
    summary: 'kill -9, and a restart some time later',
    draw: (draw) => ({
      fault: 'crash',
      parameters: {
        target: draw.pick('target', TARGETS),
        disk: 'kept',
        restart: 1000 * draw.between('restart', 50, 2000),
      },
      duration: 0,
    }),
  },
  stop: { summary: 'SIGSTOP, and SIGCONT later', draw: (draw) => drawAsInSimulator('pause', draw) },
  restart: {
    summary: 'a graceful stop and a restart',
    draw: (draw) => ({
      fault: 'restart',
      parameters: { target: draw.pick('target', TARGETS) },
      duration: 0,
    }),
  },
  wipe: {
    summary: 'a data directory is deleted, and a new member replaces the old one',
    draw: (draw) => drawAsInSimulator('wipe', draw),
  },
  transfer: {
    summary: 'leadership is transferred on request',
    draw: () => ({ fault: 'transfer', parameters: { to: 'follower' }, duration: 0 }),
  },
  churn: {
    summary: 'members join, leave and are replaced',
    draw: (draw) =>
      draw.pick<Drawn>('change', [
        { fault: 'replace', parameters: { target: 'follower', with: 'new' }, duration: 0 },
        { fault: 'replace', parameters: { target: 'leader', with: 'new' }, duration: 0 },
        { fault: 'add', parameters: { with: 'new', role: 'voter' }, duration: 0 },
        { fault: 'remove', parameters: { target: 'follower' }, duration: 0 },
        { fault: 'remove', parameters: { target: 'leader' }, duration: 0 },
      ]),
  },
  partition: {
    summary: 'the network is partitioned, in one of eight shapes',
    draw: (draw) => drawPartition(draw, 'symmetric'),
  },
  'one-way': {
    summary: 'the network is partitioned in one direction only',
    draw: (draw) => drawPartition(draw, draw.pick('direction', ['inbound', 'outbound'])),
  },
  delay: {
    summary: 'messages between members are delayed',
    draw: (draw) => {
      const mean = draw.pick('mean', [5_000, 20_000, 50_000, 100_000]);
      const latency = { distribution: 'uniform', minimum: mean, mean };
      return {
        fault: 'network',
        parameters: { latency },
        duration: draw.between('window', 500_000, 4_000_000),
      };
    },
  },
  drop: {
    summary: 'connections break, and their data in flight is lost',
    draw: (draw) => ({
      fault: 'network',
      parameters: { drop: draw.pick('drop', [5_000, 20_000, 100_000]) },
      duration: draw.between('window', 500_000, 4_000_000),
    }),
  },
  hold: {
    summary: 'messages are held back, then delivered all at once',
    draw: (draw) => drawAsInSimulator(draw.pick('which', ['hold', 'clog', 'swizzle']), draw),
  },
} as const satisfies Readonly<Record<string, ChaosClass>>;

export type ChaosClassName = keyof typeof CHAOS_CLASSES;
export const CHAOS_CLASS_NAMES = Object.keys(CHAOS_CLASSES) as ChaosClassName[];

/**
 * Periods without faults, in microseconds: at the beginning so that the cluster can start, and at
 * the end so that the effects of the last fault can be observed.
 */
const QUIET_BEGINNING = 500_000;
const QUIET_END = 500_000;

/**
 * Draws a schedule of faults. The same arguments give the same result. `every` is the average time
 * between two faults, in microseconds.
 */
export function drawSchedule(
  seed: string,
  classes: readonly ChaosClassName[],
  duration: number,
  every: number,
): FaultPlan[] {
  if (classes.length === 0) return [];
  const randomness = new Randomness(expandSeed(seed));
  const faults: FaultPlan[] = [];
  let at = Math.min(QUIET_BEGINNING, duration);
  for (let id = 0; ; id += 1) {
    const draw = randomness.draw('chaos', id);
    at += draw.between('gap', Math.ceil(every / 2), Math.ceil(every * 1.5));
    if (at > duration - QUIET_END) return faults;
    // Each class occurs once before the choice is random, so that a short run includes all
    // requested ones.
    const name = id < classes.length ? classes[id]! : draw.pick('class', classes);
    const { fault, parameters, duration: span } = CHAOS_CLASSES[name].draw(draw);
    faults.push({ id, at, duration: span, fault, parameters });
  }
}
