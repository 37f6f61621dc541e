/**
 * Members get evidence that their state is wrong. The states themselves stay right, so that all
 * other rules still hold. Must stay recoverable: such a member answers nothing from its state, and
 * serves again once its rows are replaced, or the digests agree.
 */
import { z } from 'zod';
import { described, type RaftFaultWorld } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { isRunning } from './crash.ts';
import { defineFault, together } from './define.ts';
import { names, resolve, target } from './target.ts';

const KINDS = ['corrupt', 'disputed', 'outvoted', 'diverged'] as const;

const EVIDENCE = {
  corrupt: 'a row that reads wrong',
  disputed: 'other digests from each member',
  outvoted: 'one other digest from all members',
  diverged: 'a state that differs from all others, as will each member that copies it',
} as const;

export const wrongState = defineFault({
  name: 'wrong-state',
  group: 'disk',
  needs: ['simulation', 'members'],
  inSwarms: false,
  summary: 'members get evidence that their state is corrupt, or differs from the others',
  schema: z.strictObject({
    target: target().default('random'),
    kind: z.enum(KINDS).default('disputed'),
  }),
  main: 'target',
  window: [6_000_000, 9_000_000],
  draw: (draw) => ({ target: 'random', kind: draw.pick('kind', KINDS) }),
  inject(world: RaftFaultWorld, { target: word, kind }, draw) {
    const misled = resolve(world, word, draw, 'target')
      .filter(isRunning)
      .map((member) => ({ member, undo: world.mislead(member.id, kind) }))
      .filter(({ undo }) => undo !== null);
    if (misled.length === 0) return null;
    return {
      heal: together(misled.map(({ undo }) => undo!)),
      ...described(msg`${names(misled.map(({ member }) => member))} will see ${EVIDENCE[kind]}`),
    };
  },
});
