/**
 * A dialect that consists of independent connections: each socket becomes one, and a drain ends
 * when the last is closed.
 */
import type { Socket } from 'node:net';
import type { Dialect } from './listener.ts';

export interface DialectConnection {
  /** Closes the connection as soon as no request is open. */
  drain(): void;
  destroy(): void;
}

/** `open` must call `onGone` when the connection is closed. */
export function overConnections(
  open: (socket: Socket, onGone: () => void) => DialectConnection,
): Dialect {
  const connections = new Set<DialectConnection>();
  let onEmpty: () => void = () => {};
  return {
    accept(socket: Socket): void {
      const connection = open(socket, () => {
        connections.delete(connection);
        if (connections.size === 0) onEmpty();
      });
      connections.add(connection);
    },
    drain(): Promise<void> {
      for (const connection of connections) connection.drain();
      if (connections.size === 0) return Promise.resolve();
      return new Promise((resolve) => {
        onEmpty = resolve;
      });
    },
    close(): void {
      for (const connection of connections) connection.destroy();
    },
  };
}
