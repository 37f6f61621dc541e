/**
 * Watches the two requests of a trial, and orders them. It only delays bytes on their way, as a
 * network may, so every order that it makes can also happen in production.
 */
import type { TcpActivity } from '../../kernel/activity.ts';
import { type Connection, otherEnd } from '../../kernel/tcp.ts';
import type { Session, Statement } from '../../servers/sessions/session.ts';
import type { Host } from '../host.ts';
import { sessionFor } from '../recording/payloads.ts';
import { statusIn } from '../seen.ts';
import type { ProgramWorld } from '../world.ts';
import { type Origin, Origins } from './origins.ts';

export interface Executed extends Origin {
  readonly statement: Statement;
  /** Null until the server has answered. */
  answer: { readonly text: string; readonly isError: boolean; readonly event: number } | null;
  /** Whether the other request has ended its wait. */
  hasWaited: boolean;
}

/** What happens to the first request. A number counts its statements, from 1. */
export interface Interference {
  /** The answer to this statement is held back. */
  readonly holdAfter?: number;
  /** Its connection breaks in place of the answer to this statement, or of that to the client. */
  readonly cutAfter?: number | 'response';
}

export class Exchange {
  readonly origins: Origins;
  /** In the order of sending. */
  readonly statements: Executed[] = [];
  /** The last status of HTTP for each request. */
  readonly statuses: [number | null, number | null] = [null, null];
  /** Whether the interference has struck. */
  hasStruck = false;
  /** True if the requests share a connection in a way that keeps them from being sent in turn. */
  isEntangled = false;
  readonly #world: ProgramWorld;
  readonly #clients: readonly Host[];
  readonly #interference: Interference;
  /** By the id of a connection's dialing end: for whom it was last written to. */
  readonly #senders = new Map<number, Origin | null>();
  readonly #unanswered = new Map<Statement, { executed: Executed; connection: number }>();
  /** By request: the connections on which its bytes wait. */
  readonly #held = [new Map<Connection, Host>(), new Map<Connection, Host>()] as const;
  /** By request: the connection of its last statement. */
  readonly #lastUsed: (number | null)[] = [null, null];
  #isSecondWithheld = true;
  #answered = 0;

  constructor(
    world: ProgramWorld,
    clients: readonly Host[],
    interference: Interference,
    wantsLines: boolean,
  ) {
    this.#world = world;
    this.#clients = clients;
    this.#interference = interference;
    this.origins = new Origins(() => world.choices.events, wantsLines);
  }

  /** Lets the bytes of a request go on. */
  release(request: Origin['request']): void {
    if (request === 1) this.#isSecondWithheld = false;
    for (const [connection, host] of this.#held[request]) {
      host.systemTimers.setImmediate(() => connection.release());
      host.arm();
    }
    this.#held[request].clear();
  }

  onRead({ id }: Connection): void {
    const origin = this.#senders.get(id - (id % 2)) ?? null;
    // The lines of one program say nothing in the next.
    this.origins.onInput(id % 2 === 0 ? origin : origin && { ...origin, lines: [] });
  }

  onRequest(host: Host, connection: Connection, statements: readonly Statement[]): void {
    const origin = this.origins.current();
    this.#senders.set(connection.id, origin);
    if (origin === null) return;
    const other = this.#sharerOf(origin, connection, statements);
    for (const [at, statement] of statements.entries()) {
      const sender = other !== null && at >= statements.length / 2 ? other : origin;
      const executed = { ...sender, statement, answer: null, hasWaited: false };
      this.#lastUsed[sender.request] = connection.id;
      this.statements.push(executed);
      this.#unanswered.set(statement, { executed, connection: connection.id });
    }

    if (!this.#isSecondWithheld || !this.#clients.includes(host)) return;
    if (origin.request === 1) this.#hold(1, host, connection);
    else if (this.#held[1].has(connection)) {
      this.isEntangled = true;
      this.release(1);
    }
  }

  /**
   * A client such as node-redis writes all commands of one turn together, for whoever came first.
   * If they are the same commands twice and the other request was due, the second half is its own.
   */
  #sharerOf({ request }: Origin, { id }: Connection, sent: readonly Statement[]): Origin | null {
    const other = request === 0 ? 1 : 0;
    const isWaiting = this.statements.some((one) => one.request === other && one.answer === null);
    if (isWaiting || this.#lastUsed[other] !== id || this.statuses[other] !== null) return null;
    const commands = sent.map(({ text }) => text.split(' ')[0]);
    const half = Math.floor(commands.length / 2);
    const isDouble = String(commands.slice(0, half)) === String(commands.slice(half));
    return isDouble ? { request: other, lines: [] } : null;
  }

  onResponse(host: Host, connection: Connection, status: number | null): void {
    const request = this.#senders.get(otherEnd(connection.id))?.request;
    if (request === undefined || !this.#clients.some(({ id }) => id === connection.peer)) return;
    const isLost = request === 0 && this.#interference.cutAfter === 'response' && !this.hasStruck;
    if (isLost && this.#hasCommitted) this.#cut(host, connection);
    else this.statuses[request] = status ?? this.statuses[request];
  }

  get #hasCommitted(): boolean {
    return this.statements.some(({ statement, answer }) => statement.commits && answer !== null);
  }

  onAnswer(host: Host, connection: Connection, answer: ReturnType<Session['reply']>[number]): void {
    const executed = answer.statement && this.#unanswered.get(answer.statement)?.executed;
    if (!executed) return;
    this.#unanswered.delete(executed.statement);
    executed.answer = { ...answer, event: this.#world.choices.events - 1 };
    if (executed.request === 1) return;

    this.#answered += 1;
    if (this.#answered === this.#interference.cutAfter) this.#cut(host, connection);
    if (this.#answered !== this.#interference.holdAfter) return;
    this.hasStruck = true;
    this.#hold(0, host, connection);
  }

  onWoken({ id }: Connection, by: number): void {
    const waker = this.#senders.get(otherEnd(by))?.request;
    for (const { executed, connection } of this.#unanswered.values()) {
      const isWoken = connection === otherEnd(id) && waker === 1 - executed.request;
      executed.hasWaited ||= isWoken && !/^commit\b/i.test(executed.statement.text);
    }
  }

  #hold(request: Origin['request'], host: Host, connection: Connection): void {
    connection.hold();
    this.#held[request].set(connection, host);
  }

  #cut(server: Host, connection: Connection): void {
    this.hasStruck = true;
    connection.hold();
    const client = this.#world.member(connection.peer);
    const cut = { isOver: true };
    server.tcp.cutOff(connection.id, cut, true);
    if (client.tcp.isWorking(otherEnd(connection.id)))
      client.tcp.cutOff(otherEnd(connection.id), cut, true);
    client.arm();
  }
}

/** Decodes the connections to databases from their start, also between trials. */
export class Traffic {
  /** When a database last answered a statement that commits. */
  lastWrite = 0;
  #exchange: Exchange | null = null;
  readonly #world: ProgramWorld;
  readonly #clients: readonly Host[];
  readonly #sessions = new Map<number, Session | null>();
  readonly #statuses = new Map<number, number>();

  constructor(world: ProgramWorld, clients: readonly Host[]) {
    this.#world = world;
    this.#clients = clients;
    world.tcpObservers.push((host, connection, did) => this.#onTcp(host, connection, did));
  }

  /** The last status of HTTP that a host was sent since the previous call, or 0. */
  takeStatus({ id }: Host): number {
    const status = this.#statuses.get(id) ?? 0;
    this.#statuses.delete(id);
    return status;
  }

  /** Whether the running code belongs to one of the two requests of a trial. */
  get isWithinRequest(): boolean {
    return Boolean(this.#exchange?.origins.current());
  }

  begin(interference: Interference, wantsLines: boolean): Exchange {
    this.#exchange = new Exchange(this.#world, this.#clients, interference, wantsLines);
    return this.#exchange;
  }

  end(): void {
    this.#exchange?.origins.stop();
    this.#exchange = null;
  }

  #onTcp(host: Host, connection: Connection, activity: TcpActivity): void {
    const exchange = this.#exchange;
    if (activity.type === 'read') exchange?.onRead(connection);
    if (activity.type === 'woken') exchange?.onWoken(connection, activity.by);
    if (activity.type !== 'wrote') return;

    const { id, peer } = connection;
    const { bytes } = activity;
    if (id % 2 === 0) {
      const isToDatabase = host.server === null && this.#world.members[peer - 1]?.server;
      if (isToDatabase && !this.#sessions.has(id))
        this.#sessions.set(id, sessionFor(Buffer.from(bytes)));
      const statements = this.#sessions.get(id)?.request(bytes) ?? [];
      exchange?.onRequest(host, connection, statements);
      return;
    }

    for (const answer of this.#sessions.get(otherEnd(id))?.reply(bytes) ?? []) {
      if (answer.statement?.commits) this.lastWrite = this.#world.now;
      exchange?.onAnswer(host, connection, answer);
    }
    const status = statusIn(bytes);
    if (status !== null) this.#statuses.set(peer, status);
    exchange?.onResponse(host, connection, status);
  }
}
