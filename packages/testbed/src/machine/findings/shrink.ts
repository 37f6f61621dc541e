/** Reduces the steps of a finding to a few simple ones that fail in the same way. */

import type { Plan } from '../../../../../sim/src/index.ts';
import {
  ddmin,
  isSame,
  type MachineFailure,
  shown,
  UserMistake,
} from '../../../../../sim/src/index.ts';
import { hash64 } from '../../../../codec/src/index.ts';
import { parseInput } from '../../../../machine/src/index.ts';
import { isValidCaller, listedCallers } from '../callers.ts';
import { ALL_CHECKS, type Checks, type Runner } from '../runner/runner.ts';
import { Session } from '../runner/session.ts';
import { hasWritten, type RunnerStep, type Taken, withoutSkew } from '../runner/steps.ts';
import type { Leaf } from '../search/leaves.ts';
import { mapStep, type Product, productsOf } from '../search/products.ts';
import { MAX_PACE, ReadSet, sliceOf, type Trace, traceOf, trimmed } from '../search/trace.ts';
import type { TableApplication } from '../tables/application.ts';
import { operationNamed } from '../view.ts';
import { isValidInput } from '../workload.ts';
import { type LinkedStep, linked, placeOf } from './references.ts';
import { kindOfFailure, needsRepeats, type Replayed, replay, trailingUpgrade } from './replay.ts';
import { ODD_TEXT, simplerSteps, simplerTexts } from './simpler.ts';

/**
 * The budget for shrinking is counted in operations, like that of a search. It begins anew whenever
 * a third of the steps is gone.
 */
const BUDGET = 20_000;
const MIN_REPLAYS = 16;
/** Only sequences up to this length have pairs of steps removed and their values simplified. */
const SHORT = 40;
const MAX_DISTANCE = 4;
const LETTERS = [...'abcdefghijklmnopqrstuvwxyz'];

interface Links {
  readonly of: readonly RunnerStep[];
  readonly steps: LinkedStep[];
  readonly traces: readonly Trace[];
}

type IsCall = (step: RunnerStep) => boolean;

export interface Shrunk {
  readonly steps: readonly RunnerStep[];
  /**
   * This is false if the budget ran out while steps were being removed, or if none could be tried.
   */
  readonly isFinished: boolean;
}

/** Returns the steps unchanged if they do not fail again, as with module state. */
export function shrinkSteps(
  application: TableApplication,
  steps: readonly RunnerStep[],
  failure: MachineFailure,
  limits?: Plan['tables'],
): Shrunk {
  // The first attempt checks invariants only after the last step, which is much faster. It misses a
  // violation that a timer repairs or that the earlier version causes, and its result may break
  // another invariant on the way. So the second checks all steps.
  for (const invariants of [false, true]) {
    const session = new Session(application, limits);
    const shrunk = new Shrinker(session, steps, failure, invariants).run();
    if (shrunk.steps === steps) continue;
    const again = replay(session, shrunk.steps, (runner, step) =>
      runner.take(step, ALL_CHECKS),
    ).failure;
    if (again !== null && kindOfFailure(again) === kindOfFailure(failure)) return shrunk;
  }
  return { steps, isFinished: false };
}

class Shrinker {
  readonly #session: Session;
  readonly #kind: string;
  readonly #checks: Checks;
  #best: readonly RunnerStep[];
  #links: Links | undefined;
  /** The first replay is free, however long it is. */
  #limit = Infinity;
  /** The number of steps at which the budget last began. */
  #budgetedLength = Infinity;
  readonly #texts = new WeakMap<RunnerStep, string>();
  readonly #tried = new Set<string>();

  constructor(
    session: Session,
    steps: readonly RunnerStep[],
    failure: MachineFailure,
    invariants: boolean,
  ) {
    this.#session = session;
    this.#best = steps;
    this.#kind = kindOfFailure(failure);
    this.#checks = { invariants, repeats: needsRepeats(failure) };
  }

  get #hasBudget(): boolean {
    return this.#session.cost < this.#limit;
  }

  run(): Shrunk {
    const fails = (steps: readonly LinkedStep[]): boolean => this.#fails(steps);
    if (!fails(this.#linked())) return { steps: this.#best, isFinished: false };
    this.#removeSkew();
    this.#slice();
    fails(
      this.#linked().filter((step) => !('wait' in step) || step.afterTimer || step.wait > MAX_PACE),
    );
    this.#removeOperations();
    for (let length = Infinity; this.#best.length < length;) {
      ({ length } = this.#best);
      for (const isCall of length > SHORT ? this.#repeatedCalls() : []) {
        this.#makeUniform(isCall);
        this.#removeLastCalls(isCall);
      }
      ddmin(this.#linked(), fails);
      if (this.#best.length > SHORT) break;
      if (this.#best.length === length) this.#removePair();
    }
    const isFinished = this.#hasBudget;
    if (this.#best.length <= SHORT) {
      this.#limit = this.#session.cost + BUDGET;
      this.#removeSkew();
      this.#simplify();
      ddmin(this.#linked(), fails);
    }
    // If the steps also fail with the default seeds, the printed test does not have to set any.
    this.#limit = Infinity;
    fails(this.#linked().map((step) => ({ ...step, seed: undefined })));
    return { steps: this.#best, isFinished };
  }

  #removeSkew(): void {
    if (!this.#best.some(({ skew }) => skew) || this.#fails(this.#linked().map(withoutSkew)))
      return;
    for (let at = 0; at < this.#best.length && this.#best.length <= SHORT; at += 1) {
      const steps = this.#linked();
      if (steps[at]!.skew) this.#fails(steps.with(at, withoutSkew(steps[at]!)));
    }
  }

  /**
   * Tries to remove all steps of one operation together. A burst interleaves irrelevant steps with
   * necessary ones, so `ddmin` finds no contiguous chunk to remove.
   */
  #removeOperations(): void {
    const kindOf = (step: RunnerStep): string =>
      'f' in step ? `f ${step.f}` : 'wait' in step ? 'wait' : 'other';
    const counts = new Map<string, number>();
    for (const kind of this.#best.map(kindOf)) counts.set(kind, (counts.get(kind) ?? 0) + 1);
    // The most frequent operation goes first, since that makes all further replays cheap.
    for (const [kind] of [...counts].sort(([, one], [, other]) => other - one)) {
      const steps = this.#linked();
      const own = steps.slice(0, -1).filter((step) => kindOf(step) === kind);
      const others = new Set(
        steps.filter((step) => kindOf(step) !== kind || step === steps.at(-1)),
      );
      const makers = new Set(
        [...others].flatMap(({ references }) =>
          Array.from(references.values(), ({ step }) => step),
        ),
      );
      const needed = own.filter(({ position }) => makers.has(position));
      [[], own.slice(0, 1), [...needed, ...own.slice(0, 2), ...own.slice(-2)]].some(
        (kept) =>
          kept.length < own.length &&
          this.#fails(steps.filter((step) => others.has(step) || kept.includes(step))),
      );
    }
  }

  /** Tries the last step with only what it depends on, which mostly leaves a few steps at once. */
  #slice(): void {
    const steps = this.#linked();
    const { traces } = this.#links!;
    if (traces.length === 0) return;
    const slice = sliceOf(traces.at(-1)!, true);
    [new Set(trimmed(slice)), new Set(slice)].some((kept) =>
      this.#fails(steps.filter((_, at) => at >= traces.length || kept.has(traces[at]!))),
    );
  }

  /** Returns a predicate for each operation that the steps call many times. */
  #repeatedCalls(): IsCall[] {
    const names = new Set(this.#best.flatMap((step) => ('f' in step ? step.f : [])));
    return Array.from(
      names,
      (f): IsCall =>
        (step) =>
          'f' in step && step.f === f,
    ).filter((isCall) => this.#best.filter(isCall).length >= SHORT / 2);
  }

  /** Gives all calls of an operation the input of the middle call, so that they print as a loop. */
  #makeUniform(isCall: IsCall): void {
    if (this.#session.application.workload !== undefined) return;
    const steps = this.#linked();
    const calls = steps.filter(isCall);
    const middle = calls[calls.length >> 1]!;
    this.#fails(
      steps.map((step) =>
        isCall(step) ? { ...middle, seed: step.seed, position: step.position } : step,
      ),
    );
  }

  /** Bisects the number of calls, since `ddmin` would spend the budget on a long sequence. */
  #removeLastCalls(isCall: IsCall): void {
    for (let count = this.#best.filter(isCall).length; count > 1;) {
      count = Math.ceil(count / 2);
      const steps = this.#linked();
      const removed = new Set(steps.slice(0, -1).filter(isCall).slice(-count));
      this.#fails(steps.filter((step) => !removed.has(step)));
    }
  }

  /** Some steps can only be removed together, such as a lock and its release. */
  #removePair(): void {
    const steps = this.#linked();
    for (let distance = 1; distance <= MAX_DISTANCE; distance += 1) {
      for (let first = 0; first + distance < steps.length - 1; first += 1)
        if (this.#fails(steps.toSpliced(first + distance, 1).toSpliced(first, 1))) return;
    }
  }

  /**
   * Inputs from a workload or examples are not simplified, since the user may have excluded others.
   */
  #simplify(): void {
    const { workload, spec } = this.#session.application;
    const isFree = (step: RunnerStep): boolean =>
      !('f' in step) ||
      (workload === undefined && operationNamed(spec, step.f)?.examples === undefined);
    for (let at = 0; at < this.#best.length; at += 1) {
      for (let isSimpler = true; isSimpler && this.#hasBudget;) {
        const steps = this.#linked();
        const step = steps[at];
        isSimpler =
          step !== undefined &&
          isFree(step) &&
          simplerSteps(step, steps).some((one) => this.#fails(steps.with(at, one)));
      }
    }
    if (workload !== undefined) return;

    const fixed = new Set<Leaf>();
    for (const step of this.#best) if (!isFree(step)) mapStep(step, (leaf) => fixed.add(leaf));
    const used = new Map<Leaf, Set<string>>();
    for (const step of this.#best)
      mapStep(step, (leaf, field) => used.set(leaf, new Set(used.get(leaf)).add(field)));
    const unused = LETTERS.filter((letter) => !used.has(letter));
    for (const [text, fields] of used) {
      if (typeof text !== 'string' || /^[a-z]\d*$/.test(text) || fixed.has(text)) continue;
      // A text may be an id in one field, and only by chance the name in another.
      const single = fields.size > 1 ? [...fields].map((field) => [field]) : [];
      for (const some of [...single, [...fields]])
        if (unused.length > 0 && this.#simplifyText(text, some, unused[0]!)) unused.shift();
    }
  }

  /** In callers and in the results of effects, only odd texts are replaced. */
  #simplifyText(text: string, fields: readonly string[], letter: string): boolean {
    const { spec, earlier } = this.#session.application;
    const isOdd = text.search(ODD_TEXT) >= 0;
    const steps = this.#linked();
    const replaced = (step: LinkedStep, by: string): LinkedStep =>
      mapStep(step, (leaf, field) =>
        leaf === text &&
        fields.includes(field) &&
        (isOdd || ('f' in step && !field.startsWith('caller.')))
          ? by
          : leaf,
      );
    const users = steps.filter((step) => !isSame(replaced(step, text), replaced(step, letter)));
    const isValid = (step: RunnerStep): boolean =>
      !('f' in step) ||
      ([spec, earlier].some((one) => one && isValidInput(one, step)) &&
        (!isOdd ||
          step.caller === undefined ||
          !spec.caller ||
          parseInput(spec.caller.schema, step.caller).ok));
    return (
      users.length > 0 &&
      simplerTexts(text, letter, (by) => users.every((step) => isValid(replaced(step, by)))).some(
        (by) => this.#fails(steps.map((step) => replaced(step, by))),
      )
    );
  }

  #linked(): LinkedStep[] {
    if (this.#links?.of !== this.#best) this.#links = this.#link();
    return this.#links.steps;
  }

  #link(): Links {
    const reads = this.#best.map(() => new ReadSet());
    const { taken } = replay(this.#session, this.#best, (runner, step, at) =>
      runner.take(step, this.#checks, reads[at]!.add),
    );
    const rest = this.#best
      .slice(taken.length)
      .map((step) => ({ ...step, position: -1, references: new Map() }));
    const traces: Trace[] = [];
    for (const [at, one] of taken.entries()) traces.push(traceOf(one, reads[at]!, traces.at(-1)));
    return { of: this.#best, steps: [...linked(traces), ...rest], traces };
  }

  /** If these steps fail in the same way, they become the best ones. */
  #fails(steps: readonly LinkedStep[]): boolean {
    if (!this.#hasBudget) return false;
    // Equal candidates are tried once: removing any of a hundred equal calls gives the same list.
    const text =
      steps.length > SHORT && this.#limit < Infinity
        ? steps.map((step) => this.#textOf(step)).join()
        : null;
    if (text !== null && this.#tried.size === this.#tried.add(text).size) return false;
    const labels = new Set(
      steps.flatMap(({ references }) => Array.from(references.values(), ({ label }) => label)),
    );
    const byStep = new Map<number, ReadonlyMap<string, Product>>();
    const latest = new Map<string, Product>();
    let hasRenamed = false;
    const following = (runner: Runner, { position, references, ...step }: LinkedStep): void => {
      const hasExamples =
        'f' in step && operationNamed(runner.version.spec, step.f)?.examples !== undefined;
      const renamed = mapStep(step, (leaf, field) => {
        if (hasExamples && !field.startsWith('caller.')) return leaf;
        const from = references.get(placeOf(leaf, field));
        // If the step that made a value is gone, the latest value of its kind takes its place.
        const now = from && (byStep.get(from.step)?.get(from.label) ?? latest.get(from.label));
        hasRenamed ||= now !== undefined && now.value !== leaf;
        return now?.value ?? leaf;
      });
      if (!this.#takeIfValid(runner, renamed) || labels.size === 0) return;
      byStep.set(position, productsOf(runner.last));
      for (const [label, product] of byStep.get(position)!) latest.set(label, product);
    };
    const literally = (
      runner: Runner,
      { position: _, references: __, ...step }: LinkedStep,
    ): void => void this.#takeIfValid(runner, step);
    return (
      this.#adopts(() => replay(this.#session, steps, following)) ||
      (hasRenamed && this.#adopts(() => replay(this.#session, steps, literally)))
    );
  }

  #textOf(step: LinkedStep): string {
    const { seed: _seed, position: _position, references: _references, ...rest } = step;
    if (!this.#texts.has(step)) this.#texts.set(step, String(hash64(shown(rest, Infinity)).lo));
    return this.#texts.get(step)!;
  }

  #takeIfValid(runner: Runner, step: RunnerStep): boolean {
    const { application } = this.#session;
    const { spec } = runner.version;
    this.#session.overhead += 0.5;
    if ('effect' in step && !runner.waiting.some(({ key }) => key === step.effect)) return false;
    if ('wait' in step && !runner.mayWait(step)) return false;
    if ('f' in step) {
      const listed =
        step.caller === undefined || application.workload
          ? null
          : listedCallers(application, runner);
      if (!isValidInput(spec, step) || !isValidCaller(spec, step.caller, listed)) return false;
    }
    runner.take(step, this.#checks);
    return true;
  }

  #adopts(play: () => Replayed): boolean {
    try {
      const { cost } = this.#session;
      const replayed = play();
      if (replayed.failure === null || kindOfFailure(replayed.failure) !== this.#kind) return false;
      // Calls that wrote nothing, as when their rows are gone, are dropped without another replay.
      const isNeeded = (one: Taken): boolean =>
        !('f' in one.step) ||
        hasWritten(one) ||
        one === replayed.taken.at(-1) ||
        this.#session.application.config.model !== undefined;
      this.#best = [
        ...replayed.taken.filter(isNeeded).map(({ step, seed }) => ({ ...step, seed })),
        ...trailingUpgrade(replayed),
      ];
      if (this.#best.length < (2 / 3) * this.#budgetedLength)
        [this.#limit, this.#budgetedLength] = [
          this.#session.cost + Math.max(BUDGET, MIN_REPLAYS * (this.#session.cost - cost)),
          this.#best.length,
        ];
      return true;
    } catch (thrown) {
      // A model may throw for steps that the search has never taken, which must not hide a finding.
      if (thrown instanceof UserMistake) return false;
      throw thrown;
    }
  }
}
