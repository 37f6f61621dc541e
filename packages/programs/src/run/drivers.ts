/**
 * With `raft` in the config: sorts the cores that programs create into groups, which check them.
 */

import {
  DrivenGroup,
  type DrivenMember,
  type HandlerCount,
  msg,
  type Phase,
  UserMistake,
  Violation,
} from '../../../../sim/src/index.ts';
import type { Effects, Message, Raft, RaftOptions } from '../../../core/src/index.ts';
import type { ProgramsConfig } from '../define.ts';
import { describeLosses, failedSyncAdvice } from './disk-advice.ts';
import type { Host } from './host.ts';
import { type CoreModule, observedCore } from './observed-core.ts';
import { ALIVE } from './phases.ts';
import { describe } from './seen.ts';
import type { Startup } from './startup.ts';
import type { ProgramWorld } from './world.ts';

export const DRIVER = 'DRIVER';

/** In µs. A connection may take minutes to notice that its peer has lost power. */
const PROGRESS_TIMEOUT = 180_000_000;
/**
 * A program that ends so often without a fault is the cause of a stall, whatever its core awaits.
 */
const CRASH_LOOP = 3;
/** The rules keep their members in lists by id. */
const MAX_ID = 65_535;
const NAME_GROUPS =
  "Give each Raft core an id of its own. If the two cores belong to different Raft groups, name each core's group in the config: raft: ({ machine, id, position }) => 'name'";

export const NO_CORE =
  "the config sets raft, but no program has created a Raft of 'seedraft/core'. If your build bundles seedraft, mark it as external";

/** Observes the cores for the recording of a run. */
export interface DriversObserver {
  onBoot(host: Host, raft: Raft): void;
  onStep(host: Host, raft: Raft, message: Message, effects: Effects): void;
}

interface Driven {
  readonly group: DrivenGroup;
  readonly member: DrivenMember;
  readonly host: Host;
  /** The start of the host's program that has created this core. */
  readonly boots: number;
  readonly position: number;
}

export class Drivers {
  earlyObserver: DriversObserver | null = null;
  /** Whether the run has ended because a group made no progress. */
  hasStalled = false;
  readonly #world: ProgramWorld;
  readonly #option: ProgramsConfig['raft'];
  readonly #groups = new Map<string, DrivenGroup>();
  /** The cores of the running programs. */
  readonly #cores = new Map<Raft, Driven>();
  #steps = 0;

  constructor(world: ProgramWorld, option: ProgramsConfig['raft']) {
    this.#world = world;
    this.#option = option;
  }

  get hasCores(): boolean {
    return this.#groups.size > 0;
  }

  /** The names of the hosts that have ever had a core. */
  get hosts(): string[] {
    const members = [...this.#groups.values()].flatMap((group) => [...group.members.values()]);
    return [...new Set(members.map(({ name }) => name))];
  }

  /** Returns the module that the running program of a host gets. */
  coreFor(host: Host, core: CoreModule): CoreModule {
    const { boots } = host;
    // A violation must not reach the program, which could catch it.
    const guarded =
      <Given extends unknown[]>(check: (...given: Given) => void) =>
      (...given: Given): void => {
        try {
          if (host.isAlive && host.boots === boots) check(...given);
        } catch (thrown) {
          this.#world.fail(thrown as Error);
        }
      };
    return observedCore(core, {
      onBoot: guarded((raft, options, seed) => this.#onBoot(host, raft, options, seed)),
      onStep: guarded((raft, message, effects) => this.#onStep(raft, message, effects)),
      onError: guarded((call, thrown) => {
        const duty = call === 'start' ? 'DRIVER.restart' : 'DRIVER.input';
        throw new Violation(duty, msg`the core of ${host} refused a ${call}: ${describe(thrown)}`);
      }),
    });
  }

  /** Tells the groups of the cores whose programs have ended. */
  #dropEnded(): void {
    for (const [raft, { group, member, host, boots }] of this.#cores) {
      if (host.isAlive && host.boots === boots) continue;
      this.#cores.delete(raft);
      if (member.raft === raft) group.onCrash(member);
    }
  }

  #onBoot(host: Host, raft: Raft, options: RaftOptions, seed: string): void {
    this.#dropEnded();
    const { id } = options;
    if (id > MAX_ID)
      throw new UserMistake(
        `${host.name} has created a core with the id ${id}, but the simulator supports only ids up to ${MAX_ID}. Use smaller ids in tests`,
      );
    const earlier = [...this.#cores.values()].filter((one) => one.host === host);
    const failed = earlier.find(({ member }) => member.id === id && member.hasFailed);
    const position = failed?.position ?? new Set(earlier.map((one) => one.position)).size;
    const group = this.#groupOf(host, id, position);
    const owner = group.members.get(id)?.name ?? host.name;
    if (owner !== host.name)
      throw new Violation(
        'DRIVER.restart',
        msg`${host} and ${{ name: owner }} have both started member ${id}. ${NAME_GROUPS}`,
      );

    this.earlyObserver?.onBoot(host, raft);
    const isSecond = earlier.some((one) => one.member === group.members.get(id));
    const boot = (): DrivenMember =>
      group.onBoot(host.name, raft, options, seed, failedSyncAdvice(host));
    const member = isSecond ? withHintAtGroups(boot) : boot();
    this.#cores.set(raft, { group, member, host, boots: host.boots, position });
    if (earlier.length > 0) return;
    host.driven = member;
    host.readRaft = () => this.#withHostIds(member.raft!, group);
  }

  #groupOf({ name: machine }: Host, id: number, position: number): DrivenGroup {
    let name = '';
    try {
      if (typeof this.#option === 'function')
        name = String(this.#option({ machine, id, position }));
    } catch (thrown) {
      throw new UserMistake("the config's function raft threw", thrown);
    }
    if (!this.#groups.has(name)) this.#groups.set(name, new DrivenGroup(this.#world));
    return this.#groups.get(name)!;
  }

  /** Returns what faults choose their targets by. They know members by the ids of their hosts. */
  #withHostIds(raft: Raft, group: DrivenGroup): Raft {
    const { role, currentTerm, commitIndex, lastApplied, log, configuration } = raft;
    const members = configuration.members.flatMap((one) => {
      const name = group.members.get(one.id)?.name;
      return name === undefined ? [] : { ...one, id: this.#world.hostNamed(name)!.id };
    });
    const state: Partial<Raft> = {
      role,
      currentTerm,
      commitIndex,
      lastApplied,
      log,
      configuration: { ...configuration, members },
    };
    return state as Raft;
  }

  #onStep(raft: Raft, message: Message, effects: Effects): void {
    this.#dropEnded();
    const { group, member, host } = this.#cores.get(raft)!;
    if (member.raft !== raft) {
      // After a restart within the process, a late answer to the earlier core does no harm.
      if (message.type !== 'Receive' && effects.messages.length === 0) return;
      throw new Violation(
        'DRIVER.restart',
        msg`${host} runs two cores as member ${member.id}. ${NAME_GROUPS}`,
      );
    }
    this.#steps += 1;
    this.earlyObserver?.onStep(host, raft, message, effects);
    group.onStep(member, message, effects);
  }

  /** Waits until every group works, or throws a Violation at a timeout. Faults must be over. */
  *awaitProgress(startups: readonly Startup[]): Phase<void> {
    const boots = startups.map(({ host }) => host.boots);
    for (const group of this.#groups.values()) {
      const neglect = (): ReturnType<DrivenGroup['neglect']> => {
        this.#dropEnded();
        return group.neglect();
      };
      yield { until: this.#world.deadline(PROGRESS_TIMEOUT), isMet: () => neglect() === null };
      const [duty, what] = neglect() ?? [];
      if (duty === undefined) continue;
      const hosts = [...group.members.values()].map(({ name }) => name);
      for (const [at, { host, lastExit }] of startups.entries()) {
        const restarts = host.boots - boots[at]!;
        if (restarts < CRASH_LOOP || !hosts.includes(host.name)) continue;
        throw new Violation(
          ALIVE,
          msg`${host} has restarted ${restarts} times since every fault was over, and last ended with ${lastExit}${describeLosses(host)}`,
        );
      }
      this.hasStalled = true;
      throw new Violation(
        duty,
        msg`${what!}, ${PROGRESS_TIMEOUT / 1e6} s after every fault was over`,
      );
    }
  }

  /** A pass lists those that no member has reached as not tested. */
  moments(): HandlerCount[] {
    const sums = new Map<string, number>();
    for (const { members } of this.#groups.values())
      for (const { moments } of members.values())
        for (const [name, count] of Object.entries(moments))
          sums.set(name, (sums.get(name) ?? 0) + count);
    return [...sums].map(([name, accepted]) => ({ kind: 'moment', name, accepted, rejected: 0 }));
  }

  /** The number of relevant cases by rule. */
  counts(): Record<string, number> {
    const sums: Record<string, number> = { [DRIVER]: this.#steps };
    for (const group of this.#groups.values())
      for (const [rule, count] of Object.entries(group.checks()))
        sums[rule] = (sums[rule] ?? 0) + count;
    return sums;
  }
}

/** A further core with the same id in one process is taken for a restart, which it need not be. */
function withHintAtGroups(boot: () => DrivenMember): DrivenMember {
  try {
    return boot();
  } catch (thrown) {
    if (thrown instanceof Violation)
      thrown.message += `. This process has created two cores with that id. ${NAME_GROUPS}`;
    throw thrown;
  }
}
