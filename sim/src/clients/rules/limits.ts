/**
 * Checks the production client's engine under all faults: its limits hold (S22), it causes no
 * needless work (S25), and it finds a member that answers (L2).
 */

import {
  type Ask,
  type Batching,
  type Call,
  type Outcome,
  verdictOn,
} from '../../../../packages/client/src/engine/index.ts';
import { encode } from '../../../../packages/codec/src/index.ts';
import type { ClientReply } from '../../../../packages/replica/src/index.ts';
import type { RequestFrame } from '../../../../packages/wire/src/index.ts';
import type { ClientOperation } from '../../plan/observer.ts';
import { seconds } from '../../properties/rule.ts';
import type { Micros } from '../../time/clock.ts';
import { BOUNDS } from '../../violations/bounds.ts';
import type { CheckId } from '../../violations/checks.ts';
import type { Text } from '../../violations/text.ts';
import { msg, ref } from '../../violations/text.ts';
import { Violation } from '../../violations/violation.ts';
import type { Connection } from '../connection.ts';

const SECOND: Micros = 1_000_000;

export interface Limits {
  /** The maximum of open requests in a session. */
  readonly window: number;
  readonly batching: Batching;
  /** The session timeout in ms, or null without sessions. */
  readonly sessionTimeout: number | null;
  /** The client's `timeouts.silence`, in ms. */
  readonly silence: number;
  /** The time in ms within which it must find a member that answers. */
  readonly search: number;
}

export class ClientLimitRules {
  readonly #name: string;
  readonly #limits: Limits;
  /** When a session was opened or used for a write. */
  #usedAt: Micros = 0;
  #searchesSince: Micros = Infinity;
  /** Requests to each member in the current second without a useful answer. */
  readonly #fruitless = new Map<number, number>();
  #fruitlessSince: Micros = Infinity;
  readonly #lost = new Set<number>();
  /**
   * The sessions that it has used, and the one of them that has neither expired nor been closed.
   */
  readonly #sessions = new Set<number>();
  #session = 0;
  #mayReplace = false;
  /** The sessions that have expired while the client was frozen, with the time of its thaw. */
  readonly #outlived = new Map<number, Micros>();
  readonly #refused = new Map<ClientOperation, number>();

  constructor(client: number, limits: Limits) {
    this.#name = `client ${client}`;
    this.#limits = limits;
  }

  /** Records that the client has a request and no connection. */
  onSearch(now: Micros): void {
    this.#searchesSince = now;
  }

  onWelcome(now: Micros): void {
    const took = now - this.#searchesSince;
    this.#searchesSince = Infinity;
    if (took <= this.#limits.search * 1000) return;
    throw this.#violation(
      'L2',
      msg`needed ${seconds(took)} to find a member that answers, which is too long`,
    );
  }

  /** Checks a request. `operation` is the first one in it, or null if no caller asked for it. */
  onRequest(
    now: Micros,
    at: Connection,
    request: RequestFrame['request'],
    operation: ClientOperation | null,
  ): void {
    at.open += 1;
    if (at.open > at.credits) {
      const what = msg`has ${at.open} requests open at ${ref.member(at.member)}, which allows only ${at.credits}`;
      throw this.#violation('S22.client-limit', what);
    }
    if (request.type === 'Status') {
      if (operation === null) this.#checkProbe(now, at);
      return;
    }
    if (operation !== null && (this.#refused.get(operation) ?? 0) >= BOUNDS.refusedAttempts) {
      throw this.#violation(
        'S25.client-retry',
        msg`repeats ${ref.operation(operation.id)}, which was refused permanently`,
      );
    }

    if ('sequence' in request) this.#checkWrite(now, request);
    if (request.type === 'Watch') return;
    if (request.type !== 'Query' || request.mode !== 'stale') this.#countFruitless(now, at.member);
  }

  /** Checks the size of a batch. */
  onBatch(calls: readonly Call[]): void {
    if (calls.length <= 1) return;
    const { maxCommands, maxBytes } = this.#limits.batching;
    if (calls.length > maxCommands) {
      throw this.#violation(
        'S22.client-limit',
        msg`sends ${calls.length} commands in one batch, although the limit is ${maxCommands}`,
      );
    }

    const { length } = encode(calls.map(({ ask }) => ('command' in ask ? ask.command : null)));
    // The limit is rough: it counts a character as one byte.
    if (length <= 3 * maxBytes) return;
    throw this.#violation(
      'S22.client-limit',
      msg`sends ${length} bytes of commands in one batch, far above the limit of ${maxBytes} bytes`,
    );
  }

  /**
   * Checks a failed call. Reads and writes in a session must be retried, except for reads at a
   * named member.
   */
  onSettled(operation: ClientOperation, ask: Ask, outcome: Outcome): void {
    const { id, readOnly, sessionId, invokedAt } = operation;
    const isExpired = !outcome.ok && outcome.code === 'SESSION_EXPIRED';
    if (isExpired && invokedAt >= (this.#outlived.get(sessionId) ?? Infinity)) {
      throw this.#violation(
        'S25.client-session',
        msg`fails ${ref.operation(id)} because it used session ${sessionId}, which had expired while the client was frozen; it should have opened a new session first`,
      );
    }
    if (outcome.ok || !['CONNECTION_LOST', 'UNKNOWN_OUTCOME'].includes(outcome.code)) return;
    if (readOnly ? 'address' in ask && ask.address !== null : sessionId === 0) return;
    throw this.#violation(
      'S25.client-retry',
      msg`gives up ${ref.operation(id)} with ${outcome.code}, although a retry would have been safe`,
    );
  }

  /**
   * Records the end of a freeze, after which the client may replace its session. `late` is how
   * overdue the client's timer is, which is its only way to notice the freeze.
   */
  onThaw(now: Micros, length: Micros, late: Micros): void {
    this.#mayReplace = true;
    const timeout = 1000 * (this.#limits.sessionTimeout ?? Infinity);
    if (length < timeout || late < timeout / 2) return;
    for (const id of this.#sessions) if (!this.#outlived.has(id)) this.#outlived.set(id, now);
  }

  /** Records that a member has reported this session as expired. */
  onLost(sessionId: number): void {
    this.#lost.add(sessionId);
  }

  /** Records any report that a session has expired, even one that the client may ignore. */
  onExpired(sessionId: number): void {
    if (sessionId === this.#session) this.#session = 0;
  }

  /** Checks that none of the `open` operations uses a session that is being closed. */
  onCloseSession(sessionId: number, open: Iterable<ClientOperation>): void {
    this.onExpired(sessionId);
    for (const { id, sessionId: used } of open) {
      if (used !== sessionId) continue;
      throw this.#violation(
        'S25.client-session',
        msg`closes the session of ${ref.operation(id)}, although that operation is still in progress`,
      );
    }
  }

  onReply(
    now: Micros,
    request: string,
    operation: ClientOperation | null,
    reply: ClientReply,
  ): void {
    if (request === 'OpenSession') this.#usedAt = now;
    const verdict = reply.type === 'Refused' ? verdictOn(reply.code) : null;
    if (verdict === 'elsewhere' || verdict === 'later') {
      this.#fruitlessSince = Math.min(this.#fruitlessSince, now);
    } else if (request !== 'Status') {
      this.#fruitlessSince = Infinity;
      this.#fruitless.clear();
    }
    if (verdict !== 'final' || operation === null) return;
    this.#refused.set(operation, (this.#refused.get(operation) ?? 0) + 1);
  }

  /**
   * Checks a write in a session. An empty batch, which keeps the session alive, does not count
   * against the window.
   */
  #checkWrite(now: Micros, request: Extract<RequestFrame['request'], { sequence: number }>): void {
    const { window, sessionTimeout } = this.#limits;
    const { sessionId, sequence, firstIncomplete } = request;
    if (this.#lost.has(sessionId)) {
      throw this.#violation(
        'S25.client-session',
        msg`uses session ${sessionId}, although it was told that this session has expired`,
      );
    }
    this.#checkSession(sessionId);

    if (request.type === 'Command' || request.commands.length > 0) {
      this.#usedAt = now;
      if (sequence - firstIncomplete <= window) return;
      const what = msg`sends sequence ${sequence} although it still waits for sequence ${firstIncomplete}, so more than the session's limit of ${window} commands are open`;
      throw this.#violation('S22.client-limit', what);
    }

    const idle = now - this.#usedAt;
    if (firstIncomplete < sequence || idle <= BOUNDS.idleSessionTimeouts * sessionTimeout! * 1000)
      return;
    throw this.#violation(
      'S25.client-session',
      msg`keeps a session that it has not used for ${seconds(idle)}`,
    );
  }

  /** A request for a session that was repeated has two answers, and only one may count. */
  #checkSession(sessionId: number): void {
    if (sessionId === 0 || this.#sessions.has(sessionId)) return;
    if (this.#session !== 0 && !this.#mayReplace) {
      const what = msg`changes to session ${sessionId}, although session ${this.#session} is still open`;
      throw this.#violation('S25.client-session', what);
    }
    this.#sessions.add(sessionId);
    this.#mayReplace = false;
    this.#session = sessionId;
  }

  #checkProbe(now: Micros, at: Connection): void {
    const since = now - at.probedAt;
    at.probedAt = now;
    if (since * BOUNDS.probes >= this.#limits.silence * 1000) return;
    throw this.#violation(
      'S25.client-probe',
      msg`asks ${ref.member(at.member)} for its status again after only ${seconds(since)}`,
    );
  }

  #countFruitless(now: Micros, member: number): void {
    if (now < this.#fruitlessSince) return;
    if (now - this.#fruitlessSince > SECOND) {
      this.#fruitless.clear();
      this.#fruitlessSince = now;
    }

    const times = (this.#fruitless.get(member) ?? 0) + 1;
    this.#fruitless.set(member, times);
    if (times <= BOUNDS.requestsPerSecond) return;
    throw this.#violation(
      'S25.client-retry',
      msg`has asked ${ref.member(member)} ${times} times in a second without success`,
    );
  }

  #violation(rule: CheckId | 'L2', what: Text): Violation {
    return new Violation(rule, msg`${this.#name} ${what}`);
  }
}
