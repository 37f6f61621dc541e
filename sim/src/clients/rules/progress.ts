/**
 * Checks that the production client's engine does not wait without a reason (S25). Every operation
 * ends, if only by a timeout, so no other rule would notice. All times are ms on the client's
 * clock.
 */

import type { Backoff, Call, Outcome } from '../../../../packages/client/src/engine/index.ts';
import { type MemberId, MIN_BANDWIDTH } from '../../../../packages/core/src/index.ts';
import type { ClientFrame } from '../../../../packages/wire/src/index.ts';
import { memberAt } from '../../plan/addresses.ts';
import type { ClientOperation } from '../../plan/observer.ts';
import type { Text } from '../../violations/text.ts';
import { msg, ref } from '../../violations/text.ts';
import type { Violation } from '../../violations/violation.ts';
import { violated } from '../../violations/violation.ts';
import type { Status } from '../connection.ts';

/** Rounds of dialing without an answer within which every known member must have been tried. */
const ROUNDS = 3;

export interface ProgressOptions {
  readonly members: readonly MemberId[];
  readonly backoff: Backoff;
  readonly silence: number;
  /** Time after which an unused connection is closed. */
  readonly idle: number;
}

/** A connection as the client knows it. */
interface KnownConnection {
  readonly member: MemberId;
  /** The credits from the welcome, or 0 until it arrives. */
  credits: number;
  /** Requests without an answer, and watches without their first event. */
  readonly open: Set<number>;
  readonly watches: Set<number>;
  quietSince: number;
  /** When bytes or a receipt last arrived, or the client was thawed. */
  movedAt: number;
  /**
   * The time up to which the member counts as responsive because bytes were moving. Each byte
   * advances it by the time that it would take at twice MIN_BANDWIDTH.
   */
  flowedUntil: number;
  /** How many bytes the member has confirmed receiving, or -1 before its first receipt. */
  confirmed: number;
  isProbed: boolean;
  refusedAt: number;
  /** When its status last showed that it knows no leader. */
  leaderlessAt: number;
}

export class ClientProgressRules {
  readonly #name: string;
  readonly #options: ProgressOptions;
  readonly #connections = new Map<number, KnownConnection>();
  /** The members in the latest list that it received. */
  #knownMembers: readonly MemberId[] = [];
  /** The members that it has dialed or lost since it last received anything. */
  #tried: MemberId[] = [];
  /** The time since which the client has had calls but no open request. */
  #waitsSince = Infinity;
  #thawedAt = 0;

  constructor(client: number, options: ProgressOptions) {
    this.#name = `client ${client}`;
    this.#options = options;
  }

  onDial(at: number, id: number, member: MemberId): void {
    this.#connections.set(id, {
      member,
      credits: 0,
      open: new Set(),
      watches: new Set(),
      quietSince: at,
      movedAt: at,
      flowedUntil: at,
      confirmed: -1,
      isProbed: false,
      refusedAt: -1,
      leaderlessAt: -Infinity,
    });
    this.#tried.push(member);
    if (this.#tried.length <= ROUNDS * (this.#options.members.length + this.#knownMembers.length))
      return;

    const connected = [...this.#connections.values()].map((connection) => connection.member);
    const left = this.#knownMembers.find(
      (one) => !this.#tried.includes(one) && !connected.includes(one),
    );
    if (left !== undefined)
      throw this.#violation(msg`finds no member that answers, but never tries ${ref.member(left)}`);
  }

  onSend(at: number, id: number, frame: ClientFrame): void {
    const connection = this.#connections.get(id);
    if (connection === undefined || frame.type !== 'request') return;
    if (connection.open.size + connection.watches.size === 0) connection.quietSince = at;
    connection.open.add(frame.requestId);
    if (frame.request.type === 'Status') connection.isProbed = true;
  }

  onFrame(at: number, id: number, frame: ClientFrame): void {
    const connection = this.#connections.get(id)!;
    connection.quietSince = at;
    connection.isProbed = false;
    if (this.#tried.length > 0) this.#tried = [];
    if (frame.type === 'welcome') connection.credits = frame.credits;
    else if (frame.type === 'event') {
      if (connection.open.delete(frame.requestId)) connection.watches.add(frame.requestId);
    } else if (frame.type === 'reply') {
      connection.open.delete(frame.requestId);
      connection.watches.delete(frame.requestId);
      if (frame.reply.type !== 'Ok') connection.refusedAt = at;
      else if ((frame.reply.value as Status | null)?.leader === 0) connection.leaderlessAt = at;
    } else if (frame.type === 'cluster') this.onMembers(frame.addresses);
  }

  /** Records bytes that have arrived, at either end. */
  onBytes(at: number, id: number, count: number): void {
    const connection = this.#connections.get(id)!;
    const from = Math.max(connection.flowedUntil, connection.quietSince);
    connection.flowedUntil = Math.min(at, from + Math.floor(count / (2 * MIN_BANDWIDTH)));
    connection.movedAt = at;
  }

  onReceipt(at: number, id: number, bytes: number): void {
    const connection = this.#connections.get(id)!;
    const { confirmed } = connection;
    if (confirmed >= 0 && bytes > confirmed) this.onBytes(at, id, bytes - confirmed);
    connection.confirmed = Math.max(confirmed, bytes);
  }

  /** Restarts the progress deadlines, since the client could not act while it was frozen. */
  onThaw(at: number): void {
    this.#thawedAt = at;
    this.#waitsSince = Infinity;
    for (const connection of this.#connections.values()) connection.movedAt = at;
  }

  /** Records a list of members that the client received. */
  onMembers(addresses: readonly string[]): void {
    if (addresses.length === 0) return;
    this.#knownMembers = addresses.map(memberAt);
  }

  onLost(id: number): void {
    const connection = this.#connections.get(id);
    if (connection === undefined) return;
    this.#connections.delete(id);
    // Losing the leader's connection starts another back-off.
    this.#waitsSince = Infinity;
    this.#tried.push(connection.member);
  }

  onHangUp(at: number, id: number): void {
    const connection = this.#connections.get(id);
    if (connection === undefined || connection.open.size === 0) return;
    const silence = at - Math.max(connection.quietSince, connection.flowedUntil);
    if (silence >= 3 * this.#options.silence) return;
    throw this.#mistimed(
      msg`stops waiting for ${ref.member(connection.member)} too early, after only ${silence} ms of silence`,
    );
  }

  onSettled(at: number, { id }: ClientOperation, deadline: number, outcome: Outcome): void {
    // A timer is set for the next millisecond at the earliest.
    const isLate = at > Math.max(deadline, this.#thawedAt) + 1;
    if (!isLate && (outcome.ok || outcome.code !== 'TIMEOUT' || at >= deadline)) return;
    const when = `${Math.abs(at - deadline)} ms ${isLate ? 'after' : 'before'}`;
    throw this.#mistimed(msg`ends ${ref.operation(id)} ${when} its timeout`);
  }

  /** Checks that an answer has ended its operation, even if the request was repeated meanwhile. */
  onAnswered(operation: ClientOperation | null): void {
    if (operation?.outcome !== 'open') return;
    throw this.#mistimed(msg`ignores the answer to ${ref.operation(operation.id)}`);
  }

  #mistimed(what: Text): Violation {
    return violated('S25.client-timeout', msg`${this.#name} ${what}`);
  }

  onTurnStart(at: number): void {
    const { backoff, silence } = this.#options;
    if (at - this.#waitsSince > backoff.max) {
      throw this.#violation(
        msg`has sent no request to any member for ${at - this.#waitsSince} ms, although calls are waiting`,
      );
    }

    for (const {
      member,
      open,
      credits,
      quietSince,
      movedAt,
      isProbed,
      watches,
    } of this.#connections.values()) {
      // It cannot probe without a credit, and a watch alone may be quiet for long.
      if (isProbed || open.size === 0 || open.size >= credits || watches.size > 0) continue;
      if (at - Math.max(quietSince, movedAt) <= silence) continue;
      throw this.#violation(
        msg`waits ${at - quietSince} ms for ${ref.member(member)}, and does not check whether that member is still alive`,
      );
    }
  }

  /** Checks the end of a turn. `calls` are those that are open. */
  onTurnEnd(at: number, calls: readonly Call[]): void {
    let isAsking = false;
    let spare = 0;
    for (const connection of this.#connections.values()) {
      if (connection.credits === 0 || connection.open.size > 0) isAsking = true;
      else {
        const unused = at - Math.max(connection.quietSince, connection.movedAt);
        if (connection.watches.size === 0 && unused > this.#options.idle) spare += 1;
        // A member without a leader is as good as silent: it cannot keep a live query current.
        const isCutOff = at - connection.leaderlessAt <= this.#options.silence;
        if (!isCutOff && at - connection.refusedAt > this.#options.backoff.initial)
          this.#checkFree(connection, calls);
      }
    }

    // The connection to the leader stays.
    if (spare > 1)
      throw violated(
        'S25.client-idle',
        msg`${this.#name} keeps ${spare} connections that it does not use`,
      );
    this.#waitsSince = isAsking || calls.length === 0 ? Infinity : Math.min(this.#waitsSince, at);
  }

  #checkFree({ member }: KnownConnection, calls: readonly Call[]): void {
    const waiting = calls.find((call) => isForAnyMember(call) && !call.unit?.connection);
    if (waiting === undefined) return;
    throw this.#violation(
      msg`keeps a ${waiting.ask.type} waiting, although ${ref.member(member)} could answer it`,
    );
  }

  #violation(what: Text): Violation {
    return violated('S25.client-wait', msg`${this.#name} ${what}`);
  }
}

function isForAnyMember({ ask }: Call): boolean {
  if (ask.type === 'query') return ask.mode === 'stale';
  return ask.type === 'watch' || (ask.type === 'status' && ask.address === null);
}
