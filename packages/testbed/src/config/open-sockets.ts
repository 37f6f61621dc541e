/**
 * The top level of a machine's file may open connections for its effects. A client queues commands
 * until it is connected, and would send those of a handler after the run, where no guard sees them.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import timers from 'node:timers/promises';

/** A test may fake the timers later. */
const { setImmediate: nextTurn, setTimeout: sleep } = timers;
const CHANNEL = 'net.client.socket';
/** A handshake is taken to be over after this many ms without a byte. */
const QUIET_MS = 100;
const MAX_WAITS = 30;

let keepers = 0;

/** A program that loads a config may go on using its connections. A command must end. */
export async function keepingSockets<T>(load: () => Promise<T>): Promise<T> {
  keepers += 1;
  try {
    return await load();
  } finally {
    keepers -= 1;
  }
}

/** Runs `load`, and waits for the handshakes that it has begun. Its sockets keep no process alive. */
export async function settlingSockets<T>(load: () => Promise<T>): Promise<T> {
  const sockets = new Set<Socket>();
  const note = (message: unknown): void => void sockets.add((message as { socket: Socket }).socket);
  const traffic = (): number =>
    sockets.values().reduce((sum, one) => sum + (one.connecting ? Number.NaN : one.bytesRead), 0);
  subscribe(CHANNEL, note);
  try {
    const loaded = await load();
    // A client may call `connect` only from a callback.
    await nextTurn();
    for (let waits = 0; sockets.size > 0 && waits < MAX_WAITS; waits += 1) {
      const before = traffic();
      await sleep(QUIET_MS);
      if (traffic() === before) break;
    }
    if (keepers === 0) for (const socket of sockets) socket.unref();
    return loaded;
  } finally {
    unsubscribe(CHANNEL, note);
  }
}
