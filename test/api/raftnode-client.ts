import { connect } from 'node:net';

/**
 * Sends one JSON object to a port, and returns the object received before the connection closes.
 */
export async function exchange(port: number, request: unknown): Promise<Record<string, unknown>> {
  const socket = connect(port, '127.0.0.1').setEncoding('utf8');
  socket.write(JSON.stringify(request));
  let whole = '';
  for await (const part of socket) whole += part;
  return JSON.parse(whole) as Record<string, unknown>;
}
