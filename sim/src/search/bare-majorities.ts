/**
 * A search strategy that makes successive quorums overlap as little as possible.
 *
 * Each move triggers one member (by a tick, requests, a reboot or old messages), and delivers the
 * resulting messages only within a bare majority. That is an *exchange*. A later broadcast in it
 * may go to a different majority. An exchange may be suspended at any step, and resumed after a few
 * other exchanges, which mostly exclude the member that began it.
 */

import { EVERYONE, has, type MemberSet, type Moves, type Strategy } from './moves.ts';
import type { SentMessage } from './target.ts';

type Cause = 'tick' | 'request' | 'reboot' | 'missed messages' | 'old message' | 'disturbance';

interface Suspended {
  /** The member whose tick, request or other trigger began this exchange of messages. */
  readonly member: number;
  readonly cause: Cause;
  readonly messages: readonly SentMessage[];
  /** The members that other exchanges should exclude while this one is suspended. */
  readonly avoided: MemberSet;
  /** How many other exchanges must run before this one resumes. */
  waitsFor: number;
}

const MAX_STEPS_OF_EXCHANGE = 60;
const MAX_SUSPENDED = 2;
/** Undelivered messages are kept from this many recent exchanges, to be delivered late. */
const MAX_MISSED = 4;
/**
 * How many ticks in a row a member gets at most, to make it act. One may not be enough, since some
 * protocols time out only after counting several.
 */
const MAX_SILENT_TICKS = 8;

export const bareMajorities: Strategy = (moves) => {
  const strategy = new BareMajorities(moves);
  return () => strategy.move();
};

function drawSettings({ draw, target }: Moves) {
  const crashes = draw.pick([0, 0, 0.3, 0.8]);
  const times = (count: number, cause: Cause): Cause[] => new Array<Cause>(count).fill(cause);
  return {
    causes: [
      ...times(4, 'tick'),
      ...times(target.hasClients ? draw.pick([2, 4]) : 0, 'request'),
      ...times(draw.pick([0, 0, 1, 3]), 'missed messages'),
      ...times(draw.pick([0, 0, 0, 1]), 'old message'),
      ...times(crashes > 0 ? draw.pick([0, 1, 3]) : 0, 'reboot'),
      ...times(draw.pick([0, 0, 1]), 'disturbance'),
    ],
    /**
     * The probability that an exchange of messages is suspended after a step that sends something.
     * `silentSuspensions` is the same for a step that sends nothing.
     */
    suspensions: draw.pick([0.2, 0.35, 0.5]),
    silentSuspensions: draw.pick([0, 0, 0.1]),
    /**
     * A factor on the two probabilities above. It applies while another exchange is suspended, and
     * just afterwards.
     */
    nesting: draw.pick([0, 0, 0, 0.2, 1]),
    /** The probability that a member is rebooted when an exchange of messages is suspended. */
    crashes,
    /** The probability that a member reboots in place of completing a write. */
    lostWrites: crashes > 0 ? draw.pick([0, 0.03, 0.1]) : 0,
    /** The probability that a suspended exchange goes on. */
    resumptions: draw.pick([0.3, 0.9, 1, 1]),
    /** The maximum number of other exchanges that run while one is suspended. */
    maxWait: draw.pick([1, 2, 4]),
    /** The probability that a broadcast goes to a new majority in the middle of an exchange. */
    regroups: draw.pick([0.1, 0.5, 0.7, 0.7]),
    /**
     * The probability that messages are delivered within a group that is one member short of a
     * majority. Such a group may be a quorum after a membership change.
     */
    shortGroups: draw.pick([0, 0.1, 0.5]),
    /** The probability that the next exchange begins at the member that took the last step. */
    stays: draw.pick([0, 0, 0.5]),
    /** The probability that an exchange has the same kind of trigger as the suspended one. */
    rivals: draw.pick([0, 0.5, 0.8]),
    /**
     * The probability that a member times out right after its exchange resumed or its write was
     * lost.
     */
    followUps: draw.pick([0, 0.5, 0.9]),
    /** The probability of a request right after a notable event, such as winning an election. */
    requestsAtMoment: draw.pick([0, 0.3, 0.8]),
    /** The most client requests that are sent in one burst. */
    burst: draw.pick([1, 1, 1, 4]),
  };
}

class BareMajorities {
  readonly #moves: Moves;
  readonly #settings: ReturnType<typeof drawSettings>;
  readonly #roles: readonly (readonly number[])[];
  readonly #suspended: Suspended[] = [];
  readonly #missed: (readonly SentMessage[])[] = [];
  #group: MemberSet = 0;
  #latestCause: Cause = 'tick';
  /** The member most likely to be in a bad state after a suspended exchange or a lost write. */
  #affected: number | undefined;
  /** How many more exchanges run mostly undisturbed, so that a suspension's effects can show. */
  #calmExchanges = 0;

  constructor(moves: Moves) {
    const { roles, size } = moves.target;
    this.#moves = moves;
    this.#settings = drawSettings(moves);
    this.#roles = roles ?? [Array.from({ length: size }, (_, member) => member)];
  }

  move(): void {
    const moves = this.#moves;
    const { draw } = moves;
    const latest = this.#suspended.at(-1);
    if (latest !== undefined && latest.waitsFor <= 0) {
      this.#suspended.pop();
      this.#calmExchanges = 2;
      if (draw.chance(this.#settings.resumptions)) this.#resume(latest.messages, latest.member);
      else this.#miss(latest.messages);
      this.#affected ??= latest.member;
      return;
    }

    const affected = this.#affected;
    this.#affected = undefined;
    if (affected !== undefined && draw.chance(this.#settings.followUps)) {
      this.#calmExchanges = 2;
      this.#begin('tick', 0, affected);
      return;
    }

    const before = moves.lastSentAt;
    const isRival = latest !== undefined && draw.chance(this.#settings.rivals);
    const cause = isRival ? latest.cause : draw.pick(this.#settings.causes);
    if (cause === 'missed messages') this.#resumeMissed();
    else this.#begin(cause, latest !== undefined && draw.chance(0.8) ? latest.avoided : 0);
    // Count down to resuming the suspended exchange. An exchange that sent nothing still counts a
    // quarter, so that the countdown ends even in an idle cluster.
    if (latest !== undefined) latest.waitsFor -= moves.lastSentAt > before ? 1 : 0.25;
  }

  #begin(cause: Cause, avoided: MemberSet, given?: number): void {
    const moves = this.#moves;
    const { target, draw } = moves;
    const stays = cause !== 'tick' && draw.chance(this.#settings.stays);
    const drawn = cause === 'request' ? moves.anyServer() : moves.anyMember();
    const wanted = given ?? (stays ? target.last.member : drawn);
    this.#latestCause = cause;
    const member = has(avoided, wanted) ? moves.anyMember() : wanted;
    const fits = has(this.#group, member) && (this.#group & avoided) === 0;
    if (!fits || draw.chance(0.6)) this.#regroup(1 << member, avoided);

    // Allow several timeouts, since a candidate's first attempt may only teach it the current term.
    for (let left = cause === 'tick' ? draw.pick([1, 3]) : 1; left > 0; left -= 1) {
      this.#cause(cause, member);
      const isFruitless = this.#runExchange(member, cause === 'request');
      if (!isFruitless || target.servers().includes(member)) return;
    }
  }

  #cause(cause: Cause, member: number): void {
    const moves = this.#moves;
    if (cause === 'old message') moves.deliverOld(member);
    else if (cause === 'reboot' || !moves.target.isRunning(member)) moves.reboot(member);
    else if (cause === 'disturbance') moves.disturb(member);
    else if (cause === 'tick' && moves.target.dueAt(member) < Infinity) this.#timeOut(member);
    else {
      for (let left = 1 + moves.below(this.#settings.burst); left > 0; left -= 1)
        moves.request(member);
    }
  }

  #timeOut(member: number): void {
    const moves = this.#moves;
    for (let left = MAX_SILENT_TICKS; left > 0; left -= 1) {
      moves.tick(member);
      if (moves.lastSent > 0 || moves.target.isWriting(member)) return;
    }
  }

  #resumeMissed(): void {
    if (this.#missed.length === 0) return;
    const [messages] = this.#missed.splice(this.#moves.below(this.#missed.length), 1);
    this.#resume(messages!, messages![0]!.from);
  }

  #resume(messages: readonly SentMessage[], member: number): void {
    const { draw, inTransit } = this.#moves;
    const receiver = messages.length > 0 ? draw.pick(messages).to : member;
    inTransit.push(...messages);
    this.#regroup((1 << member) | (1 << receiver));
    this.#runExchange(member);
  }

  /**
   * Delivers the messages that `first` has sent, and those that they cause. Returns true if that
   * ran to its end without a notable event, such as an election.
   */
  #runExchange(first: number, isRequest = false): boolean {
    const moves = this.#moves;
    const { target, draw } = moves;
    const { suspensions, silentSuspensions, nesting, regroups } = this.#settings;
    const factor = this.#suspended.length > 0 || this.#calmExchanges > 0 ? nesting : 1;
    this.#calmExchanges -= 1;
    const isDiskSlow = draw.chance(0.5);
    const missed: SentMessage[] = [];
    let hasBroadcast = moves.inTransit.length > 0;
    let isFruitless = true;
    let mayAsk = target.hasClients && !isRequest;
    let isSuspended = draw.chance(factor * suspensions * (isRequest && hasBroadcast ? 1 : 0.3));
    for (let left = MAX_STEPS_OF_EXCHANGE; left > 0 && !isSuspended; left -= 1) {
      if (!this.#nextStep(isDiskSlow, missed)) break;
      const { member, isMoment } = target.last;
      isFruitless &&= !isMoment;
      if (isMoment && mayAsk && draw.chance(this.#settings.requestsAtMoment)) {
        mayAsk = false;
        this.#askAtOnce(member);
        isSuspended = draw.chance(Math.max(factor, 0.3) * 0.7);
        continue;
      }
      isSuspended = draw.chance(factor * (moves.lastSent > 0 ? suspensions : silentSuspensions));
      if (moves.lastSent < 2) continue;
      if (hasBroadcast && draw.chance(regroups)) this.#regroup(1 << member, this.#group);
      hasBroadcast = true;
    }

    this.#miss(missed);
    if (isSuspended) this.#suspend(first);
    else this.#miss(moves.inTransit.splice(0));
    return isFruitless && !isSuspended;
  }

  /** Sends a request to a new leader before any other member has heard of its election. */
  #askAtOnce(member: number): void {
    const moves = this.#moves;
    this.#miss(moves.inTransit.splice(0));
    this.#regroup(1 << member, this.#suspended.at(-1)?.avoided);
    moves.request(member);
  }

  /** Completes one write or delivers one message in the group. Returns false if there is none. */
  #nextStep(isDiskSlow: boolean, missed: SentMessage[]): boolean {
    const moves = this.#moves;
    const { inTransit } = moves;
    while (inTransit.length > 0 && !has(this.#group, inTransit[0]!.to)) missed.push(moves.take(0));
    const writer = isDiskSlow && inTransit.length > 0 ? undefined : this.#anyWriter(this.#group);
    if (writer !== undefined) this.#write(writer);
    else if (inTransit.length > 0) moves.deliverAt(0);
    else return false;
    return true;
  }

  /**
   * Completes a member's pending write, or sometimes crashes the member instead. A crash is more
   * likely if it could tear the write, since such writes are rare.
   */
  #write(writer: number): void {
    const moves = this.#moves;
    const { lostWrites } = this.#settings;
    const factor = lostWrites > 0 && moves.target.mayTear?.(writer) ? 4 : 1;
    if (moves.draw.chance(factor * lostWrites)) {
      moves.reboot(writer);
      this.#affected = writer;
    }
    // Complete the write even after `reboot`, which does nothing if the protocol excludes that
    // crash.
    moves.persist(writer);
  }

  #suspend(member: number): void {
    const moves = this.#moves;
    const { crashes, maxWait } = this.#settings;
    const messages = moves.inTransit.splice(0);
    const victim = moves.draw.chance(crashes)
      ? (this.#anyWriter(EVERYONE) ?? moves.draw.pick([member, moves.target.last.member]))
      : undefined;
    // Later exchanges usually avoid this member, but may include it if it is being rebooted.
    const avoided = victim === member && moves.draw.chance(0.5) ? 0 : 1 << member;
    if (this.#suspended.length === MAX_SUSPENDED) this.#miss(messages);
    else
      this.#suspended.push({
        member,
        cause: this.#latestCause,
        messages,
        avoided,
        waitsFor: 1 + moves.below(maxWait),
      });
    if (victim !== undefined) moves.reboot(victim);
  }

  #miss(messages: readonly SentMessage[]): void {
    if (messages.length > 0 && this.#missed.push(messages) > MAX_MISSED) this.#missed.shift();
  }

  /**
   * Picks the members among which messages are delivered next: those in `given`, and enough others
   * for a majority of each role. Members in `avoided` are picked last.
   */
  #regroup(given: MemberSet, avoided: MemberSet = 0): void {
    const { draw } = this.#moves;
    const isShort = draw.chance(this.#settings.shortGroups);
    let group = avoided === 0 && draw.chance(0.15) ? EVERYONE : given;
    for (const role of this.#roles) {
      const wanted = (role.length >> 1) + 1 - Number(isShort && role.length > 3);
      for (;;) {
        const outside = role.filter((member) => !has(group, member));
        if (role.length - outside.length >= wanted) break;
        const fresh = outside.filter((member) => !has(avoided, member));
        group |= 1 << draw.pick(fresh.length > 0 ? fresh : outside);
      }
    }
    this.#group = group;
  }

  #anyWriter(among: MemberSet): number | undefined {
    const { target } = this.#moves;
    const first = this.#moves.anyMember();
    for (let offset = 0; offset < target.size; offset += 1) {
      const member = (first + offset) % target.size;
      if (has(among, member) && target.isWriting(member)) return member;
    }
    return undefined;
  }
}
