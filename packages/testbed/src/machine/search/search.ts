/**
 * The guided search. It divides its budget between random walks, systematic tries, mutated slices
 * and bursts, which mostly begin at a checkpoint of its corpus. README.md explains why each part is
 * there.
 */

import {
  type ChoiceLog,
  MachineFailure,
  type Plan,
  Randomness,
  type SearchDepth,
} from '../../../../../sim/src/index.ts';
import { publicNames } from '../../../../machine/src/index.ts';
import type { Session } from '../runner/session.ts';
import type { RunnerStep } from '../runner/steps.ts';
import type { Version } from '../tables/version.ts';
import { Burst } from './burst.ts';
import { Corpus, type Picked } from './corpus.ts';
import { Feature } from './feature.ts';
import { Features } from './features.ts';
import { Guide } from './guide.ts';
import { literalsOfDefinition } from './literals.ts';
import { UNLIKELY } from './mix.ts';
import { Mutator } from './mutator.ts';
import { Random } from './random.ts';
import { Variants } from './variants.ts';
import { type Checkpoint, Walker } from './walker.ts';

/**
 * The fractions of the budget for bursts, for trying every operation on one state, and for mutated
 * slices.
 */
const BURST_SHARE = 0.13;
const SYSTEMATIC_SHARE = 0.17;
const MUTATION_SHARE = 0.55;
const MAX_ROUNDS = 1024;
const MAX_COST_OF_BURST = 4 * MAX_ROUNDS;

export class Search {
  readonly #session: Session;
  readonly #random: Random;
  readonly #guide: Guide;
  readonly #walker: Walker;
  readonly #variants: Variants;
  readonly #mutator: Mutator;
  readonly #corpus = new Corpus<Checkpoint>();
  readonly #roots = { earlier: new Feature(), current: new Feature() };
  readonly #features = new Features((parts, weight) => {
    const { runner, length } = this.#walker;
    const root = runner.version.isEarlier ? this.#roots.earlier : this.#roots.current;
    this.#corpus.reach(root.with(parts), weight, length);
  });
  readonly #spent = { systematic: 0, bursts: 0, mutations: 0 };
  /** The longest burst of each kind so far, in rounds. A shorter one seldom finds anything new. */
  readonly #longestBursts = new Map<string, number>();
  #budget = 0;
  #isSetAside = (_failure: MachineFailure): boolean => false;

  constructor(session: Session, plan: Plan, log: ChoiceLog) {
    const random = new Random(new Randomness(plan.root).stream('search'));
    const guide = new Guide(session.application, random);
    this.#session = session;
    this.#random = random;
    this.#guide = guide;
    const walker = new Walker({ session, plan, log, random, guide, features: this.#features });
    const afterStep = (): boolean => {
      this.#keepIfNew();
      return this.#mayGoOn;
    };
    const variants = new Variants(walker, guide, random, afterStep);
    this.#walker = walker;
    this.#variants = variants;
    this.#mutator = new Mutator({
      session,
      random,
      guide,
      walker,
      variants,
      corpus: this.#corpus,
      afterStep,
    });
  }

  /**
   * `budget` is in operations. If this throws MachineFailure, `steps` reproduces the failure. A
   * failure that `isSetAside` accepts ends only the current sequence of steps, and the search
   * continues.
   */
  run(budget: number, isSetAside: (failure: MachineFailure) => boolean): void {
    this.#budget = budget;
    this.#isSetAside = isSetAside;
    const random = this.#random;
    const commands = Math.min(16, 2 + this.#session.application.spec.commands.size);
    const { before, current } = this.#session.parts;
    // Each version needs states of its own in the corpus.
    const versions =
      before === undefined ? ([current] as const) : ([before, before, current] as const);
    for (const version of versions) this.#attempt(() => this.#walk(version, 50));
    while (this.#session.cost < budget) {
      const { cost } = this.#session;
      if (this.#choosesCalls && this.#spent.mutations < MUTATION_SHARE * cost) {
        this.#attempt(() => this.#mutator.run());
        this.#spent.mutations += this.#session.cost - cost;
        continue;
      }
      const isSystematic = this.#choosesCalls && this.#spent.systematic < SYSTEMATIC_SHARE * cost;
      const untried = isSystematic ? this.#corpus.takeUntried() : undefined;
      const entry = untried === undefined && random.chance(0.98) ? this.#pick() : undefined;
      const from = untried ?? entry?.state;
      this.#attempt(() => {
        if (from === undefined) this.#walk(random.pick(versions), random.pick([20, 50, 120]));
        else if (isSystematic) this.#tryEach(from);
        else this.#walk(from, commands * random.pick([1, 1, 2, 4]));
      });
      if (isSystematic) this.#spent.systematic += this.#session.cost - cost;
      if (entry !== undefined) entry.spent += this.#session.cost - cost;
    }
  }

  /** Runs the steps. Returns false if they end in a failure that `isSetAside` accepts. */
  #attempt(steps: () => void): boolean {
    try {
      steps();
      return true;
    } catch (thrown) {
      if (thrown instanceof MachineFailure && this.#isSetAside(thrown)) return false;
      throw thrown;
    }
  }

  get steps(): RunnerStep[] {
    return this.#walker.steps;
  }

  get depth(): SearchDepth {
    return {
      operations: this.#session.operations,
      outcomes: this.#corpus.features,
      steps: this.#walker.longest,
      rows: this.#features.mostRows,
    };
  }

  /** A workload decides for itself which operation comes next. */
  get #choosesCalls(): boolean {
    return this.#session.application.workload === undefined;
  }

  /**
   * A state with overdue timers is abandoned, since each further step would run hundreds of them.
   */
  get #mayGoOn(): boolean {
    const { runner, length } = this.#walker;
    return this.#session.cost < this.#budget && (runner.dueAt > runner.time || length === 0);
  }

  /**
   * Half of the picks are states with a row from a command that seldom succeeds. Such a row, like
   * the second member of a team, is hard to make again, and further commands need it.
   */
  #pick(): Picked<Checkpoint> | undefined {
    const [random, { application, parts }] = [this.#random, this.#session];
    if (random.chance(0.5)) return this.#corpus.pick(random);
    const commands = [...application.spec.commands.keys()];
    const weights = commands.map((f) => {
      const accepted = parts.progress.countOf(f)?.accepted ?? 0;
      return accepted === 0 ? 0 : 1 / (10 + accepted);
    });
    const rare = commands[random.weighted(weights)] ?? '';
    return (
      this.#corpus.pick(random, ({ handlers }) => handlers.has(rare)) ?? this.#corpus.pick(random)
    );
  }

  #walk(from: Checkpoint | Version, length: number): void {
    const [random, walker] = [this.#random, this.#walker];
    walker.begin(from);
    for (let n = 0; n < length && this.#mayGoOn; n += 1) {
      if (random.chance(0.02)) walker.changeMix();
      const { runner, mix, awaitsResult } = walker;
      if (runner.version.isEarlier && random.below(length - n) === 0) walker.upgrade();
      else if (runner.waiting.length > 0 && random.chance(awaitsResult ? mix.results : 0.02))
        walker.endEffect();
      else if (random.chance(mix.waits)) walker.wait();
      else if (walker.call() && random.chance(mix.bursts)) this.#burst();
      this.#keepIfNew();
    }
  }

  /** Tries each kind of step on the same state, and mostly on the rows that have just changed. */
  #tryEach(from: Checkpoint): void {
    const [random, walker] = [this.#random, this.#walker];
    walker.begin(from);
    const { dueAt, version } = from.runner;
    const times = (count: number, step: () => void): (() => void)[] => Array(count).fill(step);
    const steps = [
      ...publicNames(version.spec.commands)
        .filter((f) => walker.mix.operations.includes(f))
        .filter((f) => this.#guide.profile(f).isEnabled(from.known) || random.chance(UNLIKELY))
        .map((f) => () => this.#variants.call(f, [], 2)),
      ...times(walker.awaitsResult ? 4 : 0, () => walker.endEffect()),
      ...times(dueAt < Infinity ? 2 : 1, () => walker.wait()),
      ...times(version.isEarlier ? 1 : 0, () => walker.upgrade()),
    ];
    this.#guide.isFocused = true;
    for (const step of steps) {
      if (!walker.isAt(from)) walker.begin(from);
      if (!this.#mayGoOn) break;
      if (this.#attempt(step)) this.#keepIfNew();
      else walker.begin(from);
    }
    this.#guide.isFocused = false;
  }

  #burst(): void {
    const [random, walker, { application, cost }] = [this.#random, this.#walker, this.#session];
    if (this.#spent.bursts >= BURST_SHARE * cost) return;
    const limits = literalsOfDefinition(application.spec).numbers.filter(
      (n) => Number.isInteger(n) && n > 2 && n <= MAX_ROUNDS,
    );
    const rounds = (random.chance(0.5) && random.pick(limits)) || random.magnitude(8);
    const calls = walker.accepted.slice(-random.pick([1, 1, 1, 2, 2, 3]));
    const burst = new Burst(random, calls, rounds, walker.callers() === null);
    if (rounds <= (this.#longestBursts.get(burst.kind) ?? 0) && random.chance(0.9)) return;
    try {
      walker.repeat(burst, cost + MAX_COST_OF_BURST);
    } catch (thrown) {
      this.#spent.bursts += this.#session.cost - cost;
      throw thrown;
    }
    if (burst.isOver)
      this.#longestBursts.set(
        burst.kind,
        Math.max(rounds, this.#longestBursts.get(burst.kind) ?? 0),
      );
    this.#keepIfNew();
    // Large states are seldom picked from the corpus, so every command is tried on this one now.
    if (this.#choosesCalls && burst.isOver && rounds > 8) this.#tryEach(walker.checkpoint());
    this.#spent.bursts += this.#session.cost - cost;
  }

  /** A state's weight grows with the number of enabled operations and of non-empty tables. */
  #keepIfNew(): void {
    if (!this.#corpus.hasNews) return;
    const { known, mix, length, last } = this.#walker;
    if (last !== undefined) this.#mutator.observe(last);
    const enabled =
      1 + mix.operations.filter((f) => this.#guide.profile(f).isEnabled(known)).length;
    this.#corpus.keep(this.#walker.checkpoint(), length, enabled * enabled * (2 + known.variety));
  }
}
