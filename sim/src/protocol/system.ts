/**
 * A user's protocol as a `System`. It shares events, network, clocks, faults, checkers and
 * shrinking with Raft. Its plans carry calm Raft settings, which it ignores, so that plans have one
 * format.
 */

import { NO_SUCCESS } from '../engine/outcomes.ts';
import { type HandlerCount, type PlayOptions, type RunResult, rangeOf } from '../engine/result.ts';
import {
  inconclusive,
  outcomeOfError,
  PASS,
  type RunOutcome,
  UserMistake,
} from '../engine/stop-reason.ts';
import type { Phase, System, Wait } from '../engine/system.ts';
import type { Observer } from '../plan/observer.ts';
import type { Plan } from '../plan/plan.ts';
import { parseSchedule } from '../schedule/parse.ts';
import type { StepSource } from '../schedule/player.ts';
import { Text } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { assertClocksBounded } from './assumptions.ts';
import { checkAgainstModel } from './checked-history.ts';
import { ProtocolClients } from './clients.ts';
import { classesFor } from './fault-classes.ts';
import { type Ignored, ignoredOptions, OPERATION_KEYS, unknownAmong } from './ignored-options.ts';
import { ProtocolNemesis } from './nemesis.ts';
import { validateProtocol } from './options.ts';
import { type Protocol, RECOVERS, WRITES } from './protocol.ts';
import { sizesOf } from './roster.ts';
import { assertHolds } from './rules.ts';
import { ProtocolPlayer } from './schedule/player.ts';
import { ProtocolTrace } from './trace.ts';
import { ProtocolWorld } from './world.ts';
import { assertFaultFits } from './written-faults.ts';

/** Maximum latency of links and disks once everything is healed. */
const HEALED_LATENCY = 5_000;
/** How long a healed cluster gets for the first success of a run, in µs. */
const FIRST_SUCCESS = 20_000_000;
const TIME_AFTER_SCHEDULE = 3_000_000;
const ANSWERS_AFTER_SCHEDULE = 6;
const SETTLES_HINT = 'If members only need time to settle, set `settles` in the protocol';

/** Data that depends only on the validated protocol, so that all runs of a search can share it. */
export interface ProtocolSetup {
  readonly classes: ReadonlySet<string>;
  readonly ignored: Ignored;
}

export const setupOf = (protocol: Protocol): ProtocolSetup => ({
  classes: classesFor(protocol),
  ignored: ignoredOptions(protocol),
});

export class ProtocolSystem implements System {
  readonly world: ProtocolWorld;
  readonly clients: ProtocolClients;
  readonly trace: ProtocolTrace | null;
  /** Executes the steps, if the plan has a schedule. */
  readonly player: ProtocolPlayer | undefined;
  readonly #protocol: Protocol;
  readonly #nemesis: ProtocolNemesis;
  readonly #setup: ProtocolSetup;
  #checkedOperations = 0;
  #recovered = 0;
  #isComplete = false;

  constructor(
    plan: Plan,
    given: Protocol,
    { record, rules, debugging = {} }: PlayOptions,
    steps: StepSource | undefined = plan.schedule && parseSchedule(plan.schedule, 'protocol'),
    setup?: ProtocolSetup,
  ) {
    const protocol = protocolFor(plan, given, setup !== undefined);
    for (const planned of plan.faults) assertFaultFits(protocol, planned);
    assertClocksBounded(protocol, plan);
    this.#protocol = protocol;
    this.#setup = setup ?? setupOf(protocol);
    this.world = new ProtocolWorld({
      plan,
      protocol,
      keepChoices: record?.choices === true,
      digests: record?.digests,
      only: rules,
    });
    this.clients = new ProtocolClients(this.world);
    this.#nemesis = new ProtocolNemesis(this.world, this.clients);

    const range = rangeOf(record?.trace);
    this.trace = range && new ProtocolTrace(this.world, range);
    this.world.network.trace = this.trace;
    this.world.earlyObserver = this.trace;
    this.world.clients = this.clients;
    this.world.debugging = debugging;
    const { classes } = this.#setup;
    const parts = { world: this.world, nemesis: this.#nemesis, clients: this.clients, classes };
    this.player = steps && new ProtocolPlayer(parts, steps);
  }

  start(earlyObservers: readonly Observer[], observers: readonly Observer[]): void {
    const trace = this.trace === null ? [] : [this.trace.observer];
    const rules: Observer = { onEnd: () => this.#checkEnd() };
    this.world.capturingConsole(() =>
      this.world.start([...trace, ...earlyObservers, rules, ...observers]),
    );
    this.#nemesis.schedule();
    this.clients.start();
  }

  #checkEnd(): void {
    // Skip the end-of-run rules for a schedule without `heal`, since it may stop in any state.
    const isSettled =
      this.player?.isHealed ?? (this.#protocol.settles === undefined || this.world.plan.liveness);
    if (!isSettled) return;
    try {
      this.world.rules.end();
    } catch (thrown) {
      if (!(thrown instanceof Violation) || this.#protocol.settles !== undefined) throw thrown;
      throw new Violation(thrown.rule, `${thrown.message}. ${SETTLES_HINT}`);
    }
  }

  advance(wait: Wait): boolean | null {
    const { world, player } = this;
    return world.capturingConsole(() =>
      player?.isHealed === false ? player.play(wait) : world.advance(wait),
    );
  }

  *heal(): Phase<RunOutcome> {
    const { world, player } = this;
    const { recovers, settles, history, workload } = this.#protocol;
    const { clients, rate } = world.plan.workload;
    const hasLoad = player ? workload !== undefined : clients > 0 && rate > 0;
    // Faults may have kept every operation from succeeding. Checks of the final state rule out a
    // further wait, which would change that state.
    const awaitsSuccess =
      hasLoad &&
      this.clients.counts.acknowledged === 0 &&
      !world.rules.hasEnd &&
      history === undefined;
    const claims = [hasLoad ? recovers : undefined, settles, awaitsSuccess || undefined];
    const heals =
      player?.isHealed ?? (world.plan.liveness && claims.some((claim) => claim !== undefined));
    if (!heals) return PASS;

    if (player && hasLoad) this.clients.addAfterSchedule();
    world.capturingConsole(() => this.#nemesis.healAll(HEALED_LATENCY));
    world.reportFault('healed', 'every fault is over: all members are up and connected');
    if (hasLoad && recovers !== undefined) yield* this.#recover(recovers);
    else if (awaitsSuccess)
      yield { until: world.now + FIRST_SUCCESS, isMet: () => this.clients.counts.acknowledged > 0 };

    if (settles === undefined) {
      if (player) yield this.#afterSchedule();
      return PASS;
    }
    this.clients.retire();
    if (hasLoad) world.reportFault('quiet', 'clients send no more requests');
    // The last requests are still in progress.
    yield { until: world.now + HEALED_LATENCY + settles * 1_000, isMet: null };
    return PASS;
  }

  /**
   * Returns how long the run continues after a schedule's `heal` step has ended all faults. A few
   * more answers to clients suffice to reveal a lost write. If the final state is checked, the
   * members get as much time to converge as in the shortest run without a schedule.
   */
  #afterSchedule(): Wait {
    const { world, clients } = this;
    const enough = clients.counts.acknowledged + ANSWERS_AFTER_SCHEDULE;
    const checksEnd = world.rules.hasEnd || this.#protocol.history !== undefined;
    const isMet = checksEnd ? null : (): boolean => clients.counts.acknowledged >= enough;
    return { until: world.now + TIME_AFTER_SCHEDULE, isMet };
  }

  /** With all faults healed, a new operation must be answered in time, whatever happened before. */
  *#recover(within: number): Phase<void> {
    const since = this.world.now;
    const isMet = (): boolean => this.clients.answeredSince(since);
    if (!(yield { until: since + within * 1_000, isMet })) {
      const message = `no operation that began after every fault was healed at ${since / 1e6} s was answered within ${within} ms`;
      throw new Violation(RECOVERS, new Text(message));
    }
    this.#recovered += 1;
  }

  checkHistory(): RunOutcome {
    const { history, model } = this.#protocol;
    this.#isComplete = true;
    const seen = history || model ? this.clients.history() : [];
    assertHolds('history', 'history', () => history?.(seen));
    const { invoked, acknowledged } = this.clients.counts;
    if (invoked > 0 && acknowledged === 0 && !this.player) return inconclusive(NO_SUCCESS);
    return this.checkHistorySoFar(seen);
  }

  finalChecks(): Record<string, boolean> {
    return this.#protocol.history ? { history: this.#isComplete } : {};
  }

  checkHistorySoFar(seen = this.clients.history()): RunOutcome {
    const { model } = this.#protocol;
    if (model === undefined) return PASS;
    this.#checkedOperations = seen.length;
    const { served } = this.world;
    const ids = new Map(this.clients.operations.map((one) => [one.invoked, one.id]));
    return checkAgainstModel(model, seen, (one) => served.narrowed(ids.get(one.invoked)!, one));
  }

  outcomeOfError(thrown: unknown): RunOutcome {
    return outcomeOfError(thrown, (rule) => rule === RECOVERS);
  }

  definitionOf(broken: string | null): string | undefined {
    const { rules = [], recovers } = this.#protocol;
    if (broken === 'LIN')
      return 'Some order of all operations respects real time, and is legal for the model.';
    if (broken === RECOVERS) {
      return `Once every fault is healed, a new operation is answered within ${recovers} ms.`;
    }
    const own = rules.find(({ name }) => name === broken)?.definition;
    return own ?? rules.map((rule) => rule.definitionOf?.(broken ?? '')).find(Boolean);
  }

  supports(knob: string): boolean {
    return this.#setup.classes.has(knob);
  }

  counts(): ReturnType<System['counts']> {
    const { model, recovers, messages } = this.#protocol;
    const { writes, network, leaders } = this.world;
    const { delivered } = network;
    return {
      faults: Object.fromEntries(this.#nemesis.counts),
      strikes: { ...this.#nemesis.strikes, ...this.player?.faults },
      ...(leaders && { leaderChanges: leaders.changes }),
      missedFaults: this.#nemesis.missedFaults,
      rules: {
        ...this.world.rules.checks(),
        ...(model !== undefined && { LIN: this.#checkedOperations }),
        ...(recovers !== undefined && { [RECOVERS]: this.#recovered }),
      },
      // The list begins with the two types of the clients.
      messages: Object.fromEntries(messages.map((type, index) => [type, delivered[index + 2]!])),
      sometimes: writes === 0 ? {} : { [WRITES]: writes },
      ...this.#exercised(),
    };
  }

  #exercised(): Pick<RunResult, 'handlers' | 'warnings'> {
    const { moments, rules, served, uses } = this.world;
    const ignored = [
      ...this.#setup.ignored,
      ...unknownAmong([...this.clients.keys], OPERATION_KEYS, 'a key of an operation'),
    ];
    const count = (kind: HandlerCount['kind'], name: string, accepted = 0): HandlerCount => ({
      kind,
      name,
      accepted,
      rejected: 0,
    });
    const warnings = [
      ...ignored.map(([, warning]) => warning),
      ...uses.warnings,
      ...(this.player?.warnings ?? []),
    ];
    return {
      handlers: [
        ...served.counts(this.clients.operations),
        ...(this.#protocol.moments ?? []).map((name) => count('moment', name, moments.get(name))),
        ...Object.entries(rules.checks()).map(([name, checks]) => count('rule', name, checks)),
        ...ignored.map(([name]) => count('option', name)),
      ],
      ...(warnings.length > 0 && { warnings }),
    };
  }
}

function protocolFor(
  { members: { length } }: Plan,
  protocol: Protocol,
  isValid: boolean,
): Protocol {
  const error = isValid ? null : validateProtocol(protocol);
  if (error !== null) throw new UserMistake(error);

  const sizes = sizesOf(protocol);
  if (sizes.includes(length)) return protocol;
  const isRange = protocol.sizes === undefined && sizes.length > 1;
  const supported = isRange ? `${sizes[0]} to ${sizes.at(-1)}` : sizes.join(' or ');
  throw new UserMistake(
    `${protocol.name} has ${supported} members, but the plan has ${length}: change cluster.voters in the scenario`,
  );
}
