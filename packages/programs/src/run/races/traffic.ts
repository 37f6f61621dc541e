/** Decodes the connections of all programs from their start, also between trials. */
import type { Phase } from '../../../../../sim/src/index.ts';
import type { TcpActivity } from '../../kernel/activity.ts';
import type { Connection } from '../../kernel/tcp.ts';
import { otherEnd } from '../../kernel/tcp-segment.ts';
import type { Answer, Session } from '../../servers/sessions/session.ts';
import type { Host } from '../host.ts';
import type { Machine } from '../machines.ts';
import { sessionFor } from '../recording/payloads.ts';
import type { ProgramWorld } from '../world.ts';
import { Call } from './calls.ts';
import { Exchange } from './exchange.ts';
import type { Footprint } from './footprint.ts';
import { Polls } from './polls.ts';
import { isWrite } from './statements.ts';
import type { Interference } from './trial.ts';

/** A service that never rests is given this many periods of quiet to finish its work. */
const MAX_QUIET_PERIODS = 3;

export class Traffic {
  readonly polls: Polls;
  /** Counts the answered statements and calls, apart from idle polls. */
  statements = 0;
  /** Counts those of them that commit. */
  commits = 0;
  /** Counts those of them that write, which a plain COMMIT does not. */
  writes = 0;
  /** Gets the statements from the start of a step to that of the next, and so those of its job. */
  footprint: Footprint | null = null;
  #lastActivity = 0;
  #exchange: Exchange | null = null;
  readonly #world: ProgramWorld;
  readonly #machines: readonly Machine[];
  readonly #clients: readonly Host[];
  /** These two maps use the id of a connection's dialing end. */
  readonly #sessions = new Map<number, Session | null>();
  readonly #calls = new Map<number, Call>();
  readonly #lastCalls = new Map<Host, Call>();
  /** A call to one of these hosts is judged by what it causes in a database, and is no fact. */
  readonly #inner: Set<Host>;

  constructor(world: ProgramWorld, machines: readonly Machine[]) {
    this.#world = world;
    this.#machines = machines;
    this.polls = new Polls(world);
    this.#clients = world.members.slice(machines.length);
    this.#inner = new Set(world.members.filter((_, at) => !machines[at]?.service));
    world.tcpObservers.push((host, connection, did) => this.#onTcp(host, connection, did));
  }

  /** Returns the last request that a client has sent since the previous call of this method. */
  takeCall(client: Host): Call | undefined {
    const call = this.#lastCalls.get(client);
    this.#lastCalls.delete(client);
    return call;
  }

  /** Tells whether the running code belongs to one of the two requests of a trial. */
  get isWithinRequest(): boolean {
    return Boolean(this.#exchange?.origins.current());
  }

  begin(interference: Interference | undefined, wantsLines: boolean): Exchange {
    this.#exchange = new Exchange(this.#world, this.#clients, interference, wantsLines);
    return this.#exchange;
  }

  end(): void {
    this.#exchange?.origins.stop();
    this.#exchange = null;
  }

  /** Waits until background work has ended, or until the condition is met. */
  *settle(isMet: (() => boolean) | null = null): Phase<void> {
    const world = this.#world;
    const { quiet } = this.polls;
    const limit = world.now + MAX_QUIET_PERIODS * quiet;
    for (let until = world.now + quiet; world.now < Math.min(until, limit);) {
      if (yield { until: Math.min(until, limit), isMet }) return;
      const awaitsCall = [...(this.#exchange?.calls ?? [])].some(({ status }) => status === null);
      until = (awaitsCall ? world.now : this.#lastActivity) + quiet;
    }
  }

  #onTcp(host: Host, connection: Connection, activity: TcpActivity): void {
    if (activity.type === 'read') this.#exchange?.onRead(connection);
    if (activity.type === 'woken') this.#exchange?.onWoken(connection, activity.by);
    if (activity.type === 'closed') this.#calls.delete(connection.id);
    const peer = this.#world.members[connection.peer - 1];
    if (activity.type !== 'wrote' || peer === undefined) return;
    if (connection.id % 2 === 1) this.#onReply(host, peer, connection, activity.bytes);
    else if (peer.server === null) this.#onCall(host, peer, connection, activity.bytes);
    else if (host.server === null) this.#onStatements(host, connection, activity.bytes);
  }

  #onStatements(host: Host, connection: Connection, bytes: Uint8Array): void {
    const { id } = connection;
    this.#inner.add(host);
    if (!this.#sessions.has(id)) this.#sessions.set(id, sessionFor(Buffer.from(bytes)));
    const statements = this.#sessions.get(id)?.request(bytes) ?? [];
    for (const statement of statements) this.polls.onSent(statement);
    this.#exchange?.onRequest(host, connection, statements);
  }

  #onCall(host: Host, peer: Host, connection: Connection, bytes: Uint8Array): void {
    const call = Call.begin(bytes, peer.programName);
    if (call !== null) this.#calls.set(connection.id, call);
    this.#calls.get(connection.id)?.request.add(bytes);
    const isOfClient = this.#clients.includes(host);
    if (call !== null && isOfClient) {
      this.#lastCalls.set(host, call);
      this.#exchange?.onClientCall(call);
    }
    const isOutside = call !== null && this.#isOutside(host, peer);
    this.#exchange?.onRequest(host, connection, isOutside ? [call] : []);
  }

  #isOutside(caller: Host, callee: Host): boolean {
    const [instance] = this.#machines[callee.id - 1]?.balancing?.instances ?? [];
    const receiver = instance === undefined ? callee : this.#world.hostNamed(instance)!;
    return this.#machines[caller.id - 1]?.service !== undefined && !this.#inner.has(receiver);
  }

  #onReply(host: Host, peer: Host, connection: Connection, bytes: Uint8Array): void {
    const id = otherEnd(connection.id);
    for (const answer of this.#sessions.get(id)?.reply(bytes) ?? [])
      this.#onAnswer(host, connection, answer);
    if (this.#clients.includes(peer) && this.#exchange?.cutsResponse(host, connection)) return;

    const call = this.#calls.get(id);
    if (call === undefined) return;
    const wasOpen = call.status === null;
    call.response.add(bytes);
    if (!wasOpen || call.status === null || !this.#isOutside(peer, host)) return;
    const answer = { statement: call, text: String(call.status), isError: call.status >= 400 };
    this.#onAnswer(host, connection, answer);
  }

  #onAnswer(host: Host, connection: Connection, answer: Answer): void {
    const isIdle = this.polls.isIdle(answer);
    if (!isIdle) {
      this.statements += 1;
      this.footprint?.add(answer.statement!);
      if (answer.statement!.commits) this.commits += 1;
      if (isWrite({ statement: answer.statement! })) this.writes += 1;
      this.#lastActivity = this.#world.now;
    }
    this.#exchange?.onAnswer(host, connection, answer, isIdle);
  }
}
