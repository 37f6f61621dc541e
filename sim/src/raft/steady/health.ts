/**
 * Decides which members are healthy, for the rule L10. Healthy members need not be equal: a disk
 * or a link may be several times slower than the others, as long as it is far from a timeout.
 */

import type { MemberId } from '../../../../packages/core/src/index.ts';
import type { DiskFault, MemberView, Observer } from '../../plan/observer.ts';
import { isQuorum } from '../../properties/quorum.ts';
import type { Micros } from '../../time/clock.ts';
import type { SimMember } from '../member.ts';
import type { World } from '../world.ts';

/** The largest drift of a healthy clock, in ppm. */
const MAX_DRIFT = 100_000;

interface DiskState {
  isFull: boolean;
  factor: number;
  stalledUntil: Micros;
}

export class Health implements Observer {
  readonly #world: World;
  /** The longest mean time of a healthy message or sync. */
  readonly #slowest: Micros;
  readonly #disks = new Map<MemberId, DiskState>();

  constructor(world: World) {
    this.#world = world;
    this.#slowest = (world.plan.raft.electionTimeoutMin * 1_000) / 10;
  }

  onDiskFault({ id }: MemberView, fault: DiskFault): void {
    const disk = this.#disks.get(id) ?? { isFull: false, factor: 1, stalledUntil: 0 };
    this.#disks.set(id, disk);
    if (fault.kind === 'stall') disk.stalledUntil = this.#world.now + fault.duration;
    else if (fault.kind === 'full') disk.isFull = fault.on;
    else if (fault.kind === 'slow') disk.factor = fault.factor;
  }

  /**
   * Returns healthy members that all reach each other and form a quorum, or null if it finds none.
   * It prefers a majority that includes `leader`.
   */
  majority(leader: MemberId): readonly SimMember[] | null {
    const whole = this.#world.members.filter((member) => this.#isHealthy(member));
    const firsts = whole.toSorted((a, b) => Number(b.id === leader) - Number(a.id === leader));
    for (const first of firsts) {
      const group = [first];
      for (const one of whole) {
        if (one !== first && group.every(({ id }) => this.#areLinked(id, one.id))) group.push(one);
      }
      if (this.#isQuorum(group)) return group.sort((a, b) => a.id - b.id);
    }
    return null;
  }

  /** A member that has lost entries does not count, since it may not vote until it is repaired. */
  #isQuorum(group: readonly SimMember[]): boolean {
    const { atlas, committedConfiguration, committedConfigurationIndex } = this.#world;
    const counts = (id: MemberId): boolean =>
      group.some((one) => one.id === id) && !atlas.impaired.includes(id);
    const later = group.filter(
      ({ raft }) => raft!.configurationIndex > committedConfigurationIndex,
    );
    const all = [committedConfiguration, ...later.map(({ raft }) => raft!.configuration)];
    return all.every((configuration) => isQuorum(configuration, counts));
  }

  #isHealthy(member: SimMember): boolean {
    const { now, plan, committedConfiguration } = this.#world;
    const { isFull = false, factor = 1, stalledUntil = 0 } = this.#disks.get(member.id) ?? {};
    const sync = factor * plan.disk.fsync.mean;
    return (
      member.status === 'up' &&
      committedConfiguration.members.some(({ id }) => id === member.id) &&
      !member.hasAmnesia &&
      member.slowness + member.handlerFaults.size === 0 &&
      !member.time.frozen &&
      Math.abs(member.time.drift) <= MAX_DRIFT &&
      member.diskFaults === 'none' &&
      !isFull &&
      stalledUntil <= now &&
      sync <= this.#slowest
    );
  }

  #areLinked(one: MemberId, other: MemberId): boolean {
    return this.#isClear(one, other) && this.#isClear(other, one);
  }

  #isClear(from: MemberId, to: MemberId): boolean {
    const { blocks, clogs, blockedTypes, cloggedTypes, knobs } = this.#world.network.link(
      from,
      to,
    )!;
    const { drop, reorder, corrupt, truncate, capacity, bandwidth, latency } = knobs;
    return (
      blocks + clogs + drop + reorder + corrupt + truncate === 0 &&
      !blockedTypes.some(Boolean) &&
      !cloggedTypes.some(Boolean) &&
      capacity >= 1_000 &&
      bandwidth === undefined &&
      latency.mean <= this.#slowest
    );
  }
}
