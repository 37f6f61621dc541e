/** Checks that the production client's engine does not wait without a reason (S25). Every operation ends, if only by a timeout, so no other rule would notice. All times are ms on the client's clock. */

import type { Backoff, Call } from 'seedraft/client/engine';
import type { MemberId } from 'seedraft/core';
import type { ClientFrame } from 'seedraft/wire';
import { memberAt } from '../../plan/addresses.ts';
import type { Text } from '../../violations/text.ts';
import { msg, ref } from '../../violations/text.ts';
import type { Violation } from '../../violations/violation.ts';
import { violated } from '../../violations/violation.ts';

/** Rounds of dialing without an answer within which every known member must have been tried. */
const ROUNDS = 3;

export interface Duties {
  readonly members: readonly MemberId[];
  readonly backoff: Backoff;
  readonly silence: number;
  /** Time after which an unused connection is closed. */
  readonly idle: number;
}

/** A connection as the client knows it. */
interface Line {
  readonly member: MemberId;
  /** The credits from the welcome, or 0 until it arrives. */
  credits: number;
  /** Requests without an answer, and watches without their first event. */
  readonly open: Set<number>;
  readonly watches: Set<number>;
  quietSince: number;
  isProbed: boolean;
  refusedAt: number;
}

export class ClientProgressRules {
  readonly #name: string;
  readonly #duties: Duties;
  readonly #lines = new Map<number, Line>();
  /** The members in the latest list that it received. */
  #told: readonly MemberId[] = [];
  /** The members that it has dialed or lost since it last received anything. */
  #tried: MemberId[] = [];
  /** Since when it has had calls and no open request. */
  #waitsSince = Infinity;

  constructor(client: number, duties: Duties) {
    this.#name = `client ${client}`;
    this.#duties = duties;
  }

  dials(at: number, id: number, member: MemberId): void {
    const requests = { credits: 0, open: new Set<number>(), watches: new Set<number>() };
    this.#lines.set(id, { member, ...requests, quietSince: at, isProbed: false, refusedAt: -1 });
    this.#tried.push(member);
    if (this.#tried.length <= ROUNDS * (this.#duties.members.length + this.#told.length)) return;
    const connected = [...this.#lines.values()].map((line) => line.member);
    const left = this.#told.find((one) => !this.#tried.includes(one) && !connected.includes(one));
    if (left !== undefined)
      throw this.#broken(msg`finds no member, and never tries ${ref.member(left)}`);
  }

  sends(at: number, id: number, frame: ClientFrame): void {
    const line = this.#lines.get(id);
    if (line === undefined || frame.type !== 'request') return;
    if (line.open.size + line.watches.size === 0) line.quietSince = at;
    line.open.add(frame.requestId);
    if (frame.request.type === 'Status') line.isProbed = true;
  }

  hears(at: number, id: number, frame: ClientFrame): void {
    const line = this.#lines.get(id)!;
    line.quietSince = at;
    line.isProbed = false;
    if (this.#tried.length > 0) this.#tried = [];
    if (frame.type === 'welcome') line.credits = frame.credits;
    else if (frame.type === 'event') {
      if (line.open.delete(frame.requestId)) line.watches.add(frame.requestId);
    } else if (frame.type === 'reply') {
      line.open.delete(frame.requestId);
      line.watches.delete(frame.requestId);
      if (frame.reply.type !== 'Ok') line.refusedAt = at;
    } else if (frame.type === 'cluster') this.learns(frame.addresses);
  }

  /** Records a list of members that the client received. */
  learns(addresses: readonly string[]): void {
    if (addresses.length === 0) return;
    this.#told = addresses.map(memberAt);
  }

  loses(id: number): void {
    const line = this.#lines.get(id);
    if (line === undefined) return;
    this.#lines.delete(id);
    // Losing the leader's connection starts another back-off.
    this.#waitsSince = Infinity;
    this.#tried.push(line.member);
  }

  beginsTurn(at: number): void {
    const { backoff, silence } = this.#duties;
    if (at - this.#waitsSince > backoff.max) {
      throw this.#broken(
        msg`has asked nobody for ${at - this.#waitsSince} ms, although calls wait`,
      );
    }
    for (const { member, open, credits, quietSince, isProbed, watches } of this.#lines.values()) {
      // It cannot probe without a credit, and a watch alone may be quiet for long.
      if (isProbed || open.size === 0 || open.size >= credits || watches.size > 0) continue;
      if (at - quietSince <= silence) continue;
      throw this.#broken(
        msg`waits ${at - quietSince} ms for ${ref.member(member)}, and does not probe it`,
      );
    }
  }

  /** Checks the end of a turn. `calls` are those that are open. */
  endsTurn(at: number, calls: readonly Call[]): void {
    let isAsking = false;
    let spare = 0;
    for (const line of this.#lines.values()) {
      if (line.credits === 0 || line.open.size > 0) isAsking = true;
      else {
        if (line.watches.size === 0 && at - line.quietSince > this.#duties.idle) spare += 1;
        if (at - line.refusedAt > this.#duties.backoff.initial) this.#checkFree(line, calls);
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

  #checkFree({ member }: Line, calls: readonly Call[]): void {
    const waiting = calls.find((call) => isForAnyMember(call) && !call.unit?.connection);
    if (waiting === undefined) return;
    throw this.#broken(
      msg`lets a ${waiting.ask.type} wait that ${ref.member(member)} could answer`,
    );
  }

  #broken(what: Text): Violation {
    return violated('S25.client-wait', msg`${this.#name} ${what}`);
  }
}

function isForAnyMember({ ask }: Call): boolean {
  if (ask.type === 'query') return ask.mode === 'stale';
  return ask.type === 'watch' || (ask.type === 'status' && ask.address === null);
}
