/** The moves that all strategies make on a target, and the messages that they may still deliver. */

import type { StreamDraw } from '../workloads/user-workload.ts';
import type { SearchTarget, SentMessage } from './target.ts';

/** A set of members, with one bit for each. */
export type MemberSet = number;

export const EVERYONE: MemberSet = -1;

export const has = (set: MemberSet, member: number): boolean => ((set >> member) & 1) === 1;

/** Returns a function that makes one move. Each run draws its own probabilities. */
export type Strategy = (moves: Moves) => () => void;

export class Moves {
  readonly target: SearchTarget;
  readonly draw: StreamDraw;
  /** The messages that are neither delivered nor dropped, oldest first. */
  readonly inTransit: SentMessage[] = [];
  /** The sender of the last message that was delivered. */
  lastSender = 0;
  /** By receiver and type: all messages so far. */
  readonly #history: Map<number, SentMessage[]>[];
  /** Older messages are dropped, or a few members' timers would bury the rare messages. */
  readonly #maxInTransit: number;

  constructor(target: SearchTarget, draw: StreamDraw) {
    this.target = target;
    this.draw = draw;
    this.#history = Array.from({ length: target.size }, () => new Map());
    this.#maxInTransit = Math.max(48, 2 * target.size * target.size);
    this.#collect();
  }

  below(count: number): number {
    return this.draw.integer(0, count - 1);
  }

  anyMember(): number {
    return this.below(this.target.size);
  }

  /** Draws a set of `count` members that contains `first`. */
  anySet(count: number, first = this.anyMember()): MemberSet {
    let set = 1 << first;
    for (let size = 1; size < count; ) {
      const member = this.anyMember();
      if (has(set, member)) continue;
      set |= 1 << member;
      size += 1;
    }
    return set;
  }

  /** Prefers a member that accepts requests. */
  anyServer(): number {
    const servers = this.target.servers();
    return servers.length > 0 && this.draw.chance(0.7) ? this.draw.pick(servers) : this.anyMember();
  }

  /** Returns the member of the set whose tick is due first, or any member if none has a timer. */
  nextDue(among: MemberSet = EVERYONE): number {
    let first = -1;
    let earliest = Infinity;
    for (let member = 0; member < this.target.size; member += 1) {
      const due = has(among, member) ? this.target.dueAt(member) : Infinity;
      if (due >= earliest) continue;
      first = member;
      earliest = due;
    }
    return first < 0 ? this.anyMember() : first;
  }

  /** Removes a message from `inTransit`. It can still arrive as an old message. */
  take(position: number): SentMessage {
    const { inTransit } = this;
    const message = inTransit[position]!;
    for (let at = position + 1; at < inTransit.length; at += 1) inTransit[at - 1] = inTransit[at]!;
    inTransit.pop();
    return message;
  }

  /** If links keep their order, this delivers the oldest message of the same link. */
  deliverAt(position: number): SentMessage {
    const { from, to } = this.inTransit[position]!;
    const message = this.take(
      this.target.mayReorder
        ? position
        : this.inTransit.findIndex((one) => one.from === from && one.to === to),
    );
    this.deliver(message);
    return message;
  }

  deliver(message: SentMessage): void {
    this.lastSender = message.from;
    this.target.deliver(message);
    this.#collect();
  }

  /**
   * Delivers earlier messages to a member, late or again. A rare type is as likely as a common one.
   * Several may arrive together, since a mistake often needs a quorum of old answers.
   */
  deliverOld(member: number): void {
    const { draw, target } = this;
    const byType = this.#history[member]!;
    if (byType.size === 0) return;
    const all = draw.pick([...byType.values()]);
    const age = this.below(draw.chance(0.5) ? all.length : Math.min(all.length, 2 * target.size));
    const first = all.length - 1 - age;
    for (const message of all.slice(first, first + draw.pick([1, 1, target.size])))
      this.deliver(message);
  }

  persist(member: number): void {
    this.target.persist(member);
    this.#collect();
  }

  tick(member: number): void {
    this.target.tick(member);
    this.#collect();
  }

  crash(member: number): void {
    this.target.crash(member);
    this.#collect();
  }

  restart(member: number): void {
    this.target.restart(member);
    this.#collect();
  }

  reboot(member: number): void {
    this.crash(member);
    this.restart(member);
  }

  request(member: number = this.anyServer()): void {
    this.target.request(member);
    this.#collect();
  }

  disturb(member: number = this.anyMember()): void {
    this.target.disturb(member);
    this.#collect();
  }

  /** Strategies hold positions in `inTransit` during a move, so this runs only between moves. */
  dropOldest(): void {
    const surplus = this.inTransit.length - this.#maxInTransit;
    if (surplus > 0) this.inTransit.splice(0, surplus);
  }

  #collect(): void {
    const { sent } = this.target;
    if (sent.length === 0) return;
    for (const message of sent) {
      this.inTransit.push(message);
      const byType = this.#history[message.to]!;
      const earlier = byType.get(message.type);
      if (earlier === undefined) byType.set(message.type, [message]);
      else earlier.push(message);
    }
    sent.length = 0;
  }
}
