/**
 * Messages on a link wait, and arrive together when it is released, as after a stalled TCP
 * connection. Must stay recoverable: nothing is lost, and late messages of old terms must be
 * harmless.
 */

import { z } from 'zod';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { defineFault, together } from './define.ts';
import { names, resolve, target } from './target.ts';

export const clog = defineFault({
  name: 'clog',
  group: 'network',
  needs: ['peers'],
  summary: 'messages from one member to another wait, then arrive all together',
  schema: z.strictObject({
    from: target().default('random'),
    to: target().default('random'),
  }),
  window: [200_000, 5_000_000],
  draw(draw) {
    const target = draw.pick('side', ['random', 'leader', 'leader']);
    return draw.chance('outward', 500_000)
      ? { from: target, to: 'random' }
      : { from: 'random', to: target };
  },
  inject(world, parameters, draw) {
    // Resolves the fixed end first, so that `random` selects another member.
    const ends =
      parameters.from === 'random' ? (['to', 'from'] as const) : (['from', 'to'] as const);
    const first = resolve(world, parameters[ends[0]], draw, ends[0]);
    const second =
      parameters[ends[1]] === 'random'
        ? draw
            .shuffle(
              ends[1],
              world.current.filter((member) => !first.includes(member)),
            )
            .slice(0, 1)
        : resolve(world, parameters[ends[1]], draw, ends[1]);
    const [from, to] = ends[0] === 'from' ? [first, second] : [second, first];

    const releases: (() => void)[] = [];
    for (const source of from) {
      for (const sink of to) if (source !== sink) releases.push(world.clog(source.id, sink.id));
    }
    if (releases.length === 0) return null;
    return {
      heal: together(releases),
      ...described(msg`messages from ${names(from)} to ${names(to)} wait`),
    };
  },
});
