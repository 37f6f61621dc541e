/** Notices when the users of the search have used something up, such as the stock of an item. */
import type { Phase } from '../../../../../sim/src/index.ts';
import { type Flow, stepKey } from './flows.ts';
import type { KnownStep } from './steps.ts';
import { type ClientStep, type Race, Untestable } from './trial.ts';
import type { Parts, Trials } from './trials.ts';

/**
 * To see whether something runs out, the search sends further users through the flow. It gives up
 * once it has reached this number of users, of steps or of statements.
 */
const PROBE = { users: 110, steps: 250, statements: 2000 };
/**
 * Each new user of a race for the last item must first use up the others, in at most this many
 * steps.
 */
const MAX_STEPS_BEFORE_LAST = 400;

export class Supplies {
  /** Holds the names of the steps that fail once something is used up. */
  readonly exhausted = new Set<string>();
  readonly #probed = new Set<Race['choices']>();
  readonly #trials: Trials;
  readonly #parts: Parts;
  readonly #steps: readonly KnownStep[];

  constructor(trials: Trials, parts: Parts, steps: readonly KnownStep[]) {
    this.#trials = trials;
    this.#parts = parts;
    this.#steps = steps;
  }

  /** Tells whether a step that once succeeded has failed, and remembers that step. */
  #noteFailure(performed: Flow['performed']): boolean {
    const hasWorked = (one: ClientStep): boolean =>
      this.#steps.some(({ step }) => step.error === null && stepKey(step) === stepKey(one));
    const failed = performed.find((one) => one.error !== null && hasWorked(one));
    if (failed !== undefined) this.exhausted.add(failed.name);
    return failed !== undefined;
  }

  /** Runs a plain iteration, and restarts the services if it no longer gets through the race. */
  *refill({ choices, steps }: Race, isRepeated: boolean): Phase<boolean> {
    const [trials, { services }] = [this.#trials, this.#parts];
    if (trials.restartsEachTime) return false;
    const { performed } = yield* trials.iterate(choices);
    const last = performed.findIndex((one) => stepKey(one) === stepKey(steps.at(-1)!));
    if (!this.#noteFailure(performed.slice(0, last < 0 ? undefined : last + 1))) return false;

    // If the data of the setup does not last for one race, each new user needs a restart.
    trials.restartsEachTime = isRepeated;
    if (!trials.restartsEachTime) yield* services.restart();
    return true;
  }

  /** Sends further users through the flow, to see whether something runs out. */
  *probe({ choices }: Race): Phase<void> {
    if (this.#probed.has(choices)) return;
    this.#probed.add(choices);
    const { traffic } = this.#parts;
    const limit = traffic.statements + PROBE.statements;
    for (let users = 0, steps = 0; users < PROBE.users && steps < PROBE.steps; users += 1) {
      const { performed } = yield* this.#trials.iterate(choices);
      if (this.#noteFailure(performed) || traffic.statements > limit) return;
      steps += performed.length;
    }
  }

  /** Counts the iterations after which only one more succeeds. Throws Untestable. */
  *usersBeforeLast({ choices, steps: [step] }: Race): Phase<number> {
    yield* this.#parts.services.restart();
    const isRefused = (one: ClientStep): boolean =>
      stepKey(one) === stepKey(step!) && one.error !== null;
    for (let users = 0, calls = 0; calls <= MAX_STEPS_BEFORE_LAST; users += 1) {
      const { performed } = yield* this.#trials.iterate(choices);
      calls += Math.max(1, performed.length);
      if (performed.some(isRefused)) return Math.max(0, users - 1);
    }
    throw new Untestable(
      "using up all but the last item takes too many requests. Let the database's setup create fewer items",
    );
  }
}
