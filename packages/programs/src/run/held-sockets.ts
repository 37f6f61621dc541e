/**
 * The truth about a program's connections, against which `fuzz members` checks a member's status.
 */
import { otherEnd } from '../kernel/tcp-segment.ts';
import type { Host } from './host.ts';
import type { ProgramWorld } from './world.ts';

export interface HeldSocket {
  readonly peer: string;
  /** The port of the listening side. */
  readonly port: number;
  readonly isDialed: boolean;
  /** Whether both ends have it open, and no fault has cut it. */
  readonly isWorking: boolean;
}

export function heldSockets(world: ProgramWorld, { tcp }: Host): HeldSocket[] {
  return tcp.held().map(({ id, peer, port }) => {
    const other = world.members.find((host) => host.id === peer);
    const isWorking = tcp.isWorking(id) && other?.tcp.isWorking(otherEnd(id)) === true;
    return { peer: other?.name ?? 'nowhere', port, isDialed: id % 2 === 0, isWorking };
  });
}
