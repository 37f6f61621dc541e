/**
 * Decides which test runs next against which mutant, and what the results prove. Each run records
 * which mutants' code it reaches, which helps to choose tests for the other mutants too.
 */
import type { TestFile } from './test-files.ts';

export interface TestRun {
  readonly outcome: 'passed' | 'failed' | 'timed out';
  /** The numbers of the mutants whose code was executed. */
  readonly reached: ReadonlySet<number>;
  readonly seconds: number;
}

/** Runs a test file with the mutant of this number switched on, or with none. */
export type RunTest = (test: string, mutant: number | null, maxSeconds: number) => Promise<TestRun>;

export interface Candidate extends TestFile {
  /** How likely the test is to kill the mutant, compared with others. 0 means unrelated. */
  readonly relevance: number;
}

export interface Verdict {
  readonly kind: 'killed' | 'survived' | 'not reached' | 'not measured';
  readonly reason: string;
}

export interface TrialOptions {
  /** For each mutant, the tests that may run against it. */
  readonly candidates: readonly (readonly Candidate[])[];
  readonly run: RunTest;
  readonly workers: number;
  /** For how many seconds to keep trying tests on a mutant after one has first executed it. */
  readonly secondsEach: number;
  /** The time left for all mutants. A test that would take longer is not started. */
  readonly secondsLeft: () => number;
  readonly onVerdict: (mutant: number, verdict: Verdict) => void;
}

interface Trial {
  readonly mutant: number;
  readonly untried: Set<Candidate>;
  /** The tests that executed the mutant, and passed. */
  readonly survived: string[];
  seconds: number;
  /** The part of `seconds` since a test first executed the mutant. */
  secondsExecuted: number;
  isRunning: boolean;
}

/** Starting Vitest and loading the package cost about this much. */
const START_SECONDS = 2;
/**
 * The lowest relevance that a test is given, so that unrelated tests still run, after all others.
 */
const MIN_RELEVANCE = 0.01;
/** A test that is known to reach a mutant is this much more promising than one that has not run. */
const KNOWN_TO_REACH = 4;

export class Trials {
  /** These files fail without a mutant, and so prove nothing. */
  readonly broken = new Set<string>();
  readonly #options: TrialOptions;
  readonly #open: Set<Trial>;
  /** A passing run of each test. It shows that a later failure of that test is due to a mutant. */
  readonly #passes = new Map<string, TestRun>();
  /**
   * The tests that have passed without executing any active mutant. Only their coverage is
   * reliable, since an active mutant may skip the code of another.
   */
  readonly #unchanged = new Set<string>();
  /** The runs in progress, and their tests. */
  readonly #running = new Map<Promise<void>, string>();

  constructor(options: TrialOptions) {
    this.#options = options;
    this.#open = new Set(
      options.candidates.map((tests, mutant) => ({
        mutant,
        untried: new Set(tests),
        survived: [],
        seconds: 0,
        secondsExecuted: 0,
        isRunning: false,
      })),
    );
  }

  /** Always continues with the mutant that has used the least time, so that none is starved. */
  async run(): Promise<void> {
    while (this.#open.size > 0) {
      const waiting = [...this.#open].filter(({ isRunning }) => !isRunning);
      for (const trial of waiting.sort((one, other) => one.seconds - other.seconds)) {
        const tests = this.#nextTests(trial);
        // Wait for a test's first run to end, since it may show that the test misses this mutant.
        const running = [...this.#running.values()];
        const test = tests.find(({ name }) => this.#passes.has(name) || !running.includes(name));
        if (tests.length === 0) this.#close(trial, this.#verdictWithoutKill(trial));
        else if (test && this.#running.size < this.#options.workers) this.#start(trial, test);
      }
      if (this.#running.size > 0) await Promise.race(this.#running.keys());
    }
  }

  #start(trial: Trial, test: Candidate): void {
    trial.isRunning = true;
    const run: Promise<void> = this.#try(trial, test).then(() => {
      trial.isRunning = false;
      this.#running.delete(run);
    });
    this.#running.set(run, test.name);
  }

  #close(trial: Trial, verdict: Verdict): void {
    this.#open.delete(trial);
    this.#options.onVerdict(trial.mutant, verdict);
  }

  #cost({ name, seconds }: Candidate): number {
    return this.#passes.get(name)?.seconds ?? START_SECONDS + seconds;
  }

  /** The untried tests that reach the mutant, or have not run yet. */
  #possibleTests({ mutant, untried }: Trial): Candidate[] {
    return [...untried].filter(
      ({ name }) =>
        !this.broken.has(name) &&
        (!this.#unchanged.has(name) || this.#passes.get(name)!.reached.has(mutant)),
    );
  }

  /** The tests that there is time for, the most promising first. */
  #nextTests(trial: Trial): Candidate[] {
    if (trial.secondsExecuted >= this.#options.secondsEach) return [];
    const secondsLeft = this.#options.secondsLeft();
    // Square the relevance, so that the most relevant test comes before many quick unrelated ones.
    const promise = (test: Candidate): number =>
      (Math.max(MIN_RELEVANCE, test.relevance) ** 2 *
        (this.#passes.get(test.name)?.reached.has(trial.mutant) ? KNOWN_TO_REACH : 1)) /
      this.#cost(test);
    return this.#possibleTests(trial)
      .filter((test) => this.#cost(test) <= secondsLeft)
      .sort((one, other) => promise(other) - promise(one));
  }

  async #try(trial: Trial, test: Candidate): Promise<void> {
    const { mutant } = trial;
    const { name } = test;
    const limit = 20 + 3 * this.#cost(test);
    const run = await this.#options.run(name, mutant, limit);
    const isExecuted = run.reached.has(mutant);
    trial.untried.delete(test);
    trial.seconds += run.seconds;
    if (isExecuted || trial.survived.length > 0) trial.secondsExecuted += run.seconds;

    if (run.outcome === 'passed') {
      if (!this.#passes.has(name) || !isExecuted) this.#passes.set(name, run);
      if (!isExecuted) this.#unchanged.add(name);
      if (isExecuted) trial.survived.push(name);
      return;
    }
    if (run.outcome === 'failed' && !isExecuted) return void this.broken.add(name);

    // Rerun the test without the mutant, since a busy host may have caused the timeout.
    if (run.outcome === 'timed out' || !this.#passes.has(name)) {
      const clean = await this.#options.run(name, null, 3 * limit);
      if (clean.outcome !== 'passed') return void this.broken.add(name);
      this.#passes.set(name, clean);
      this.#unchanged.add(name);
      if (run.outcome === 'timed out' && 2 * clean.seconds > limit) {
        trial.secondsExecuted = Math.max(0, trial.secondsExecuted - run.seconds);
        return void trial.untried.add(test);
      }
    }
    if (isExecuted) this.#close(trial, { kind: 'killed', reason: `${name} ${run.outcome}` });
  }

  #verdictWithoutKill(trial: Trial): Verdict {
    const possible = this.#possibleTests(trial);
    const reaching = possible.filter(({ name }) => this.#passes.has(name));
    if (trial.survived.length > 0) {
      const rest =
        reaching.length > 0 ? `; ${reaching.length} more that reach it were not tried` : '';
      return { kind: 'survived', reason: `executed by ${trial.survived.join(', ')}${rest}` };
    }

    const related = this.#options.candidates[trial.mutant]!.filter(
      ({ relevance }) => relevance > 0,
    );
    const missing = [...reaching, ...related.filter(({ name }) => !this.#passes.has(name))];
    if (missing.length === 0) {
      const reason = `none of the ${this.#passes.size} test files that ran executes it`;
      return { kind: 'not reached', reason };
    }
    const { name } = missing.reduce((best, one) => (one.relevance > best.relevance ? one : best));
    const reason = `no test has executed it, and ${missing.length} related test files were not run or are broken, such as ${name}`;
    return { kind: 'not measured', reason };
  }
}
