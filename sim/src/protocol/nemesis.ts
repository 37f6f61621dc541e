/**
 * Faults for a protocol's members beyond those for any engine (engine/injector.ts), the fault
 * classes that apply to a protocol, and healing everything at the end of a run. The atlas knows
 * what the loss of a disk means for Raft. For another protocol only its author knows, so disks only
 * lose data if the protocol defines how many may.
 */

import type { MemberId } from 'seedraft/core';
import { CLIENTS } from '../engine/fault.ts';
import { Injector } from '../engine/injector.ts';
import { once } from '../engine/network.ts';
import type { SimulatedPrograms } from '../engine/programs.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import { classesOf, FAULTS, faultNamed, KNOB_CLASSES, KNOB_GROUPS } from '../faults/index.ts';
import { runUserCode } from '../machine/system.ts';
import type { CrashFate, DiskFault, MemberView } from '../plan/observer.ts';
import type { FaultPlan } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { ProtocolClients } from './clients.ts';
import { isProtocol } from './contract.ts';
import type { SimProtocolMember } from './member.ts';
import type { Protocol } from './protocol.ts';
import type { ProtocolWorld } from './world.ts';

/** Faults, or classes of them, that apply to every protocol, by name. */
const USUAL: readonly string[] = [
  'network',
  'clog',
  'swizzle',
  'hold',
  'partition',
  'crash:kept',
  'crash:dropped',
  'crash:torn',
  'crash:persist-pending',
  'crash-all',
  'pause',
  'slow',
  'clock-drift',
  'clock-step',
  'clock-freeze',
  'disk-stall',
  'disk-slow',
  'disk-full',
  'disk-error:write',
  'fsync-failure',
  'clients-cut',
  'client-storm',
];
/** Faults that apply only if disks may lose data. */
const LOSSES: readonly string[] = ['bit-rot', 'amnesia'];
/** Faults that apply only if the protocol has messages, or a leader, respectively. */
const MESSAGES: readonly string[] = ['partition:by-type'];
const LEADERS: readonly string[] = ['partition:isolate-leader'];

/** Only if it has clients. */
const OF_CLIENTS: readonly string[] = ['clients-cut', 'client-storm'];

const KNOBS: readonly string[] = ['network', 'clock', 'disk'];

/** The facts about members that the choice of faults depends on. */
export type Peers = Pick<
  Protocol,
  'members' | 'sizes' | 'roles' | 'messages' | 'leads' | 'faults' | 'without' | 'mayLose'
>;

/**
 * Programs have no messages and no leader that faults could know, and crash at any moment. With
 * `areRestarted`, operators stop them and start them again.
 */
export function peersOf(
  { machines, hasClient = true }: SimulatedPrograms,
  areRestarted: boolean,
): Peers {
  const faults = areRestarted ? ['SIGTERM'] : [];
  const without = ['crash:persist-pending', ...(hasClient ? [] : OF_CLIENTS)];
  return { members: machines.length, messages: [], without, faults };
}

export function hasClients(peers: Peers): boolean {
  return !isProtocol(peers) || peers.workload !== undefined;
}

/** The classes that a seed may choose for these members. */
export function classesFor(peers: Peers): ReadonlySet<string> {
  const { faults = [], without = [], mayLose = 0, leads, messages } = peers;
  const named = (list: readonly string[], fault: string, name: string): boolean =>
    list.includes(fault) || list.includes(name);
  const usual = mayLose > 0 ? [...USUAL, ...LOSSES] : USUAL;
  const silent = messages.length === 0 ? MESSAGES : [];
  const unasked = hasClients(peers) ? [] : OF_CLIENTS;
  const never = [...without, ...silent, ...unasked, ...(leads === undefined ? LEADERS : [])];
  const classes = new Set<string>();
  for (const knob of KNOB_CLASSES) {
    if (KNOBS.includes(KNOB_GROUPS[knob]) && !without.includes(knob)) classes.add(knob);
  }
  for (const fault of FAULTS) {
    for (const name of classesOf(fault)) {
      if (named(usual, fault.name, name) && !named(never, fault.name, name)) classes.add(name);
    }
  }
  for (const name of faults) classes.add(`own:${name}`);
  return classes;
}

/** Returns the name of a parameter whose value needs a Raft member, or null. */
function onlyForRaft(fault: string, { when, operation }: FaultPlan['parameters']): string | null {
  if (fault === 'crash' && when !== undefined && when !== 'persist-pending') return 'when';
  return fault === 'disk-error' && operation === 'read' ? 'operation' : null;
}

export class ProtocolNemesis extends Injector<SimProtocolMember> {
  readonly #world: ProtocolWorld;
  readonly #clients: ProtocolClients;
  readonly #impaired: MemberId[] = [];

  constructor(world: ProtocolWorld, clients: ProtocolClients) {
    super(world, faultNamed);
    this.#world = world;
    this.#clients = clients;
  }

  /** Throws UserMistake if a scenario contains faults that only apply to a Raft cluster. */
  override schedule(): void {
    const known = new Set([...USUAL, ...LOSSES].map((name) => name.split(':')[0]));
    const own = this.#world.protocol.faults ?? [];
    for (const { fault, parameters } of this.plan.faults) {
      if (fault === 'own') {
        if (own.includes(parameters.name as string)) continue;
        const declared = own.length === 0 ? 'none' : own.join(', ');
        throw new UserMistake(
          `own: ${parameters.name}: ${this.#world.protocol.name} declares ${declared} (faults: [...])`,
        );
      }
      if (!known.has(fault)) {
        throw new UserMistake(
          `the fault ${fault} does not apply to a protocol; use one of ${[...known].join(', ')}`,
        );
      }
      const parameter = onlyForRaft(fault, parameters);
      if (parameter === null) continue;
      throw new UserMistake(
        `the fault ${fault} with ${parameter}: ${parameters[parameter]} does not apply to a protocol; remove ${parameter}`,
      );
    }
    super.schedule();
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

  crash(id: MemberId, disk: CrashFate): void {
    this.#world.crash(this.#world.member(id), disk);
  }
  restart(id: MemberId): void {
    this.#world.boot(this.#world.member(id));
  }

  amnesia(id: MemberId): void {
    const member = this.#world.member(id);
    this.#impair(id);
    this.#world.crash(member, 'dropped');
    member.disk.clear();
    this.#world.boot(member);
  }

  disk(id: MemberId, fault: DiskFault): boolean {
    const damages = fault.kind === 'bit-rot';
    if (damages && !this.permits(id)) return false;
    if (!this.#world.member(id).disk.inject(fault)) return false;
    if (damages) this.#impair(id);
    return true;
  }

  permits(id: MemberId): boolean {
    const { mayLose = 0 } = this.#world.protocol;
    return this.#impaired.includes(id) || this.#impaired.length < mayLose;
  }

  #impair(id: MemberId): void {
    if (!this.#impaired.includes(id)) this.#impaired.push(id);
  }

  override block(from: MemberId, to: MemberId, types?: readonly string[]): () => void {
    const { messages, name } = this.#world.protocol;
    const unknown = types?.find((type) => !messages.includes(type));
    if (unknown === undefined) return super.block(from, to, types);
    throw new UserMistake(`${name} has no message ${unknown}; it has ${messages.join(', ')}`);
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
    this.healEverything([...world.members.map(({ id }) => id), CLIENTS], latency, (member) => {
      member.struck.clear();
      member.disk.heal(latency);
      world.speedUpDisk(member, latency);
      world.boot(member);
    });
    this.#clients.renew();
  }
}
