/** The Redis protocol, RESP2 and RESP3. */
import { overConnections } from '../connections.ts';
import type { Dialect } from '../listener.ts';
import type { ProtocolContext } from '../protocol.ts';
import { RedisConnection } from './connection.ts';
import { OptimisticTransaction } from './optimistic/transaction.ts';
import { Scripts } from './scripts/scripts.ts';
import type { RedisServer } from './session.ts';

export function redis(context: ProtocolContext): Dialect {
  const transaction = new OptimisticTransaction(context.gateway);
  const server: RedisServer = {
    context,
    sessions: new Set(),
    optimistic: transaction,
    scripts: new Scripts(transaction),
  };
  let ids = 0;
  return overConnections(
    (socket, onClosed) => new RedisConnection(socket, ++ids, server, onClosed),
  );
}
