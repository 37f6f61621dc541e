/**
 * A member loses power: volatile state is lost, and unsynced writes are kept, dropped or torn. This
 * happens at a random moment, or in a named situation (sites.ts). Must stay recoverable: everything
 * that the member promised is durable, and it restarts from its own disk after `restart`, or when
 * the fault is healed.
 */

import { z } from 'zod';
import type { FaultWorld, SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import type { CrashFate } from '../plan/observer.ts';
import { type MemberView, ROW_STEPS } from '../plan/observer.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { DRAWN_SITES, isAtSite, SITE_MESSAGES, SITE_NEEDS, SITES, type Site } from './sites.ts';
import { names, resolve, target } from './target.ts';

const DISKS = ['kept', 'dropped', 'torn'] as const;

/** The operating system keeps what a real process wrote before it was killed. */
export const FATE_NEEDS = { dropped: ['simulation'], torn: ['simulation'] } as const;

const schema = z.strictObject({
  target: target().default('random'),
  /** What happens to unsynced data. `drawn` chooses by the weights in the plan. */
  disk: z.enum([...DISKS, 'drawn']).default('drawn'),
  /** Waits for this situation, at most `within`. Default: crashes at once. */
  when: z.enum(SITES).optional(),
  within: duration().default(2_000_000),
  /** Restarts after this time. Default: at the end of the fault (`for`), or never. */
  restart: duration().optional(),
});
type FaultParameters = z.output<typeof schema>;

export const crash = defineFault({
  name: 'crash',
  group: 'process',
  needs: [],
  needsWith: { ...FATE_NEEDS, ...SITE_NEEDS },
  aliases: ['kill'],
  steps: ['crash', 'tear'],
  summary:
    'a member loses power, at once or in a given state; unsynced data is kept, dropped or torn',
  schema,
  main: 'target',
  variants: [...DISKS, ...DRAWN_SITES],
  draw(draw, variant = draw.pick('variant', [...DISKS, ...DRAWN_SITES])): FaultParameters {
    const disk = DISKS.find((one) => one === variant);
    // Crashes during a write are ten times as likely as others.
    const site =
      SITES.find((one) => one === variant) ??
      (draw.chance('pending', 909_091) ? ('persist-pending' as const) : undefined);
    const rare = site === 'behind-snapshot' || site === 'unapplied';
    const leads = site === 'elected' || site === 'uncommitted' || site === 'joint';
    return {
      target: leads
        ? 'leader'
        : site === 'behind-snapshot'
          ? 'random'
          : draw.pick('target', ['leader', 'follower', 'random', 'random']),
      disk: disk ?? 'drawn',
      ...(site === undefined ? {} : { when: site }),
      // These situations occur only after other faults have prepared them.
      within: site === 'joint' || rare ? 10_000_000 : 2_000_000,
      restart: draw.pick('restart', [1_000, 50_000, 200_000, 500_000, 1_000_000, 2_000_000]),
    };
  },
  inject(world: SimulatedWorld, parameters, draw) {
    return parameters.when === undefined
      ? crashNow(world, parameters, resolve(world, parameters.target, draw))
      : crashAtSite(world, parameters, parameters.when, draw);
  },
});

function crashNow(world: FaultWorld, parameters: FaultParameters, targets: readonly MemberView[]) {
  const victims = crashEach(world, targets, (victim) =>
    crashFor(world, victim, parameters.disk, parameters.restart),
  );
  if (victims.length === 0) return null;
  return {
    heal: () => {
      for (const victim of victims) restartIfDown(world, victim);
    },
    classes: parameters.disk === 'drawn' ? ['crash'] : classesOf(parameters),
    ...described(
      msg`${names(victims)} ${victims.length > 1 ? 'crash' : 'crashes'}${describeRecovery(parameters)}`,
    ),
  };
}

function crashAtSite(world: SimulatedWorld, parameters: FaultParameters, site: Site, draw: Draw) {
  if (world.plan.state === undefined && ROW_STEPS.some((step) => step === site)) return null;

  // `leader` and `random` are resolved at each step, when the situation may occur; other targets
  // are resolved now.
  const word = parameters.target;
  const chosen = word === 'leader' || word === 'random' ? null : resolve(world, word, draw);
  if (chosen?.length === 0) return null;

  let victim: MemberView | null = null;
  const atSite = (): boolean => {
    for (const member of chosen ?? world.members) {
      if (word === 'leader' && !isLeading(world, member) && site !== 'candidate') continue;
      if (!isAtSite(world, member, site) || world.mayCrash?.(member.id) === false) continue;
      victim = member;
      return true;
    }
    return false;
  };

  world.when(atSite, parameters.within, () => {
    if (victim === null) return;
    crashFor(world, victim, parameters.disk, parameters.restart);
    const message = msg`${victim} crashes while ${SITE_MESSAGES[site]}${describeRecovery(parameters)}`;
    world.report('crash', message, [...classesOf(parameters), `crash:${site}`]);
  });

  return {
    heal: () => {
      if (victim !== null) restartIfDown(world, victim);
    },
    classes: [],
    isPending: true,
    ...described(
      msg`${chosen === null ? TARGET_LABELS[word]! : names(chosen)} will crash when ${SITE_MESSAGES[site]}`,
    ),
  };
}

/**
 * In a Raft cluster several members may believe that they lead; for other protocols, the protocol
 * decides.
 */
function isLeading(world: FaultWorld, member: MemberView): boolean {
  return member.raft === null ? world.leader() === member : member.raft.role === 'leader';
}

const TARGET_LABELS: Readonly<Record<string, string>> = {
  leader: 'the leader',
  random: 'one member',
};

/** Crashes the member, and restarts it after `downtime`, if that is given. */
export function crashFor(
  world: FaultWorld,
  victim: MemberView,
  disk: CrashFate,
  downtime?: Micros,
): void {
  world.crash(victim.id, disk);
  if (downtime !== undefined) world.after(downtime, () => restartIfDown(world, victim));
}

/** Crashes as many of the running members as the system allows, and returns those. */
export function crashEach(
  world: FaultWorld,
  members: readonly MemberView[],
  crashOne: (victim: MemberView) => void,
): MemberView[] {
  const victims: MemberView[] = [];
  for (const member of members.filter(isRunning)) {
    if (world.mayCrash?.(member.id) === false) continue;
    crashOne(member);
    victims.push(member);
  }
  return victims;
}

/** Running or paused, so that there is volatile state to lose. */
export function isRunning(member: MemberView): boolean {
  return member.status === 'up' || member.status === 'paused';
}

/** Restarts a member, unless another fault has restarted or wiped it meanwhile. */
export function restartIfDown(world: FaultWorld, member: MemberView): void {
  if (member.status === 'down') world.restart(member.id);
}

function describeRecovery(parameters: FaultParameters): string {
  const disk = parameters.disk === 'drawn' ? '' : `, unsynced data ${parameters.disk}`;
  const back = parameters.restart;
  return `${disk}${back === undefined ? '' : `, and restarts after ${back / 1000} ms`}`;
}

function classesOf(parameters: FaultParameters): string[] {
  return parameters.disk === 'drawn' ? [] : [`crash:${parameters.disk}`];
}
