/**
 * Runs a few more operations after the last fault, so that the linearizability check can detect
 * lost data. These final operations may reveal a violation, but otherwise do not change the verdict
 * of a run.
 */
import type { Model, Operation } from '#check';
import type { Micros } from '#simulator';
import {
  acceptedByJson,
  checkAgainstModel,
  type Phase,
  type RunOutcome,
  UserMistake,
} from '#simulator';
import type { SeenOperation } from '../define.ts';
import { awaitClients, type Workload } from './phases.ts';

/** How long to wait for operations to succeed after the faults have ended. */
const SUCCEEDS_WITHIN: Micros = 60_000_000;
/**
 * If the user defines no `afterwards` function, the clients resume their normal workload. After the
 * first success they continue until this many operations have succeeded or this many µs have
 * passed. One success is not enough, since it may be a write, which cannot reveal lost data.
 */
const RESUMED = { operations: 10, within: 2_000_000 } as const;
/**
 * The user's `afterwards` function is repeated until all its operations have succeeded. But an
 * operation that has never succeeded in the run may be unable to. Stop waiting for such an
 * operation after this many partly successful calls.
 */
const MAX_PARTIAL_CALLS = 10;

const MISSED = 'after the faults of a run, so the model may have missed a lost write.';
const NONE_SUCCEEDED = `succeeded within ${SUCCEEDS_WITHIN / 1e6} s ${MISSED}`;
const UNDECIDED =
  'the model could not judge the final operations of a run, so it may have missed a lost write. In the function afterwards, use only read operations that the model defines.';

const keyOf = ({ name, input }: SeenOperation): string =>
  JSON.stringify(acceptedByJson([name, input]));

export class FinalOperations {
  readonly warnings: string[] = [];
  readonly #parts: Workload;
  /** The client that `beginEarly` started, and the number of operations at that time. */
  #early: { readonly client: string; readonly after: number } | null = null;
  /** The number of operations and their history at the time that `run` was called. */
  #before: { readonly count: number; readonly history: readonly Operation[] } | null = null;

  constructor(parts: Workload) {
    this.#parts = parts;
  }

  /** The operations of the normal workload, without those that this class has started. */
  get others(): readonly SeenOperation[] {
    const early = this.#early;
    return this.#parts.seen.operations
      .slice(0, this.#before?.count)
      .filter(({ id, client }) => client !== early?.client || id <= early.after);
  }

  /**
   * Lets an idle client start the final reads now. Clients that are still busy could otherwise
   * overwrite the evidence of a lost write.
   */
  beginEarly(): void {
    const { seen, iterations } = this.#parts;
    const client = iterations.pollWhileBusy();
    if (client !== undefined) this.#early = { client, after: seen.operations.length };
  }

  *run(): Phase<void> {
    const { world, seen, iterations } = this.#parts;
    // Save the history that `check` falls back on. It includes an operation from `beginEarly` if
    // the normal workload also uses that operation's name, because other clients may have seen its
    // effect.
    const names = new Set(this.others.map(({ name }) => name));
    const history = seen.history().filter(({ f }) => names.has(f));
    this.#before = { count: seen.operations.length, history };

    const until = world.deadline(SUCCEEDS_WITHIN);
    yield* iterations.hasAfterwards ? this.#poll(until) : this.#resume(until);
  }

  /** Checks the whole history. If that is inconclusive, checks it without the final operations. */
  check(model: Model, history: readonly Operation[]): RunOutcome {
    const before = this.#before?.history ?? history;
    if (before.length === history.length) return checkAgainstModel(model, history);
    try {
      const whole = checkAgainstModel(model, history);
      if (whole.verdict !== 'inconclusive') return whole;
    } catch (thrown) {
      // A user's model may throw on an operation that it does not define.
      if (!(thrown instanceof UserMistake)) throw thrown;
    }
    const outcome = checkAgainstModel(model, before);
    if (outcome.verdict === 'pass') this.warnings.push(UNDECIDED);
    return outcome;
  }

  /**
   * Calls the program's `afterwards` function again and again, until each of its operations has
   * succeeded once. The operations need not all succeed in the same call.
   */
  *#poll(until: Micros): Phase<void> {
    const { seen, iterations } = this.#parts;
    const { finalCalls } = iterations;
    const { successes } = seen;
    const successesIn = (all: readonly SeenOperation[]): Set<string> =>
      new Set(all.filter((one) => seen.hasSucceeded(one)).map(keyOf));
    const failing = (): readonly SeenOperation[] => {
      const done = successesIn(finalCalls.flat());
      return (finalCalls.at(-1) ?? []).filter(
        (one) => one.outcome !== 'open' && !done.has(keyOf(one)),
      );
    };
    const possible = successesIn(seen.operations);
    const isDone = (): boolean => {
      const calls = finalCalls.filter((call) => call.some((one) => seen.hasSucceeded(one))).length;
      return (
        calls > 0 &&
        failing().every((one) => calls >= MAX_PARTIAL_CALLS && !possible.has(keyOf(one)))
      );
    };

    if (!isDone()) iterations.pollAfterwards(isDone);
    while (!isDone()) {
      const { length } = finalCalls;
      if (!(yield { until, isMet: () => finalCalls.length > length })) break;
    }

    const [failed] = failing();
    if (!isDone() && seen.successes === successes)
      this.warnings.push(
        `no operation of afterwards() ${NONE_SUCCEEDED} Let it read the data with operation().`,
      );
    else if (failed !== undefined)
      this.warnings.push(`the operation ${failed.name} kept failing ${MISSED}`);
  }

  *#resume(until: Micros): Phase<void> {
    const { world, seen, iterations } = this.#parts;
    const { successes } = seen;
    iterations.resume();
    if (!(yield* awaitClients(this.#parts, until, () => seen.successes > successes))) {
      this.warnings.push(
        `no operation ${NONE_SUCCEEDED} To demand recovery, add a rule to eventually.`,
      );
      return;
    }
    const isMet = (): boolean => seen.successes >= successes + RESUMED.operations;
    yield { until: world.now + RESUMED.within, isMet };
  }
}
