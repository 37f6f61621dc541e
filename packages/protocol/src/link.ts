/**
 * Carries a member's messages to one other member, and dials again when the connection ends.
 * Messages wait for one attempt to connect and are then dropped: a protocol expects losses.
 */
import { formatAddress } from '../../node/src/index.ts';
import { type Closing, Connection, type Endpoint, MAX_BACKLOG, type Target } from './connection.ts';
import type { Log } from './options.ts';

const REDIAL_MS = 100;
const REDIAL_REFUSED_MS = 2000;

export class Link {
  readonly #endpoint: Endpoint;
  readonly #target: Target;
  readonly #log: Log;
  #connection: Connection;
  #redial: NodeJS.Timeout | undefined;
  readonly #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  /** The reasons that were logged since the link was last up. */
  readonly #logged = new Set<string>();
  #isClosed = false;
  readonly #tried = Promise.withResolvers<void>();
  /** Resolves when the first attempt to connect has ended. */
  readonly tried = this.#tried.promise;
  /** The other member's objection to this one's data directory, if it has one. */
  objection: string | undefined;

  constructor(endpoint: Endpoint, target: Target, log: Log) {
    this.#endpoint = endpoint;
    this.#target = target;
    this.#log = log;
    this.#connection = this.#dial();
  }

  send(frame: Uint8Array): void {
    if (this.#connection.isOpen) this.#connection.send(frame);
    else if (this.#waitingBytes < MAX_BACKLOG) {
      this.#waiting.push(frame);
      this.#waitingBytes += frame.length;
    }
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#redial);
    this.#connection.close();
  }

  #dial(): Connection {
    return new Connection(this.#endpoint, this.#target, {
      onOpen: () => {
        this.#tried.resolve();
        this.objection = undefined;
        this.#logged.clear();
        this.#log('info', `connected to ${this.#target.name}`);
        for (const frame of this.#takeWaiting()) this.#connection.send(frame);
      },
      onPacket: ({ type }) =>
        this.#connection.refuseFrame(
          `an unexpected ${type} packet arrived on a connection that only sends`,
        ),
      onClosed: (closing) => this.#onClosed(closing),
    });
  }

  #takeWaiting(): readonly Uint8Array[] {
    this.#waitingBytes = 0;
    return this.#waiting.splice(0);
  }

  #onClosed({ reason, isRefusal, isWiped }: Closing): void {
    if (isWiped) this.objection = reason;
    this.#tried.resolve();
    if (this.#isClosed) return;
    this.#takeWaiting();
    const redial = (): void => {
      this.#connection = this.#dial();
    };
    this.#redial = setTimeout(redial, isRefusal ? REDIAL_REFUSED_MS : REDIAL_MS);
    if (this.#logged.has(reason)) return;
    this.#logged.add(reason);
    const { name, address } = this.#target;
    this.#log(
      isRefusal ? 'error' : 'warn',
      `no connection to ${name} at ${formatAddress(address)}: ${reason}`,
    );
  }
}
