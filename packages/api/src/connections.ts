/**
 * Builds a dialect from independent connections, one for each socket. Draining ends when the last
 * one has closed.
 */
import type { Socket } from 'node:net';
import type { Dialect } from './listener.ts';

export interface DialectConnection {
  /** Closes the connection as soon as no request is open. */
  drain(): void;
  destroy(): void;
}

/** `open` must call `onClosed` when the connection has closed. */
export function overConnections(
  open: (socket: Socket, onClosed: () => void) => DialectConnection,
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
