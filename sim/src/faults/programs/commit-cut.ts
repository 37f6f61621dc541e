/**
 * A connection to a database is reset at a commit: just before the server gets it, or just after it
 * has succeeded. The client sees the same error in both cases, and cannot know the outcome.
 */
import { z } from 'zod';
import { described } from '../../engine/fault.ts';
import { msg } from '../../violations/text.ts';
import { defineFault } from '../define.ts';
import { target } from '../target.ts';
import { chooseServer, type ProgramFaultWorld } from './world.ts';

const MOMENTS = ['before', 'after'] as const;
const WITHIN = 2_000_000;

export const commitCut = defineFault({
  name: 'commit-cut',
  group: 'network',
  needs: ['programs', 'databases'],
  summary: 'a connection to a database is reset just before or after a commit',
  schema: z.strictObject({
    target: target().default('random'),
    when: z.enum(MOMENTS).default('after'),
  }),
  main: 'when',
  variants: MOMENTS,
  draw: (draw, variant = draw.pick('variant', MOMENTS)) => ({
    target: 'random',
    when: variant === 'before' ? ('before' as const) : ('after' as const),
  }),
  inject(world: ProgramFaultWorld, { target: word, when }, draw) {
    const server = chooseServer(world.databases(), word, draw)?.primary;
    if (server === undefined) return null;

    const onCut: Parameters<typeof world.cutAtCommit>[2] = world.postponed((client) => {
      const message = msg`a connection from ${client} to ${server} is reset just ${when} a commit`;
      world.report('commit-cut', message, [`commit-cut:${when}`]);
    });
    world.after(WITHIN, world.cutAtCommit(server.id, when, onCut));
    const message = msg`a connection to ${server} will be reset just ${when} the next commit`;
    return { ...described(message), classes: [], isPending: true };
  },
});
