/** Unit tests of a definition with tables, on the runner of the search. */

import {
  MachineFailure,
  RunFindings,
  sealedIn,
  withoutAmbient,
} from '../../../../sim/src/index.ts';
import { assertOptions } from '../../../basics/src/index.ts';
import { isError } from '../../../codec/src/index.ts';
import {
  assertMayCall,
  type EffectErrorOptions,
  type Group,
  type Input,
  type MachineDefinition,
  publicNames,
  type Result,
  resultOf,
} from '../../../machine/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import { configOf, hasDefinition } from '../config/define.ts';
import type { AnyCaller, AnyDefinition, DefinitionConfig } from '../machine/config.ts';
import { isTransactional } from '../machine/model.ts';
import { type Checks, Runner } from '../machine/runner/runner.ts';
import { Session } from '../machine/runner/session.ts';
import type { RunnerStep, Taken, WaitingEffect } from '../machine/runner/steps.ts';
import { TableApplication } from '../machine/tables/application.ts';
import { SimulationFailure } from './failure-message.ts';
import { learnSecretsOfTest } from './learn-secrets.ts';
import { replayCalls } from './replay-calls.ts';

// biome-ignore lint/suspicious/noExplicitAny: these values have types only at run time.
type Any = any;

type Method<Handler> =
  undefined extends Input<Handler>
    ? (input?: Input<Handler>) => Result<Handler>
    : (input: Input<Handler>) => Result<Handler>;

type Methods<All> = unknown extends All
  ? Any
  : {
      readonly [Name in keyof All as All[Name] extends { readonly internal: true }
        ? never
        : Name]: Method<All[Name]>;
    };

/** Each method returns its result at once, or throws RejectedError. */
export interface TestCalls<Commands, Queries> {
  readonly commands: Methods<Commands>;
  readonly queries: Methods<Queries>;
}

/** An effect that was emitted, and waits for the test. Its `run` is never called. */
export interface TestEffect {
  readonly input: Any;
  readonly key: string;
  /** Ends it, and passes the result to its `onResult` command. A second result is ignored. */
  resolve(result?: unknown): void;
  /** Lets one run throw. The options are those of an `EffectError`, or that error itself. */
  fail(options?: EffectErrorOptions): void;
  /** This is set once the effect was cancelled, has reached a bound, or has failed for good. */
  readonly abandoned: 'cancelled' | 'maxAttempts' | 'maxAge' | 'final' | undefined;
  /** Ends an effect that is `abandoned`, and runs its `onAbandoned` command. */
  abandon(): void;
}

/** What `testMachine` returns. Its own `commands` and `queries` have no caller. */
export interface TestMachine<State = Any, Commands = Any, Queries = Any>
  extends TestCalls<Commands, Queries> {
  /**
   * The same operations, for a caller as handlers get it. No token is needed. Undefined stands for
   * a user without a token: a visitor, who can call only public operations.
   */
  as(caller: AnyCaller | undefined): TestCalls<Commands, Queries>;
  /** Returns what `read` returns for the current rows. */
  read<T>(read: (state: State) => T): T;
  /**
   * Changes rows as a command would, and returns what `change` returns. A model is no longer asked.
   */
  write<T>(change: (state: State) => T): T;
  /** The effects of this name that wait, oldest first. */
  effects(name: string): readonly TestEffect[];
  /** Moves the clock by these ms. Each timer runs at its deadline. */
  advance(milliseconds: number): void;
  /** The date in ms. Setting a later one is a jump, after which timers run late. */
  time: number;
  /** The random values of the next step follow from this. Each step adds 1. */
  seed: number;
  /** Inside handlers, `Date` and the other clocks are this many ms ahead of `time`. Initially 0. */
  skew: number;
  /** With the option `before`: migrates the rows, and goes on with the current version. */
  upgrade(): void;
  /**
   * Replays the calls of a saved failure. Fixed code may reject the last call. Throws if it rejects
   * an earlier one, if an earlier step finds no waiting effect, if an operation no longer exists, or
   * if the shape of an input has changed.
   */
  replay(calls: (app: TestMachine) => unknown): void;
}

/** A handler runs once, so that a spy or a breakpoint sees each call once. */
const CHECKS: Checks = { invariants: true, repeats: false };
const MAX_TIMER_STEPS = 100_000;

/**
 * Runs a definition with tables in this process, without a port, a disk or a token. Each step
 * checks the invariants, and the rules and the model of a config. A step that breaks one, or whose
 * handler throws, throws SimulationFailure.
 *
 * @example
 * ```ts
 * const app = testMachine(machine);
 * app.as({ id: 'ann' }).commands.book({ seat: 3 });
 * assert.equal(app.queries.free(), 49);
 * ```
 */
export function testMachine<State extends object, Commands, Queries>(
  tested: MachineDefinition<State, Commands, Queries> | DefinitionConfig<State, Commands, Queries>,
): TestMachine<State, Commands, Queries>;
/** Begins on the version that the config names as `before`, until `upgrade()`. */
export function testMachine(
  config: DefinitionConfig,
  options: { readonly before: true },
): TestMachine;
export function testMachine(
  tested: AnyDefinition | DefinitionConfig,
  { before = false } = {},
): TestMachine {
  learnSecretsOfTest();
  const runner = createRunner(tested, before);
  const { application, parts } = runner.session;
  let skew = 0;
  const take = (step: RunnerStep): Taken =>
    checked(runner, () => runner.take({ skew, ...step }, CHECKS));
  const specs = [application.spec, ...(before ? [application.earlier!] : [])];

  function callsBy(requester: 'server' | 'user', caller?: unknown): TestCalls<Any, Any> {
    const method = (group: Group, f: string) => (input: unknown, options?: unknown) => {
      assertOptions(options, {});
      if (requester === 'user' && caller === undefined)
        assertMayCall(runner.version.spec, group, f, 'visitor');
      return resultOf(f, take({ f, input, caller }).answer);
    };
    const methods = (group: Group): object =>
      Object.fromEntries(
        specs.flatMap((spec) => publicNames(spec[group])).map((f) => [f, method(group, f)]),
      );
    return { commands: methods('commands'), queries: methods('queries') };
  }

  function testEffectOf({ key, name, input }: WaitingEffect): TestEffect {
    const now = (): WaitingEffect | undefined => runner.waiting.find((one) => one.key === key);
    return {
      key,
      input: structuredClone(input),
      resolve: (result) => void take({ effect: key, result }),
      fail: ({ retryAfter, final } = {}) =>
        void take({ effect: key, fails: true, retryAfter, final }),
      get abandoned() {
        return now()?.abandoned?.reason;
      },
      abandon() {
        if (now() !== undefined && now()!.abandoned === undefined)
          throw new UsageError(
            `this effect ${name} is not abandoned: first cancel it, fail() it up to its maxAttempts, or advance() to its maxAge`,
          );
        take({ effect: key, abandons: true });
      },
    };
  }

  checked(runner, () => runner.start(CHECKS));
  const app: TestMachine = {
    ...callsBy('server'),
    as(caller) {
      if (specs.some((spec) => spec.caller !== undefined)) return callsBy('user', caller);
      throw new UsageError('this definition has no caller: call commands and queries without as()');
    },
    read: (read) =>
      checked(runner, () => runner.version.read('read()', runner.rows, runner.time, ofTest(read))),
    write: (change) => checked(runner, () => runner.write(ofTest(change), CHECKS)) as Any,
    effects(name) {
      const names = specs.flatMap(({ effects }) => [...effects.keys()]);
      if (!names.includes(name))
        throw new UsageError(
          `there is no effect ${name}; the definition has: ${names.join(', ') || 'none'}`,
        );
      return runner.waiting.filter((effect) => effect.name === name).map(testEffectOf);
    },
    advance: (milliseconds) =>
      checked(runner, () => advance(runner, assertForward(milliseconds), skew)),
    get time() {
      return runner.time;
    },
    set time(time) {
      take({ wait: assertForward(time - runner.time) });
    },
    get seed() {
      return runner.seed;
    },
    set seed(seed) {
      if (!Number.isSafeInteger(seed)) throw new UsageError(`seed must be an integer, not ${seed}`);
      runner.seed = seed;
    },
    get skew() {
      return skew;
    },
    set skew(given) {
      if (!Number.isSafeInteger(given))
        throw new UsageError(`skew must be a whole number of milliseconds, not ${given}`);
      skew = given;
    },
    upgrade() {
      if (runner.version === parts.current)
        throw new UsageError(
          'upgrade() cannot be called, since the current version runs already: begin with testMachine(config, { before: true })',
        );
      take({ upgrade: true });
    },
    replay: (calls) => replayCalls(app, () => runner.version.spec, calls),
  };
  return app;
}

function createRunner(tested: AnyDefinition | DefinitionConfig, startsEarlier: boolean): Runner {
  const config = configOf(tested);
  if (!hasDefinition(Object(config)) || isTransactional(config.machine.spec) === false)
    throw new UsageError(
      'testMachine needs a definition with tables, or its config. For other machines, use runCommands',
    );
  const session = new Session(new TableApplication(config));
  const { before, current } = session.parts;
  if (startsEarlier && before === undefined)
    throw new UsageError(
      'the option before: true needs a config that names the earlier version: testMachine({ machine, before }, { before: true })',
    );
  return new Runner(session, startsEarlier ? before! : current);
}

function checked<T>(runner: Runner, action: () => T): T {
  try {
    const { known } = runner.session.application.config;
    return new RunFindings({ known }).during(() => withoutAmbient(action, true));
  } catch (thrown) {
    if (!(thrown instanceof MachineFailure)) throw thrown;
    const cause = runner.last.transactions.at(-1)?.outcome.failure?.thrown;
    throw Object.assign(new SimulationFailure(thrown.sentence), isError(cause) && { cause });
  }
}

function assertForward(milliseconds: number): number {
  if (Number.isSafeInteger(milliseconds) && milliseconds >= 0) return milliseconds;
  throw new UsageError(
    `the test's clock cannot move by ${milliseconds} ms. It starts on 1 January 2030, and moves only forward, by whole milliseconds`,
  );
}

function advance(runner: Runner, milliseconds: number, skew: number): void {
  const end = runner.time + milliseconds;
  for (let steps = 0; steps === 0 || runner.time < end; steps += 1) {
    if (steps === MAX_TIMER_STEPS)
      throw new UsageError(
        `advance(${milliseconds}) has stopped after ${MAX_TIMER_STEPS} deadlines of timers. To move the clock in one jump, write: app.time += ${milliseconds}`,
      );
    runner.take(
      {
        skew,
        wait: Math.min(end - runner.time, runner.dueAt === Infinity ? Infinity : runner.untilTimer),
      },
      CHECKS,
    );
  }
}

/** The callbacks of `read` and `write` are the test's own code, which may read its fixtures. */
function ofTest<State, T>(callback: (state: State) => T): typeof callback {
  return (state) => sealedIn(undefined, () => callback(state));
}
