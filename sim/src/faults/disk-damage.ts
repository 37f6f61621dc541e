/**
 * Shared code of faults that damage stored bytes. It selects a target that the atlas permits,
 * damages it, and ensures that the damage is read: by a crash and a restart (recovery reads
 * everything with the production code), or by restarting the member after it has stopped itself.
 */

import { z } from 'zod';
import { type DISK_FAULT_MESSAGES, describeDiskFault } from '../disk/disk.ts';
import type { Injected, SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import type { DiskFault, MemberView } from '../plan/observer.ts';
import type { Draw } from '../time/random.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { isRunning, restartIfDown } from './crash.ts';
import { type Defined, defineFault } from './define.ts';
import { resolve, target } from './target.ts';

/** Parameters of damage to stored bytes. */
const damageSchema = z.strictObject({
  target: target().default('random'),
  /** Time for the damage to occur before the crash: damage to the next write needs a write. */
  settle: duration().default(0),
  /**
   * Crashes and restarts after this time, so that recovery reads the damage. Default: the damage
   * stays until something reads it.
   */
  restart: duration().optional(),
});

/** Defines a fault that damages stored bytes; it may take up to `settle` to occur. */
export function damageFault<Name extends keyof typeof DISK_FAULT_MESSAGES>(
  name: Name,
  summary: string,
  settle = 0,
): Defined<Name, keyof z.input<typeof damageSchema>, 'target'> {
  return defineFault({
    name,
    group: 'disk',
    needs: ['simulation', name === 'bit-rot' ? 'loss' : 'members'],
    steps: [name],
    summary,
    schema: damageSchema,
    main: 'target',
    draw: (draw) => ({
      target: draw.pick('target', ['leader', 'follower', 'random', 'random']),
      settle: settle === 0 ? 0 : draw.between('settle', 1_000, settle),
      ...(!draw.chance('at rest', 200_000) && {
        restart: draw.between('restart', 10_000, 1_500_000),
      }),
    }),
    inject: (world: SimulatedWorld, parameters, draw) =>
      injectDamage(world, draw, parameters, name),
  });
}

/** Damages the first of the targets (for `random`: of all members) that has something to damage. */
export function injectDamage(
  world: SimulatedWorld,
  draw: Draw,
  parameters: z.output<typeof damageSchema>,
  kind: keyof typeof DISK_FAULT_MESSAGES,
): Injected | null {
  const victim = injectIntoFirst(world, draw, parameters.target, { kind });
  if (victim === null) return null;
  const { restart, settle } = parameters;
  const damage = describeDiskFault(kind, victim);
  if (restart === undefined) return { ...described(damage) };

  const crash = (): void => {
    if (isRunning(victim)) world.crash(victim.id, 'kept');
    // A member that is down already reads the damage only if it is restarted too.
    world.after(restart, () => restartIfDown(world, victim));
  };
  if (settle === 0) crash();
  else world.after(settle, crash);
  const back = `crashes, and restarts after ${restart / 1000} ms`;
  return {
    ...described(msg`${damage}; ${settle === 0 ? 'it' : `${settle / 1000} ms later it`} ${back}`),
  };
}

/**
 * Injects a fault that makes the member stop itself when it next uses its disk, and restarts it
 * afterwards.
 */
export function injectStop(
  world: SimulatedWorld,
  draw: Draw,
  parameters: { readonly target: string; readonly restart: number },
  fault: DiskFault,
  describe: (victim: MemberView) => Injected,
): Injected | null {
  const victim = injectIntoFirst(world, draw, parameters.target, fault);
  if (victim === null) return null;
  // A read error may wait long for a read, and a member that does not stop need not be restarted.
  world.when(
    () => victim.status === 'down',
    10_000_000,
    () => world.after(parameters.restart, () => restartIfDown(world, victim)),
  );
  return describe(victim);
}

function injectIntoFirst(
  world: SimulatedWorld,
  draw: Draw,
  word: string,
  fault: DiskFault,
): MemberView | null {
  const candidates =
    word === 'random' ? draw.shuffle('target', world.current) : resolve(world, word, draw);
  return candidates.find((member) => world.disk(member.id, fault)) ?? null;
}
