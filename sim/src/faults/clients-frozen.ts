/**
 * All clients stop for a while, as serverless functions do between calls. Their sessions may
 * expire, and a NAT may forget their connections without telling anybody. Must stay recoverable: a
 * write that begins afterwards does not rely on a session from before.
 */

import { z } from 'zod';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { defineFault } from './define.ts';

const CONNECTIONS = ['forgotten', 'kept'] as const;

export const clientsFrozen = defineFault({
  name: 'clients-frozen',
  group: 'clients',
  needs: ['simulation', 'members'],
  inSwarms: false,
  summary: 'clients stop for a while, and a NAT may forget their connections',
  schema: z.strictObject({ connections: z.enum(CONNECTIONS).default('forgotten') }),
  main: 'connections',
  window: [2_200_000, 3_000_000],
  draw: (draw) => ({
    connections: draw.pick('connections', ['forgotten', ...CONNECTIONS] as const),
  }),
  inject(world: RaftFaultWorld, { connections }) {
    const heal = world.freezeClients(connections === 'forgotten');
    if (heal === undefined) return null;
    return { sentence: `clients are frozen, and their connections are ${connections}`, heal };
  },
});
