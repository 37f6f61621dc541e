/** The actions that all search strategies take on the system under test, and its message pool. */

import type { StreamDraw } from '../workloads/user-workload.ts';
import { DiskLosses } from './disk-losses.ts';
import { SlowLinks } from './slow-links.ts';
import type { SearchTarget, SentMessage } from './target.ts';

/** A set of members, with one bit for each. */
export type MemberSet = number;

export const EVERYONE: MemberSet = -1;

export const has = (set: MemberSet, member: number): boolean => ((set >> member) & 1) === 1;

/**
 * A way to choose a run's steps. It is called once per run, draws its probabilities for that run,
 * and returns a function that takes the next action (a move) each time it is called.
 */
export type Strategy = (moves: Moves) => () => void;

export class Moves {
  readonly target: SearchTarget;
  readonly draw: StreamDraw;
  /** The messages that can arrive next, oldest first. */
  readonly inTransit: SentMessage[] = [];
  /** The sender of the last message that was delivered. */
  lastSender = 0;
  /** The number of messages that the last move has sent. */
  lastSent = 0;
  /** The number of steps that had been taken when the latest message was sent. */
  lastSentAt = 0;
  /** All messages sent so far, grouped by receiver and type. */
  readonly #history: Map<number, SentMessage[]>[];
  /**
   * Beyond this, the oldest messages are dropped, or timer traffic would crowd out rare messages.
   */
  readonly #maxInTransit: number;
  /** The probabilities that a message arrives twice, and that an old one takes its place. */
  readonly #duplicates: number;
  readonly #mixUps: number;
  /**
   * The probability that a request is aimed at a member that accepts requests, such as a leader.
   */
  readonly #preference: number;
  readonly #slowLinks: SlowLinks | null;
  readonly #losses: DiskLosses | null;

  /** `length` is the number of steps of the run. */
  constructor(target: SearchTarget, draw: StreamDraw, length: number, hasSlowLinks: boolean) {
    this.target = target;
    this.draw = draw;
    this.#history = Array.from({ length: target.size }, () => new Map());
    this.#maxInTransit = Math.max(48, 2 * target.size * target.size);
    this.#duplicates = draw.pick([0, 0, 0, 0, 0.1, 0.5]);
    this.#preference = draw.pick([0.3, 0.7, 0.9]);
    this.#mixUps = target.mayReorder ? draw.pick([0, 0, 0, 0.05, 0.2]) : 0;
    this.#slowLinks = hasSlowLinks ? new SlowLinks(target.size, draw) : null;
    this.#losses = target.mayLoseDisks ? new DiskLosses(draw, length) : null;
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
    for (let size = 1; size < count;) {
      const member = this.anyMember();
      if (has(set, member)) continue;
      set |= 1 << member;
      size += 1;
    }
    return set;
  }

  /** Picks a random member, preferably one that is likely to accept requests, such as a leader. */
  anyServer(): number {
    const servers = this.target.servers();
    return servers.length > 0 && this.draw.chance(this.#preference)
      ? this.draw.pick(servers)
      : this.anyMember();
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

  /** Delivers the message at `position` or, if links are FIFO, the oldest one on the same link. */
  deliverAt(position: number): void {
    const { from, to } = this.inTransit[position]!;
    const message = this.take(
      this.target.mayReorder
        ? position
        : this.inTransit.findIndex((one) => one.from === from && one.to === to),
    );
    // Sometimes deliver an older message of the same type, to test how stale replies are handled.
    const { draw } = this;
    const isMixedUp = this.#mixUps > 0 && draw.chance(this.#mixUps);
    const similar = isMixedUp && this.#history[to]!.get(message.type)!;
    const arriving = similar ? similar[this.#anyPosition(similar)]! : message;
    this.#deliver(arriving);
    if (this.#duplicates > 0 && draw.chance(this.#duplicates)) this.#deliver(arriving);
  }

  /** Picks a random index into the messages. Half of the time it picks among the most recent. */
  #anyPosition({ length }: readonly SentMessage[]): number {
    const range = this.draw.chance(0.5) ? length : Math.min(length, 2 * this.target.size);
    return length - 1 - this.below(range);
  }

  #deliver(message: SentMessage): void {
    this.lastSender = message.from;
    this.target.deliver(message);
    this.#collect();
  }

  /**
   * Delivers earlier messages to a member, late or again. A rare type is as likely as a common one.
   * Several may arrive together, since many bugs show only if a whole quorum of stale replies
   * arrives.
   */
  deliverOld(member: number): void {
    const { draw, target } = this;
    const byType = this.#history[member]!;
    if (byType.size === 0 || !target.mayReorder) return;
    const all = draw.pick([...byType.values()]);
    const first = this.#anyPosition(all);
    for (const message of all.slice(first, first + draw.pick([1, 1, target.size])))
      this.#deliver(message);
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
    const { target } = this;
    if (target.isRunning(member))
      target.crash(member, this.#losses?.takesDisk(target.steps) ?? false);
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

  /** Whether a slow link has a message that is not in `inTransit` yet. */
  get hasDelayed(): boolean {
    return this.#slowLinks?.isEmpty === false;
  }

  /**
   * Makes a strategy's move, and then does what happens under every strategy. That must wait for
   * the end of the move, since strategies keep indexes into `inTransit`.
   */
  make(move: () => void): void {
    const { target } = this;
    const before = target.steps;
    move();
    // A move without a step counts too, or an idle system would never get its delayed messages.
    this.#slowLinks?.advance(Math.max(1, target.steps - before), this.inTransit);
    if (this.#losses?.needsCrash(target.steps))
      this.reboot(this.draw.chance(0.5) ? target.last.member : this.anyMember());
    const surplus = this.inTransit.length - this.#maxInTransit;
    if (surplus > 0) this.inTransit.splice(0, surplus);
  }

  #collect(): void {
    const { sent } = this.target;
    this.lastSent = sent.length;
    if (sent.length === 0) return;
    this.lastSentAt = this.target.steps;
    for (const message of sent) {
      if (!this.#slowLinks?.delay(message)) this.inTransit.push(message);
      const byType = this.#history[message.to]!;
      const earlier = byType.get(message.type);
      if (earlier === undefined) byType.set(message.type, [message]);
      else earlier.push(message);
    }
    while (sent.length > 0) sent.pop();
  }
}
