/**
 * A fault of the user's own system, such as a mail provider that fails. A protocol declares it by
 * name, and its members learn from their ports whether it is active. The protocol decides what must
 * stay recoverable. For programs the name is that of a signal. Members of a Raft cluster take
 * SIGTERM: they stop gracefully, and start again when the fault ends.
 */

import { z } from 'zod';
import type { SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { defineFault, together } from './define.ts';
import { names, resolve, target } from './target.ts';

export const own = defineFault({
  name: 'own',
  group: 'own',
  needs: ['signals'],
  steps: ['begin'],
  inSwarms: false,
  summary: 'a fault that a protocol declares itself',
  schema: z.strictObject({ name: z.string().min(1), target: target().default('all') }),
  main: 'name',
  window: [200_000, 3_000_000],
  /** plan-protocol.ts fills in the name from the protocol. */
  draw: (draw) => ({ name: '', target: draw.pick('target', ['all', 'random']) }),
  inject(world: SimulatedWorld, { name, target: word }, draw) {
    const struck = resolve(world, word, draw);
    if (struck.length === 0) return null;
    return {
      ...described(msg`${name} at ${names(struck)}`),
      heal: together(struck.map(({ id }) => world.strike(id, name))),
      classes: [`own:${name}`],
    };
  },
});
