/**
 * Clients send more requests, fewer or none for a while. Must stay recoverable: requests beyond the
 * capacity of the cluster are refused with a reason, and never dropped silently.
 */

import { z } from 'zod';
import type { SimulatedWorld } from '../engine/fault.ts';
import { factor } from '../time/units.ts';
import { defineFault } from './define.ts';

export const clientStorm = defineFault({
  name: 'client-storm',
  group: 'clients',
  needs: ['clients'],
  summary: 'clients send at a multiple of the planned rate, or send nothing',
  schema: z.strictObject({ rate: factor() }),
  main: 'rate',
  window: [200_000, 2_000_000],
  draw(draw) {
    return { rate: draw.pick('rate', [0, 3_000_000, 5_000_000, 10_000_000]) };
  },
  inject(world: SimulatedWorld, parameters) {
    return {
      sentence: `clients send at ${parameters.rate / 10_000}% of the planned rate`,
      heal: world.tuneClients(parameters.rate),
    };
  },
});
