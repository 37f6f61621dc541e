/** The healthy cluster of a drill: its members and timing, and demands with a time limit. */

import type { MemberId } from '../../../../packages/core/src/index.ts';
import type { Phase } from '../../engine/system.ts';
import { establishedLeader } from '../../faults/operator.ts';
import { isRestoring } from '../../machine/checked-class.ts';
import { everySetting, longestTimeout } from '../../plan/settings.ts';
import { seconds } from '../../properties/rule.ts';
import type { Micros } from '../../time/clock.ts';
import { join, msg, type Part } from '../../violations/text.ts';
import { Violation } from '../../violations/violation.ts';
import { describe, ELECTIONS, follows } from '../liveness.ts';
import type { SimMember } from '../member.ts';
import type { Nemesis } from '../nemesis.ts';
import { type HealedLimits, healedLimitsForAll } from '../timing.ts';
import type { World } from '../world.ts';

/**
 * This is at least twice the number of sequential messages, turns and disk operations in a
 * handover.
 */
const LATENCIES_PER_HANDOVER = 50;
/** The base of a time limit that needs to cover no failed elections, in election timeouts. */
const STABLE_TIMEOUTS = 15;
/** In ppm. */
const MAX_DRIFT = 1_000;

export class HealthyCluster {
  readonly world: World;
  readonly faults: Nemesis;
  /** Counts the runs of the user's timers so far. */
  readonly timerRuns: () => number;
  readonly limits: HealedLimits;
  readonly heartbeat: Micros;
  readonly shortestTimeout: Micros;
  readonly longestTimeout: Micros;
  /** Whether the timeouts are long enough that a healthy cluster has no spontaneous election. */
  readonly hasSlack: boolean;
  /** False while elections may occur by themselves. Every failed request is then retried. */
  isStable = false;
  readonly checks = { L8: 0, L9: 0 };
  /** The members that are meant to run. */
  members: readonly SimMember[] = [];

  constructor(world: World, faults: Nemesis, timerRuns: () => number) {
    this.world = world;
    this.faults = faults;
    this.timerRuns = timerRuns;
    const { plan } = world;
    const settings = everySetting(plan);
    this.heartbeat = plan.raft.heartbeatInterval * 1000;
    this.shortestTimeout = Math.min(...settings.map((one) => one.electionTimeoutMin)) * 1000;
    this.longestTimeout = longestTimeout(plan) * 1000;
    this.hasSlack = this.shortestTimeout >= 3 * this.heartbeat && plan.raft.transferTimeout > 2;
    const { latency, drift } = healedLimitsForAll(settings)!;
    const handover = Math.min(this.shortestTimeout, plan.raft.transferTimeout * 1000);
    this.limits = {
      latency: Math.min(latency, Math.ceil(handover / LATENCIES_PER_HANDOVER)),
      drift: Math.min(drift, MAX_DRIFT),
    };
  }

  get ids(): MemberId[] {
    return this.members.map(({ id }) => id);
  }

  /** Starts and heals members. A member whose disk is lost is left out. */
  admit(joining: readonly SimMember[]): void {
    for (const { disk } of joining) disk?.heal?.(this.limits.latency);
    this.members = [...this.members, ...joining.filter(({ id }) => this.faults.revive(id))];
    this.heal();
  }

  heal(): void {
    this.faults.healMembers(this.ids, this.limits);
  }

  stop(member: SimMember): void {
    this.members = this.members.filter((one) => one !== member);
    this.faults.crash(member.id, 'kept');
  }

  /** Waits for an established leader that all members follow. */
  *leader(): Phase<SimMember> {
    yield* this.demand('L9', 'has no leader that all members follow', () => this.#hasLeader());
    return this.world.member(this.faults.leader()!.id);
  }

  #hasLeader(): boolean {
    const raft = establishedLeader(this.faults)?.raft;
    if (!raft) return false;
    return raft.configuration.members.every(({ id }) => {
      const member = this.members.find((one) => one.id === id);
      return member === undefined || follows(member, raft);
    });
  }

  /** The time limit of a demand. Like that of L1 to L7, it covers the slowest way to catch up. */
  get bound(): Micros {
    const { snapshotChunkBytes } = this.world.plan.raft;
    const ends = this.members.map(({ raft }) =>
      Math.max(raft?.log.lastIndex ?? 0, raft?.repairUntil ?? 0),
    );
    const applied = this.members.map(({ replica }) => replica?.appliedIndex ?? 0);
    const messages =
      Math.max(...ends) - Math.min(...applied) + Math.ceil(this.#stateBytes() / snapshotChunkBytes);
    const timeouts = this.isStable ? STABLE_TIMEOUTS : ELECTIONS;
    return timeouts * this.longestTimeout + 16 * messages * this.limits.latency;
  }

  #stateBytes(): number {
    return Math.max(
      ...this.members.flatMap(({ raft, machine }) => [
        raft?.snapshot?.size ?? 0,
        machine === null || isRestoring(machine) ? 0 : (machine.size?.() ?? 0),
      ]),
    );
  }

  *wait(within: Micros, isMet: (() => boolean) | null = null): Phase<boolean> {
    return yield { until: this.world.now + Math.max(0, within), isMet };
  }

  /** Waits until `isMet`. `failing` continues the sentence "the healthy cluster ...". */
  *demand(rule: string, failing: Part, isMet: () => boolean, extra: Micros = 0): Phase<void> {
    if (isMet()) return;
    const within = this.bound + extra;
    if (yield* this.wait(within, isMet)) return;
    const timeouts = Math.ceil(within / this.longestTimeout);
    throw this.violation(rule, msg`${failing} after ${timeouts} election timeouts`);
  }

  violation(rule: string, what: Part): Violation {
    const states = join(this.members.map(describe), '; ');
    const details = msg`(at ${seconds(this.world.now)}: ${states})`;
    return new Violation(rule, msg`the healthy cluster ${what}`, details);
  }
}
