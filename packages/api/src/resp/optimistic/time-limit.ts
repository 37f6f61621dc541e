/** Aborts a transaction that takes too long, that was killed, or whose client has disconnected. */
import { Failure } from '../codec/reply.ts';
import type { Client } from './work.ts';

/** The limit for waiting and all runs together. It leaves a second for the commit. */
const MAX_MS = 4000;
/**
 * The limit after the client has closed the connection. It is not zero, because some clients do not
 * wait for the reply, and a half-closed connection looks the same.
 */
const MAX_MS_AFTER_DISCONNECT = 1000;

const REMEDY = 'nothing was changed. Name its keys in KEYS, or split the work over several calls.';

export class TimeLimit {
  readonly #began = performance.now();
  /** The deadline, on the clock of `performance.now()`. */
  readonly until = this.#began + MAX_MS;
  /** What `check` has thrown because the time is up, or null. */
  exceeded: Failure | null = null;
  readonly #client: Client;
  #isKilled = false;

  constructor(client: Client) {
    this.#client = client;
  }

  kill(): void {
    this.#isKilled = true;
  }

  check(): void {
    const now = performance.now();
    if (this.#isKilled) throw new Failure('ERR Script killed by user with SCRIPT KILL...');
    if (now >= this.until) {
      this.exceeded = new Failure(`ERR the script exceeded its limit of ${MAX_MS} ms: ${REMEDY}`);
      throw this.exceeded;
    }
    if (this.#client.hasDisconnected && now - this.#began >= MAX_MS_AFTER_DISCONNECT) {
      throw new Failure(`ERR the client closed the connection while its script ran: ${REMEDY}`);
    }
  }
}
