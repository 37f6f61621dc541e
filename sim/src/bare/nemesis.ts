/**
 * Injects faults into a cluster whose members are only Raft cores. Network and clock faults are
 * handled in engine/injector.ts.
 */

import {
  type ChangeMembership,
  type MemberId,
  memberOf,
  type PeerMessage,
} from '../../../packages/core/src/index.ts';
import type { ClientRequest } from '../../../packages/replica/src/index.ts';
import { Injector } from '../engine/injector.ts';
import { faultNamed } from '../faults/index.ts';
import { currentVoters } from '../faults/target.ts';
import type { ClientOperation, CrashFate, DiskFault, MemberView } from '../plan/observer.ts';
import type { LivenessHost } from '../raft/liveness.ts';
import type { HealedLimits } from '../raft/timing.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import type { BareMember } from './member.ts';
import { BareOldCopies } from './old-copies.ts';
import type { BareWorld } from './world.ts';

export class BareNemesis extends Injector<BareMember> implements LivenessHost {
  readonly draw: Draw;
  readonly #world: BareWorld;
  readonly #oldCopies: BareOldCopies;

  constructor(world: BareWorld) {
    super(world, faultNamed);
    this.#world = world;
    this.draw = world.randomness.draw('liveness', 0);
    this.#oldCopies = new BareOldCopies(world, this);
  }

  get impaired(): readonly MemberId[] {
    return [...new Set([...this.#world.atlas.impaired, ...this.#oldCopies.stillRepairing])];
  }
  get current(): readonly MemberView[] {
    const known = this.leader()?.raft?.configuration;
    return this.members.filter(({ id, raft }) => raft !== null && (!known || memberOf(known, id)));
  }
  get voters(): readonly MemberView[] {
    return currentVoters(this);
  }

  leader(): BareMember | null {
    let newest: BareMember | null = null;
    for (const member of this.#world.members) {
      const term = member.raft?.role === 'leader' ? member.raft.currentTerm : 0;
      if (term > (newest?.raft?.currentTerm ?? 0)) newest = member;
    }
    return newest;
  }

  crash(id: MemberId, fate: CrashFate): void {
    if (this.#world.member(id).isRunning) this.#world.member(id).crash(fate);
  }
  restart(id: MemberId): void {
    if (!this.#world.member(id).isRunning) this.#world.member(id).boot();
  }
  spawn(): MemberId {
    return this.#world.spawn();
  }
  disk(id: MemberId, fault: DiskFault): boolean {
    return this.#world.member(id).disk.inject(fault);
  }
  isPersisting(id: MemberId): boolean {
    return this.#world.member(id).disk.pending.length > 0;
  }
  campaign(id: MemberId): void {
    this.#world.member(id).request((at) => ({ type: 'Campaign', at }));
  }
  hears(id: MemberId, gone: MemberId): void {
    this.#world.member(id).request((at) => ({ type: 'PeerDown', at, id: gone }));
  }

  /**
   * Sends the change to the leader, without retries. If there is no leader, sends it as soon as one
   * is elected.
   */
  changeMembership(changes: ChangeMembership['changes'], mode: ChangeMembership['mode']): void {
    const ask = (): void => {
      const leader = this.leader()!;
      leader.request((at) => ({
        type: 'ChangeMembership',
        at,
        id: this.#open(leader),
        changes,
        mode,
      }));
    };
    if (this.leader() !== null) ask();
    else this.when(() => this.leader() !== null, this.plan.duration, ask);
    if (!this.#world.isHealing) return;

    // The last phase only asks to leave an explicit joint configuration, and relies on that.
    this.after(this.plan.raft.electionTimeoutMax * 1_000, () => {
      const known = this.leader()?.raft?.configuration;
      if (known?.outgoing !== null && !known?.autoLeave) this.changeMembership(changes, mode);
    });
  }

  /**
   * Operator requests other than snapshots and transfers become plain proposals, and a backup
   * becomes a read.
   */
  ask(to: MemberId, request: ClientRequest): void {
    const [{ load }, member] = [this.#world, this.#world.member(to)];
    if (request.type === 'Snapshot') member.takeSnapshot();
    else if (request.type !== 'TransferLeadership') load.submit(member, 'write');
    else member.request((at) => ({ at, id: this.#open(member), ...request }));
  }
  backUp(id: MemberId): void {
    this.#world.load.submit(this.#world.member(id), 'linearizable');
  }

  #open(member: BareMember): number {
    return member.open(this.#world.load.nextId());
  }

  permits(id: MemberId): boolean {
    return this.#world.atlas.permits(id);
  }
  setBack(id: MemberId, age: Micros): boolean {
    this.#oldCopies.setBack(this.#world.member(id), age);
    return true;
  }

  // --- the last phase

  freezeFaults(): void {
    const world = this.#world;
    if (world.isHealing) return;
    this.stopFaults();
    this.#oldCopies.giveUp();
    world.isHealing = true;
    world.load.finish();
    for (const member of world.members) {
      member.dropWaitingRequests();
      if (world.isCompacting) member.takeSnapshot();
    }
  }

  revive(id: MemberId): boolean {
    this.restart(id);
    return true;
  }

  *messagesUnderWay(): Generator<PeerMessage> {
    const { network, members } = this.#world;
    for (const { message } of network.inTransit()) yield message as PeerMessage;
    for (const member of members)
      for (const { message } of member.waitingMessages()) yield message as PeerMessage;
  }

  healCore(core: readonly MemberId[], { latency, drift }: HealedLimits): Micros {
    const world = this.#world;
    for (const observer of world.observers.liveness) observer.onLiveness(core);
    world.network.heal(core, latency);
    for (const id of core) world.member(id).heal(latency, drift);
    return world.network.lastArrival;
  }

  submitFresh(core: readonly MemberId[]): Pick<ClientOperation, 'outcome'> {
    return this.#insist(core, 'write');
  }

  /** There are no keys, so one read stands for all. */
  writtenKeys(): readonly string[] {
    return ['state'];
  }

  readBack(core: readonly MemberId[]): () => number {
    const read = this.#insist(core, 'linearizable');
    return () => Number(read.outcome !== 'ok');
  }

  unanswered(id: MemberId): number {
    return this.#world.member(id).unanswered;
  }

  /** Repeats an operation at the leader of the healed members, until it has succeeded. */
  #insist(
    core: readonly MemberId[],
    mode: 'write' | 'linearizable',
  ): Pick<ClientOperation, 'outcome'> {
    let last: ClientOperation | null = null;
    const attempt = (): void => {
      if (last?.outcome === 'ok') return;
      this.after(this.plan.raft.heartbeatInterval * 1_000, attempt);
      const leader = this.leader();
      if (last?.outcome === 'open' || leader === null || !core.includes(leader.id)) return;
      this.#world.load.submit(leader, mode, (operation) => {
        last = operation;
      });
    };
    attempt();
    return {
      get outcome() {
        return last?.outcome ?? 'open';
      },
    };
  }
}
