/**
 * The leader crashes in the middle of a joint change. The next leader starts in a joint
 * configuration, and must be able to leave it (dissertation 4.3). Must stay recoverable: the
 * crashed leader restarts from its disk, and both majorities remain.
 */

import { z } from 'zod';
import type { Index } from '../../../packages/core/src/index.ts';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import type { MemberView } from '../plan/observer.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { crashFor } from './crash.ts';
import { defineFault } from './define.ts';
import { beginJointChange, drawJointChange, jointSchema } from './joint-change.ts';

export const interruptJoint = defineFault({
  name: 'interrupt-joint',
  group: 'membership',
  needs: ['simulation', 'members'],
  summary: 'the leader crashes in the middle of a joint change',
  schema: jointSchema.extend({
    /**
     * `committed` crashes the leader after the joint configuration is committed, and before the
     * entry that leaves it is. By default it crashes as soon as it has the joint configuration.
     */
    when: z.literal('committed').optional(),
    /** Time until the crashed leader restarts. */
    restart: duration().default(1_000_000),
  }),
  draw(draw) {
    return {
      ...drawJointChange(draw),
      ...(draw.chance('committed', 500_000) ? { when: 'committed' as const } : {}),
      restart: draw.between('restart', 10_000, 3_000_000),
    };
  },
  inject(world: RaftFaultWorld, parameters, draw) {
    const change = beginJointChange(world, parameters, draw);
    if (change === null) return null;

    const moment =
      parameters.when === undefined
        ? 'while it leads in a joint configuration'
        : 'after the joint configuration is committed, but before its end is committed';
    let victim: MemberView | null = null;
    let joint: Index = 0;
    const isDue = (): boolean => {
      victim = world.leader();
      const raft = victim?.raft ?? null;
      if (raft === null) return false;
      const { configuration, configurationIndex, commitIndex } = raft;
      const isJoint = configuration.outgoing !== null;
      if (isJoint) joint = configurationIndex;
      if (parameters.when === undefined) return isJoint;
      return joint > 0 && commitIndex >= joint && (isJoint || commitIndex < configurationIndex);
    };

    world.when(isDue, 5_000_000, () => {
      if (victim === null) return;
      const crashed = victim;
      crashFor(world, crashed, 'drawn', parameters.restart);
      world.report('interrupt-joint', msg`${crashed} crashes ${moment}`, ['interrupt-joint']);
    });

    return {
      ...described(msg`joint change: ${change}; its leader will crash`),
      classes: [],
      isPending: true,
    };
  },
});
