/**
 * Injects the planned faults at their times, ends those that have a duration, and counts them. Most
 * faults are the simulator's. OVERRIDES has those that work differently with real processes: a
 * joining member gets its id from the cluster, so the operator makes all membership changes.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Draw,
  type FaultPlan,
  faultNamed,
  type Injected,
  Randomness,
  resolveTarget,
} from '../../../sim/src/index.ts';
import { timerDelay } from '../../basics/src/index.ts';
import { type ChaosFault, MIN_VOTERS } from './classes.ts';
import type { ChaosCluster } from './cluster.ts';
import type { ChaosMember } from './member.ts';
import type { ChaosWorld } from './world.ts';

type Parameters = Readonly<Record<string, unknown>>;
type Inject = (world: ChaosWorld, parameters: Parameters, draw: Draw) => Injected | null;

/** More voters are slow on one machine. */
const MAX_VOTERS = 7;

function chooseTarget(world: ChaosWorld, word: unknown, draw: Draw): ChaosMember | null {
  const view = resolveTarget(world, String(word), draw)[0];
  return view === undefined ? null : world.cluster.byId(view.id);
}

const isNamed = (word: unknown): boolean => /^n\d/.test(String(word));

function voters({ leader }: ChaosCluster): number {
  const members = leader?.lastStatus?.configuration.members ?? [];
  return members.filter(({ role }) => role === 'voter').length;
}

/** Skips a fault while the operator is busy or there is no leader. */
function whenOperatorFree(inject: Inject): Inject {
  return (world, parameters, draw) =>
    world.operator.isBusy || world.cluster.leader === null ? null : inject(world, parameters, draw);
}

const changeRole = (what: 'promote' | 'demote'): Inject =>
  whenOperatorFree((world, { target }, draw) => {
    const member = chooseTarget(world, target, draw);
    if (member === null) return null;
    const tooFew = what === 'demote' && voters(world.cluster) <= MIN_VOTERS;
    if (tooFew && !isNamed(target)) return null;
    world.operator.change(what, member);
    return { sentence: `the operator ${what}s ${member.name}` };
  });

const OVERRIDES: Readonly<Record<string, Inject>> = {
  restart: (world, { target }, draw) => {
    const member = chooseTarget(world, target, draw);
    if (member?.status !== 'up') return null;
    world.cluster.restartGracefully(member);
    return { sentence: `${member.name} is stopped gracefully and restarted` };
  },
  add: (world, { role }) => {
    if (voters(world.cluster) >= MAX_VOTERS) return null;
    world.operator.add(role === 'learner');
    return { sentence: `a new member joins as a ${String(role)}` };
  },
  remove: (world, { target }, draw) => {
    const member = chooseTarget(world, target, draw);
    if (member === null) return null;
    if (!isNamed(target) && voters(world.cluster) <= MIN_VOTERS) return null;
    world.operator.remove(member);
    return { sentence: `the operator removes ${member.name}` };
  },
  replace: (world, { target }, draw) => {
    const member = chooseTarget(world, target, draw);
    if (member === null) return null;
    world.operator.replace(member);
    return { sentence: `the operator replaces ${member.name} by a new member` };
  },
  promote: changeRole('promote'),
  demote: changeRole('demote'),
};

/** These faults wait until the operator is free and there is a leader to ask. */
const OPERATOR_FAULTS: readonly string[] = [
  'add',
  'remove',
  'replace',
  'promote',
  'demote',
  'wipe',
];
/** How long they wait, in microseconds. */
const OPERATOR_WAIT = 10_000_000;

/** A drawn fault counts for the word of `--faults` that asked for it, a written one for its name. */
const classOf = (planned: ChaosFault): string => planned.class ?? planned.fault;

export class Nemesis {
  /** Number of injected faults by class. */
  readonly counts = new Map<string, number>();
  /** Planned faults for which there was no target. */
  missed = 0;
  readonly #world: ChaosWorld;
  readonly #log: (message: string) => void;
  readonly #randomness: Randomness;
  readonly #heals = new Set<() => void>();

  constructor(world: ChaosWorld, log: (message: string) => void) {
    this.#world = world;
    this.#log = log;
    this.#randomness = new Randomness(world.plan.root);
    for (const planned of world.plan.faults) this.counts.set(classOf(planned), 0);
  }

  /**
   * Runs until the end of the plan, or until the signal is aborted. Faults are not ended before
   * their time.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { plan } = this.#world;
    const faults = [...plan.faults].sort((one, other) => one.at - other.at || one.id - other.id);
    for (const planned of faults) {
      await this.#until(planned.at, signal);
      if (signal.aborted) return;
      await this.#world.cluster.refresh();
      if (OPERATOR_FAULTS.includes(planned.fault)) this.#injectWhenFree(planned);
      else this.#inject(planned);
    }
    await this.#until(plan.duration, signal);
  }

  /** Cancels all scheduled actions. */
  stop(): void {
    this.#world.clearTimers();
  }

  /** Ends all remaining faults, and starts all members of the cluster. */
  heal(): void {
    this.stop();
    for (const heal of this.#heals) heal();
    this.#heals.clear();
    // Ending a fault may have scheduled further steps.
    this.stop();
    this.#world.cluster.heal();
  }

  #injectWhenFree(planned: FaultPlan): void {
    const { operator, cluster } = this.#world;
    const isFree = (): boolean => !operator.isBusy && cluster.leader !== null;
    const miss = (): void => {
      this.missed += 1;
    };
    this.#world.when(isFree, OPERATOR_WAIT, () => this.#inject(planned), miss);
  }

  #inject(planned: FaultPlan): void {
    const { fault, parameters, id, duration } = planned;
    const world = this.#world;
    const draw = this.#randomness.draw('fault', id);
    const override = OVERRIDES[fault];
    const injected =
      override === undefined
        ? (faultNamed(fault)?.inject(world, parameters, draw) ?? null)
        : override(world, parameters, draw);
    if (injected === null) {
      this.missed += 1;
      return;
    }

    const name = classOf(planned);
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
    this.#log(injected.sentence);

    const { heal } = injected;
    if (heal === undefined) return;
    this.#heals.add(heal);
    if (duration === 0) return;
    world.after(duration, () => {
      if (!this.#heals.delete(heal)) return;
      heal();
      this.#log(`over: ${injected.sentence}`);
    });
  }

  async #until(micros: number, signal: AbortSignal): Promise<void> {
    const left = (micros - this.#world.now) / 1000;
    if (left > 0) await sleep(timerDelay(left), undefined, { signal }).catch(() => {});
  }
}
