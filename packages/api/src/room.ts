/**
 * Waits until a client has read its replies: while too many bytes are unread, its next request
 * waits. A client that reads nothing for `stall` ms is disconnected, even if it continues to send,
 * but a slow one is not. (The timeout of a socket would be reset by every byte that arrives.)
 */
import type { Socket } from 'node:net';
import type { ApiLimits } from './limits.ts';

/**
 * Resolves when everything was read or the connection is closed; reading is paused meanwhile.
 * Resolves at once if few bytes are unread.
 */
export async function untilTaken(
  socket: Socket,
  { stall, maxBacklogBytes }: Pick<ApiLimits, 'stall' | 'maxBacklogBytes'>,
): Promise<void> {
  if (socket.writableLength <= maxBacklogBytes || !socket.writableNeedDrain) return;
  if (socket.destroyed) return;
  socket.pause();
  socket.setTimeout(0);
  let left = untaken(socket);
  let takenAt = performance.now();
  const looking = setInterval(() => {
    const now = untaken(socket);
    if (now !== left) takenAt = performance.now();
    else if (performance.now() - takenAt >= stall) socket.destroy();
    left = now;
  }, stall / 4);
  await new Promise<void>((resolve) => {
    const go = (): void => {
      clearInterval(looking);
      socket.off('drain', go).off('close', go);
      resolve();
    };
    socket.on('drain', go).on('close', go);
  });
}

/**
 * Unread bytes. `writableLength` counts a write until it is complete; only the handle below knows
 * the rest of the current one.
 */
function untaken(socket: Socket): number {
  const { _handle: handle } = socket as { _handle?: { readonly writeQueueSize?: number } | null };
  return handle?.writeQueueSize ?? socket.writableLength;
}
