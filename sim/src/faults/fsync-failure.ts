/**
 * An fsync fails, and the dirty pages are lost, so a second fsync would falsely succeed. The member
 * must stop, and is restarted. Some time later the power may fail: that does not affect a member
 * that stopped, but reveals the missing data of one that continued. Must stay recoverable: nothing
 * of the failed group was acknowledged, and everything before it is durable.
 */

import { z } from 'zod';
import { describeDiskFault } from '../disk/disk.ts';
import type { SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { injectStop } from './disk-damage.ts';
import { target } from './target.ts';

export const fsyncFailure = defineFault({
  name: 'fsync-failure',
  group: 'disk',
  needs: ['files'],
  steps: ['fsync-failure'],
  summary: 'an fsync fails and the dirty pages are lost (the member must stop)',
  schema: z.strictObject({
    target: target().default('random'),
    restart: duration().default(500_000),
    /** Time until the power of a member that is still running fails. */
    power: duration().optional(),
  }),
  main: 'target',
  draw(draw) {
    return {
      target: draw.pick('target', ['leader', 'follower', 'random']),
      restart: draw.between('restart', 10_000, 1_500_000),
      ...(draw.chance('power', 500_000) && { power: draw.between('power after', 20_000, 800_000) }),
    };
  },
  inject(world: SimulatedWorld, parameters, draw) {
    return injectStop(world, draw, parameters, { kind: 'fsync-failure' }, (victim) => {
      const { power } = parameters;
      const message = describeDiskFault('fsync-failure', victim);
      if (power === undefined) return { ...described(message) };
      world.after(power, () => {
        if (victim.status === 'up' && world.permits(victim.id)) world.crash(victim.id, 'drawn');
      });
      return {
        ...described(msg`${message}; ${power / 1000} ms later it loses power if it is still up`),
      };
    });
  },
});
