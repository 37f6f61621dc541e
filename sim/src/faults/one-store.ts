/**
 * One of a member's stores is old or missing, and the others are as they were: after a partial
 * restore, or a hasty clean-up. Must stay recoverable: the atlas permits it only while the other
 * voters hold a quorum of intact copies.
 */

import { z } from 'zod';
import type { RaftFaultWorld, SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { type MemberView, STORE_PARTS } from '../plan/observer.ts';
import type { Micros } from '../time/clock.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { crashFor, isRunning } from './crash.ts';
import { memberFault } from './define.ts';

/** Snapshots and the files of LevelDB are never changed in place, so they have no older version. */
const AGING = ['log', 'tail-marker', 'state', 'rows', 'contents'] as const;
/** The longest wait for the member to run and for the atlas to permit damage to its disk. */
const TIMEOUT: Micros = 5_000_000;
const TARGETS = ['leader', 'follower', 'random'];

export const oldStore = memberFault({
  name: 'old-store',
  group: 'disk',
  needs: ['simulation', 'members'],
  summary: "one of a member's stores is rolled back to an older copy",
  targets: TARGETS,
  parameters: {
    store: z.enum(AGING).default('log'),
    /** The age of the copy. */
    age: duration().default(500_000),
    restart: duration().default(500_000),
    /** The member is asked for a snapshot in between, so that the other stores move on. */
    compact: z.boolean().default(false),
    /** The number of rollbacks. Each further copy is made once the member has restarted. */
    times: z.int().min(1).max(100).default(1),
  },
  variants: AGING,
  draw: (draw, variant = draw.pick('variant', AGING)) => ({
    store: variant as (typeof AGING)[number],
    age: draw.between('age', 100_000, 1_000_000),
    restart: draw.between('restart', 10_000, 300_000),
    compact: draw.chance('snapshot', 750_000),
    times: draw.between('times', 2, 5),
  }),
  hit(world: RaftFaultWorld, member, { store, age, restart, compact, times }) {
    if (world.plan.state === undefined && store !== 'log' && store !== 'tail-marker') return null;
    const whenPossible = (action: () => void): void => {
      if (canDamage(world, member)) action();
      else world.when(() => canDamage(world, member), TIMEOUT, action);
    };
    const copy = (left: number): void => {
      if (!world.disk(member.id, { kind: 'copy-store', store })) return;
      if (compact)
        world.after(Math.floor(age / 2), () => world.ask(member.id, { type: 'Snapshot' }));
      world.after(age, () => whenPossible(() => setBack(left - 1)));
    };
    const setBack = (left: number): void => {
      crashFor(world, member, 'kept', restart);
      if (left > 0) whenPossible(() => copy(left));
      if (!world.disk(member.id, { kind: 'old-store', store })) return;
      const message = msg`${member} restarts with an older copy of its ${store}`;
      world.report('old-store', message, [`old-store:${store}`]);
    };

    whenPossible(() => copy(times));
    return {
      ...described(
        msg`the ${store} of ${member} will be replaced by a copy that is ${age / 1000} ms old`,
      ),
      classes: [],
      isPending: true,
    };
  },
});

export const lostStore = memberFault({
  name: 'lost-store',
  group: 'disk',
  needs: ['simulation', 'members'],
  summary: "one of a member's stores is deleted",
  targets: TARGETS,
  parameters: {
    /** Default: one that the member has. */
    store: z.enum(STORE_PARTS).optional(),
    restart: duration().default(500_000),
  },
  draw: (draw) => ({ restart: draw.between('restart', 10_000, 1_000_000) }),
  hit(world: SimulatedWorld, member, { store: named, restart }, draw) {
    if (!canDamage(world, member)) return null;
    crashFor(world, member, 'kept', restart);
    const store = (named === undefined ? draw.shuffle('store', STORE_PARTS) : [named]).find(
      (part) => world.disk(member.id, { kind: 'lost-store', store: part }),
    );
    const message = msg`${member} restarts after ${restart / 1000} ms`;
    if (store === undefined) return { ...described(message), classes: [], isPending: true };
    return { ...described(msg`${message}, without its ${store}`) };
  },
});

function canDamage(world: SimulatedWorld, member: MemberView): boolean {
  return isRunning(member) && world.permits(member.id);
}
