/**
 * Watches the two requests of a trial, and orders them. It only delays bytes on their way, as a
 * network may, so every order that it makes can also happen in production.
 */
import type { Connection } from '../../kernel/tcp.ts';
import { otherEnd } from '../../kernel/tcp-segment.ts';
import type { Answer, Statement } from '../../servers/sessions/session.ts';
import type { Host } from '../host.ts';
import type { ProgramWorld } from '../world.ts';
import { Call } from './calls.ts';
import { type Origin, Origins } from './origins.ts';
import { pointAt } from './statements.ts';
import { type Executed, type Interference, RESPONSE } from './trial.ts';

/** A longer gap between two statements, in µs, is due to a timer or to the thread pool. */
const MIN_PAUSE = 1000;

export class Exchange {
  readonly origins: Origins;
  /** Holds the answered statements, in the order of their answers. */
  readonly statements: Executed[] = [];
  /** Holds the calls of the services to other programs. */
  readonly calls = new Set<Call>();
  /** Holds the last call that the client has made for each request. */
  readonly clientCalls: (Call | undefined)[] = [];
  hasStruck = false;
  /** This is true if the requests share a connection, so that they cannot be sent sequentially. */
  isEntangled = false;
  readonly #world: ProgramWorld;
  readonly #clients: readonly Host[];
  #interference: Interference | undefined;
  /** Maps the id of a connection's dialing end to the origin of its last write. */
  readonly #senders = new Map<number, Origin | null>();
  readonly #unanswered = new Map<Statement, { executed: Executed; connection: number }>();
  /** Holds for each request the connections on which its bytes wait. */
  readonly #held = [new Map<Connection, Host>(), new Map<Connection, Host>()] as const;
  /** Holds for each request the connection of its last statement. */
  readonly #lastUsed: (number | null)[] = [null, null];
  /** Holds the latest answer to the first request, until that sends its next statement. */
  #lastAnswer: { executed: Executed; connection: number; readAt: number } | null = null;
  #isSecondWithheld = true;
  /** The statements of workers are counted with this request. */
  #latest: Origin['request'] = 0;

  constructor(
    world: ProgramWorld,
    clients: readonly Host[],
    interference: Interference | undefined,
    wantsLines: boolean,
  ) {
    this.#world = world;
    this.#clients = clients;
    this.#interference = interference;
    this.origins = new Origins(() => world.choices.events, wantsLines);
  }

  /** Lets the bytes of a request go on, and delays none of them from now on. */
  release(request: Origin['request']): void {
    if (request === 1) this.#isSecondWithheld = false;
    else this.#interference = undefined;
    if (request === 1 || this.#held[0].size > 0) this.#latest = request;
    for (const [connection, host] of this.#held[request]) {
      host.systemTimers.setImmediate(() => connection.release());
      host.arm();
    }
    this.#held[request].clear();
  }

  /** Tells whether the first request has received its latest answer. */
  get isDelivered(): boolean {
    return this.#lastAnswer?.readAt !== Infinity;
  }

  onRead({ id }: Connection): void {
    if (this.#lastAnswer?.connection === id) this.#lastAnswer.readAt = this.#world.now;
    const origin = this.#senders.get(id - (id % 2)) ?? null;
    // The source lines of the caller do not apply to the program that it calls.
    this.origins.onInput(id % 2 === 0 ? origin : origin && { ...origin, lines: [] });
  }

  onClientCall(call: Call): void {
    const origin = this.origins.current();
    if (origin !== null) this.clientCalls[origin.request] = call;
  }

  onRequest(host: Host, connection: Connection, statements: readonly Statement[]): void {
    const origin = this.origins.current();
    this.#senders.set(connection.id, origin);
    const other = origin && this.#findSharer(origin, connection, statements);
    for (const [at, statement] of statements.entries()) {
      const isOfOther = other !== null && at >= statements.length / 2;
      const executed = this.#record(statement, isOfOther ? other : origin, connection);
      if (this.#delaysSending(executed)) this.#hold(0, host, connection);
    }

    if (origin === null || !this.#isSecondWithheld || !this.#clients.includes(host)) return;
    if (origin.request === 1) this.#hold(1, host, connection);
    else if (this.#held[1].has(connection)) {
      this.isEntangled = true;
      this.release(1);
    }
  }

  #isAnswered(request: number): boolean {
    return Boolean(this.clientCalls[request]?.status);
  }

  #record(statement: Statement, origin: Origin | null, { id }: Connection): Executed {
    const ofRequest = origin !== null && this.#isAnswered(origin.request) ? 'aftermath' : 'request';
    const executed: Executed = {
      ...(origin ?? { request: this.#latest, lines: this.origins.source().lines }),
      sender: origin === null ? 'worker' : ofRequest,
      statement,
      answer: null,
      hasWaited: false,
      precedesPause: false,
    };
    this.#unanswered.set(statement, { executed, connection: id });
    if (statement instanceof Call) this.calls.add(statement);
    if (origin !== null) this.#lastUsed[origin.request] = id;
    if (origin?.request === 0 && this.#lastAnswer !== null) {
      this.#lastAnswer.executed.precedesPause =
        this.#world.now - this.#lastAnswer.readAt >= MIN_PAUSE;
      this.#lastAnswer = null;
    }
    return executed;
  }

  #delaysSending(executed: Executed): boolean {
    const type = this.#interference?.type;
    if (type === 'defer') return this.#strikes(executed);
    const isOfFirst = executed.request === 0 && executed.sender !== 'worker';
    return type === 'pause' && this.hasStruck && isOfFirst;
  }

  #strikes(executed: Executed): boolean {
    if (this.hasStruck || executed.request === 1) return false;
    this.hasStruck = pointAt(executed, this.statements) === this.#interference!.at;
    return this.hasStruck;
  }

  /**
   * A client such as node-redis writes all commands of one turn together, for whoever came first.
   * If they are the same commands twice and the other request was due, the second half is its own.
   */
  #findSharer({ request }: Origin, { id }: Connection, sent: readonly Statement[]): Origin | null {
    const other = request === 0 ? 1 : 0;
    const isWaiting = [...this.#unanswered.values()].some(
      ({ executed }) => executed.request === other && executed.sender !== 'worker',
    );
    if (isWaiting || this.#lastUsed[other] !== id || this.#isAnswered(other)) return null;
    const commands = sent.map(({ text }) => text.split(' ')[0]);
    const half = Math.floor(commands.length / 2);
    const isDouble = String(commands.slice(0, half)) === String(commands.slice(half));
    return isDouble ? { request: other, lines: [] } : null;
  }

  /** Breaks the connection of a response to the client, if the schedule asks for that. */
  cutsResponse(host: Host, connection: Connection): boolean {
    const isDue =
      this.#interference?.at === RESPONSE &&
      !this.hasStruck &&
      this.#senders.get(otherEnd(connection.id))?.request === 0 &&
      this.statements.some(({ statement }) => statement.commits);
    if (isDue) this.#cut(host, connection);
    return isDue;
  }

  onAnswer(host: Host, connection: Connection, answer: Answer, isIdle: boolean): void {
    const executed = answer.statement && this.#unanswered.get(answer.statement)?.executed;
    if (!executed) return;
    this.#unanswered.delete(executed.statement);
    if (isIdle && executed.sender === 'worker') {
      this.calls.delete(executed.statement as Call);
      return;
    }
    executed.answer = { ...answer, event: this.#world.choices.events - 1 };
    this.statements.push(executed);
    if (executed.request === 0 && executed.sender !== 'worker')
      this.#lastAnswer = { executed, connection: otherEnd(connection.id), readAt: Infinity };

    const type = this.#interference?.type;
    if (type === undefined || type === 'defer' || !this.#strikes(executed)) return;
    if (type === 'cut') this.#cut(host, connection);
    if (type === 'hold') this.#hold(0, host, connection);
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
