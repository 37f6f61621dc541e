/**
 * Opens a connection to a member. If that fails, nothing was sent, so the operation was certainly
 * not applied. Once the first byte is sent, its outcome is unknown until the answer arrives.
 */
import { connect, type Socket } from 'node:net';
import { OperationError } from '../store.ts';

export function dial(endpoint: string, timeout: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const [host, port] = endpoint.split(':') as [string, string];
    const socket = connect({ host, port: Number(port), noDelay: true });
    const refuse = (why: string): void => {
      clearTimeout(timer);
      socket.destroy();
      reject(new OperationError('not applied', `${endpoint}: ${why}`));
    };
    const timer = setTimeout(() => refuse('the connection attempt timed out'), timeout);
    const refused = (error: Error): void => refuse(error.message);
    socket.once('error', refused);
    socket.once('connect', () => {
      // If nobody listens on the port, the system may assign this very port to the dialing socket,
      // which then connects to itself.
      if (socket.localPort === Number(port)) {
        refuse('nothing listens there');
        return;
      }
      clearTimeout(timer);
      socket.off('error', refused);
      socket.on('error', () => {});
      resolve(socket);
    });
  });
}

/** Waits for `answer`. After `timeout` ms it rejects and closes the connection. */
export async function withTimeout<T>(
  timeout: number,
  socket: Socket,
  answer: Promise<T>,
): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => {
      reject(new OperationError('unknown', `no answer within ${timeout} ms`, true));
      socket.destroy();
    }, timeout);
  });
  try {
    return await Promise.race([answer, late]);
  } finally {
    clearTimeout(timer);
  }
}
