/** The protocol of uring: REST, and a WebSocket at /uring, on one port. */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import { HttpDialect, json } from '../http.ts';
import type { Dialect } from '../listener.ts';
import type { ProtocolContext } from '../protocol.ts';
import { UringCommands } from './commands.ts';
import { answerRest } from './rest.ts';
import { UringSocket } from './socket.ts';

export function uring(context: ProtocolContext): Dialect {
  const commands = new UringCommands(context);
  const sockets = new Set<UringSocket>();
  const { maxRequestBytes: maxPayload, idle } = context.limits;
  const upgrader = new WebSocketServer({ noServer: true, maxPayload, clientTracking: false });

  const pingTimer = setInterval(() => {
    for (const socket of sockets) socket.probe();
  }, idle / 2);
  pingTimer.unref();

  let onEmpty: () => void = () => {};
  return new HttpDialect(context, {
    answer: (request) => answerRest(request, { commands, context }),
    error: (status, code, message) => json(status, { error: message, code }),
    upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer, token) => {
      if (!/^\/uring\/?(\?|$)/.test(request.url ?? '')) return json(404, 'not found');
      upgrader.handleUpgrade(request, socket, head, (opened: WebSocket) => {
        const one = new UringSocket(opened, request.socket, { context, commands, token });
        sockets.add(one);
        opened.once('close', () => {
          sockets.delete(one);
          if (sockets.size === 0) onEmpty();
        });
      });
      return null;
    },
    drainUpgraded: () => {
      for (const socket of sockets) socket.drain();
      if (sockets.size === 0) return Promise.resolve();
      return new Promise((resolve) => {
        onEmpty = resolve;
      });
    },
    closeUpgraded: () => {
      clearInterval(pingTimer);
      for (const socket of sockets) socket.terminate();
    },
  });
}
