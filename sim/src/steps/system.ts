/**
 * A Raft cluster with the built-in store that follows a schedule, as a system for a run. After the
 * step `heal`, it must recover like any other cluster.
 */

import { type PlayOptions, rangeOf } from '../engine/result.ts';
import { inconclusive, outcomeOfError, PASS, type RunOutcome } from '../engine/stop-reason.ts';
import type { Phase, System, Wait } from '../engine/system.ts';
import { faultNamed } from '../faults/index.ts';
import type { Observer } from '../plan/observer.ts';
import type { Plan } from '../plan/plan.ts';
import { assertHistory } from '../properties/history.ts';
import { Rulebook } from '../properties/rulebook.ts';
import { isLivenessRule, livenessPhase } from '../raft/liveness.ts';
import { Nemesis } from '../raft/nemesis.ts';
import { Trace } from '../raft/trace.ts';
import { World } from '../raft/world.ts';
import type { StepSource } from '../schedule/player.ts';
import { Violation } from '../violations/violation.ts';
import { kvSubject } from '../workloads/kv.ts';
import { ScheduleClients } from './clients.ts';
import { ClockReadings } from './clocks.ts';
import { RaftPlayer } from './player.ts';

/** Rules that a stale read violates. */
const STALE_READ_RULES: ReadonlySet<string> = new Set(['S16', 'LIN']);
const BEYOND_BOUND =
  'a read under a lease was stale, but the clock values in this schedule exceed the drift bound that leases assume';

export class StepsSystem implements System {
  readonly world: World;
  readonly clients: ScheduleClients;
  readonly trace: Trace | null;
  readonly player: RaftPlayer;
  readonly #readings = new ClockReadings();
  readonly #rulebook: Rulebook;
  /** Counts of the checks after `heal`. */
  #live: Readonly<Record<string, number>> = {};

  /** `plan` must have a schedule. A search or a shrinker passes `steps` to take its place. */
  constructor(plan: Plan, { record, rules, machine }: PlayOptions, steps?: StepSource) {
    this.world = new World({
      plan,
      machine: machine ?? kvSubject.machine,
      keepChoices: record?.choices === true,
      digests: record?.digests,
    });
    this.clients = new ScheduleClients(this.world);
    this.player = new RaftPlayer(this.world, this.clients, steps);
    this.#rulebook = new Rulebook(this.world, rules && { only: rules });
    const range = rangeOf(record?.trace);
    this.trace = range && new Trace(this.world, range);
    this.world.rules = rules;
    this.world.network.trace = this.trace;
    this.world.clients = this.clients;
  }

  start(earlyObservers: readonly Observer[], observers: readonly Observer[]): void {
    const trace = this.trace === null ? [] : [this.trace];
    const before = [this.clients, this.#readings, ...trace, ...earlyObservers];
    this.world.start([...before, this.#rulebook, ...observers]);
  }

  advance(wait: Wait): boolean | null {
    return this.player.isHealed ? this.world.advance(wait) : this.player.play(wait);
  }

  *heal(): Phase<RunOutcome> {
    if (!this.player.isHealed) return PASS;
    const nemesis = new Nemesis(this.world, this.clients, faultNamed);
    const verdict = yield* livenessPhase(nemesis, this.#rulebook.ledger);
    if (verdict.outcome === 'inconclusive') return inconclusive(verdict.reason);
    this.#live = verdict.checks;
    return PASS;
  }

  checkHistory(): RunOutcome {
    const verdict = assertHistory(this.clients.history(), { blackBox: false });
    return verdict.outcome === 'inconclusive' ? inconclusive(verdict.reason) : PASS;
  }

  /** Clocks move freely here, but leases guarantee nothing if clocks drift more than assumed. */
  outcomeOfError(thrown: unknown): RunOutcome {
    const isStale = thrown instanceof Violation && STALE_READ_RULES.has(thrown.rule);
    const { hasLeaseReads } = this.#readings;
    return isStale &&
      hasLeaseReads &&
      !this.#readings.isPossible(this.world.plan.raft.clockDriftBound)
      ? inconclusive(BEYOND_BOUND)
      : outcomeOfError(thrown, isLivenessRule);
  }

  supports(): boolean {
    return false;
  }

  counts(): ReturnType<System['counts']> {
    const { faults, warnings } = this.player;
    return {
      faults: {},
      strikes: faults,
      rules: { ...this.#rulebook.checks(), ...this.#live },
      messages: this.world.deliveredByType(),
      sometimes: this.#rulebook.sometimes(),
      ...(warnings.length > 0 && { warnings }),
    };
  }
}
