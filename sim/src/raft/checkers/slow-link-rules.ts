/**
 * Checks a cluster's guarantees when its links have low bandwidth or high latency, and nothing else
 * is wrong: it keeps its leader (S26.link), completes what the links can carry (S25.link-wait), and
 * sends the payload only a few times (S25.link-bytes). The checks begin once all members know one
 * leader. They end when an overloaded leader gives up leadership, because its queued data is then
 * discarded.
 */

import { tryEncode } from '../../../../packages/codec/src/index.ts';
import type { Effects, Message } from '../../../../packages/core/src/index.ts';
import { CLIENT_BASE, endpointRef, type Link } from '../../engine/link.ts';
import { transmissionTime } from '../../engine/transmitter.ts';
import type { ClientOperation, MemberView, Observer } from '../../plan/observer.ts';
import type { Plan } from '../../plan/plan.ts';
import { seconds } from '../../properties/rule.ts';
import type { Micros } from '../../time/clock.ts';
import { BOUNDS } from '../../violations/bounds.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { World } from '../world.ts';
import { isSound, longestRoundTrip } from './sound-plan.ts';

/** An upper bound on a message's bytes without payload, and so on a whole heartbeat or reply. */
const OVERHEAD = 256;
/**
 * A write may pass from its client to a follower, from there to the leader, and on to the others.
 */
const HOPS = 3;
/**
 * The round trips that a client is allowed in order to connect, find the leader, open a session and
 * get its answer.
 */
const ROUND_TRIPS = 20;

/** An operation, with the links' backlog and total transfer time at the moment when it began. */
interface Begun {
  readonly operation: ClientOperation;
  readonly backlog: Micros;
  readonly work: Micros;
}

export class SlowLinkRules implements Observer {
  readonly #world: World;
  readonly #bandwidth: number;
  readonly #slack: Micros;
  readonly #open = new Map<number, Begun>();
  /** The largest value of each key, which a read may return. */
  readonly #sizes = new Map<unknown, number>();
  #phase: 'electing' | 'checking' | 'ended' = 'electing';
  /** The sizes of the writes that have not succeeded, by operation. */
  readonly #writes = new Map<number, number>();
  #wasOverloaded = false;
  #payload = 0;
  /**
   * The total transfer time allowed for all operations so far, and when the links should be idle.
   */
  #work: Micros = 0;
  #busyUntil: Micros = 0;

  /**
   * Returns null unless the plan limits the bandwidth and has no other source of delay or failure.
   */
  static of(world: World): SlowLinkRules | null {
    return isOnlySlow(world.plan) ? new SlowLinkRules(world) : null;
  }

  private constructor(world: World) {
    const { plan } = world;
    this.#world = world;
    this.#bandwidth = plan.network.bandwidth!;
    this.#slack = ROUND_TRIPS * longestRoundTrip(plan) + plan.raft.electionTimeoutMax * 1000;
  }

  #isChecked(rule: string): boolean {
    return this.#phase === 'checking' && (this.#world.rules?.includes(rule) ?? true);
  }

  onStep(member: MemberView, _message: Message, { events }: Effects): void {
    const { leader } = member.raft!;
    if (this.#phase === 'electing' && leader !== 0) {
      if (this.#world.members.every(({ raft }) => raft?.leader === leader && raft.commitIndex > 0))
        this.#phase = 'checking';
      return;
    }
    for (const event of events) {
      if (event.type === 'LinksOverloaded' && this.#wasOverloaded) this.#phase = 'ended';
      if (event.type !== 'BecameRole' || !this.#isChecked('S26')) continue;
      throw violated(
        'S26.link',
        msg`${ref.member(member.id)} becomes a ${event.role} because ${event.reason}, although its links are only slow`,
      );
    }
  }

  onInvoke(operation: ClientOperation): void {
    const { now } = this.#world;
    const bytes = this.#bytesOf(operation) + OVERHEAD;
    const work = BOUNDS.workFactor * HOPS * transmissionTime(bytes, this.#bandwidth);
    const backlog = Math.max(0, this.#busyUntil - now);
    if (this.#phase === 'checking')
      this.#open.set(operation.id, { operation, backlog, work: this.#work });
    this.#payload += bytes;
    this.#work += work;
    this.#busyUntil = now + backlog + work;
    if (!operation.readOnly && !this.#wasOverloaded) this.#onWrite(operation.id, bytes);
  }

  /**
   * Adds up the sizes of all pending writes except the largest. The links count as overloaded if
   * they need at least half an election timeout to send that many bytes.
   */
  #onWrite(id: number, bytes: number): void {
    const sizes = [...this.#writes.set(id, bytes).values()];
    const others = sizes.reduce((sum, size) => sum + size) - Math.max(...sizes);
    const timeout = this.#world.plan.raft.electionTimeoutMin * 1000;
    this.#wasOverloaded = transmissionTime(others, this.#bandwidth) >= timeout / 2;
  }

  #bytesOf({ input, readOnly }: ClientOperation): number {
    const { key } = Object(input) as { key?: unknown };
    const known = this.#sizes.get(key) ?? 0;
    if (readOnly) return known;
    const encoded = tryEncode(input);
    const bytes = encoded.ok ? encoded.bytes.length : 0;
    this.#sizes.set(key, Math.max(known, bytes));
    return bytes;
  }

  onComplete({ id, outcome }: ClientOperation): void {
    const begun = this.#open.get(id);
    this.#open.delete(id);
    if (outcome === 'ok') this.#writes.delete(id);
    if (begun !== undefined && outcome !== 'ok') this.#checkWait(begun);
  }

  /**
   * Checks how long an operation has waited. Later operations may overtake it, so it is also
   * allowed their transfer time.
   */
  #checkWait({ operation, backlog, work }: Begun): void {
    const waited = this.#world.now - operation.invokedAt;
    const allowed = backlog + (this.#work - work) + this.#slack;
    if (waited <= allowed || !this.#isChecked('S25')) return;
    throw violated(
      'S25.link-wait',
      msg`${ref.operation(operation.id)} has not succeeded in ${seconds(waited)}, although ${seconds(allowed)} is ample time for the links`,
    );
  }

  onLiveness(): void {
    this.onEnd();
  }

  onEnd(): void {
    for (const begun of this.#open.values()) this.#checkWait(begun);
    if (this.#isChecked('S25')) this.#checkBytes();
    this.#phase = 'ended';
  }

  /**
   * Checks that no sender has sent the payload too many times. All links of one client are added
   * up, since it may send copies of a request to several members.
   */
  #checkBytes(): void {
    const sent = new Map<number, number>();
    for (const link of this.#world.network.links()) {
      if (link.to >= CLIENT_BASE) continue;
      const bytes = payloadOn(link) + (link.isClient ? (sent.get(link.from) ?? 0) : 0);
      if (link.isClient) sent.set(link.from, bytes);
      if (bytes <= BOUNDS.workFactor * this.#payload) continue;
      const to = link.isClient ? 'the members' : endpointRef(link.to);
      throw violated(
        'S25.link-bytes',
        msg`${endpointRef(link.from)} has sent ${to} ${bytes} bytes, which is too much for operations of ${this.#payload} bytes in all`,
      );
    }
  }
}

function payloadOn({ transmitter }: Link): number {
  return transmitter === null
    ? 0
    : Math.max(0, transmitter.bytes - OVERHEAD * transmitter.messages);
}

/** Whether slow links are the plan's only difficulty, within the limits that the manual states. */
function isOnlySlow(plan: Plan): boolean {
  return (
    (plan.network.bandwidth ?? 0) >= 2 * 8_000 * BOUNDS.leastBandwidth &&
    plan.faults.length === 0 &&
    plan.members.every(({ priority }) => !priority) &&
    isSound(plan)
  );
}
