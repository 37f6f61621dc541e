/**
 * The `System` that runs a cluster of bare cores: Raft cores without a replica, a store or clients.
 * README.md walks through the handling of one event.
 */

import { PEER_TYPES } from '../engine/link.ts';
import { type PlayOptions, rangeOf } from '../engine/result.ts';
import { outcomeOfError, PASS, type RunOutcome } from '../engine/stop-reason.ts';
import type { Phase, System, Wait } from '../engine/system.ts';
import { raftWire } from '../engine/wire.ts';
import type { Observer } from '../plan/observer.ts';
import type { Plan } from '../plan/plan.ts';
import { seriesSeed } from '../plan/search.ts';
import { RULES } from '../properties/index.ts';
import { Rulebook } from '../properties/rulebook.ts';
import { livenessPhase } from '../raft/liveness.ts';
import { Trace } from '../raft/trace.ts';
import { outcomeOfLoad } from './load.ts';
import { BareNemesis } from './nemesis.ts';
import { steadyPhase } from './steady.ts';
import { BareWorld } from './world.ts';

/** These rules are skipped, because a Raft core on its own has no sessions or state machine. */
const OF_REPLICAS = ['S18', 'S20', 'S24', 'S28', 'S29'];

const NO_SUCCESS_NOTE =
  'in at least one run with bare: true, no request succeeded: raise workload.for, or end the faults sooner';

export class BareSystem implements System {
  readonly world: BareWorld;
  readonly clients: System['clients'];
  readonly trace: Trace | null;
  readonly outcomeOfError = outcomeOfError;
  readonly #nemesis: BareNemesis;
  readonly #rulebook: Rulebook;
  #live: Readonly<Record<string, number>> = {};

  constructor(plan: Plan, { record = {}, rules }: PlayOptions) {
    const { choices: keepChoices = false, digests, trace } = record;
    this.world = new BareWorld({ plan, wire: raftWire(), keepChoices, digests });
    this.clients = this.world.load;
    this.#nemesis = new BareNemesis(this.world);
    const asked = rules ?? RULES.map(({ definition }) => definition.id);
    const only = asked.filter((id) => !OF_REPLICAS.includes(id));
    this.#rulebook = new Rulebook(this.world, { only });
    const range = rangeOf(trace);
    this.trace = range && new Trace(this.world, range);
    this.world.network.trace = this.trace;
  }

  start(earlyObservers: readonly Observer[], observers: readonly Observer[]): void {
    const trace = this.trace === null ? [] : [this.trace];
    this.world.start([...trace, ...earlyObservers, this.#rulebook, ...observers]);
    this.#nemesis.schedule();
  }

  advance(wait: Wait): boolean | null {
    return this.world.advance(wait);
  }

  /** Where the faults or the settings rule out progress, the rules of safety alone decide. */
  *heal(): Phase<RunOutcome> {
    const { world } = this;
    if (!world.plan.liveness) return PASS;
    this.#nemesis.freezeFaults();
    const { ledger } = this.#rulebook;
    if (world.habits.end === 'steady') {
      if (yield* steadyPhase(world, this.#nemesis, ledger)) this.#live = { L10: 1 };
      return PASS;
    }

    // Members that are behind stay so, while the others finish their writes and snapshots.
    yield { until: world.now + 2_000 * world.plan.raft.heartbeatInterval, isMet: null };
    const verdict = yield* livenessPhase(this.#nemesis, ledger);
    if (verdict.outcome === 'live') this.#live = verdict.checks;
    return PASS;
  }

  /**
   * The load ends before the faults do, so they may make every request fail. Such a run still
   * passes, with a warning.
   */
  checkHistory(): RunOutcome {
    return this.world.plan.faults.length === 0 ? this.#outcomeOfLoad() : PASS;
  }

  /**
   * Checks that some request succeeded. If this cluster is one of several that a seed runs in a
   * row, run/bare-series.ts checks their total instead.
   */
  #outcomeOfLoad(): RunOutcome {
    const { plan, load } = this.world;
    return seriesSeed(plan.seed) === plan.seed ? outcomeOfLoad(load.counts) : PASS;
  }

  supports(): boolean {
    return true;
  }

  counts(): ReturnType<System['counts']> {
    const { delivered } = this.world.network;
    return {
      faults: Object.fromEntries(this.#nemesis.counts),
      strikes: this.#nemesis.strikes,
      ...(this.#outcomeOfLoad() !== PASS && { warnings: [NO_SUCCESS_NOTE] }),
      missedFaults: this.#nemesis.missedFaults,
      rules: { ...this.#rulebook.checks(), ...this.#live },
      messages: Object.fromEntries(PEER_TYPES.map((type, number) => [type, delivered[number]!])),
      sometimes: this.#rulebook.sometimes(),
    };
  }
}
