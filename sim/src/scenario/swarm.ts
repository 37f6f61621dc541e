/**
 * Chooses the fault classes of a seed and the times of its faults. This is swarm testing: each
 * class is enabled with a probability of 1/2, so that classes that hide each other are often tested
 * separately. 10 % of the seeds have no faults, and 5 % have all classes.
 *
 * Faults come in episodes with healthy intervals between them, since a cluster that never recovers
 * commits nothing, and so tests nothing.
 */

import type { Fault } from '../engine/fault.ts';
import {
  CLUSTER_FAULTS,
  classesOf,
  FAULT_CLASSES,
  FAULTS,
  faultNamed,
  KNOB_CLASSES,
  KNOB_GROUPS,
} from '../faults/index.ts';
import { own } from '../faults/own.ts';
import { crashAgain } from '../faults/programs/crash-again.ts';
import { crashInWrite } from '../faults/programs/crash-in-write.ts';
import { electionCut } from '../faults/programs/election-cut.ts';
import { rollingRestart } from '../faults/programs/rolling-restart.ts';
import { trafficCut } from '../faults/programs/traffic-cut.ts';
import type { FaultPlan } from '../plan/plan.ts';
import type { Draw, Randomness } from '../time/random.ts';
import { isOnInProduction } from './production.ts';
import type { Scenario } from './schema.ts';

const HALF = 500_000;

const ENTERING_JOINT: ReadonlySet<string> = new Set(['joint-change', 'interrupt-joint']);

/** Whether a seed enables no fault classes, a random half of them, or all. */
export type Intensity = 'calm' | 'swarm' | 'everything';

export function drawIntensity(draw: Draw): Intensity {
  const dice = draw.between('mood', 0, 99);
  return dice < 10 ? 'calm' : dice < 15 ? 'everything' : 'swarm';
}

const OF_CLUSTERS: ReadonlySet<string> = new Set(FAULT_CLASSES);

/**
 * The enabled classes of settings and faults that apply to this scenario, in the registry's order.
 */
export function drawSwitches(
  draw: Draw,
  intensity: Intensity,
  groups: Scenario['swarm'],
  isProduction: boolean,
  supported: ReadonlySet<string> = OF_CLUSTERS,
): string[] {
  // Faults that damage bytes make runs slower, and most other faults rarer. So half of the seeds
  // leave out the whole group.
  const disks = draw.chance('disk faults', HALF);
  const on = (name: string): boolean =>
    intensity === 'everything' || (intensity === 'swarm' && draw.chance(`class.${name}`, HALF));

  const classes: string[] = [];
  for (const knob of KNOB_CLASSES) {
    if (!groups.includes(KNOB_GROUPS[knob]) || !supported.has(knob)) continue;
    if ((isProduction ? isOnInProduction(knob) : null) ?? on(knob)) classes.push(knob);
  }
  for (const fault of FAULTS) {
    if (!(groups as readonly string[]).includes(fault.group)) continue;
    if (fault.group === 'disk' && intensity === 'swarm' && !disks) continue;
    for (const name of classesOf(fault)) if (supported.has(name) && on(name)) classes.push(name);
  }
  return classes;
}

const OUTSIDE_EPISODES: ReadonlySet<string> = new Set(
  [trafficCut, electionCut, crashAgain, rollingRestart].map(({ name }) => name),
);

interface FaultClass {
  readonly fault: Fault;
  readonly variant?: string | undefined;
}

/**
 * All enabled classes in random order. The position of a class does not depend on which others
 * exist.
 */
function shuffledClasses(draw: Draw, switches: ReadonlySet<string>): FaultClass[] {
  const classes: (FaultClass & { readonly order: number })[] = [];
  for (const fault of FAULTS) {
    if (OUTSIDE_EPISODES.has(fault.name)) continue;
    for (const variant of fault.variants ?? [undefined]) {
      const name = variant === undefined ? fault.name : `${fault.name}:${variant}`;
      if (switches.has(name)) classes.push({ fault, variant, order: draw.uint32(`order.${name}`) });
    }
  }
  return classes.sort((left, right) => left.order - right.order);
}

/** Earliest time of the first fault, when a leader is elected and clients have begun. */
export const WARM_UP = 600_000;

/** Draws faults for the whole run, with ids from `firstId` on. */
export function drawFaults(
  randomness: Randomness,
  intensity: Intensity,
  switches: ReadonlySet<string>,
  duration: number,
  firstId: number,
): FaultPlan[] {
  const draw = randomness.draw('plan.faults', 0);
  const classes = shuffledClasses(draw, switches);
  const faults: FaultPlan[] = [];
  if (classes.length === 0) return faults;

  let at = WARM_UP + draw.between('warm-up', 0, 1_500_000);
  while (at < duration - 1_000_000) {
    const length = draw.between('episode', 600_000, 2_600_000);
    const count =
      intensity === 'everything' ? draw.between('many', 3, 6) : draw.between('few', 2, 4);
    for (let n = 0; n < count; n += 1) {
      const faultClass = classes[faults.length % classes.length]!;
      const id = firstId + faults.length;
      const start = at + draw.between('start', 0, Math.floor(length / 2));
      faults.push(planFault(randomness, faultClass, id, start, duration, at + length));
    }
    at += length + draw.between('healthy', 400_000, 1_600_000);
  }

  const last = drawFinalFault(draw, classes);
  if (last !== null) {
    const start = duration - draw.between('before the end', 1_000, 200_000);
    const id = firstId + faults.length;
    faults.push(planFault(randomness, last, id, start, duration));
  }
  return faults;
}

/**
 * Draws the faults that a protocol declares. A seed enables half of them, each up to four times.
 */
export function drawUserFaults(
  randomness: Randomness,
  intensity: Intensity,
  names: readonly string[],
  duration: number,
  firstId: number,
): FaultPlan[] {
  const draw = randomness.draw('plan.own', 0);
  const faults: FaultPlan[] = [];
  for (const name of names) {
    if (intensity === 'calm' || (intensity === 'swarm' && !draw.chance(`class.${name}`, HALF)))
      continue;
    for (let left = draw.between(`times.${name}`, 1, 4); left > 0; left -= 1) {
      const id = firstId + faults.length;
      const start = draw.between(`start.${name}`, WARM_UP, Math.max(WARM_UP, duration - 1));
      const planned = planFault(randomness, { fault: own }, id, start, duration);
      faults.push({ ...planned, parameters: { ...planned.parameters, name } });
    }
  }
  return faults;
}

/**
 * Draws up to three cuts of each enabled kind of message. They are outside the episodes, where they
 * would be rare among all other faults, and meet little traffic.
 */
export function drawTrafficCuts(
  randomness: Randomness,
  switches: ReadonlySet<string>,
  duration: number,
  firstId: number,
): FaultPlan[] {
  const draw = randomness.draw('plan.traffic', 0);
  const faults: FaultPlan[] = [];
  for (const variant of trafficCut.variants!) {
    if (!switches.has(`${trafficCut.name}:${variant}`)) continue;
    for (let left = draw.between(`times.${variant}`, 1, 3); left > 0; left -= 1) {
      const start = draw.between(`start.${variant}`, 0, duration - 1);
      const id = firstId + faults.length;
      faults.push(planFault(randomness, { fault: trafficCut, variant }, id, start, duration));
    }
  }
  return faults;
}

/**
 * Draws two cuts among the enabled kinds. One is early, since other faults would disturb its
 * elections. The other is later, when members have longer logs and snapshots.
 */
export function drawElectionCuts(
  randomness: Randomness,
  switches: ReadonlySet<string>,
  duration: number,
  firstId: number,
): FaultPlan[] {
  const variants = electionCut.variants!.filter((one) =>
    switches.has(`${electionCut.name}:${one}`),
  );
  if (variants.length === 0) return [];
  const draw = randomness.draw('plan.elections', 0);
  return [0, Math.floor(duration / 2)].map((from, position) => {
    const faultClass = { fault: electionCut, variant: draw.pick('write', variants) };
    const start = from + draw.between('start', 0, WARM_UP);
    return planFault(randomness, faultClass, firstId + position, start, duration);
  });
}

const CRASHES: ReadonlySet<string> = new Set(['crash', 'crash-all', 'crash-in-write']);

/**
 * Draws faults that check what a program writes after recovering: a second crash after the first
 * and the last of the `drawn` crashes. Programs that embed the Raft core also get a final rolling
 * restart, and sometimes a torn append, which a randomly timed crash seldom produces.
 */
export function drawSecondRecoveries(
  randomness: Randomness,
  { switches, mayRestartAll }: { switches: ReadonlySet<string>; mayRestartAll: boolean },
  drawn: readonly FaultPlan[],
  duration: number,
  firstId: number,
): FaultPlan[] {
  const faults: FaultPlan[] = [];
  const add = (fault: Fault, at: number, given: FaultPlan['parameters'] = {}): void => {
    const planned = planFault(randomness, { fault }, firstId + faults.length, at, duration);
    faults.push({ ...planned, parameters: { ...planned.parameters, ...given } });
  };
  const crashes = drawn.filter(({ fault }) => CRASHES.has(fault) && switches.has(crashAgain.name));
  for (const { at } of new Set([...crashes.slice(0, 1), ...crashes.slice(-1)])) add(crashAgain, at);
  if (!mayRestartAll) return faults;

  add(rollingRestart, duration);
  if (switches.has(`${crashInWrite.name}:torn`))
    add(crashInWrite, WARM_UP, { changes: 1, tear: true, disk: 'torn', within: duration });
  return faults;
}

/**
 * Ends some runs in the middle of a change of several members, which would otherwise be rare,
 * because it takes only a moment. The healed members must then complete it.
 */
function drawFinalFault(draw: Draw, classes: readonly FaultClass[]): FaultClass | null {
  const joint = classes.filter(({ fault }) => ENTERING_JOINT.has(fault.name));
  if (joint.length === 0 || !draw.chance('ends in a change', HALF)) return null;
  return draw.pick('last change', joint);
}

function planFault(
  randomness: Randomness,
  { fault, variant }: FaultClass,
  id: number,
  start: number,
  duration: number,
  endOfEpisode = duration,
): FaultPlan {
  const draw = randomness.draw('plan.fault', id);
  const at = Math.min(start, duration - 1);
  // One in four lasts longer than its episode, so that faults of different episodes overlap, and
  // some last longer than the timeouts of clients.
  const end = draw.chance('long', 250_000) ? duration : Math.min(endOfEpisode, duration);
  const window = fault.window;
  const drawn = window === undefined ? 0 : draw.between('window', window[0], window[1]);
  return {
    id,
    at,
    duration: Math.max(drawn === 0 ? 0 : 1, Math.min(drawn, end - at)),
    fault: fault.name,
    parameters: fault.draw(randomness.draw('plan.parameters', id), variant),
  };
}

/** Such faults are requests of an operator, and only a drill demands that those succeed. */
export function hasMembershipFault(faults: readonly Pick<FaultPlan, 'fault'>[]): boolean {
  return faults.some(({ fault }) => faultNamed(fault)?.group === 'membership');
}

const OF_DISKS = new Set(
  CLUSTER_FAULTS.flatMap(({ name, group }) => (group === 'disk' ? name : [])),
);

/** Whether a fault damages stored data or stops a disk; such runs use real bytes. */
export function touchesDisk(faults: readonly Pick<FaultPlan, 'fault'>[]): boolean {
  return faults.some(({ fault }) => OF_DISKS.has(fault));
}
