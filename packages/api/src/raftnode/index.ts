/** The protocol of raftnode: JSON objects over plain TCP. */
import { overConnections } from '../connections.ts';
import type { Dialect } from '../listener.ts';
import type { ProtocolContext } from '../protocol.ts';
import { RaftnodeConnection } from './connection.ts';

export function raftnode(context: ProtocolContext): Dialect {
  return overConnections((socket, onClosed) => new RaftnodeConnection(socket, context, onClosed));
}
