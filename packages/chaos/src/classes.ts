/**
 * The words that `--faults` accepts, and the schedule that a seed draws from them. Faults are
 * drawn in the format of scenario files, so that a drawn plan reads like a written one. The
 * schedule is reproducible; its effect on a cluster in real time is not.
 */

import {
  type Draw,
  drawnFaults,
  expandSeed,
  type FaultPlan,
  faultNamed,
  Randomness,
  refusalOf,
} from '../../../sim/src/index.ts';
import { offerHere, PROCESSES } from './offer.ts';

export interface ChaosFault extends FaultPlan {
  /** The word of `--faults` for which it was drawn. */
  readonly class?: string;
}

interface Drawn {
  readonly fault: string;
  /** In the units of a plan: microseconds, ppm. */
  readonly parameters: Readonly<Record<string, unknown>>;
  /** In microseconds, or 0 for a fault that ends by itself. */
  readonly duration: number;
}

interface ChaosClass {
  readonly summary: string;
  /** The faults that it draws. */
  readonly faults: readonly string[];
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

/** Draws again while the parameters need more than real processes offer. */
function drawAsInSimulator(name: string, draw: Draw): Drawn {
  const fault = faultNamed(name)!;
  const [shortest, longest] = fault.window ?? [0, 0];
  for (let left = 1000; left > 0; left -= 1) {
    const parameters = fault.draw(draw);
    if (refusalOf(PROCESSES, fault, parameters) === null)
      return { fault: name, parameters, duration: draw.between('window', shortest, longest) };
  }
  throw new Error(`the fault ${name} draws nothing that fits real processes`);
}

const classOfFault = (name: string): ChaosClass => ({
  summary: faultNamed(name)!.summary,
  faults: [name],
  draw: (draw) => drawAsInSimulator(name, draw),
});

/** These are drawn for the pace of real processes, or stand for several faults. */
const TUNED: Readonly<Record<string, ChaosClass>> = {
  crash: {
    summary: 'kill -9, and a restart some time later',
    faults: ['crash'],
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
  pause: { ...classOfFault('pause'), summary: 'SIGSTOP, and SIGCONT later' },
  restart: {
    summary: 'a graceful stop and a restart',
    faults: [],
    draw: (draw) => ({
      fault: 'restart',
      parameters: { target: draw.pick('target', TARGETS) },
      duration: 0,
    }),
  },
  wipe: classOfFault('wipe'),
  transfer: {
    summary: 'leadership is transferred on request',
    faults: ['transfer'],
    draw: () => ({ fault: 'transfer', parameters: { to: 'follower' }, duration: 0 }),
  },
  churn: {
    summary: 'members join, leave and are replaced',
    faults: ['add', 'remove', 'replace'],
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
    faults: ['partition'],
    draw: (draw) => drawPartition(draw, 'symmetric'),
  },
  'one-way': {
    summary: 'the network is partitioned in one direction only',
    faults: ['partition'],
    draw: (draw) => drawPartition(draw, draw.pick('direction', ['inbound', 'outbound'])),
  },
  delay: {
    summary: 'messages between members are delayed',
    faults: ['network'],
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
    faults: ['network'],
    draw: (draw) => ({
      fault: 'network',
      parameters: { drop: draw.pick('drop', [5_000, 20_000, 100_000]) },
      duration: draw.between('window', 500_000, 4_000_000),
    }),
  },
  hold: {
    summary: 'messages are held back, then delivered all at once',
    faults: ['hold', 'clog', 'swizzle'],
    draw: (draw) => drawAsInSimulator(draw.pick('which', ['hold', 'clog', 'swizzle']), draw),
  },
};

/** Every other fault that real processes offer is a class of its own. */
export const CHAOS_CLASSES: Readonly<Record<string, ChaosClass>> = {
  ...TUNED,
  ...Object.fromEntries(
    drawnFaults(PROCESSES, Object.keys(TUNED)).map(({ name }) => [name, classOfFault(name)]),
  ),
};

/** These need `--faults`, as do those that a class above already draws. */
const ON_REQUEST = [
  ...['late-messages', 'crash-all', 'promote', 'demote', 'snapshot', 'backup', 'client-storm'],
  ...Object.values(TUNED).flatMap(({ faults }) => faults),
];

export const DEFAULT_CLASSES: readonly string[] = Object.keys(CHAOS_CLASSES).filter(
  (name) => name in TUNED || !ON_REQUEST.includes(name),
);

/** Returns why a word of `--faults` names a fault that cannot strike here, or null. */
export function refusalOfClass(word: string): string | null {
  const fault = faultNamed(word);
  return fault && refusalOf(offerHere(), fault);
}

/** Fewer voters tolerate no failure, so no drawn fault leaves fewer. */
export const MIN_VOTERS = 3;

/** Returns why a change of members among these classes could never strike, or null. */
export function whyNoTarget(classes: readonly string[], members: number): string | null {
  const has = (...words: string[]): boolean => words.some((word) => classes.includes(word));
  const shrinking = classes.find((word) => word === 'demote' || word === 'remove');
  if (shrinking !== undefined && members <= MIN_VOTERS && !has('add', 'churn'))
    return `${shrinking} needs more than ${MIN_VOTERS} voters; give --members ${MIN_VOTERS + 2}, or list add too`;
  if (has('promote') && !has('add', 'demote')) return 'promote needs a learner; list add too';
  return null;
}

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
  classes: readonly string[],
  duration: number,
  every: number,
): ChaosFault[] {
  if (classes.length === 0) return [];
  const randomness = new Randomness(expandSeed(seed));
  const faults: ChaosFault[] = [];
  let at = Math.min(QUIET_BEGINNING, duration);
  for (let id = 0; ; id += 1) {
    const draw = randomness.draw('chaos', id);
    at += draw.between('gap', Math.ceil(every / 2), Math.ceil(every * 1.5));
    if (at > duration - QUIET_END) return faults;
    // Each class occurs once before the choice is random, so that a short run includes all
    // requested ones.
    const word = id < classes.length ? classes[id]! : draw.pick('class', classes);
    const {
      fault,
      parameters,
      duration: span,
    } = CHAOS_CLASSES[faultNamed(word)?.name ?? word]!.draw(draw);
    faults.push({ id, at, duration: span, fault, parameters, class: word });
  }
}
