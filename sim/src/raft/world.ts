/**
 * The world of a Raft cluster: the engine (engine/engine.ts) with members that run replicas, the
 * atlas of their disks, and the committed configuration. Faults use it through Nemesis, clients
 * through Clients, operators through Operators.
 */

import type { Configuration, Entry, Index, MemberId } from '../../../packages/core/src/index.ts';
import type { ClientReply, Replica, StateMachine } from '../../../packages/replica/src/index.ts';
import { createByteDisk } from '../disk/byte.ts';
import { createObjectDisk } from '../disk/object.ts';
import { Engine } from '../engine/engine.ts';
import { LINK_TYPES } from '../engine/link.ts';
import type { DigestRange } from '../engine/result.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import { raftWire } from '../engine/wire.ts';
import { Atlas } from '../faults/atlas.ts';
import type { SpacedStates } from '../machine/spaced-states.ts';
import type { Observer, WorldView } from '../plan/observer.ts';
import type { Plan } from '../plan/plan.ts';
import { unhandledError } from '../properties/s22-bounds.ts';
import { EventKind } from '../time/choices.ts';
import { msg } from '../violations/text.ts';
import type { Order, SimMember } from './member.ts';
import { Roster } from './roster.ts';
import { RowVerifier } from './row-verifier.ts';

export interface WorldOptions {
  readonly plan: Plan;
  readonly machine: () => StateMachine;
  readonly keepChoices: boolean;
  /** The range of events after which state digests are recorded; see EngineOptions. */
  readonly digests?: DigestRange | undefined;
}

export class World extends Engine<SimMember> implements WorldView {
  /** The rules that the run checks, unless it checks all. */
  rules: readonly string[] | undefined;
  /** Compares the states of a user's class. Null if replicas always get its digest. */
  spacedStates: SpacedStates | null = null;
  readonly atlas: Atlas;
  readonly roster: Roster;
  /** The latest configuration known to be committed anywhere. */
  committedConfiguration: Configuration;
  committedConfigurationIndex: Index = 0;
  #requestId = 0;

  constructor({ plan, machine, keepChoices, digests }: WorldOptions) {
    super({ plan, wire: raftWire(), keepChoices, digests });
    this.network.deliversParts = true;
    this.atlas = new Atlas(this);
    this.roster = new Roster(this, machine, plan.bytes ? createByteDisk : createObjectDisk);
    this.committedConfiguration = this.roster.bootstrap;
  }

  /** Attaches observers, and starts the planned members. */
  start(observers: readonly Observer[]): void {
    this.attach([...observers, new RowVerifier(this)]);
    try {
      this.roster.start();
    } catch (thrown) {
      if (thrown instanceof UserMistake) throw thrown;
      this.memberFailed(thrown);
    }
  }

  get members(): readonly SimMember[] {
    return this.roster.members;
  }

  member(id: MemberId): SimMember {
    return this.roster.member(id);
  }

  /** How many messages of each type have arrived at a member from another. */
  deliveredByType(): Record<string, number> {
    const counts: Record<string, number> = {};
    LINK_TYPES.forEach((type, number) => {
      if (!type.startsWith('Client')) counts[type] = this.network.delivered[number]!;
    });
    return counts;
  }

  nextRequestId(): number {
    this.#requestId += 1;
    return this.#requestId;
  }

  answered(order: Order, reply: ClientReply): void {
    this.defer(0, EventKind.OperatorReply, 0, () => order.answer(reply));
  }

  committed(entries: readonly Entry[]): void {
    for (let n = 0; n < entries.length; n += 1) {
      const entry = entries[n]!;
      if (entry.configuration === null || entry.index <= this.committedConfigurationIndex) continue;
      this.committedConfiguration = entry.configuration;
      this.committedConfigurationIndex = entry.index;
    }
  }

  /** Called when a member has stopped by itself; set by Nemesis. */
  onStopped: (member: SimMember) => void = () => {};

  /** Takes down a member that may stop itself. Any other error that it throws is a violation. */
  protected processFailed(member: SimMember, thrown: unknown): void {
    if (!this.roster.mayStop(member, thrown)) throw unhandledError(member.name, thrown);
    this.note(`stopped:${thrown.code}`);
    this.reportFault('stop', msg`${member} stops: ${thrown.message}`);
    this.roster.stoppedItself(member);
    this.onStopped(member);
  }

  /**
   * Returns a replica's digest. An error from a user's state machine is a violation by its member.
   */
  #stateOf(name: string, replica: Replica): { readonly hi: number; readonly lo: number } {
    try {
      return replica.digest();
    } catch (thrown) {
      throw unhandledError(name, thrown);
    }
  }

  protected mixState(final: boolean): void {
    const { choices } = this;
    for (const { name, replica } of this.members) {
      if (replica === null) continue;
      const { raft } = replica;
      if (final) {
        const core = raft.digest();
        choices.mix(core.hi);
        choices.mix(core.lo);
        continue;
      }
      const state = this.#stateOf(name, replica);
      // Large states of a user's machine are added when they are compared.
      if (!this.spacedStates?.isLarge) {
        choices.mix(state.hi);
        choices.mix(state.lo);
      }
      // The core's complete digest reads the whole log, and would take a third of the run. These
      // values distinguish most states, and the end of the run adds the rest.
      choices.mix(raft.currentTerm);
      choices.mix(raft.votedFor);
      choices.mix(raft.commitIndex);
      choices.mix(raft.durableIndex);
      choices.mix(raft.log.lastIndex);
      choices.mix(raft.log.lastTerm);
    }
  }

  protected digestOf({ name, replica }: SimMember): string | null {
    if (replica === null) return null;
    const state = this.#stateOf(name, replica);
    const raft = replica.raft.digest();
    return `${raft.hi},${raft.lo},${state.hi},${state.lo}`;
  }
}
