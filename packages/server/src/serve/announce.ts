/**
 * Each node that starts is announced by an event of its process. The simulator listens, to
 * find the leader and to compare the members' states. It also runs the members of other versions,
 * so the event's name must not change.
 */
import type { EventEmitter } from 'node:events';
import type { RunningNode } from '../../../node/src/index.ts';

export const NODE_STARTED = 'seedraft:node-started';

export function announce(node: RunningNode): void {
  (process as EventEmitter).emit(NODE_STARTED, node);
}
