/**
 * Runs a few more operations after the last fault, so that the linearizability check can detect
 * lost data. A run whose final operations keep failing does not pass, since a service that has
 * destroyed its data often answers with nothing but errors.
 */

import type { Micros } from '../../../../sim/src/index.ts';
import {
  checkAgainstModel,
  inconclusive,
  type Phase,
  type RunOutcome,
  shown,
  UNDECIDED_HISTORY,
  UserMistake,
  Violation,
} from '../../../../sim/src/index.ts';
import type { Model, Operation } from '../../../check/src/index.ts';
import type { SeenOperation } from '../define.ts';
import { describeLosses } from './disk-advice.ts';
import { awaitClients, type Workload } from './phases.ts';
import { keyOf, ResumedTries } from './resumed-tries.ts';

export const READABLE = 'READABLE';

/** How long to wait for operations to succeed after the faults have ended. */
const SUCCEEDS_WITHIN: Micros = 60_000_000;
/**
 * If the user defines no `afterwards` function, the clients resume their normal workload. After the
 * first success they continue until this many operations have succeeded or this many µs have
 * passed. One success is not enough, since it may be a write, which cannot reveal lost data.
 */
const RESUMED = { operations: 10, within: 2_000_000 } as const;

const UNDECIDED = `${UNDECIDED_HISTORY}: the model could not judge the final operations of a run, so it may have missed a lost write. In the function afterwards, use only read operations that the model defines`;

export class FinalOperations {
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

  *run(model: Model): Phase<void> {
    const { seen, iterations } = this.#parts;
    // Save the history that `check` falls back on. It includes an operation from `beginEarly` if
    // the normal workload also uses that operation's name, because other clients may have seen its
    // effect.
    const names = new Set(this.others.map(({ name }) => name));
    const history = seen.history().filter(({ f }) => names.has(f));
    this.#before = { count: seen.operations.length, history };

    const failing = iterations.hasAfterwards ? yield* this.#poll() : null;
    let [failed] = failing ?? (yield* this.#resume(model));
    // If only `afterwards` makes that operation, the workload shows whether the service is broken.
    if (failing !== null && failed !== undefined && seen.successes > 0 && !this.#hasWorked(failed))
      failed = (yield* this.#resume(model)).find((one) => this.#hasWorked(one)) ?? failed;
    // A run without any success is inconclusive, and has its own explanation.
    if (failed !== undefined && seen.successes > 0) throw this.#errorFor(failed);
  }

  /** Checks the whole history. If that is inconclusive, looks for a violation in the earlier part. */
  check(model: Model, history: readonly Operation[]): RunOutcome {
    const before = this.#before?.history ?? history;
    if (before.length === history.length) return checkAgainstModel(model, history);
    let whole = inconclusive(UNDECIDED);
    try {
      whole = checkAgainstModel(model, history);
      if (whole.verdict !== 'inconclusive') return whole;
    } catch (thrown) {
      // A user's model may throw on an operation that it does not define.
      if (!(thrown instanceof UserMistake)) throw thrown;
    }
    const outcome = checkAgainstModel(model, before);
    if (outcome.verdict !== 'pass') return outcome;
    const final = history.slice(before.length);
    return final.some(({ f }) => model.operations?.includes(f) === false)
      ? inconclusive(UNDECIDED)
      : whole;
  }

  /**
   * Calls the program's `afterwards` function again and again, until each of its operations has
   * succeeded once. The operations need not all succeed in the same call. Returns those that never
   * did, or null if the function makes no operation.
   */
  *#poll(): Phase<readonly SeenOperation[] | null> {
    const { world, seen, iterations } = this.#parts;
    const { finalCalls } = iterations;
    const failing = (): readonly SeenOperation[] => {
      const done = new Set(this.#successesIn(finalCalls.flat()).map(keyOf));
      return (finalCalls.at(-1) ?? []).filter(
        (one) => one.outcome !== 'open' && !done.has(keyOf(one)),
      );
    };
    const hasRead = (): boolean => this.#successesIn(finalCalls.flat()).length > 0;
    const isDone = (): boolean => hasRead() && failing().length === 0;

    const until = world.deadline(SUCCEEDS_WITHIN);
    if (!isDone()) iterations.pollAfterwards(() => isDone() || world.now >= until);
    while (!isDone()) {
      const { length } = finalCalls;
      if (!(yield { until, isMet: () => finalCalls.length > length })) break;
    }
    if (isDone()) return [];
    const unfinished = [...failing(), ...seen.open];
    return unfinished.length > 0 ? unfinished : null;
  }

  /**
   * Lets the clients resume their workload. Returns the operations that have kept failing: all of
   * them, or some while others succeed.
   */
  *#resume(model: Model): Phase<readonly SeenOperation[]> {
    const { world, seen, iterations } = this.#parts;
    const { successes, operations } = seen;
    const from = operations.length;
    const until = world.deadline(SUCCEEDS_WITHIN);
    iterations.resume();
    if (!(yield* awaitClients(this.#parts, until, () => seen.successes > successes)))
      return operations.slice(from);
    const isMet = (): boolean => seen.successes >= successes + RESUMED.operations;
    yield { until: world.now + RESUMED.within, isMet };

    const tries = new ResumedTries(seen, from, model, (one) => this.#hasWorked(one));
    const isSettled = (): boolean => !tries.isAnyFailing(world.now / 1000);
    if (!isSettled()) yield* awaitClients(this.#parts, until, isSettled);
    return tries.keptFailing(world.now / 1000);
  }

  #successesIn(operations: readonly SeenOperation[]): SeenOperation[] {
    return operations.filter((one) => this.#parts.seen.hasSucceeded(one));
  }

  /** After a fault, any success of that name counts, since the run may not have read this key before. */
  #hasWorked(failed: SeenOperation): boolean {
    const { world, seen } = this.#parts;
    return this.#successesIn(seen.operations).some((one) =>
      world.plan.faults.length > 0 ? one.name === failed.name : keyOf(one) === keyOf(failed),
    );
  }

  /** An operation that used to work is a finding. One that never has is a mistake in the client. */
  #errorFor(failed: SeenOperation): Error {
    const { startups } = this.#parts;
    const { name, input, outcome, error } = failed;
    const call = `${name}${input === undefined ? '' : ` ${shown(input)}`}`;
    const how = outcome === 'open' ? 'it got no answer' : (error ?? 'the server reported an error');
    const remedy =
      'If that is a correct answer, as for a missing key, let the operation return it instead of throwing';
    if (!this.#hasWorked(failed)) {
      return new UserMistake(
        `the final operation ${call} has never succeeded (${how}), so the model cannot tell whether data was lost. ${remedy}. If the operation fails only after a fault, the service has a bug`,
      );
    }
    const losses = startups.map(({ host }) => describeLosses(host)).join('');
    const message = `${name} has worked before, but ${call} still fails ${SUCCEEDS_WITHIN / 1e6} s after every fault was over (${how}). ${remedy}.${losses}`;
    return Object.assign(new Violation(READABLE, message), { operation: name });
  }
}
