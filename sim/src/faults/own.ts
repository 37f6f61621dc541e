/**
 * A fault of the user's own system, such as a mail provider that fails. A protocol declares it by
 * name, and its members learn from their ports whether it is active. The protocol decides what must
 * stay recoverable. For programs the name is that of a signal. Members of a Raft cluster take
 * SIGTERM: they stop gracefully, and start again when the fault ends.
 */

import { z } from 'zod';
import type { FaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import { msg } from '../violations/text.ts';
import { defineFault, together } from './define.ts';
import { names, resolve, target } from './target.ts';

export const own = defineFault({
  name: 'own',
  group: 'own',
  appliesTo: ['protocol', 'programs'],
  summary: 'a fault that a protocol declares itself',
  schema: z.strictObject({ name: z.string().min(1), target: target().default('all') }),
  subject: 'name',
  window: [200_000, 3_000_000],
  /** plan-protocol.ts fills in the name from the protocol. */
  draw: (draw) => ({ name: '', target: draw.pick('target', ['all', 'random']) }),
  inject(world: FaultWorld, { name, target: word }, draw) {
    if (world.strike === undefined) {
      throw new UserMistake(
        `own: ${name}: only a user-defined protocol can declare faults. Name its config with --config, or remove the fault`,
      );
    }
    const struck = resolve(world, word, draw);
    if (struck.length === 0) return null;
    return {
      ...described(msg`${name} at ${names(struck)}`),
      heal: together(struck.map(({ id }) => world.strike!(id, name))),
      classes: [`own:${name}`],
    };
  },
});
