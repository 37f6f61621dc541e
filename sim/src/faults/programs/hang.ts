/**
 * A program stops for a while (a blocked event loop, SIGSTOP), but its kernel goes on: it accepts
 * connections, and acknowledges bytes until its buffers are full. Only a timeout of the peer can
 * notice that.
 */
import { described } from '../../engine/fault.ts';
import { msg } from '../../violations/text.ts';
import { memberFault } from '../define.ts';
import type { ProgramFaultWorld } from './world.ts';

export const hang = memberFault({
  name: 'hang',
  group: 'process',
  needs: ['programs'],
  summary: 'a program stops for a while, but its kernel still answers',
  window: [200_000, 5_000_000],
  targets: ['random'],
  hit(world: ProgramFaultWorld, { id, name, status }) {
    if (status === 'down') return null;
    const message = msg`${{ name }} hangs, while its kernel still accepts connections and data`;
    return { ...described(message), heal: world.hang(id) };
  },
});
