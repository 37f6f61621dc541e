/**
 * Faults for a protocol's members beyond those for any engine (engine/injector.ts), and
 * healing everything at the end of a run. The atlas knows
 * what the loss of a disk means for Raft. For another protocol only its author knows, so disks only
 * lose data if the protocol defines how many may.
 */

import type { MemberId } from '../../../packages/core/src/index.ts';
import { CLIENTS } from '../engine/fault.ts';
import { Injector } from '../engine/injector.ts';
import { once } from '../engine/network.ts';
import { faultNamed } from '../faults/index.ts';
import { runUserCode } from '../machine/system.ts';
import type { CrashFate, DiskFault, MemberView } from '../plan/observer.ts';
import type { FaultPlan } from '../plan/plan.ts';
import { EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import { mayLoseDisk } from './assumptions.ts';
import type { ProtocolClients } from './clients.ts';
import type { SimProtocolMember } from './member.ts';
import { Triggers } from './triggers.ts';
import type { ProtocolWorld } from './world.ts';

export class ProtocolNemesis extends Injector<SimProtocolMember> {
  readonly #world: ProtocolWorld;
  readonly #clients: ProtocolClients;
  readonly #impaired: MemberId[] = [];

  constructor(world: ProtocolWorld, clients: ProtocolClients) {
    super(world, faultNamed);
    this.#world = world;
    this.#clients = clients;
    if (!world.plan.faults.some(({ trigger }) => trigger)) return;
    world.triggers = new Triggers(world, (planned, parameters, cause) =>
      world.defer(planned.trigger!.delay ?? 0, EventKind.Inject, planned.id, () =>
        this.inject(planned, parameters, cause),
      ),
    );
  }

  /** A fault with a trigger is scheduled when that fires. */
  override scheduleOne(planned: FaultPlan, delay: Micros): void {
    if (planned.trigger === undefined) super.scheduleOne(planned, delay);
  }

  get current(): readonly MemberView[] {
    return this.#world.members.filter(({ isRunning }) => isRunning);
  }
  get voters(): readonly MemberView[] {
    return this.#world.members;
  }
  get impaired(): readonly MemberId[] {
    return this.#impaired;
  }

  leader(): MemberView | null {
    const { protocol, members } = this.#world;
    const leads = (member: SimProtocolMember): boolean =>
      member.instance !== null && protocol.leads?.(member.instance.state()) === true;
    return runUserCode('leads', () => members.find(leads) ?? null);
  }

  mayCrash(id: MemberId): boolean {
    return this.#world.mayGoDown(this.#world.member(id));
  }
  crash(id: MemberId, disk: CrashFate): void {
    if (this.mayCrash(id)) this.#world.crash(this.#world.member(id), disk);
  }
  restart(id: MemberId): void {
    this.#world.boot(this.#world.member(id));
  }

  amnesia(id: MemberId): void {
    const member = this.#world.member(id);
    this.#world.crash(member, 'dropped');
    this.wipe(id);
    this.#world.boot(member);
  }

  wipe(id: MemberId): void {
    const member = this.#world.member(id);
    this.#impair(id);
    member.disk.clear();
    this.#world.earlyObserver?.onLoss?.(member.name, 'wipe');
  }

  disk(id: MemberId, fault: DiskFault): boolean {
    const damages = fault.kind === 'bit-rot';
    if (damages && !this.permits(id)) return false;
    if (!this.#world.member(id).disk.inject(fault)) return false;
    if (!damages) return true;
    this.#impair(id);
    this.#world.earlyObserver?.onLoss?.(this.#world.member(id).name, 'bit-rot');
    return true;
  }

  permits(id: MemberId): boolean {
    const world = this.#world;
    const impaired = this.#impaired.map((one) => world.member(one));
    return mayLoseDisk(world.protocol, impaired, world.member(id)) && this.mayCrash(id);
  }

  #impair(id: MemberId): void {
    if (!this.#impaired.includes(id)) this.#impaired.push(id);
  }

  strike(id: MemberId, fault: string): () => void {
    const { struck } = this.#world.member(id);
    const change = (by: number): void => void struck.set(fault, (struck.get(fault) ?? 0) + by);
    change(1);
    return once(() => change(-1));
  }

  isPersisting(id: MemberId): boolean {
    return this.#world.member(id).disk.pending;
  }
  tuneClients(ratePpm: number): () => void {
    return this.#clients.tune(ratePpm);
  }

  /**
   * Ends all faults permanently: all members run, every link and disk works within `latency`, and
   * clients continue.
   */
  healAll(latency: Micros): void {
    const world = this.#world;
    world.triggers = null;
    this.healEverything([...world.members.map(({ id }) => id), CLIENTS], latency, (member) => {
      member.struck.clear();
      member.disk.heal(latency);
      world.speedUpDisk(member, latency);
      world.boot(member);
    });
    this.#clients.renew();
  }
}
