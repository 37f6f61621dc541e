/**
 * Runs the production client's engine over simulated connections, in simulated time, for one or
 * more processes that share it. The engine decides which member to ask, when to retry, and whether
 * the outcome is known.
 */

import {
  type Ask,
  Call,
  Engine as ClientEngine,
  type EngineOptions,
  encodeWithin,
  type Outcome,
  type Port,
  type Unsendable,
} from '../../../packages/client/src/engine/index.ts';
import type { MemberId } from '../../../packages/core/src/index.ts';
import type { ClientReply } from '../../../packages/replica/src/index.ts';
import {
  type ClientFrame,
  MAX_PAYLOAD_BYTES,
  type Receipt,
  type RequestFrame,
} from '../../../packages/wire/src/index.ts';
import type { Engine } from '../engine/engine.ts';
import { CLIENT_BASE } from '../engine/link.ts';
import type { Process } from '../engine/process.ts';
import { addressOf, memberAt } from '../plan/addresses.ts';
import { EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import type { Stream } from '../time/random.ts';
import { msg } from '../violations/text.ts';
import { violated } from '../violations/violation.ts';
import type { Invocation } from '../workloads/history.ts';
import type { Mutable } from './client.ts';
import {
  CLUSTER,
  type Connection,
  type Status,
  type Submission,
  type Submitted,
} from './connection.ts';
import { Flows, hasBandwidth } from './flows.ts';
import { replyFrame, throughCodec } from './frame-codec.ts';
import { checkMalformedReply, malformed } from './malformed.ts';
import { ClientLimitRules } from './rules/limits.ts';
import { ClientProgressRules } from './rules/progress.ts';

/**
 * The token of the engine's timer. Other negative tokens are the ids of lost connections, negated.
 */
const TURN = -0x7fff_ffff;
/** Delay until a client learns that a connection was lost. */
const LOSS_DELAY: Micros = 1_000;

/** Replaces the refusal of a duplicated request, since the other copy may have succeeded. */
const IN_DOUBT: ClientReply = { type: 'Unknown', index: 0, term: 0 };
/** The back-off that the engine is configured with, in ms. */
const BACKOFF = { initial: 10, max: 100 };

/** A client may close its connection to cancel an abandoned upload of at least this many bytes. */
const LARGE_UPLOAD = 64 * 1024;

/** Share (ppm) of requests that are followed by a malformed one, in clients that send those. */
const MALFORMED_SHARE = 50_000;
/** Share (ppm) of turns in which a call is aborted, in clients that do that. */
const ABORT_SHARE = 10_000;

export interface DriverOptions {
  /** The members whose addresses the client is given. */
  readonly members: readonly MemberId[];
  /** The client's `timeouts.silence`, in ms. */
  readonly silence: number;
  /** The session timeout in ms, or null for a client without a session. */
  readonly sessionTimeout: number | null;
  /** Share (ppm) of writes in a session that the network delivers twice. */
  readonly duplicates: number;
  /**
   * The time in ms within which it must find a member that answers, or Infinity if there may be
   * none.
   */
  readonly search: number;
  /** The time in ms after which an unused connection is closed. */
  readonly idle: number;
  /** True if it belongs to another cluster. */
  readonly isForeign: boolean;
  /** True if it never learns of any member but its own, like clients of foreign protocols. */
  readonly isSticky: boolean;
}

interface Asked {
  readonly call: Call;
  readonly operation: Mutable<Invocation>;
  attempts: number;
}

export class ClientDriver implements Port {
  /** The index in the answer to its latest command. */
  lastIndex = 0;
  readonly #world: Engine<Process>;
  readonly #client: number;
  readonly #options: DriverOptions;
  readonly #hasBytes: boolean;
  readonly #hasBandwidth: boolean;
  readonly #limitRules: ClientLimitRules;
  readonly #progressRules: ClientProgressRules;
  readonly #choice: Stream;
  readonly #malformedDraws: Stream | null;
  readonly #abortDraws: Stream | null;
  readonly #engine: ClientEngine;
  readonly #connections = new Map<number, Connection>();
  #dialed: number[] = [];
  readonly #asked = new Set<Asked>();
  /** Oldest first. */
  readonly #watches = new Set<Call>();
  /** Watches that have not been answered at all, and so take a credit. */
  readonly #starting = new Set<Submission>();
  /** Writes whose caller gave up, by the request that they were part of. */
  readonly #abandoned = new Map<Call['unit'], Asked[]>();
  /** True if the engine got a new call during the current turn. */
  #isAsking = false;
  #isClosing = false;
  /** When the engine needs its next turn, if nothing else happens. */
  #due: Micros = Infinity;
  /** The time for which the timer is set, which may be earlier. */
  #timerAt: Micros = Infinity;

  constructor(world: Engine<Process>, client: number, options: DriverOptions) {
    this.#world = world;
    this.#client = client;
    this.#options = options;
    this.#hasBytes = world.plan.bytes;
    this.#hasBandwidth = hasBandwidth(world.plan);
    this.#choice = world.randomness.stream('client.choice', client);

    const chance = world.randomness.stream('client.engine', client);
    const draw = world.randomness.draw('client', client);
    const window = draw.pick('window', [1, 2, 5, 2048, 2048]);
    const batching = {
      maxCommands: draw.pick('commands in a batch', [1, 2, 64, 64]),
      maxBytes: draw.pick('bytes of a batch', [100, 65_536]),
    };
    this.#limitRules = new ClientLimitRules(client, { window, batching, ...options });
    this.#progressRules = new ClientProgressRules(client, { backoff: BACKOFF, ...options });

    const sendsMalformed = draw.chance('careless', 250_000);
    this.#malformedDraws = sendsMalformed
      ? world.randomness.stream('client.malformed', client)
      : null;

    const abortsCalls = draw.chance('impatient', 250_000);
    this.#abortDraws = abortsCalls ? world.randomness.stream('client.impatience', client) : null;
    const engineOptions: EngineOptions = {
      endpoints: options.members.map(addressOf),
      clusterId: options.isForeign ? 'another' : draw.pick('cluster', ['', CLUSTER]),
      name: `c${client}`,
      token: '',
      random: () => chance.uint32() / 0x1_0000_0000,
      timeouts: { dial: 2 * options.silence, silence: options.silence },
      backoff: BACKOFF,
      idle: options.idle,
      sessionTimeout: options.sessionTimeout,
      window,
      maxCalls: Infinity,
      batching,
    };
    this.#engine = new ClientEngine(this, engineOptions);
  }

  /** Whether an operation is open. */
  get isBusy(): boolean {
    return this.#asked.size > 0;
  }

  get isForeign(): boolean {
    return this.#options.isForeign;
  }

  #now(): number {
    return Math.floor(this.#world.now / 1000);
  }

  /**
   * Submits an operation, and returns a function that aborts it. The client gives up after `within`
   * ms, which may be Infinity.
   */
  ask(
    operation: Mutable<Invocation>,
    ask: Ask,
    within: number,
    onSettled: (outcome: Outcome) => void,
  ): () => void {
    this.#isAsking = true;
    const deadline = this.#now() + within;
    const call = new Call(ask, deadline, (outcome) => {
      this.#asked.delete(asked);
      this.#progressRules.onSettled(this.#now(), operation, deadline, outcome);
      if (!outcome.ok) {
        this.#abandoned.set(call.unit, [...(this.#abandoned.get(call.unit) ?? []), asked]);
      } else if (!operation.readOnly) this.lastIndex = Math.max(this.lastIndex, outcome.index);
      this.#limitRules.onSettled(operation, ask, outcome);
      onSettled(outcome);
    });

    const asked: Asked = { call, operation, attempts: 0 };
    this.#asked.add(asked);
    if (this.#connections.size === 0) this.#limitRules.onSearch(this.#world.now);
    this.#engine.ask(this.#now(), call);
    return () => this.#engine.abort(call);
  }

  /** Number of open watches. */
  get watches(): number {
    return this.#watches.size;
  }

  /** Like `ask` for a watch, whose first event must arrive within `within` ms. */
  watch(ask: Ask, within: number, onSettled: (outcome: Outcome) => void): () => void {
    this.#isAsking = true;
    const call = new Call(ask, this.#now() + within, (outcome) => {
      this.#watches.delete(call);
      onSettled(outcome);
    });
    this.#watches.add(call);
    this.#engine.ask(this.#now(), call);
    return () => this.#engine.abort(call);
  }

  /** Ends the watch at this position among the open ones. */
  endWatch(position: number): void {
    this.#engine.abort([...this.#watches][position]!);
  }

  /** Closes the client once its open operations have ended. */
  close(): void {
    this.#isClosing = true;
    this.#world.executed(EventKind.ClientTimeout, CLIENT_BASE + this.#client, 0, 0);
    this.#engine.close();
    this.turn();
  }

  // --- inputs

  /** Handles a timer that is due. */
  wake(token: number): void {
    if (token === TURN) this.#onTimer();
    else if (this.#connections.has(-token)) {
      this.#world.executed(EventKind.ClientTimeout, CLIENT_BASE + this.#client, 0, -token);
      this.#onClosed(-token, 'the connection was lost');
      this.turn();
    }
  }

  /** Runs a turn if it is due. A timer that was replaced is ignored. */
  #onTimer(): void {
    if (this.#world.now !== this.#timerAt) return;
    this.#timerAt = Infinity;
    if (this.#due > this.#world.now) {
      this.#setTimer();
      return;
    }
    this.#world.executed(EventKind.ClientTimeout, CLIENT_BASE + this.#client, 0, 0);
    this.turn();
  }

  /**
   * Tells the client that the first `bytes` of a member's message have arrived, but not the rest.
   */
  arriving({ submission: { connection } }: Submitted, bytes: number): void {
    if (!connection?.flows || connection.isBroken) return;
    if (this.#connections.get(connection.id) !== connection) return;
    this.#onBytes(connection.id, connection.flows.client.onPart(bytes));
    this.turn();
  }

  #onBytes(id: number, count: number): void {
    this.#progressRules.onBytes(this.#now(), id, count);
    this.#engine.heard(this.#now(), id, count);
  }

  #onReceipt(id: number, receipt: Receipt): void {
    this.#progressRules.onReceipt(this.#now(), id, receipt.bytes);
    this.#engine.received(this.#now(), id, receipt);
  }

  /**
   * Resumes a client that was frozen at `frozenAt`. The caller must then let the client process
   * what has become due in the meantime.
   */
  thaw(frozenAt: Micros): void {
    const { now } = this.#world;
    this.#timerAt = Infinity;
    this.#progressRules.onThaw(this.#now());
    this.#limitRules.onThaw(now, now - frozenAt, now - this.#due);
  }

  /** Breaks all connections, and tells neither end. */
  forgetConnections(): void {
    for (const connection of this.#connections.values()) connection.isBroken = true;
  }

  answered(submitted: Submitted): void {
    const { submission, reply: sent } = submitted;
    const reply = this.#options.isSticky ? withoutOthers(sent, submission) : sent;
    const { connection, request, requestId, isDuplicated } = submission;
    if (submission.isMalformed) checkMalformedReply(submission, reply);
    if (connection === null || connection.isBroken) return;

    const { id } = connection;
    if (this.#connections.get(id) !== connection) return;
    if (connection.flows !== null) this.#onBytes(id, connection.flows.client.onMessage(submitted));
    if (reply.type === 'reset') this.#onClosed(id, 'the member reset it');
    else if (reply.type === 'receipt' || reply.type === 'part') {
      if (reply.type === 'receipt') this.#onReceipt(id, reply);
    } else if (reply.type === 'welcome') {
      this.#limitRules.onWelcome(this.#world.now);
      this.#receive(id, reply);
      // A member's first receipt tells the client that it supports flow control. Later receipts
      // report the bytes that have arrived, and are simulated only if the bandwidth is limited.
      if (connection.flows === null)
        this.#engine.received(this.#now(), id, { type: 'receipt', bytes: 0 });
    } else if (reply.type === 'cluster' || reply.type === 'goodbye') this.#receive(id, reply);
    else if (reply.type === 'event' || request.type === 'Watch') {
      if (this.#starting.delete(submission)) connection.open -= 1;
      this.#receive(id, reply.type === 'event' ? reply : replyFrame(requestId, reply));
    } else {
      connection.open -= 1;
      if (request.type === 'Status' && reply.type === 'Ok' && submission.operation === null) {
        const { members } = (reply.value as Status).configuration;
        this.#progressRules.onMembers(members.map(({ clientAddress }) => clientAddress));
      }
      const known = reply.type === 'Refused' && isDuplicated ? IN_DOUBT : reply;
      // A refusal does not count if the client has already left that member for being silent.
      const [refused] = known.type === 'Refused' ? this.#carriedBy(id, requestId) : [];
      const isAwaited = refused !== undefined;
      if (known.type === 'Refused' && 'sequence' in request && refused?.call.unit?.doubt)
        this.#world.note(`in doubt:${known.code}`);
      const operation = isAwaited ? submission.operation : null;
      this.#limitRules.onReply(this.#world.now, request.type, operation, known);
      const isLost = known.type === 'Refused' && known.code === 'SESSION_EXPIRED';
      if (isLost && 'sequence' in request) {
        this.#limitRules.onExpired(request.sessionId);
        if (isAwaited) this.#limitRules.onLost(request.sessionId);
      }
      this.#receive(id, replyFrame(requestId, known));
      if (known.type === 'Ok') this.#progressRules.onAnswered(submission.operation);
    }
    this.turn();
  }

  #receive(id: number, frame: ClientFrame): void {
    this.#progressRules.onFrame(this.#now(), id, frame);
    this.#engine.received(this.#now(), id, this.#hasBytes ? throughCodec(frame) : frame);
  }

  lost({ id }: Connection): void {
    this.#world.scheduleClient(this.#client, this.#world.now + LOSS_DELAY, -id);
  }

  /** Breaks its connections to these members. */
  disconnect(members: readonly MemberId[]): void {
    for (const connection of this.#connections.values()) {
      if (!members.includes(connection.member)) continue;
      connection.isBroken = true;
      this.lost(connection);
    }
  }

  #onClosed(id: number, reason: string): void {
    this.#connections.delete(id);
    this.#progressRules.onLost(id);
    this.#engine.closed(this.#now(), id, reason);
  }

  /** Runs one turn of the engine, and sets the timer for the next. */
  turn(): void {
    const at = this.#now();
    // Clients are closed when the network is healed, and a frame may then overtake an earlier one.
    const progressRules = this.#isClosing ? null : this.#progressRules;
    progressRules?.onTurnStart(at);
    if (this.#abortDraws?.chance(ABORT_SHARE) === true) this.#abortOne();
    do {
      this.#isAsking = false;
      this.#engine.tick(at);
      this.#engine.flush(at);
    } while (this.#isAsking);

    if (this.#isClosing && !this.isBusy && !this.#engine.isEnded) {
      throw violated(
        'S22.client-close',
        msg`client ${this.#client} was closed and has no operation left, but has not shut down`,
      );
    }
    const dialed = this.#dialed;
    if (dialed.length > 0) {
      this.#dialed = [];
      for (const id of dialed) this.#engine.opened(id);
    }

    progressRules?.onTurnEnd(at, this.#waiting());
    this.#due = Math.max(this.#engine.deadline(at), at + 1) * 1000;
    this.#setTimer();
  }

  /** The calls that wait for a member's answer, oldest first. */
  #waiting(): Call[] {
    const calls: Call[] = [];
    for (const { call } of this.#asked) calls.push(call);
    for (const watch of this.#watches) if (!watch.unit?.connection) calls.push(watch);
    return calls;
  }

  #abortOne(): void {
    for (const { call } of this.#asked) {
      if (call.deadline === Infinity) continue;
      this.#engine.abort(call);
      return;
    }
  }

  /** Only moves the timer earlier. Firing too early costs less than setting it for each request. */
  #setTimer(): void {
    if (this.#due >= this.#timerAt) return;
    this.#timerAt = this.#due;
    this.#world.scheduleClient(this.#client, this.#due, TURN);
  }

  // --- Port

  dial(id: number, address: string): void {
    const member = memberAt(address);
    const connection: Connection = {
      id,
      member,
      epoch: -1,
      isBroken: false,
      credits: 0,
      open: 0,
      probedAt: -Infinity,
      flows: null,
    };
    if (this.#hasBandwidth) connection.flows = new Flows(this.#world, this.#client, connection);
    this.#connections.set(id, connection);
    this.#progressRules.onDial(this.#now(), id, member);
    this.#dialed.push(id);
  }

  send(id: number, frame: ClientFrame, isUrgent = false): number | Unsendable {
    if (!this.#hasBytes && !this.#hasBandwidth) {
      this.#deliver(id, frame, isUrgent);
      return 0;
    }
    const bytes = encodeWithin(frame, MAX_PAYLOAD_BYTES);
    if (!(bytes instanceof Uint8Array)) return bytes;
    this.#deliver(id, this.#hasBytes ? throughCodec(frame, bytes) : frame, isUrgent);
    return bytes.length;
  }

  unconfirmed(id: number): number {
    return this.#connections.get(id)?.flows?.client.flow.unconfirmed ?? 0;
  }

  #deliver(id: number, frame: ClientFrame, isUrgent: boolean): void {
    const connection = this.#connections.get(id)!;
    this.#progressRules.onSend(this.#now(), id, frame);
    if (frame.type === 'hello' || frame.type === 'cancel') this.#submit(connection, 0, frame, null);
    else if (frame.type === 'request') {
      const { requestId, request } = frame;
      const first = this.#note(connection, requestId, request);
      this.#limitRules.onRequest(this.#world.now, connection, request, first?.operation ?? null);
      if (request.type === 'CloseSession') {
        const open = [...this.#asked].map(({ operation }) => operation);
        this.#limitRules.onCloseSession(request.sessionId, open);
      }
      this.#submit(connection, requestId, request as Submission['request'], first, isUrgent);
    }
  }

  hangUp(id: number): void {
    const connection = this.#connections.get(id);
    if (connection !== undefined) connection.isBroken = true;
    if (!this.#isClosing && !this.#isUploadUnwanted(id))
      this.#progressRules.onHangUp(this.#now(), id);
    this.#connections.delete(id);
    this.#progressRules.onLost(id);
  }

  /** Whether a connection is still uploading a large request although no call is waiting on it. */
  #isUploadUnwanted(id: number): boolean {
    if (this.unconfirmed(id) < LARGE_UPLOAD) return false;
    const calls = [...this.#watches, ...[...this.#asked].map(({ call }) => call)];
    return calls.every(({ unit }) => unit?.connection?.id !== id);
  }

  /**
   * Records how the operations of a request are sent, and returns the first one. Returns null for a
   * request of the engine's own.
   */
  #note(
    { id, member }: Connection,
    requestId: number,
    request: RequestFrame['request'],
  ): Asked | null {
    let first: Asked | null = null;
    for (const asked of this.#carriedBy(id, requestId)) {
      const { unit } = asked.call;
      first ??= asked;
      asked.attempts += 1;
      const { operation } = asked;
      operation.member = member;
      if (!('sequence' in request)) break;
      operation.sessionId = request.sessionId;
      operation.sequence = request.sequence;
      operation.trailing = unit!.calls.length - 1 - unit!.calls.indexOf(asked.call);
    }

    if (first !== null) {
      this.#limitRules.onBatch(first.call.unit!.calls);
      this.#forgetLeftOut(first.call.unit);
    }
    return first;
  }

  /** The operations for which the engine awaits the answer to this request. */
  #carriedBy(connection: number, requestId: number): Asked[] {
    const carried: Asked[] = [];
    for (const asked of this.#asked) {
      const { unit } = asked.call;
      const on = unit?.connection;
      if (on?.id === connection && on.open.get(requestId) === unit) carried.push(asked);
    }
    return carried;
  }

  /**
   * Detaches abandoned writes from a request that is retried without them under its old sequence,
   * so that its outcome is not taken for theirs.
   */
  #forgetLeftOut(unit: Call['unit']): void {
    for (const { call, operation } of this.#abandoned.get(unit) ?? []) {
      if (!unit!.calls.includes(call)) operation.sequence = 0;
    }
  }

  #submit(
    connection: Connection,
    requestId: number,
    request: Submission['request'],
    asked: Asked | null,
    isUrgent = false,
  ): void {
    const client = this.#client;
    const { network } = this.#world;
    const operation = asked?.operation ?? null;
    const attempt = asked?.attempts ?? 0;
    const isDuplicated = operation !== null && operation.sessionId > 0 && this.#isDuplicated();
    const submission = {
      client,
      operation,
      attempt,
      request,
      connection,
      requestId,
      isDuplicated,
      isMalformed: false,
    };
    // Send a separate object, since flow control changes its `size` and duplicates must not share
    // it.
    const original = connection.flows === null ? submission : { ...submission };
    if (request.type === 'Watch') this.#starting.add(original);
    if (connection.flows === null) network.sendRequest(client, connection.member, original);
    else connection.flows.client.send(original, () => (isUrgent ? null : 0));
    this.#sendMalformed(connection, submission);
    if (!isDuplicated) return;

    // The copy may reach another member, as if it had come on an older connection.
    const { members } = this.#options;
    const to = members[this.#choice.below(members.length)]!;
    network.sendRequest(client, to, { ...submission, connection: null });
  }

  #sendMalformed({ member }: Connection, submission: Submission): void {
    if (this.#malformedDraws?.chance(MALFORMED_SHARE) !== true) return;
    const request = malformed(submission.request, this.#malformedDraws.uint32());
    if (request === null) return;
    const alone = { operation: null, connection: null, isDuplicated: false, isMalformed: true };
    this.#world.network.sendRequest(this.#client, member, { ...submission, ...alone, request });
  }

  #isDuplicated(): boolean {
    const { duplicates } = this.#options;
    return duplicates > 0 && this.#choice.chance(duplicates);
  }
}

/** Removes every hint that would lead a client to another member. */
function withoutOthers(reply: Submitted['reply'], { request }: Submission): Submitted['reply'] {
  if (reply.type === 'welcome') return { ...reply, leader: 0, leaderAddress: '' };
  if (reply.type === 'cluster') return { ...reply, leader: 0, leaderAddress: '', addresses: [] };
  if (reply.type === 'Refused') return reply.leader === 0 ? reply : { ...reply, leader: 0 };
  if (reply.type !== 'Ok' || request.type !== 'Status') return reply;
  return { ...reply, value: { configuration: { members: [] } } satisfies Status };
}
