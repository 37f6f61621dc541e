/**
 * A power failure of the whole site: every member crashes at once, and they restart one after
 * another. Must stay recoverable: everything acknowledged is durable on a quorum, so the restarted
 * cluster still has it.
 */

import { z } from 'zod';
import { described } from '../engine/fault.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { crashEach, FATE_NEEDS, restartIfDown } from './crash.ts';
import { defineFault } from './define.ts';
import { names } from './target.ts';

export const crashAll = defineFault({
  name: 'crash-all',
  group: 'process',
  needs: [],
  needsWith: FATE_NEEDS,
  summary: 'every member crashes at one instant; they come back one after another',
  schema: z.strictObject({
    disk: z.enum(['kept', 'dropped', 'torn', 'drawn']).default('drawn'),
    restart: duration().default(500_000),
    /** Each member restarts with a random delay of up to this much. */
    spread: duration().default(300_000),
  }),
  draw(draw) {
    return {
      disk: draw.pick('disk', ['kept', 'dropped', 'torn', 'drawn'] as const),
      restart: draw.between('restart', 1_000, 1_000_000),
      spread: draw.between('spread', 0, 1_000_000),
    };
  },
  inject(world, parameters, draw) {
    const victims = crashEach(world, world.members, ({ id }) => world.crash(id, parameters.disk));
    if (victims.length === 0) return null;
    for (const victim of victims) {
      const late = draw.between('late', 0, parameters.spread);
      world.after(parameters.restart + late, () => restartIfDown(world, victim));
    }
    return {
      heal: () => {
        for (const victim of victims) restartIfDown(world, victim);
      },
      ...described(msg`${names(victims)} crash at once`),
    };
  },
});
