/** Handles the members' replies and events: answers a call, fails it, or queues its request again. */

import type { Identity } from '../../../basics/src/index.ts';
import type { EventFrame, MemberStatus, ReplyFrame } from '../../../wire/src/index.ts';
import { roughBytes } from './batching.ts';
import type { ClusterGuard } from './cluster-guard.ts';
import type { Connection } from './connection.ts';
import type { Failover } from './failover.ts';
import type { Ledger } from './ledger.ts';
import { LARGE_BYTES } from './link-meter.ts';
import type { Links } from './links.ts';
import type { Outbox } from './outbox.ts';
import type { Parts } from './parts.ts';
import type { Redial } from './redial.ts';
import { hasOpenWrite } from './refused-writes.ts';
import type { SessionKeeper } from './session-keeper.ts';
import { Unit } from './unit.ts';
import { verdictOn } from './verdict.ts';

type Refusal = Extract<ReplyFrame['reply'], { type: 'Refused' }>;

export class Replies {
  readonly #links: Links;
  readonly #redial: Redial;
  readonly #sessions: SessionKeeper;
  readonly #ledger: Ledger;
  readonly #identity: Identity;
  readonly #outbox: Outbox;
  readonly #failover: Failover;
  readonly #guard: ClusterGuard;

  constructor(parts: Parts, failover: Failover, guard: ClusterGuard) {
    this.#links = parts.links;
    this.#redial = parts.redial;
    this.#sessions = parts.sessions;
    this.#ledger = parts.ledger;
    this.#identity = parts.identity;
    this.#outbox = parts.outbox;
    this.#failover = failover;
    this.#guard = guard;
  }

  onReply(at: number, connection: Connection, frame: ReplyFrame): void {
    const isLatest = connection.open.get(frame.requestId)?.connection === connection;
    const unit = connection.end(frame.requestId);
    const { reply } = frame;
    if (isLatest && !unit!.isWatching) connection.meter.onReply(at, unit!);
    if (unit === undefined)
      this.#failover.hangUp(at, connection, 'received a reply to an unknown request');
    else if (reply.type === 'Ok') {
      const isFromLeader = !unit.isLocal && unit.kind !== 'probe' && unit.address === null;
      if (isLatest && isFromLeader) {
        this.#links.progress();
        this.#links.served(at, connection);
      }
      // A member that was left for having no leader has one again.
      if (isFromLeader && unit.kind === 'query') connection.unfitUntil = -Infinity;
      if (isFromLeader && this.#identity.takeHistoryRequest())
        this.#outbox.identify(at, connection);
      if (unit.kind === 'probe') this.#guard.onStatus(at, connection, unit, reply.value);
      if (connection.standing === 'own') this.#identity.onCommitted(at, reply.index, isFromLeader);
      this.#onOk(at, unit, reply.index, reply.value);
      if (unit.kind === 'probe' && knowsNoLeader(reply.value))
        this.#failover.onLeaderless(at, connection);
    }
    // The member was silent, and another one was asked since: only that answer counts.
    else if (!isLatest) return;
    else if (unit.kind === 'probe' && connection.standing !== 'own')
      this.#failover.hangUp(at, connection, `it refused to give its status: ${frame.reason}`);
    else if (reply.type === 'Refused') this.#onRefused(at, connection, unit, reply, frame);
    else {
      this.#links.leave(at, connection, unit, '');
      this.#failover.inDoubt(at, unit, 'UNKNOWN_OUTCOME');
    }
  }

  #onOk(at: number, unit: Unit, index: number, value: unknown): void {
    switch (unit.kind) {
      case 'write':
        this.#onWritten(at, unit, index, value);
        break;
      case 'open session':
        if (isSessionId(value)) this.#sessions.opened(at, unit, value);
        else this.#sessions.notOpened(unit);
        break;
      case 'keep alive':
        this.#sessions.keptAlive(at, unit, true);
        break;
      case 'close session':
      case 'probe':
        break;
      default:
        for (const call of unit.calls) this.#ledger.answer(call, index, value);
    }
  }

  #onWritten(at: number, unit: Unit, index: number, value: unknown): void {
    unit.session?.touch(at, unit.firstSentAt);
    if (unit.session !== null && roughBytes(value) > LARGE_BYTES) unit.session.largeResultAt = at;
    this.#outbox.retire(unit);
    this.#outbox.refused.onWritten(at, unit);
    const { calls } = unit;
    if (calls.length === 1) {
      this.#ledger.answer(calls[0]!, index, value);
    } else if (Array.isArray(value) && value.length === calls.length) {
      for (let i = 0; i < calls.length; i += 1) {
        const call = calls[i]!;
        const isRetried = call.ask.type === 'command' && call.ask.retryAlone?.(value[i]) === true;
        if (isRetried) this.#outbox.enqueue(at, new Unit('write', [call]));
        else this.#ledger.answer(call, index, value[i]);
      }
    } else {
      unit.doubt = true;
      this.#outbox.fail(unit, 'BAD_REPLY', '');
    }
    // A bypassed member may still answer, and must not send a retried command a second time.
    unit.calls = [];
  }

  #onRefused(
    at: number,
    connection: Connection,
    unit: Unit,
    { code }: Refusal,
    { reason, leaderAddress }: ReplyFrame,
  ): void {
    const verdict = verdictOn(code);
    const isFromLeader = verdict !== 'elsewhere' && verdict !== 'later';
    if (isFromLeader && !unit.isLocal && unit.address === null) this.#links.progress();
    if (unit.kind !== 'probe') this.#ledger.note(connection.address, `${code}: ${reason}`);
    if (unit.address !== null || verdict === 'final') this.#onFinal(at, unit, code, reason);
    else if (verdict === 'session') this.#onSessionGone(at, unit, reason);
    else if (this.#outbox.refused.hold(unit, code)) {
      if (!hasOpenWrite(connection)) this.#links.pause(at, connection, unit);
    } else {
      if (code === 'NOT_LEADER' && unit.kind === 'admin') this.#redial.onRedirected(unit.calls[0]);
      if (verdict === 'elsewhere') this.#links.leave(at, connection, unit, leaderAddress);
      else if (verdict === 'later') this.#links.pause(at, connection, unit);
      else unit.isDowngraded = true;
      this.#failover.again(at, unit);
    }
  }

  /**
   * Handles a permanent refusal. This submission had no effect; `doubt` records whether earlier
   * ones may have had one.
   */
  #onFinal(at: number, unit: Unit, code: Refusal['code'], reason: string): void {
    if (unit.kind === 'open session') this.#outbox.failWrites(code, reason);
    if (unit.calls.length > 0) this.#outbox.refuse(at, unit, code, reason);
    else this.#failover.again(at, unit);
  }

  #onSessionGone(at: number, unit: Unit, reason: string): void {
    if (unit.session !== null) this.#sessions.expired(unit.session);
    if (unit.kind === 'write' && unit.doubt) this.#outbox.fail(unit, 'SESSION_EXPIRED', reason);
    else this.#failover.again(at, unit);
  }

  onEvent(at: number, connection: Connection, { requestId, index, value }: EventFrame): void {
    const unit = connection.open.get(requestId);
    const call = unit?.calls[0];
    if (unit === undefined || call?.ask.type !== 'watch') return;
    if (!unit.isWatching) {
      connection.watching(unit);
      call.deadline = Infinity;
    }
    if (connection.standing === 'own') this.#identity.onCommitted(at, index);
    if (call.open) call.ask.onEvent(index, value);
  }
}

function knowsNoLeader(status: unknown): boolean {
  return (status as Partial<MemberStatus> | null)?.leader === 0;
}

function isSessionId(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) > 0;
}
