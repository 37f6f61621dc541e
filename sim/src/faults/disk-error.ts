/**
 * The next read or write of a disk fails (EIO). The member stops, and is restarted. Must stay
 * recoverable: everything acknowledged is durable, and the failed write was never acknowledged. The
 * atlas must permit this fault, since a member that cannot read its promises counts as damaged.
 */

import { z } from 'zod';
import { describeDiskFault } from '../disk/disk.ts';
import type { Injected, SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import type { Draw } from '../time/random.ts';
import { duration } from '../time/units.ts';
import { defineFault } from './define.ts';
import { injectDamage, injectStop } from './disk-damage.ts';
import { target } from './target.ts';

const schema = z.strictObject({
  target: target().default('random'),
  operation: z.enum(['read', 'write']).default('write'),
  /** Time from the stop to the restart. */
  restart: duration().default(500_000),
});
type FaultParameters = z.output<typeof schema>;

export const diskError = defineFault({
  name: 'disk-error',
  group: 'disk',
  needs: ['files'],
  needsWith: { read: ['members'] },
  steps: ['write-error', 'read-error'],
  summary: 'the next read or write of a disk fails (EIO)',
  schema,
  main: 'target',
  variants: ['read', 'write'],
  draw(draw, variant = draw.pick('variant', ['read', 'write'])): FaultParameters {
    return {
      target: draw.pick('target', ['leader', 'follower', 'random']),
      operation: variant === 'read' ? 'read' : 'write',
      restart: draw.between('restart', 10_000, 1_500_000),
    };
  },
  inject(world: SimulatedWorld, parameters, draw) {
    if (parameters.operation === 'read') return injectReadError(world, draw, parameters);
    return injectStop(world, draw, parameters, { kind: 'write-error' }, ({ name }) => ({
      ...described(describeDiskFault('write-error', { name })),
      classes: ['disk-error:write'],
    }));
  },
});

/** A member reads its disk only when it starts, so it is restarted. */
function injectReadError(
  world: SimulatedWorld,
  draw: Draw,
  parameters: FaultParameters,
): Injected | null {
  const { target: word, restart } = parameters;
  const damage = { target: word, restart, settle: 0 };
  const injected = injectDamage(world, draw, damage, 'read-error');
  return injected === null ? null : { ...injected, classes: ['disk-error:read'] };
}
