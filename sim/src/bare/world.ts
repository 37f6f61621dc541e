/** The simulation engine (engine/engine.ts) for a cluster whose members are only Raft cores. */

import {
  type Configuration,
  EMPTY_CONFIGURATION,
  type MemberId,
} from '../../../packages/core/src/index.ts';
import { Engine } from '../engine/engine.ts';
import { Atlas } from '../faults/atlas.ts';
import type { Observer } from '../plan/observer.ts';
import type { MemberPlan } from '../plan/plan.ts';
import { unhandledError } from '../properties/s22-bounds.ts';
import { bootstrapConfiguration, bootstrapMember } from '../raft/bootstrap.ts';
import { Clock } from '../time/clock.ts';
import { drawHabits, type Habits } from './habits.ts';
import { Load } from './load.ts';
import { BareMember } from './member.ts';

type Planned = Pick<MemberPlan, 'clock' | 'log' | 'term'>;
const NEWCOMER: Planned = { clock: { offset: 0, drift: 0 }, log: null, term: 0 };

export class BareWorld extends Engine<BareMember> {
  readonly members: BareMember[] = [];
  readonly load: Load = new Load(this);
  readonly habits: Habits = drawHabits(this.randomness.draw('habits', 0), this.plan.raft);
  readonly atlas: Atlas = new Atlas(this);
  /** True in the last phase, in which no new fault strikes. */
  isHealing = false;

  get isCompacting(): boolean {
    return this.isHealing && this.habits.end === 'compacted';
  }

  start(observers: readonly Observer[]): void {
    this.attach(observers);
    const configuration = bootstrapConfiguration(this.plan, this.randomness);
    for (const planned of this.plan.members) this.spawn(planned, configuration);
    // `answered` does nothing, because requests and their answers bypass the network.
    this.clients = { wake: () => this.load.wake(), answered: () => {} };
    this.load.schedule();
  }

  spawn(planned = NEWCOMER, configuration: Configuration = EMPTY_CONFIGURATION): MemberId {
    const id = this.members.length + 1;
    const origin = this.randomness.draw('origin', id).pick('origin', this.habits.origins);
    const clock = new Clock(origin + planned.clock.offset, planned.clock.drift);
    const { core } = bootstrapMember(planned, configuration, '');
    this.members.push(new BareMember(this, id, clock, core));
    this.network.addMember(id);
    this.member(id).boot();
    return id;
  }

  member(id: MemberId): BareMember {
    return this.members[id - 1]!;
  }

  protected processFailed({ name }: BareMember, thrown: unknown): never {
    throw unhandledError(name, thrown);
  }

  protected mixState(): void {
    for (const { raft } of this.members) {
      if (raft === null) continue;
      const { currentTerm, votedFor, commitIndex, log } = raft;
      for (const word of [currentTerm, votedFor, commitIndex, log.lastIndex, log.lastTerm])
        this.choices.mix(word);
    }
  }

  protected digestOf({ raft }: BareMember): string | null {
    return raft && Object.values(raft.digest()).join();
  }
}
