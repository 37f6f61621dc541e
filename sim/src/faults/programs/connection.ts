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
import type { OpenConnection, ProgramFaultWorld, ResetSide } from './world.ts';

const SIDES = ['both', 'client', 'server'] as const;
const PORT = z.int().min(1).max(65_535).optional();
const WINDOW = [500_000, 5_000_000] as const;
/** How long the fault waits for a connection, since some last for one request only. */
const WITHIN = 1_000_000;

export const connectionReset = memberFault({
  name: 'connection-reset',
  group: 'network',
  needs: ['programs'],
  summary: 'one connection of a program is reset, at both ends or at one',
  window: WINDOW,
  targets: ['random'],
  parameters: { side: z.enum(SIDES).default('both'), port: PORT },
  draw: (draw) => ({ side: draw.pick('side', SIDES) }),
  hit: (world: ProgramFaultWorld, member, { side, port }, draw) =>
    cutOne(world, member, side, port, draw),
});

export const connectionDrop = memberFault({
  name: 'connection-drop',
  group: 'network',
  needs: ['programs'],
  summary: 'one connection of a program goes silent, as when a NAT forgets it',
  window: WINDOW,
  targets: ['random'],
  parameters: { port: PORT },
  hit: (world: ProgramFaultWorld, member, { port }, draw) =>
    cutOne(world, member, 'none', port, draw),
});

function cutOne(
  world: ProgramFaultWorld,
  member: MemberView,
  side: ResetSide,
  onlyPort: number | undefined,
  draw: Draw,
): Injected {
  let undo = (): void => {};
  let isOver = false;
  const heal = (): void => {
    isOver = true;
    undo();
  };
  const candidates = (): readonly OpenConnection[] =>
    world.connectionsOf(member.id).filter(({ port }) => port === (onlyPort ?? port));
  const cut = (): Text => {
    const connection = draw.pick('connection', candidates());
    const { client, server, port } = connection;
    undo = connection.cut(side);
    const which = msg`a connection from ${client} to ${server}:${port}`;
    if (side === 'none') return msg`${which} is silently dropped`;
    return side === 'both'
      ? msg`${which} is reset`
      : msg`${which} is reset at ${connection[side]} only`;
  };

  const hasOne = (): boolean => !isOver && candidates().length > 0;
  if (hasOne()) return { ...described(cut()), heal };

  const name = side === 'none' ? 'connection-drop' : 'connection-reset';
  world.when(hasOne, WITHIN, () => world.report(name, cut(), [name]));
  const message = msg`the next connection of ${member} will be ${side === 'none' ? 'dropped' : 'reset'}`;
  return { ...described(message), heal, classes: [], isPending: true };
}
