/**
 * Back-pressure on replies: while a client has too many unread bytes, its next request waits. A
 * client that reads nothing for `stall` ms is disconnected, even if it keeps sending; a slow reader
 * is not. The socket's own timeout would not do, since every byte that arrives resets it.
 */
import type { Socket } from 'node:net';
import type { ApiLimits } from './limits.ts';

/**
 * Resolves when everything was read or the connection is closed; reading is paused meanwhile.
 * Resolves at once if few bytes are unread.
 */
export async function waitForDrain(
  socket: Socket,
  { stall, maxBacklogBytes }: Pick<ApiLimits, 'stall' | 'maxBacklogBytes'>,
): Promise<void> {
  if (socket.writableLength <= maxBacklogBytes || !socket.writableNeedDrain) return;
  if (socket.destroyed) return;

  socket.pause();
  socket.setTimeout(0);
  let left = unsentBytes(socket);
  let progressAt = performance.now();
  const timer = setInterval(() => {
    const now = unsentBytes(socket);
    if (now !== left) progressAt = performance.now();
    else if (performance.now() - progressAt >= stall) socket.destroy();
    left = now;
  }, stall / 4);

  await new Promise<void>((resolve) => {
    const done = (): void => {
      clearInterval(timer);
      socket.off('drain', done).off('close', done);
      resolve();
    };
    socket.on('drain', done).on('close', done);
  });
}

/**
 * The number of bytes not yet sent. `writableLength` counts a write in full until it completes;
 * only the underlying handle shows progress within it.
 */
function unsentBytes(socket: Socket): number {
  const { _handle: handle } = socket as { _handle?: { readonly writeQueueSize?: number } | null };
  return handle?.writeQueueSize ?? socket.writableLength;
}
