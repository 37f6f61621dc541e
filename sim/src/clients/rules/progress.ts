/**
 * What the engine of the production client must do without delay (S25). Every operation ends
 * somehow, if only by a timeout, so no other rule notices a client that waits without a reason. All
 * times are ms on the client's clock.
 */
import { type Backoff, type Batching, type Call, verdictOn } from 'seedraft/client/engine';
import { encode } from 'seedraft/codec';
import type { MemberId } from 'seedraft/core';
import type { ClientFrame, ReplyFrame } from 'seedraft/wire';
import { memberAt } from '../../plan/addresses.ts';
import { Violation } from '../../plan/observer.ts';

/** A client ignores news of a leader that it has just failed to reach. */
const DISTRUST = 200;
/** Rounds of dialing without an answer in which every known member must have had its turn. */
const ROUNDS = 3;
/** The engine estimates the size of commands, and may count a small value many times. */
const ROUGHNESS = 10;

export interface Duties {
  readonly members: readonly MemberId[];
  readonly batching: Batching;
  readonly backoff: Backoff;
  readonly silence: number;
  /** Time after which an unused connection is closed. */
  readonly idle: number;
}

/** A connection as the client knows it. */
interface Line {
  readonly member: MemberId;
  /** 0: there was no welcome yet. */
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
  /** The members that it was told of last. */
  #told: readonly MemberId[] = [];
  /** The members that it has dialed, or had a connection to, since it heard of any. */
  #tried: MemberId[] = [];
  readonly #lostAt: number[] = [];
  #repliedAt = -Infinity;
  /** Since when it has calls, and asks nobody. */
  #waitsSince = Infinity;
  /** The leader of which it has heard in this turn, while it was waiting; 0: none. */
  #leader: MemberId = 0;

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
    if (left !== undefined) throw this.#broken(`finds no member, and never tries n${left}`);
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
      if (!isVain(frame.reply)) this.#repliedAt = at;
    } else if (frame.type === 'cluster') {
      this.learns(frame.addresses);
      this.#hearsOf(at, frame.leader);
    }
  }

  /** A member has said which members there are. */
  learns(addresses: readonly string[]): void {
    if (addresses.length === 0) return;
    this.#told = addresses.map(memberAt);
  }

  loses(at: number, id: number): void {
    const line = this.#lines.get(id);
    if (line === undefined) return;
    this.#lines.delete(id);
    this.#lostAt[line.member] = at;
    // The loss of the leader's connection begins another delay.
    this.#waitsSince = Infinity;
    this.#tried.push(line.member);
  }

  /**
   * A new request has the commands of `calls`. `next`: the oldest write that still waits for one.
   */
  groups(calls: readonly Call[], next: Call | undefined): void {
    const { maxCommands, maxBytes } = this.#duties.batching;
    if (next === undefined || calls.length >= maxCommands) return;
    const asks = [...calls, next].map(({ ask }) => (ask.type === 'command' ? ask : null));
    const keys = new Set(asks.map((ask) => ask?.apart ?? null));
    if (keys.has(null) || keys.size < asks.length) return;
    if (ROUGHNESS * encode(asks.map((ask) => ask!.command)).length > maxBytes) return;
    throw this.#broken('sends writes of different keys apart, although they waited together');
  }

  beginsTurn(at: number): void {
    const { backoff, silence } = this.#duties;
    if (at - this.#waitsSince > backoff.max) {
      throw this.#broken(`has asked nobody for ${at - this.#waitsSince} ms, although calls wait`);
    }
    for (const { member, open, credits, quietSince, isProbed, watches } of this.#lines.values()) {
      // Without a credit it cannot ask, and a watch alone may be quiet for long.
      if (isProbed || open.size === 0 || open.size >= credits || watches.size > 0) continue;
      if (at - quietSince <= silence) continue;
      throw this.#broken(
        `waits ${at - quietSince} ms for n${member}, and asks for no sign of life`,
      );
    }
  }

  /** `calls`: those that are open. */
  endsTurn(at: number, calls: readonly Call[]): void {
    const leader = this.#leader;
    this.#leader = 0;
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
    if (spare > 1) throw this.#broken(`keeps ${spare} connections that it does not use`);
    this.#waitsSince = isAsking || calls.length === 0 ? Infinity : Math.min(this.#waitsSince, at);
    if (leader === 0 || isAsking || calls.every(isForAnyMember)) return;
    throw this.#broken(`is told that n${leader} leads, and goes on waiting`);
  }

  #checkFree({ member }: Line, calls: readonly Call[]): void {
    const waiting = calls.find((call) => isForAnyMember(call) && !call.unit?.connection);
    if (waiting === undefined) return;
    throw this.#broken(`lets a ${waiting.ask.type} wait that n${member} could answer`);
  }

  /** A client whose leader has answered a moment ago need not believe the news. */
  #hearsOf(at: number, leader: MemberId): void {
    const isSearching = at - this.#repliedAt > this.#duties.backoff.max;
    const isTrusted = at - (this.#lostAt[leader] ?? -Infinity) >= DISTRUST;
    if (isSearching && isTrusted) this.#leader = leader;
  }

  #broken(what: string): Violation {
    return new Violation('S25', `${this.#name} ${what}`);
  }
}

function isVain(reply: ReplyFrame['reply']): boolean {
  return reply.type === 'Refused' && ['elsewhere', 'later'].includes(verdictOn(reply.code));
}

function isForAnyMember({ ask }: Call): boolean {
  if (ask.type === 'query') return ask.mode === 'stale';
  return ask.type === 'watch' || (ask.type === 'status' && ask.address === null);
}
