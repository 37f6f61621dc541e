/**
 * A disk does nothing for a while and then continues: writes are late, but not lost. Must stay
 * recoverable: a leader with a stalled disk must not stay leader for ever ("faux leader").
 */
import type { SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { memberFault } from './define.ts';

export const diskStall = memberFault({
  name: 'disk-stall',
  group: 'disk',
  needs: ['simulation'],
  steps: ['stall'],
  summary: 'a disk stalls for up to 30 s, then continues',
  targets: ['leader', 'leader', 'follower', 'random'],
  parameters: { stall: duration() },
  draw: (draw) => ({
    stall: draw.pick('stall', [50_000, 300_000, 1_000_000, 3_000_000, 10_000_000, 30_000_000]),
  }),
  hit: (world: SimulatedWorld, { id, name }, { stall }) =>
    world.disk(id, { kind: 'stall', duration: stall })
      ? { lasts: stall, ...described(msg`the disk of ${{ name }} stalls for ${stall / 1000} ms`) }
      : null,
});
