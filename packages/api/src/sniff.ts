/**
 * Serves members, native clients and one other protocol on the same port, like the systems that
 * `seedraft compat` imitates. The first bytes of a connection tell them apart. Everything that is
 * not a native frame goes to the other protocol, which also answers invalid input in its own
 * format.
 */
import type { Socket } from 'node:net';
import type { ApiLimits } from './limits.ts';
import type { Dialect } from './listener.ts';

/**
 * First byte of native frames (wire's frame.ts); kinds below 16 are those between members. No other
 * protocol begins with `]`.
 */
const MAGIC = 0x5d;
const KIND_AT = 2;
const FIRST_CLIENT_KIND = 16;

/** Accepts a connection with native frames. */
export type NativeAccept = (from: 'peer' | 'client', socket: Socket) => void;

export function withSniffing(
  accept: NativeAccept,
  dialect: Dialect,
  { firstRequest }: Pick<ApiLimits, 'firstRequest'>,
): Dialect {
  const undecided = new Set<Socket>();
  const endUndecided = (): void => {
    for (const socket of undecided) socket.destroy();
  };
  const onTimeout = function (this: Socket): void {
    this.destroy();
  };

  return {
    accept(socket): void {
      undecided.add(socket);
      const onClosed = (): void => {
        undecided.delete(socket);
        socket.destroy();
      };
      socket.setTimeout(firstRequest, onTimeout);
      // The connection ended without data.
      socket.once('end', onClosed).once('close', onClosed);

      readPrefix(socket, Buffer.alloc(0), (first) => {
        undecided.delete(socket);
        socket.setTimeout(0, onTimeout);
        socket.off('timeout', onTimeout).off('end', onClosed).off('close', onClosed);
        if (first[0] !== MAGIC) dialect.accept(socket);
        else {
          // Native connections end when either side closes.
          socket.allowHalfOpen = false;
          accept(first[KIND_AT]! < FIRST_CLIENT_KIND ? 'peer' : 'client', socket);
        }
      });
    },
    async drain(): Promise<void> {
      endUndecided();
      await dialect.drain();
    },
    close(): void {
      endUndecided();
      dialect.close();
    },
  };
}

/** Waits for enough bytes to decide: one, or three for native frames. */
function readPrefix(socket: Socket, before: Buffer, onPrefix: (first: Buffer) => void): void {
  socket.once('data', (chunk: Buffer) => {
    const first = before.length === 0 ? chunk : Buffer.concat([before, chunk]);
    if (first[0] === MAGIC && first.length <= KIND_AT) {
      readPrefix(socket, first, onPrefix);
      return;
    }
    // Paused until the new owner listens.
    socket.pause();
    socket.unshift(first);
    onPrefix(first);
    process.nextTick(() => socket.resume());
  });
}
