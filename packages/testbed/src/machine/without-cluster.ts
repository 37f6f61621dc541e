/**
 * Runs the plans that need no cluster, for a definition with tables: a search, or a given list of
 * calls. If a search finds a failure, its calls are shrunk, and the result of replaying them is
 * returned.
 */

import type {
  FindingIdentity,
  Plan,
  Recorded,
  RunOptions,
  RunResult,
} from '../../../../sim/src/index.ts';
import {
  ChoiceLog,
  EventKind,
  expected,
  FIRST_DATE,
  identityText,
  isSameFinding,
  knownEntryOf,
  MachineFailure,
  NO_COUNTS,
  outcomeOfError,
  PASS,
  type PlannedCall,
  RunFindings,
  type RunOutcome,
  searchBudget,
  shown,
  stopInDebugger,
  USE_TIME,
  UserMistake,
  type WithoutCluster,
  withHandlerLogs,
  withoutAmbient,
} from '../../../../sim/src/index.ts';
import { Hash64 } from '../../../codec/src/index.ts';
import { isValidCaller } from './callers.ts';
import { recordingOf } from './findings/recording.ts';
import { needsRepeats, type Replayed, replay, trailingUpgrade } from './findings/replay.ts';
import { shrinkSteps } from './findings/shrink.ts';
import { describeStep } from './findings/transcript.ts';
import { historyOf } from './runner/model-state.ts';
import { ALL_CHECKS, type Runner } from './runner/runner.ts';
import { Session } from './runner/session.ts';
import {
  fromPlanned,
  type RunnerStep,
  type Taken,
  toPlanned,
  withoutSkew,
} from './runner/steps.ts';
import { Search } from './search/search.ts';
import type { TableApplication } from './tables/application.ts';
import type { Workload } from './workload.ts';
import { refusalOf } from './written-calls.ts';

type Asked = NonNullable<RunOptions['record']>;

interface Played {
  readonly result: RunResult;
  readonly replayed: Replayed | null;
}

const NOT_REPEATED =
  'The same calls passed when they ran again. Likely cause: module state, such as a cache outside of the state. Move it into state().';

/** Silences the handlers' logs. They are printed only when a finding's calls are replayed. */
const quietly = <T>(action: () => T): T => withHandlerLogs(undefined, action);

/** The operations that a search for a given finding may spend, which takes a few seconds. */
const BUDGET_FOR_ONE = 30_000;

export class RunsWithoutCluster implements WithoutCluster {
  readonly application: TableApplication;
  readonly workload: Workload;

  constructor(application: TableApplication, workload: Workload) {
    this.application = application;
    this.workload = workload;
  }

  run(plan: Plan, asked: Asked = {}, breakAt?: number): RunResult {
    return this.#play(plan, asked, breakAt).result;
  }

  record(plan: Plan, asked: Asked = {}): Recorded {
    const { result, replayed } = this.#play(plan, { ...asked, choices: true });
    return { result, recording: recordingOf(plan, result, replayed) };
  }

  shrink(plan: Plan): ReturnType<WithoutCluster['shrink']> {
    return quietly(() => this.#shrink(plan));
  }

  #shrink(plan: Plan): ReturnType<WithoutCluster['shrink']> {
    const { result, replayed } = this.#play(plan, {});
    const failure = replayed?.failure;
    if (!failure) return { calls: result.calls ?? [], finished: true };
    const given = (plan.calls ?? result.calls!).map(fromPlanned);
    return withoutAmbient(() => {
      const { steps, isFinished } = shrinkSteps(this.application, given, failure, plan.tables);
      return { calls: plannedCalls(this.#replay(plan, steps)), finished: isFinished };
    }, true);
  }

  searchFor(plan: Plan, wanted: FindingIdentity): readonly PlannedCall[] | undefined {
    const isOther = (one: FindingIdentity): boolean => !isSameFinding(wanted, one);
    const search = (): Played => this.#search(plan, {}, isOther, BUDGET_FOR_ONE);
    return new RunFindings({ wanted }).during(() => withoutAmbient(search, true)).result.calls;
  }

  #play(plan: Plan, asked: Asked, breakAt?: number): Played {
    const { calls } = plan;
    try {
      return withoutAmbient(
        () =>
          calls
            ? playedOf(plan, this.#diagnosed(plan, stepsOf(calls), breakAt), asked)
            : this.#search(plan, asked),
        true,
      );
    } catch (thrown) {
      return { result: { ...outcomeOfError(thrown), ...NO_COUNTS }, replayed: null };
    }
  }

  /**
   * Runs the search. It continues past findings that `isSetAside` accepts, by default known ones.
   */
  #search(
    plan: Plan,
    asked: Asked,
    isSetAside = (one: FindingIdentity): boolean =>
      knownEntryOf(this.application.config.known, one) !== undefined,
    budget = searchBudget(plan),
  ): Played {
    const session = new Session(this.application, plan.tables);
    const log = new ChoiceLog(asked.choices === true);
    const search = new Search(session, plan, log);
    const met = new Map<string, FindingIdentity>();
    let found!: MachineFailure;
    const goesOn = (thrown: MachineFailure): boolean => {
      const { steps } = search;
      // The search defers some checks, so a replay with all checks may fail differently.
      found = (isSetAside(thrown.identity()) ? null : this.#replay(plan, steps).failure) ?? thrown;
      // A failure of the initial state cannot be skipped, since the search has no other state.
      if (steps.length === 0 || !isSetAside(found.identity())) return false;
      met.set(identityText(found.identity()), found.identity());
      return true;
    };
    const searched = (): Pick<RunResult, 'search' | 'known'> => ({
      search: search.depth,
      ...(met.size > 0 && { known: [...met.values()] }),
    });

    try {
      quietly(() => search.run(budget, goesOn));
      return { result: { ...resultOf(plan, PASS, session, log), ...searched() }, replayed: null };
    } catch (thrown) {
      if (!(thrown instanceof MachineFailure)) throw thrown;
      const shrunk = this.#shrunk(plan, session, search.steps, found);
      const { result, replayed } = playedOf(plan, shrunk, asked);
      return { result: { ...result, ...warningsOf(session), ...searched() }, replayed };
    }
  }

  #shrunk(plan: Plan, session: Session, given: RunnerStep[], found: MachineFailure): Replayed {
    this.application.deadline?.onFinding();
    const { steps, isFinished } = quietly(() =>
      shrinkSteps(this.application, given, found, plan.tables),
    );
    const again = this.#diagnosed(plan, steps);
    if (!isFinished && again.taken.length > 1)
      session.parts.checker.watch.warn(
        'shrinking',
        () =>
          `shrinking gave up at ${again.taken.length} steps, so some of them may have nothing to do with the failure`,
      );
    const failure =
      again.failure ??
      new MachineFailure(0, found.check, { ...found.finding, advice: NOT_REPEATED });
    return { ...again, failure };
  }

  /** Replays the steps, and adds advice if they fail only with clock skew. */
  #diagnosed(plan: Plan, steps: readonly RunnerStep[], breakAt?: number): Replayed {
    const replayed = this.#replay(plan, steps, breakAt);
    if (breakAt !== undefined) return replayed;
    const { failure } = replayed;
    if (failure === null || needsRepeats(failure) || !steps.some(({ skew }) => skew))
      return replayed;
    const exact = quietly(() => this.#replay(plan, steps.map(withoutSkew))).failure;
    if (isSameFinding(failure.identity(), exact?.identity())) return replayed;
    const advice = [USE_TIME, failure.finding.advice ?? []].flat().join(' ');
    return {
      ...replayed,
      failure: new MachineFailure(0, failure.check, { ...failure.finding, advice }),
    };
  }

  #replay(plan: Plan, steps: readonly RunnerStep[], breakAt?: number): Replayed {
    // Event 0 is the initial state, so event n is step n.
    if (breakAt === 0) stopInDebugger(breakAt, null);
    return replay(new Session(this.application, plan.tables), steps, (runner, step, at) => {
      if (breakAt === at + 1) stopInDebugger(breakAt, step);
      if (isTakable(runner, step, at)) runner.take(step, ALL_CHECKS);
    });
  }
}

function stepsOf(calls: readonly PlannedCall[]): RunnerStep[] {
  try {
    return calls.map(fromPlanned);
  } catch (thrown) {
    throw new UserMistake((thrown as Error).message);
  }
}

/**
 * Whether a saved step can be run. Throws UserMistake if it does not fit the definition, so that an
 * outdated scenario cannot pass by doing nothing. A step that a fix may have ruled out is skipped
 * with a note.
 */
function isTakable(
  { version: { spec, isEarlier }, waiting, session }: Runner,
  step: RunnerStep,
  at: number,
): boolean {
  const refuse = (problem: string): never => {
    throw new UserMistake(`calls[${at}]: ${problem}`);
  };
  if ('upgrade' in step && !isEarlier)
    refuse(
      'an upgrade needs an earlier definition as before in the config, and can happen only once. Remove this step',
    );
  if ('effect' in step && !waiting.some(({ key }) => key === step.effect))
    session.parts.checker.watch.warn(
      'no effect',
      () => `calls[${at}] did nothing, since no effect with its key was waiting`,
    );
  if (!('f' in step)) return true;
  const refusal = refusalOf(spec, step, `calls[${at}]`);
  if (!isValidCaller(spec, step.caller, null))
    refuse(`${shown(step.caller)} is not a valid caller of this definition. Correct or remove it`);
  if (refusal !== null)
    session.parts.checker.watch.warn('skipped', () => `calls[${at}] was skipped, since ${refusal}`);
  return refusal === null;
}

const plannedCalls = (replayed: Replayed): PlannedCall[] => [
  ...replayed.taken.map(toPlanned),
  ...trailingUpgrade(replayed),
];

function playedOf(plan: Plan, replayed: Replayed, asked: Asked): Played {
  const { taken, failure, runner } = replayed;
  const log = new ChoiceLog(asked.choices === true);
  log.add(EventKind.Boot, 0, 0, 0, 0);
  for (const one of taken) {
    // The failing step's outcome is not hashed, since module state makes it differ between runs.
    const isFailing = failure !== null && one === taken.at(-1);
    log.add(
      EventKind.ClientInvoke,
      (one.time + one.waited - FIRST_DATE) * 1000,
      0,
      isFailing ? 0 : digestOf(one),
      one.seed,
    );
  }
  const result = {
    ...resultOf(plan, failure === null ? PASS : outcomeOf(failure), runner.session, log),
    simulatedMicros: (runner.time - FIRST_DATE) * 1000,
    calls: plannedCalls(replayed),
    ...(asked.history && { history: historyOf(runner.session.application.spec, taken) }),
    ...(asked.trace && { trace: taken.map((one, at) => `#${at + 1} ${describeStep(one).title}`) }),
  };
  return { result, replayed };
}

/** The messages of exceptions differ between versions of Node, so they are left out. */
function digestOf({ transactions }: Taken): number {
  const hash = new Hash64();
  for (const { task, outcome } of transactions) {
    hash.text(task.name);
    if (outcome.answer !== null) hash.bytes(outcome.answer[0]);
    for (const [name, bytes] of outcome.writes) hash.text(name).bytes(bytes ?? new Uint8Array());
  }
  return hash.digest().lo | 0;
}

function outcomeOf(failure: MachineFailure): RunOutcome {
  const { check, finding, sentence } = failure;
  const rule = check === 'LIN' ? { rule: check } : { rule: 'MACHINE', check };
  const identity = failure.identity();
  return { verdict: 'violation', ...rule, finding, identity, sentence, reason: null };
}

function warningsOf({ parts }: Session): Pick<RunResult, 'warnings'> {
  const { warnings } = parts.checker.watch;
  return warnings.length > 0 ? { warnings } : {};
}

function resultOf(plan: Plan, outcome: RunOutcome, session: Session, log: ChoiceLog): RunResult {
  const { handlers } = session.parts.progress;
  const [writes, reads] = ['command', 'query'].map((wanted) =>
    handlers.reduce(
      (sum, { kind, accepted, rejected }) => sum + (kind === wanted ? accepted + rejected : 0),
      0,
    ),
  ) as [number, number];
  const choices = log.words();
  return {
    ...expected(plan, outcome),
    ...NO_COUNTS,
    hash: log.hash,
    events: log.events,
    operations: {
      ...NO_COUNTS.operations,
      invoked: reads + writes,
      acknowledged: reads + writes,
      reads,
      writes,
    },
    handlers,
    ...warningsOf(session),
    ...(choices !== null && { choices }),
  };
}
