/**
 * Back-pressure on replies: while a client has too many unread bytes, its next request waits. A
 * client that reads nothing for `stall` ms is disconnected, even if it keeps sending; a slow reader
 * is not. The socket's own timeout would not do, since every byte that arrives resets it.
 */
import type { Socket } from 'node:net';
import { MIN_BANDWIDTH } from '../../core/src/index.ts';
import type { ApiLimits } from './limits.ts';

type StallLimits = Pick<ApiLimits, 'stall' | 'kernelBytes'>;

/** For each socket: the bytes that the kernel has accepted, and the deadline for accepting more. */
const progress = new WeakMap<Socket, { readonly sent: number; readonly until: number }>();

/**
 * Whether replies are queued for a client that reads slowly but has not stalled. The kernel accepts
 * bytes in large bursts, so the client gets `stall` ms plus the time that the last burst takes at
 * MIN_BANDWIDTH.
 */
export function isStillReading(socket: Socket, { stall, kernelBytes = 0 }: StallLimits): boolean {
  if (socket.writableLength === 0) return false;
  const now = performance.now();
  const sent = sentBytes(socket);
  let last = progress.get(socket);
  if (last?.sent !== sent) {
    const step = Math.min(sent - (last?.sent ?? 0), kernelBytes);
    // A socket with an idle timeout has been idle for that long before this check runs. That time
    // counts towards `stall`.
    last = { sent, until: now - (socket.timeout ?? 0) + stall + step / MIN_BANDWIDTH };
    progress.set(socket, last);
  }
  return now < last.until;
}

/**
 * Resolves when everything was read or the connection is closed; reading is paused meanwhile.
 * Resolves at once if few bytes are unread.
 */
export async function waitForDrain(
  socket: Socket,
  limits: StallLimits & Pick<ApiLimits, 'maxBacklogBytes'>,
): Promise<void> {
  if (socket.writableLength <= limits.maxBacklogBytes || !socket.writableNeedDrain) return;
  if (socket.destroyed) return;

  socket.pause();
  socket.setTimeout(0);
  const check = (): void => {
    if (!isStillReading(socket, limits)) socket.destroy();
  };
  check();
  const timer = setInterval(check, limits.stall / 4);

  await new Promise<void>((resolve) => {
    const done = (): void => {
      clearInterval(timer);
      socket.off('drain', done).off('close', done);
      resolve();
    };
    socket.on('drain', done).on('close', done);
  });
}

/** How long a client has to close its side of a connection that the member has ended. */
const LINGER_MS = 1000;

/**
 * Ends a connection after its last reply. Further input is read and dropped, since unread bytes
 * would cause a reset, which can destroy that reply. But input does not keep the connection open.
 */
export function endAndLinger(socket: Socket, limits: StallLimits): void {
  if (socket.destroyed) return;
  socket.setTimeout(0);
  socket.end();
  socket.resume();
  let hadReplies = socket.writableLength > 0;
  const timer = setInterval(() => {
    const hasJustDrained = hadReplies && socket.writableLength === 0;
    hadReplies = socket.writableLength > 0;
    if (!hasJustDrained && !isStillReading(socket, limits)) socket.destroy();
  }, LINGER_MS);
  socket.once('close', () => clearInterval(timer));
}

interface Handle {
  readonly bytesWritten?: number;
  readonly writeQueueSize?: number;
  /** On a TLS socket, the underlying TCP handle. */
  readonly _parent?: Handle;
}

/**
 * The number of bytes that the kernel has taken. `writableLength` counts a write in full until it
 * completes; only the TCP handle shows progress within it.
 */
function sentBytes(socket: Socket): number {
  const { _handle: own } = socket as { _handle?: Handle | null };
  const { bytesWritten, writeQueueSize } = own?._parent ?? own ?? {};
  return (bytesWritten ?? socket.bytesWritten ?? 0) - (writeQueueSize ?? socket.writableLength);
}
