/**
 * A run: executes a plan and returns a verdict, which depends on no clock, no randomness and no
 * other run. The safety phase with its faults comes first. Then everything is healed, the rules
 * make their final checks, and the clients' history is checked.
 *
 * A verdict never claims more than was established. A run that reached a limit or has an undecided
 * history is `inconclusive`, and a failure of the simulator itself is an `error`.
 */

import { HeldFinding, passingKnown, RunFindings, soughtBy } from '../engine/findings.ts';
import { runCallbacks } from '../engine/late.ts';
import type { SimulatedPrograms } from '../engine/programs.ts';
import type { PlayOptions, RunResult } from '../engine/result.ts';
import {
  describeThrown,
  expected,
  mistake,
  outcomeOfError,
  PASS,
  type RunOutcome,
  UserMistake,
} from '../engine/stop-reason.ts';
import type { Phase, System, Wait } from '../engine/system.ts';
import { withHandlerLogs } from '../machine/handler-logs.ts';
import { type UserSystem, type WithoutCluster, withoutClusterFor } from '../machine/system.ts';
import type { Plan, WrittenCall } from '../plan/plan.ts';
import { UNDECIDED_HISTORY } from '../properties/history.ts';
import { validateProtocol } from '../protocol/options.ts';
import type { Protocol } from '../protocol/protocol.ts';
import { ProtocolSystem } from '../protocol/system.ts';
import { knobClassesOf } from '../scenario/knob-classes.ts';
import { AmbientAccess } from '../time/access.ts';
import { setRunTraps, withoutAmbient } from '../time/ambient.ts';
import { seconds } from '../time/clock.ts';
import { type KnownFinding, knownEntryOf } from '../violations/identity.ts';
import { Violation } from '../violations/violation.ts';
import { runBareSeries } from './bare-series.ts';
import { stopInDebugger } from './breakpoint.ts';
import { runSampled, runSpaced } from './sampled.ts';
import { searchBySteps } from './search-by-steps.ts';
import { type Own, subjectOfPlan, whyUnfit } from './subject.ts';

export interface RunOptions extends PlayOptions {
  /**
   * The user's system for plans with the workload `own`, `protocol` or `programs`; ignored by
   * others.
   */
  readonly own?: Own | undefined;
  /** @internal The observers forget what they have seen whenever they are created again. */
  readonly observersRestart?: boolean;
}

type RunKind =
  | { readonly kind: 'cluster' | 'sampled cluster' | 'bare series' }
  | { readonly kind: 'without cluster'; readonly runner: WithoutCluster }
  | { readonly kind: 'search by steps'; readonly protocol?: Protocol }
  | { readonly kind: 'programs'; readonly programs: SimulatedPrograms }
  | { readonly kind: 'refused'; readonly reason: string };

/** Executes the plan. Never throws because of the plan or the system under test. */
export function run(plan: Plan, options: RunOptions = {}): RunResult {
  const { own, sought = soughtBy(own) } = options;
  const chosen = kindOfRun(plan, own);
  const isOpen = sought?.known?.length && !sought.passesKnown && sought.wanted === undefined;
  if (!isOpen || chosen.kind === 'without cluster' || chosen.kind === 'programs')
    return runAs(chosen, plan, options);

  return runPastKnown(chosen, plan, options, sought.known);
}

/**
 * A new finding is reported even if a known one comes first. Otherwise the run ends at the known
 * one, so that the user can work on it. A trial that goes on after known findings decides which.
 */
function runPastKnown(
  chosen: RunKind,
  plan: Plan,
  options: RunOptions,
  known: readonly KnownFinding[],
): RunResult {
  const isKnown = ({ identity }: RunResult): boolean => knownEntryOf(known, identity) !== undefined;
  const { onLog, breakAt } = options.debugging ?? {};

  // Most runs meet no known finding, and need no trial. Observers and a debugger must see one run,
  // so they have to wait for the trial.
  const isObserved = (options.observers ?? options.earlyObservers) !== undefined;
  const mayRepeat = breakAt === undefined && (!isObserved || options.observersRestart === true);
  let logged = 0;
  const counting = (line: string): void => {
    logged += 1;
    onLog?.(line);
  };
  const first = mayRepeat
    ? runAs(chosen, plan, { ...options, debugging: { onLog: onLog && counting } })
    : null;
  if (first !== null && !isKnown(first) && first.known === undefined) return first;

  const passing = passingKnown(options.own, known);
  const trial = runAs(chosen, plan, { own: passing });
  if (trial.verdict === 'pass' || isKnown(trial)) return first ?? runAs(chosen, plan, options);

  // This run begins like the first one, whose lines have been logged.
  const further = (line: string): void => {
    logged -= 1;
    if (logged < 0) onLog?.(line);
  };
  const debugging = { onLog: onLog && further, breakAt };
  return runAs(chosen, plan, { ...options, own: passing, sought: undefined, debugging });
}

function runAs(chosen: RunKind, plan: Plan, options: RunOptions): RunResult {
  const { own, ...playOptions } = options;
  switch (chosen.kind) {
    case 'cluster':
    case 'sampled cluster': {
      // Debug only the first execution. A failed run is executed again, and would log everything
      // twice.
      let { debugging = {} } = options;
      const runChecked = chosen.kind === 'cluster' ? runSpaced : runSampled;
      return runChecked(plan, options, (one, given) => {
        const result = execute(one, { ...given, debugging });
        debugging = {};
        return result;
      });
    }
    case 'without cluster': {
      const findings = findingsOf(plan, options);
      return withHandlerLogs(options.debugging?.onLog, () =>
        findings.listedIn(
          findings.during(() =>
            chosen.runner.run(plan, options.record, options.debugging?.breakAt),
          ),
        ),
      );
    }
    case 'search by steps': {
      const removeTraps = setRunTraps(own !== undefined);
      try {
        const searched = searchBySteps(plan, chosen.protocol, playOptions, (one, given, create) =>
          new Run(one, { ...given, own }, create).toEnd(),
        );
        if (typeof searched !== 'string') return searched;
        const timed = execute(plan, options);
        return { ...timed, warnings: [...(timed.warnings ?? []), searched] };
      } finally {
        removeTraps();
      }
    }
    case 'bare series': {
      const removeTraps = setRunTraps(false);
      try {
        return runBareSeries(plan, playOptions, execute);
      } finally {
        removeTraps();
      }
    }
    case 'programs':
      return chosen.programs.play(plan, { sought: soughtBy(own), ...playOptions });
    case 'refused':
      return { ...mistake(chosen.reason), ...NO_COUNTS };
  }
}

/**
 * If the scenario expects a violation, the run ends at the first one, even if the config lists that
 * bug as `known`.
 */
export function findingsOf(
  plan: Plan,
  { own, sought = soughtBy(own) }: RunOptions,
  mayMute = false,
): RunFindings {
  return new RunFindings(plan.expect === 'pass' ? sought : {}, { mayMute });
}

function kindOfRun(plan: Plan, own: RunOptions['own']): RunKind {
  const runner = withoutClusterFor(plan, own);
  if (runner !== undefined) return { kind: 'without cluster', runner };
  if (plan.calls !== undefined)
    return refused(
      "the scenario's key calls needs a definition with tables: name its file with --config",
    );
  const isDefinition = plan.workload.kind === 'own' && (own as UserSystem | undefined)?.view;
  const { calls, kind } = plan.workload;
  const fitsClass = ({ command, query }: WrittenCall): boolean =>
    (command === undefined) !== (query === undefined);
  if (calls !== undefined && !isDefinition && !(kind === 'own' && calls.every(fitsClass)))
    return refused(
      'workload.calls needs a state machine: name its file with --config. If the machine is a class, each call must have either a command or a query',
    );

  const subject = subjectOfPlan(plan, own);
  const unfit = whyUnfit(subject, plan);
  if (unfit !== null) return refused(unfit);
  if (subject.kind === 'programs') return { kind: 'programs', programs: subject.programs };
  if (plan.series !== undefined) return { kind: 'bare series' };
  if (plan.search !== undefined && plan.schedule === undefined) {
    if (subject.kind !== 'protocol') return { kind: 'search by steps' };
    const { protocol } = subject;
    if (validateProtocol(protocol) === null) return { kind: 'search by steps', protocol };
  }
  return { kind: plan.checks === 'sampled' ? 'sampled cluster' : 'cluster' };
}

const refused = (reason: string): RunKind => ({ kind: 'refused', reason });

function execute(plan: Plan, options: RunOptions): RunResult {
  const steps = new Run(plan, options);
  // Each step also sets the traps, which costs more than some steps do. Setting them once here
  // avoids that.
  const removeTraps = setRunTraps(options.own !== undefined);
  const onLog = options.debugging?.onLog;
  try {
    if (plan.workload.kind !== 'own') return steps.toEnd();
    return withHandlerLogs(onLog && ((line) => onLog(`${steps.position} ${line}`)), () =>
      steps.toEnd(),
    );
  } finally {
    removeTraps();
  }
}

function systemOf(plan: Plan, { own, ...options }: RunOptions): System {
  const subject = subjectOfPlan(plan, own);
  if (subject.kind === 'programs') throw new Error('programs run in a thread of their own');
  return subject.system(plan, options);
}

const UNDECIDED = `${UNDECIDED_HISTORY}: a bug ended the run, and the earlier answers could not be checked against the model, so one of them may be wrong`;

/**
 * One run, in steps that its driver requests. Between them the host's globals are restored, so the
 * driver may let the event loop turn.
 */
export class Run {
  readonly #plan: Plan;
  readonly #options: RunOptions;
  readonly #create: () => System;
  readonly #findings: RunFindings;
  /**
   * The system under test. Null before the first step, or if the plan does not fit the user's
   * system.
   */
  #system: System | null = null;
  #phases: Phase<RunOutcome> | null = null;
  #wait: Wait | null = null;
  #isHistoryUndecided = false;

  /** `create` is for systems that are not part of the simulator. */
  constructor(
    plan: Plan,
    options: RunOptions,
    create: () => System = () => systemOf(plan, options),
  ) {
    this.#plan = plan;
    this.#options = options;
    this.#create = create;
    this.#findings = findingsOf(plan, options, true);
  }

  /** @internal The current event and time, for a log line. */
  get position(): string {
    const world = this.#system?.world;
    return `#${Math.max(0, (world?.choices.events ?? 0) - 1)} t=${seconds(world?.now ?? 0)}`;
  }

  /** Executes the next step. Returns the result, or null if the run continues. */
  next(): RunResult | null {
    return withoutAmbient(() => this.step(), this.#options.own !== undefined);
  }

  /** @internal */
  toEnd(): RunResult {
    for (;;) {
      const result = this.next();
      if (result !== null) return result;
    }
  }

  /**
   * Like `next` without the traps, which cost more than an event. For systems whose code cannot
   * reach the host's time and randomness.
   */
  step(): RunResult | null {
    const outcome = this.#findings.during(() => this.#attempt(() => this.#step()));
    return outcome && this.#findings.listedIn(this.#conclude(this.#withHistorySoFar(outcome)));
  }

  /**
   * If the run stopped at a bug that the config lists as `known`, checks that the history up to
   * there is linearizable. Otherwise an earlier wrong answer would go unnoticed.
   */
  #withHistorySoFar(ended: RunOutcome): RunOutcome {
    const [{ identity, rule }, findings] = [ended, this.#findings];
    if (identity === undefined || rule === 'LIN' || !findings.goesOnAfter(identity)) return ended;
    const checked = this.#attempt(() => this.#system?.checkHistorySoFar?.() ?? PASS);
    if (checked.verdict === 'error' || checked.verdict === 'mistake') return checked;
    this.#isHistoryUndecided = checked.verdict === 'inconclusive';
    if (checked.identity === undefined) return ended;
    findings.goesOnAfter(checked.identity);
    return findings.prefers(checked.identity, identity) ? checked : ended;
  }

  #attempt<T extends RunOutcome | null>(action: () => T): T | RunOutcome {
    try {
      return action();
    } catch (thrown) {
      return this.#system?.outcomeOfError(thrown) ?? outcomeOfError(thrown);
    }
  }

  #step(): RunOutcome | null {
    this.#system ??= this.#create();
    this.#phases ??= this.#begin(this.#system);
    const isMet = this.#wait !== null && this.#system.advance(this.#wait);
    if (isMet === null) return null;
    const { done, value } = this.#phases.next(isMet);
    if (done) return value;
    this.#wait = value;
    return null;
  }

  *#begin(system: System): Phase<RunOutcome> {
    const { world } = system;
    system.seek?.(this.#findings);
    const { stopAt, earlyObservers, observers } = this.#options;
    const breakAt = system instanceof ProtocolSystem ? undefined : this.#options.debugging?.breakAt;
    if (breakAt !== undefined)
      world.choices.breakAt(breakAt, () => stopInDebugger(breakAt, world.members));
    system.start(earlyObservers?.(world) ?? [], observers?.(world) ?? []);
    const isMet = stopAt === undefined ? null : () => world.choices.events >= stopAt;
    const isStopped = system.work
      ? yield* system.work(isMet)
      : yield { until: this.#plan.duration, isMet };
    if (isStopped) return PASS;
    const healed = yield* system.heal();
    const held = new HeldFinding();
    let checked = PASS;
    held.attempt(() => {
      for (const observer of world.observers.end) observer.onEnd();
    });
    held.attempt(() => {
      checked = system.checkHistory();
    });
    held.release();
    return checked === PASS ? healed : checked;
  }

  #conclude(ran: RunOutcome): RunResult {
    const system = this.#system;
    if (system === null) return { ...expected(this.#plan, ran), ...NO_COUNTS };
    const finished = this.#attempt(() => {
      const late = this.#options.own === undefined ? [] : runCallbacks();
      system.world.finish();
      if (late[0] instanceof AmbientAccess)
        throw new Violation(
          'S22',
          `your code has left a promise behind, which then failed with ${describeThrown(late[0])}`,
        );
      if (late.length > 0)
        throw new UserMistake(
          'your code has left a promise behind, which then failed with',
          late[0],
        );
      return PASS;
    });
    system.clients.finish();
    system.close?.();
    return this.#result(system, expected(this.#plan, ran === PASS ? finished : ran));
  }

  #result(system: System, { verdict, ...outcome }: RunOutcome): RunResult {
    const { world, clients, trace } = system;
    const { record } = this.#options;
    const choices = world.choices.words();
    const definition = system.definitionOf?.(outcome.rule);
    const counts = system.counts();
    // A bug that the config lists as `known` does not fail the fuzzing, but it may end every run
    // early. So record whether the end-of-run checks ever ran.
    const final = Object.entries(
      (soughtBy(this.#options.own)?.known && system.finalChecks?.()) ?? {},
    ).map(([name, hasRun]) => ({
      kind: 'rule' as const,
      name,
      accepted: Number(hasRun),
      rejected: 0,
    }));
    const faults = { ...counts.faults };
    for (const name of knobClassesOf(this.#plan)) {
      if (system.supports(name)) faults[name] = (faults[name] ?? 0) + 1;
    }

    return {
      // If this literal began with a spread, V8 would create a new hidden class for each result.
      verdict,
      ...outcome,
      ...(definition !== undefined && { definition }),
      hash: world.choices.hash,
      events: world.choices.events,
      simulatedMicros: world.now,
      operations: { ...clients.counts },
      ...counts,
      ...(this.#isHistoryUndecided && { warnings: [...(counts.warnings ?? []), UNDECIDED] }),
      ...(final.length > 0 && { handlers: [...(counts.handlers ?? []), ...final] }),
      faults,
      notes: Object.fromEntries(world.notes),
      checkpoints: world.choices.checkpoints,
      ...(choices !== null && { choices }),
      ...(record?.history === true && { history: clients.history() }),
      ...(trace !== null && { trace: trace.lines }),
      ...(record?.digests && { digests: world.digests }),
    };
  }
}

/** The result of a run that could not begin. */
export const NO_COUNTS: Omit<RunResult, keyof RunOutcome> = {
  hash: '0000000000000000',
  events: 0,
  simulatedMicros: 0,
  operations: { invoked: 0, acknowledged: 0, reads: 0, writes: 0, failed: 0, info: 0, open: 0 },
  faults: {},
  rules: {},
  messages: {},
  sometimes: {},
  notes: {},
  checkpoints: [],
};
