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
 * The number of bytes not yet sent. `writableLength` counts a write in full until it completes;
 * only the underlying handle shows progress within it.
 */
function untaken(socket: Socket): number {
  const { _handle: handle } = socket as { _handle?: { readonly writeQueueSize?: number } | null };
  return handle?.writeQueueSize ?? socket.writableLength;
}
