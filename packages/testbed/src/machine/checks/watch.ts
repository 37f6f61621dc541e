/**
 * Observes every function of a definition while it runs, to detect whether it depends on the host,
 * changes built-in objects, or mistakes the cluster time for a date.
 */

import {
  culpritOf,
  current,
  type HostUse,
  HostUses,
  runCallbacks,
  TIMER_HORIZON,
} from '../../../../../sim/src/index.ts';
import type { Operation, Schema, Spec } from '../../../../machine/src/index.ts';
import { BuiltIns } from './built-ins.ts';
import { checkCallbacks, collectingPromises, ignoreRejections } from './promises.ts';
import { SchemaConstants } from './schema-constants.ts';

export const NO_DATE =
  'Cluster time counts milliseconds from 0, and is not a date. Let the caller send a duration, or the current date';

export const NO_PROMISE =
  'An error in the promise does not fail the call, and its callbacks have no time limit. Remove async from the functions that the handler calls';

const blockingText = (handler: string, called: string): string =>
  `${handler} calls ${called}, which blocks. The member cannot answer other requests during that call, and stops a handler at its time limit. Do that work before the call, or in an effect`;

/**
 * A few Dates near the cluster time could come from random inputs. This many get a warning, and are
 * a finding if each is exactly that time.
 */
const DATES_OF_TIME = 5;
/** A deadline in the years 2000 to 2100 is taken to be a date. A later one may mean "never". */
const CALENDAR = [Date.UTC(2000, 0), Date.UTC(2100, 0)] as const;

/**
 * Returns the parts of the state that a handler's callbacks could change, or null if they are not
 * to be judged, since the handler itself has failed.
 */
type Held<T> = (returned: T) => unknown[] | null;

const holding =
  (state: unknown): Held<unknown> =>
  (returned) =>
    returned instanceof Promise ? null : [state];

/** A handler has made Dates of the cluster time. */
export class TimeAsDate extends Error {}

const outputOf = (result: object): unknown => ('value' in result ? result.value : undefined);

export class Watch extends HostUses {
  /** The timer whose `at` has thrown, or has returned no time. */
  failedTimer: string | null = null;
  /** Counts slow calls, such as password hashing. */
  slowCalls = 0;
  /** The cluster time that the running handler was given. */
  #time = Infinity;
  #isQuiet = false;
  readonly #builtIns = new BuiltIns();
  readonly #constants = new SchemaConstants();
  readonly #dates = new Map<string, Set<number>>();
  /** Those of the Dates that were exactly the cluster time. */
  readonly #exact = new Map<string, Set<number>>();
  #timeAsDate: TimeAsDate | null = null;

  /**
   * Suppresses warnings about the host and dates, as for probes at times that no cluster reaches.
   */
  quietly<T>(action: () => T): T {
    this.#isQuiet = true;
    try {
      return action();
    } finally {
      this.#isQuiet = false;
    }
  }

  /**
   * Runs code that may depend on the host: an invariant, or any function of a machine with tables.
   */
  anywhere<T>(handler: string, run: () => T, held: Held<T> = () => []): T {
    return this.quietly(() => this.#handle(handler, Infinity, run, held));
  }

  of(spec: Spec): Spec {
    const operations = (kind: string, all: Spec['commands']): Spec['commands'] =>
      new Map(
        Array.from(all, ([name, one]) => [name, this.#operation(`the ${kind} ${name}`, name, one)]),
      );
    const timers = Array.from(spec.timers, ([name, { at, run }]) => {
      const timer = { at: this.#deadline(name, at), run: this.#timer(`the timer ${name}`, run) };
      return [name, timer] as const;
    });
    const { migrate } = spec;
    return {
      ...spec,
      state: () => this.during('state()', spec.state),
      migrate: migrate && ((...given) => this.during('migrate()', () => migrate(...given))),
      commands: operations('command', spec.commands),
      queries: operations('query', spec.queries),
      timers: new Map(timers),
    };
  }

  #operation(handler: string, name: string, operation: Operation): Operation {
    const { input, run } = operation;
    return {
      ...operation,
      input: input && this.#schema(`the schema of ${name}`, input),
      run: (state, given, context) =>
        this.#handle(handler, context.time, () => run(state, given, context), holding(state)),
    };
  }

  #schema(handler: string, schema: Schema): Schema {
    const standard = schema['~standard'];
    const validate: typeof standard.validate = (value) => {
      const once = () => this.during(handler, () => standard.validate(value));
      const result = once();
      const output = outputOf(result);
      if (typeof output === 'object')
        this.#constants.note(handler, value, output, outputOf(once()));
      return result;
    };
    return { '~standard': { validate } };
  }

  #timer<State, Context extends { readonly time: number }>(
    handler: string,
    run: (state: State, context: Context) => void,
  ): typeof run {
    return (state, context) =>
      this.#handle(handler, context.time, () => run(state, context), holding(state));
  }

  #deadline<State, At>(name: string, at: (state: State) => At): typeof at {
    const handler = `at() of the timer ${name}`;
    return (state) => {
      this.failedTimer = name;
      const deadline = this.during(handler, () => at(state));
      const time: unknown = deadline ?? Infinity;
      if (typeof time !== 'number' || Number.isNaN(time)) return deadline;

      this.failedTimer = null;
      if (time >= CALENDAR[0] && time < CALENDAR[1]) {
        this.warn(
          handler,
          () => `the timer ${name} is set to a date, and will not run for decades. ${NO_DATE}`,
        );
      }
      return deadline;
    };
  }

  #handle<T>(handler: string, time: number, run: () => T, held: Held<T>): T {
    this.#time = time;
    this.failedTimer = null;
    const promises: Promise<unknown>[] = [];
    let objects: unknown[] | null = null;
    try {
      const returned = collectingPromises(promises, () => this.during(handler, run));
      if (promises.length > 0) objects = held(returned);
      if (objects !== null) checkCallbacks(objects);
      if (this.#timeAsDate !== null && !this.#isQuiet) throw this.#timeAsDate;
      return returned;
    } finally {
      if (promises.length > 0)
        this.warn(`${handler} promise`, () => `${handler} creates a promise. ${NO_PROMISE}`);
      if (promises.length > 0 && objects === null) {
        ignoreRejections(promises);
        // Otherwise the next handler would be blamed for them.
        runCallbacks();
      }
      this.#time = Infinity;
      // If this throws, it replaces any other exception, since the pollution is the likely cause.
      this.#builtIns.restore();
      this.#constants.restore();
    }
  }

  /** Reports a blocking function that a handler has called, or has in its source. */
  noteBlocking(handler: string, called: string): void {
    this.slowCalls += 1;
    this.warn(`${handler} ${called}`, () => blockingText(handler, called));
  }

  protected override heard(use: HostUse): void {
    if (use.kind === 'blocking') this.noteBlocking(current.handler!, use.called);
    if (this.#isQuiet) return;
    super.heard(use);
    const { epoch = 0 } = use;
    if (epoch < this.#time || epoch > TIMER_HORIZON) return;

    const handler = current.handler!;
    if (
      epoch === this.#time &&
      this.#exact.getOrInsert(handler, new Set()).add(epoch).size === DATES_OF_TIME
    )
      this.#timeAsDate ??= new TimeAsDate(culpritOf(use) ?? handler);

    const dates = this.#dates.get(handler) ?? new Set();
    if (dates.size === DATES_OF_TIME) return;
    this.#dates.set(handler, dates.add(epoch));
    if (dates.size < DATES_OF_TIME) return;
    this.warn(
      `${handler} epoch`,
      () => `${culpritOf(use)} makes a Date of the cluster time, which is in 1970. ${NO_DATE}`,
    );
  }
}
