/**
 * A NAT or proxy forgets one connection while both of its ends live. It sends a reset to both ends,
 * to one, or to none. An end that gets none notices only by a timeout, or by sending after the
 * fault is over.
 */
import { z } from 'zod';
import { described, type Injected } from '../../engine/fault.ts';
import type { MemberView } from '../../plan/observer.ts';
import type { Draw } from '../../time/random.ts';
import { msg, type Text } from '../../violations/text.ts';
import { memberFault } from '../define.ts';
import type { ProgramFaultWorld, ResetSide } from './world.ts';

const SIDES = ['both', 'client', 'server'] as const;
const WINDOW = [500_000, 5_000_000] as const;
/** How long the fault waits for a connection, since some last for one request only. */
const WITHIN = 1_000_000;

export const connectionReset = memberFault({
  name: 'connection-reset',
  group: 'network',
  appliesTo: ['programs'],
  summary: 'one connection of a program is reset, at both ends or at one',
  window: WINDOW,
  targets: ['random'],
  parameters: { side: z.enum(SIDES).default('both') },
  draw: (draw) => ({ side: draw.pick('side', SIDES) }),
  hit: (world: ProgramFaultWorld, member, { side }, draw) => cutOne(world, member, side, draw),
});

export const connectionDrop = memberFault({
  name: 'connection-drop',
  group: 'network',
  appliesTo: ['programs'],
  summary: 'one connection of a program goes silent, as when a NAT forgets it',
  window: WINDOW,
  targets: ['random'],
  hit: (world: ProgramFaultWorld, member, _parameters, draw) => cutOne(world, member, 'none', draw),
});

function cutOne(
  world: ProgramFaultWorld,
  member: MemberView,
  side: ResetSide,
  draw: Draw,
): Injected {
  let undo = (): void => {};
  let isOver = false;
  const heal = (): void => {
    isOver = true;
    undo();
  };
  const cut = (): Text => {
    const connection = draw.pick('connection', world.connectionsOf(member.id));
    const { client, server, port } = connection;
    undo = connection.cut(side);
    const which = msg`a connection from ${client} to ${server}:${port}`;
    if (side === 'none') return msg`${which} is silently dropped`;
    return side === 'both'
      ? msg`${which} is reset`
      : msg`${which} is reset at ${connection[side]} only`;
  };

  const hasOne = (): boolean => !isOver && world.connectionsOf(member.id).length > 0;
  if (hasOne()) return { ...described(cut()), heal };

  const name = side === 'none' ? 'connection-drop' : 'connection-reset';
  world.when(hasOne, WITHIN, () => world.report(name, cut(), [name]));
  const message = msg`the next connection of ${member} will be ${side === 'none' ? 'dropped' : 'reset'}`;
  return { ...described(message), heal, classes: [], isPending: true };
}
