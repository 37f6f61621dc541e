/**
 * Injects faults into a cluster whose members are only Raft cores. Network and clock faults are
 * handled in engine/injector.ts.
 */

import { type ChangeMembership, type MemberId, memberOf } from 'seedraft/core';
import type { ClientRequest } from 'seedraft/replica';
import { Injector } from '../engine/injector.ts';
import type { HeldCopy } from '../engine/network.ts';
import { faultNamed } from '../faults/index.ts';
import { currentVoters } from '../faults/target.ts';
import type { CrashFate, DiskFault, MemberView } from '../plan/observer.ts';
import type { BareMember } from './member.ts';
import type { BareWorld } from './world.ts';

/**
 * The faults that work when members are only Raft cores. The others need something that such a run
 * lacks: the rest of a member, its storage engine, clients, or an operator who retries.
 */
export const BARE_FAULTS: readonly string[] = [
  ...['network', 'clog', 'swizzle', 'hold', 'late-messages', 'partition'],
  ...['crash', 'crash-all', 'reboots', 'pause', 'peer-down', 'slow', 'campaign'],
  ...['clock-drift', 'clock-step', 'clock-freeze', 'disk-stall', 'disk-slow'],
  ...['add', 'remove', 'promote', 'demote', 'reconfigure', 'joint-change'],
  ...['concurrent-changes', 'transfer', 'snapshot'],
];

export class BareNemesis extends Injector<BareMember> {
  readonly impaired = [];
  readonly #world: BareWorld;

  constructor(world: BareWorld) {
    super(world, faultNamed);
    this.#world = world;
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
  copyMessages(id: MemberId, take: (copy: HeldCopy) => void): () => void {
    return this.#world.network.copyMessages(id, take);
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
    const id = this.#world.load.nextId();
    const ask = (): void =>
      this.leader()!.request((at) => ({ type: 'ChangeMembership', at, id, changes, mode }));
    if (this.leader() !== null) ask();
    else this.when(() => this.leader() !== null, this.plan.duration, ask);
  }

  /**
   * Operator requests other than snapshots and transfers become plain proposals, and a backup
   * becomes a read.
   */
  ask(to: MemberId, request: ClientRequest): void {
    const [{ load }, member] = [this.#world, this.#world.member(to)];
    if (request.type === 'Snapshot') member.takeSnapshot();
    else if (request.type !== 'TransferLeadership') load.submit(member, 'write');
    else member.request((at) => ({ at, id: load.nextId(), ...request }));
  }
  backUp(id: MemberId): void {
    this.#world.load.submit(this.#world.member(id), 'linearizable');
  }

  permits(): boolean {
    return false;
  }
  amnesia(): never {
    throw new Error('bare cores cannot lose their disks');
  }
  tuneClients(): never {
    throw new Error('bare cores have no clients');
  }
}
