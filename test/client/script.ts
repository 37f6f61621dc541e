/**
 * A client engine with scripted members: the test sees each request and decides whether and how to
 * answer.
 */
import {
  type Ask,
  Call,
  Engine,
  type EngineOptions,
  encodeWithin,
  type Outcome,
} from '../../packages/client/src/engine/index.ts';
import type { ClientReply } from '../../packages/replica/src/index.ts';
import type { ClientFrame, RequestFrame } from '../../packages/wire/src/index.ts';

export interface Sent extends RequestFrame {
  readonly connection: number;
}

export class Script {
  now = 0;
  readonly engine: Engine;
  /** Address by connection. */
  readonly dialed = new Map<number, string>();
  readonly hungUp = new Set<number>();
  /** All requests sent, except probes. */
  readonly sent: Sent[] = [];
  readonly others: ClientFrame[] = [];
  /** Connections on which probes are not answered automatically. */
  readonly silent = new Set<number>();
  /** What members answer to a probe. */
  status: unknown = null;
  /** The number of unacknowledged bytes that the port reports for every connection. */
  unconfirmed = 0;
  onProbe: (probe: Sent) => void = () => {};
  readonly #probes: Sent[] = [];
  readonly #welcomed = new Set<number>();
  #seen = 0;

  constructor({
    maxRequestBytes = 1_000_000,
    ...options
  }: Partial<EngineOptions & { maxRequestBytes: number }> = {}) {
    this.engine = new Engine(
      {
        dial: (connection, address) => this.dialed.set(connection, address),
        send: (connection, frame) => {
          const bytes = encodeWithin(frame, maxRequestBytes);
          if (!(bytes instanceof Uint8Array)) return bytes;
          this.#onSend(connection, frame);
          return bytes.length;
        },
        unconfirmed: () => this.unconfirmed,
        hangUp: (connection) => this.hungUp.add(connection),
      },
      {
        endpoints: ['a:1', 'b:1'],
        clusterId: '',
        name: 'test',
        token: '',
        random: () => 0,
        timeouts: { dial: 500, silence: 300 },
        backoff: { initial: 10, max: 300 },
        sessionTimeout: 60_000,
        maxCalls: 100,
        batching: { maxCommands: 8, maxBytes: 1000 },
        ...options,
      },
    );
  }

  ask(ask: Ask, timeout = 10_000): { readonly call: Call; outcome: Outcome | null } {
    const asked: { call: Call; outcome: Outcome | null } = {
      call: new Call(ask, this.now + timeout, (outcome) => {
        asked.outcome = outcome;
      }),
      outcome: null,
    };
    this.engine.ask(this.now, asked.call);
    this.turn();
    return asked;
  }

  command(command: unknown, apart: string | null = null, timeout = 10_000) {
    return this.ask({ type: 'command', command, apart }, timeout);
  }

  turn(): void {
    this.engine.tick(this.now);
    this.engine.flush(this.now);
    for (const probe of this.#probes.splice(0)) {
      const { connection, requestId } = probe;
      this.onProbe(probe);
      if (!this.silent.has(connection))
        this.reply(connection, requestId, { type: 'Ok', index: 1, value: this.status });
    }
  }

  wait(ms: number): void {
    const until = this.now + ms;
    for (;;) {
      const next = this.engine.deadline(this.now);
      if (next > until) break;
      this.now = Math.max(this.now, next);
      this.turn();
    }
    this.now = until;
    this.turn();
  }

  /** Opens the newest connection; its member reports the leader. */
  welcome(leader: { id: number; address: string } | null = null, credits = 10, id = 1): number {
    const connection = [...this.dialed.keys()].at(-1)!;
    this.#welcomed.add(connection);
    this.engine.opened(connection);
    this.tell(connection, {
      type: 'welcome',
      version: 1,
      clusterId: 'c',
      id,
      leader: leader?.id ?? id,
      leaderAddress: leader?.address ?? '',
      credits,
    });
    return connection;
  }

  /** A connection waits for its member's welcome. */
  get isDialing(): boolean {
    const connection = [...this.dialed.keys()].at(-1)!;
    return !this.#welcomed.has(connection) && !this.hungUp.has(connection);
  }

  /** Returns the requests sent since the last call. */
  news(): Sent[] {
    const news = this.sent.slice(this.#seen);
    this.#seen = this.sent.length;
    return news;
  }

  /** Returns the only request sent since the last call. */
  next(): Sent {
    const news = this.news();
    if (news.length !== 1) throw new Error(`expected one request, not ${JSON.stringify(news)}`);
    return news[0]!;
  }

  ok({ connection, requestId }: Sent, value: unknown, index = 9): void {
    this.reply(connection, requestId, { type: 'Ok', index, value });
  }

  refuse({ connection, requestId }: Sent, code: string, leaderAddress = ''): void {
    const reply = { type: 'Refused', code, leader: 0 } as ClientReply;
    this.reply(connection, requestId, reply, leaderAddress);
  }

  unknown({ connection, requestId }: Sent): void {
    this.reply(connection, requestId, { type: 'Unknown', index: 9, term: 1 });
  }

  reply(connection: number, requestId: number, reply: ClientReply, leaderAddress = ''): void {
    this.tell(connection, { type: 'reply', requestId, reply, reason: 'because', leaderAddress });
  }

  tell(connection: number, frame: ClientFrame): void {
    this.engine.received(this.now, connection, frame);
    this.turn();
  }

  cut(connection: number): void {
    this.engine.closed(this.now, connection, 'cut');
    this.turn();
  }

  /** A member that leads, with a session open under id 7. */
  withSession(credits = 10): number {
    const first = this.command('first');
    const connection = this.welcome(null, credits);
    this.ok(this.next(), 7);
    this.ok(this.next(), null);
    if (first.outcome?.ok !== true) throw new Error('no session');
    return connection;
  }

  #onSend(connection: number, frame: ClientFrame): void {
    if (frame.type !== 'request') this.others.push(frame);
    else if (frame.request.type === 'Status') this.#probes.push({ ...frame, connection });
    else this.sent.push({ ...frame, connection });
  }
}
