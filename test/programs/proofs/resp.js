/** The least that a client of Redis needs. */
import { on } from 'node:events';
import { connect } from 'node:net';

export const open = (host = 'db-1') => connect(6379, host).on('error', () => {});

export async function ask(socket, command) {
  if (socket.destroyed) throw socket.errored ?? new Error('closed');
  socket.write(`${command}\r\n`);
  let reply = '';
  for await (const [bytes] of on(socket, 'data', { signal: AbortSignal.timeout(600) })) {
    reply += bytes;
    if (reply === '$-1\r\n') return null;
    const [, type, text] = /^(?:\$\d+\r\n|([-+:]))(.*)\r\n$/.exec(reply) ?? [];
    if (type === '-') throw new Error(text);
    if (text !== undefined) return text;
  }
}
