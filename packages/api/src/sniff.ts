/**
 * Serves members, native clients and one other protocol on the same port, like the systems that
 * `seedraft compat` imitates. The first bytes of a connection tell them apart. Everything that is not
 * a native frame goes to the other protocol, which also answers invalid input in its own format.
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

export function sniffing(
  accept: NativeAccept,
  dialect: Dialect,
  { firstRequest }: Pick<ApiLimits, 'firstRequest'>,
): Dialect {
  const undecided = new Set<Socket>();
  const endUndecided = (): void => {
    for (const socket of undecided) socket.destroy();
  };
  const onSilence = function (this: Socket): void {
    this.destroy();
  };

  return {
    accept(socket): void {
      undecided.add(socket);
      const onGone = (): void => {
        undecided.delete(socket);
        socket.destroy();
      };
      socket.setTimeout(firstRequest, onSilence);
      // The connection ended without data.
      socket.once('end', onGone).once('close', onGone);

      untilKnown(socket, Buffer.alloc(0), (first) => {
        undecided.delete(socket);
        socket.setTimeout(0, onSilence);
        socket.off('timeout', onSilence).off('end', onGone).off('close', onGone);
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
function untilKnown(socket: Socket, before: Buffer, onKnown: (first: Buffer) => void): void {
  socket.once('data', (piece: Buffer) => {
    const first = before.length === 0 ? piece : Buffer.concat([before, piece]);
    if (first[0] === MAGIC && first.length <= KIND_AT) {
      untilKnown(socket, first, onKnown);
      return;
    }
    // Paused until the new owner listens.
    socket.pause();
    socket.unshift(first);
    onKnown(first);
    process.nextTick(() => socket.resume());
  });
}
