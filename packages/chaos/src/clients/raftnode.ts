/** raftnode's protocol: one JSON object in each direction, on a new connection. It has no swap. */
import type { Socket } from 'node:net';
import { type OpenStore, OperationError, randomEndpoint, UnexpectedAnswer } from '../store.ts';
import { dial, withTimeout } from './dial.ts';
import { tryParseJson } from './http.ts';

interface Reply {
  readonly data?: unknown;
  readonly code?: unknown;
  readonly error?: unknown;
}

export const openRaftnode: OpenStore = async (endpoints, timeout) => {
  const ask = async (request: { readonly type: string; [field: string]: string }) => {
    const socket = await dial(randomEndpoint(endpoints), timeout);
    const text = await withTimeout(timeout, socket, readToEnd(socket, JSON.stringify(request)));
    const reply = tryParseJson(text) as Reply | null | undefined;
    // The connection ended without an answer.
    if (reply == null) throw new OperationError('unknown', `the connection ended after ${text}`);
    if (reply.code === undefined) return reply.data;
    throw new OperationError(
      reply.code === 'UNKNOWN' ? 'unknown' : 'not applied',
      String(reply.error),
    );
  };
  return {
    get: async (key) => ((await ask({ type: 'get', key })) as { value: string | null }).value,
    put: async (key, value) => {
      const data = await ask({ type: 'put', key, value });
      if (data !== true) throw new UnexpectedAnswer('raftnode', 'put', String(data));
    },
    delete: async (key) => {
      const data = await ask({ type: 'delete', key });
      if (typeof data === 'boolean') return data;
      throw new UnexpectedAnswer('raftnode', 'delete', String(data));
    },
    close: async () => {},
  };
};

function readToEnd(socket: Socket, request: string): Promise<string> {
  return new Promise((resolve) => {
    let text = '';
    socket.setEncoding('utf8');
    socket.on('data', (part: string) => {
      text += part;
    });
    socket.once('close', () => resolve(text));
    socket.write(request);
  });
}
