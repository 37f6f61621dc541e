/**
 * Runs a server outside of a simulation, to make its template. It has its own virtual time, in
 * which flushes and messages take none, so the same inputs give the same template.
 */
import { constants } from 'node:os';
import {
  creditFrame,
  encodeAddress,
  type Frame,
  frame,
  framesOf,
  runFrame,
  ServerError,
  type ServerLink,
  startFrame,
} from '../frames.ts';
import { type ServerKind, STARTUP_MICROS } from '../kinds/kind.ts';
import { outputOf } from './driver.ts';

/** A day before runs begin, in µs. */
export const SETUP_EPOCH = Date.UTC(2026, 11, 31) * 1000;
const TIME_LIMIT = 600_000_000;
const LOOPBACK = '127.0.0.1';

/** The server, or a client program that also has a driver. */
class Party {
  readonly link: ServerLink;
  readonly requests: Buffer[] = [];
  readonly output: Frame[] = [];
  deadline = Infinity;
  exitCode: number | null = null;

  constructor(link: ServerLink) {
    this.link = link;
  }

  /** Runs it, and passes on to `other` what it sends. */
  step(now: number, other: Party | null): void {
    const request = Buffer.concat([...this.requests.splice(0), runFrame(now, SETUP_EPOCH + now)]);
    this.deadline = Infinity;
    for (const reply of framesOf(this.link.exchange(request))) {
      const { type, id, bytes } = reply;
      if (type === 'output') this.output.push(reply);
      else if (type === 'exited') this.exitCode = id;
      else if (type === 'deadline') this.deadline = bytes.readDoubleLE(0);
      else if (type === 'flush') this.requests.push(frame('flush', id));
      else if (type === 'close') other?.requests.push(frame('end', id));
      else if (type === 'open') {
        other?.requests.push(frame('open', id, encodeAddress({ host: LOOPBACK, port: 40_000 })));
      } else if (type === 'data') {
        other?.requests.push(frame('data', id, bytes));
        this.requests.push(creditFrame(id, bytes.length));
      }
    }
  }
}

export class SetupSession {
  readonly #kind: ServerKind;
  readonly #server: Party;
  #now = 0;

  /** Starts the server on its template. Throws ServerError if it ends at once. */
  constructor(kind: ServerKind, link: ServerLink) {
    this.#kind = kind;
    this.#server = new Party(link);
    this.#server.requests.push(
      frame('reset'),
      startFrame(0, { host: LOOPBACK, port: kind.port }, []),
    );

    const server = this.#server;
    this.#runUntil(() => server.requests.length === 0 && server.deadline > STARTUP_MICROS, null);
    if (server.exitCode === null) return;
    throw new ServerError(
      `${kind.name} does not start. Check its settings; it printed:\n${outputOf(server.output)}`,
    );
  }

  /** Runs a client to its end. Returns what it printed if it fails, and otherwise null. */
  runClient(link: ServerLink, files: readonly Buffer[], words: readonly string[]): string | null {
    const client = new Party(link);
    client.requests.push(
      frame('reset'),
      ...files,
      startFrame(0, { host: LOOPBACK, port: 0 }, words),
    );
    this.#runUntil(() => client.exitCode !== null, client);
    // The next client numbers its connections from the start.
    this.#runUntil(() => this.#server.requests.length === 0, null);
    return client.exitCode === 0 ? null : outputOf(client.output);
  }

  /** Shuts the server down cleanly, so that runs begin without recovery. */
  stop(): void {
    const server = this.#server;
    server.requests.push(frame('signal', constants.signals[this.#kind.stopSignal]));
    this.#runUntil(() => server.exitCode !== null, null);
    if (server.exitCode === 0) return;
    throw new ServerError(`${this.#kind.name} did not stop cleanly:\n${outputOf(server.output)}`);
  }

  #runUntil(isDone: () => boolean, client: Party | null): void {
    const server = this.#server;
    const parties = client === null ? [server] : [server, client];
    while (!isDone()) {
      const next =
        parties.find(({ requests }) => requests.length > 0) ??
        parties.toSorted((one, other) => one.deadline - other.deadline)[0]!;
      if (next.requests.length === 0) this.#now = Math.max(this.#now, next.deadline);
      if (this.#now > TIME_LIMIT) {
        throw new ServerError(
          `the setup of ${this.#kind.name} still waits after ${TIME_LIMIT / 1e6} virtual seconds. Look for a statement that sleeps or waits for a lock`,
        );
      }
      next.step(this.#now, next === server ? client : server);
    }
  }
}
