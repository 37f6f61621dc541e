/**
 * Returns to the steps that are hard to reach. It takes the slice of such a step again from the
 * initial state, with mutations: a step is changed, dropped or repeated, or the slice of another
 * is spliced in. The resulting state has few rows, so that further calls meet on them.
 */
import { tableOfRow } from '../../../../machine/src/index.ts';
import type { Session } from '../runner/session.ts';
import { hasWritten } from '../runner/steps.ts';
import type { Corpus, Picked } from './corpus.ts';
import type { DrawnCall, Guide } from './guide.ts';
import type { KnownRecord } from './known.ts';
import { UNLIKELY, untilEndOfMonth } from './mix.ts';
import type { Random } from './random.ts';
import { Sequence } from './sequence.ts';
import { sliceOf, type Trace, trimmed } from './trace.ts';
import type { Part, Variants } from './variants.ts';
import type { Checkpoint, Walker } from './walker.ts';

interface Parts {
  readonly session: Session;
  readonly random: Random;
  readonly guide: Guide;
  readonly walker: Walker;
  readonly variants: Variants;
  readonly corpus: Corpus<Checkpoint>;
  /** Returns false if the search must not go on from the current state. */
  readonly afterStep: () => boolean;
}

const MAX_SLICE = 60;
const MAX_DEPTH = 12;
/** A step of a slice gets more retries than a new call, since the rest of the slice needs it. */
const RETRIES = { ofSlice: 6, other: 3 };
/** A call that reads none of the tables in question has this fraction of its weight. */
const UNRELATED = 0.04;
const REPEATED_WITH = [
  undefined,
  'caller',
  'any field',
  'any field',
  'other key',
  'number',
  'input',
] as const;
/**
 * These mutations apply to most calls of a sequence together. A limit is met only if all numbers
 * are small, and a product overflows only if all are large.
 */
const IN_ALL_CALLS: readonly (readonly Part[])[] = [
  ['small numbers'],
  ['large numbers'],
  ['longer lists'],
  ['longer lists', 'small numbers'],
  ['any field'],
];

export class Mutator {
  readonly #parts: Parts;
  /** For each handler, the operations spent on returning to it. */
  readonly #spent = new Map<string, number>();
  /** For each handler, the fewest handlers in a slice with which it has written. */
  readonly #depths = new Map<string, number>();
  readonly #writtenTables = new Set<string | null | undefined>();
  #inAllCalls: readonly Part[] = [];

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Call this for each step that has reached something new. */
  observe(trace: Trace): void {
    const handler = trace.handler;
    if (!this.#spent.has(handler)) this.#spent.set(handler, 0);
    for (const name of trace.written) this.#writtenTables.add(tableOfRow(name));
    if (hasWritten(trace.taken))
      this.#depths.set(
        handler,
        Math.min(
          this.#depths.get(handler) ?? MAX_DEPTH,
          new Set(sliceOf(trace).map((one) => one.handler)).size,
        ),
      );
  }

  run(): void {
    const { session, random, guide, walker, afterStep } = this.#parts;
    const { cost, parts } = session;
    session.overhead += 1;
    const handler = this.#pickHandler((one) => this.#weightOf(one) / (200 + this.#spent.get(one)!));
    const entry = this.#pickStep(handler, random.chance(0.7)) ?? this.#pickStep(handler, false);
    if (entry === undefined) return;
    const { last, runner } = entry.state;
    const slice = sliceOf(last!, random.chance(0.25));
    const sequence = new Sequence(
      slice.length < 4 * MAX_SLICE && random.chance(0.8) ? trimmed(slice) : slice,
    );
    const { traces } = sequence;
    const isTakenAgain =
      traces.length <= MAX_SLICE &&
      random.chance(0.7) &&
      !traces.some((one) => guide.profile(one.handler).isSlow);
    const startsEarlier =
      runner.version.isEarlier || traces.some(({ taken }) => 'upgrade' in taken.step);
    walker.begin(isTakenAgain ? (startsEarlier ? parts.before! : parts.current) : entry.state);
    this.#inAllCalls = random.chance(0.55) ? random.pick(IN_ALL_CALLS)! : [];
    [guide.noise, guide.plainness] = [random.pick([0.3, 1]), random.pick([0.3, 0.8])];
    try {
      if (!isTakenAgain || this.#takeMutated(sequence)) {
        let goal = walker.last;
        for (let left = random.pick([4, 8, 12]); left > 0 && goal && afterStep(); left -= 1)
          goal = this.#goOn(goal);
      }
      afterStep();
    } finally {
      // Charge the cost even after a failure, or a handler that hits a known finding would be
      // picked for ever.
      entry.spent += (session.cost - cost) / 4;
      this.#spent.set(handler, this.#spent.get(handler)! + session.cost - cost);
    }
  }

  /** A handler weighs more the more others it needs. One that has never written may need many. */
  #weightOf(handler: string): number {
    if (this.#parts.session.application.spec.queries.has(handler)) return 1;
    const isWithinReach = (): boolean =>
      this.#parts.guide.profile(handler).needs.every(({ name }) => this.#writtenTables.has(name));
    const depth =
      this.#depths.get(handler) ??
      (isWithinReach() ? 1 + Math.max(0, ...this.#depths.values()) : 1);
    return depth * depth * depth;
  }

  #pickHandler(weightOf: (handler: string) => number): string {
    const handlers = [...this.#spent.keys()];
    return handlers[this.#parts.random.weighted(handlers.map(weightOf))] ?? '';
  }

  #pickStep(handler: string, mustWrite: boolean): Picked<Checkpoint> | undefined {
    const { corpus, random } = this.#parts;
    return corpus.pickRare(random, ({ last }) => {
      if (
        last === undefined ||
        last.handler !== handler ||
        (mustWrite && last.written.length === 0)
      )
        return 0;
      // A call that has found rows in more tables has come further.
      return 1 << ((mustWrite ? 1 : 3) * Math.min(10, last.reads.hits));
    });
  }

  /** Returns false if the mutations have broken the sequence. */
  #takeMutated(sequence: Sequence): boolean {
    const [{ random, walker, afterStep }, { traces }] = [this.#parts, sequence];
    const rate = random.pick([0.5, 1, 2]) / traces.length;
    const handlers = traces.map((one) => one.handler);
    if (random.chance(0.1)) walker.wait(untilEndOfMonth(random, walker.time));
    // Taking the first steps twice makes a second user or team, whose ids later steps can use.
    const hasTwins = random.chance(0.25);
    if (hasTwins) this.#takeAll(new Sequence(traces.slice(0, random.pick([2, 2, 3, 4, 6]))));
    let failures = 0;
    for (const [at, trace] of traces.entries()) {
      const isLast = at === traces.length - 1;
      if (!isLast && trace.drawn !== undefined && random.chance(rate / 8)) continue;
      // A step that reads many tables can be affected in many ways.
      if (at > 0 && random.chance(isLast ? 0.5 : (rate * trace.reads.outcomes.size) / 4))
        this.#interfere(handlers[at]!);
      if (!afterStep()) return false;
      const now = this.#takeAt(
        sequence,
        at,
        hasTwins && at >= traces.length - 3 && random.chance(0.4)
          ? 'other key'
          : this.#drawPart(2 * rate),
      );
      if (now === undefined && trace.drawn !== undefined && !isLast && ++failures > 1) return false;
      if (now !== undefined && random.chance(rate)) this.#repeat(now, random.pick(REPEATED_WITH));
    }
    return true;
  }

  #drawPart(probability: number): Part | undefined {
    const { random } = this.#parts;
    return random.chance(probability)
      ? random.pick(['number', 'any field', 'any field'] as const)
      : undefined;
  }

  /** Returns the new step, if it has changed rows. */
  #takeAt(sequence: Sequence, at: number, part: Part | undefined): Trace | undefined {
    const { walker, random, variants } = this.#parts;
    const [{ step }, { last }] = [sequence.traces[at]!.taken, walker];
    if ('f' in step) {
      if (!walker.mix.operations.includes(step.f)) return undefined;
      let same = sequence.callAt(at);
      for (const one of this.#inAllCalls)
        if (random.chance(0.85)) same = variants.vary(same, one, []) ?? same;
      const varied = part && variants.vary(same, part, []);
      this.#attempt(varied ?? same, RETRIES.ofSlice);
    } else if ('wait' in step)
      walker.wait({ wait: step.wait, ...(step.afterTimer && { afterTimer: true }) });
    else if ('effect' in step) {
      if (!step.fails) walker.endEffectAs(sequence.effectAt(at));
    } else if (walker.runner.version.isEarlier) walker.upgrade();
    const now = walker.last;
    if (now === undefined || now === last || !hasWritten(now.taken)) return undefined;
    sequence.substitute(at, now);
    return now;
  }

  /** The caller of an earlier call may be gone. */
  #attempt(drawn: DrawnCall, retries: number): void {
    const { walker, variants } = this.#parts;
    const valid = walker.isValid(drawn.call) ? drawn : variants.vary(drawn, 'caller', []);
    if (valid !== undefined) variants.attempt(valid, retries);
  }

  /**
   * Takes a step that is related to the goal. Returns the goal, or a call that has come further.
   */
  #goOn(goal: Trace): Trace {
    const { random, walker } = this.#parts;
    const latest =
      walker.last && hasWritten(walker.last.taken) && random.chance(0.6) ? walker.last : goal;
    const roll = random.below(100);
    if (walker.awaitsResult && random.chance(Math.max(0.3, walker.mix.results))) walker.endEffect();
    else if (random.chance(walker.mix.waits)) walker.wait();
    else if (roll < (hasWritten(goal.taken) ? 25 : 60)) {
      this.#interfere(goal.handler, goal);
      this.#repeat(
        goal,
        random.pick([undefined, undefined, 'caller', 'caller', 'other key'] as const),
      );
    } else if (roll < 40) this.#repeat(latest, random.pick(REPEATED_WITH));
    else if (roll >= 92) this.#repeat(random.pick(this.#recentChanges()) ?? goal, 'other key');
    else if (roll < 50)
      this.#splice(
        this.#pickHandler((one) => this.#weightOf(one) * this.#affects(latest.handler, one)),
        latest,
      );
    else this.#call((f) => Math.sqrt(this.#weightOf(f)) * this.#affects(latest.handler, f), latest);
    const { last = goal } = walker;
    const isFurther =
      hasWritten(last.taken) || (!hasWritten(goal.taken) && last.reads.hits >= goal.reads.hits);
    return last.handler === goal.handler && isFurther ? last : goal;
  }

  /**
   * Returns the weight of a pair of handlers. It is high if the first writes what the second reads.
   * The reverse counts too, as when a member is removed to whom a card was assigned.
   */
  #affects(first: string, second: string): number {
    const { guide } = this.#parts;
    const [one, other] = [guide.profile(first), guide.profile(second)];
    return one.feeds(other) ? 1 : other.feeds(one) ? 0.4 : UNRELATED;
  }

  /** Changes a table that this handler reads. */
  #interfere(reader: string, near?: Trace): void {
    const { session, random, walker, guide } = this.#parts;
    // The best command seldom succeeds, is new to this sequence, and usually comes before the
    // reader.
    const had = new Set([reader, ...this.#recentChanges().map((one) => one.handler)]);
    const rarityOf = (f: string): number =>
      1 / (20 + (session.parts.progress.countOf(f)?.accepted ?? Infinity));
    const limit = this.#depths.get(reader) ?? MAX_DEPTH;
    const weightOf = (f: string): number => {
      const depth = this.#depths.get(f) ?? 0;
      return (
        (depth > limit ? 0.3 : depth) *
        (had.has(f) ? 1 : 5) *
        rarityOf(f) *
        this.#affects(f, reader) *
        Math.min(1, guide.profile(f).weightForBalance(walker.known))
      );
    };
    if (random.chance(0.75)) this.#splice(this.#pickHandler(weightOf), near);
    else this.#call(weightOf, near ?? walker.last);
  }

  #call(weightOf: (f: string) => number, near: Trace | undefined): void {
    const { random, guide, walker, variants } = this.#parts;
    const { operations } = walker.mix;
    const f =
      operations[
        random.weighted(
          operations.map(
            (one) => weightOf(one) * (guide.profile(one).isEnabled(walker.known) ? 1 : UNLIKELY),
          ),
        )
      ];
    if (f !== undefined) variants.call(f, near ? this.#rowsOf(near) : [], RETRIES.other);
  }

  #repeat(trace: Trace, part: Part | undefined): void {
    const [{ variants, walker }, { drawn }] = [this.#parts, trace];
    if (drawn === undefined || !walker.mix.operations.includes(drawn.call.f)) return;
    const variant =
      (part && hasWritten(trace.taken) && variants.vary(drawn, part, this.#rowsOf(trace))) || drawn;
    if (variants.isPromising(variant)) this.#attempt(variant, RETRIES.other);
  }

  #rowsOf({ reads, written }: Trace): KnownRecord[] {
    return this.#parts.walker.known.rowsNamed(
      new Set([...reads.found, ...written.slice(0, MAX_SLICE)]),
    );
  }

  /** Returns the steps that have led to the current state, oldest first. */
  #recentChanges(): Trace[] {
    const all: Trace[] = [];
    for (
      let at = this.#parts.walker.lastChange;
      at !== undefined && all.length < MAX_SLICE;
      at = at.previous
    )
      if (at.written.length > 0) all.push(at);
    return all.reverse();
  }

  /**
   * Lets steps of `own` stand for calls of the sequence and their slices. Returns what they
   * replace.
   */
  #join(sequence: Sequence, own: readonly Trace[]): Set<Trace> {
    const [{ random }, { traces }] = [this.#parts, sequence];
    const [replaced, used] = [new Set<Trace>(), new Set<Trace>()];
    const like = (trace: Trace, among: readonly Trace[]): Trace[] =>
      among.filter(
        (one) => trace.drawn !== undefined && !used.has(one) && one.handler === trace.handler,
      );
    // If the last step has happened already, it may have used up what the others have made.
    const isRepeated = like(traces.at(-1)!, own).length > 0;
    const depthOf = (trace: Trace): number => this.#depths.get(trace.handler) ?? 0;
    for (const joint of traces.slice(0, -1).sort((one, other) => depthOf(other) - depthOf(one))) {
      const match =
        replaced.has(joint) || random.chance(isRepeated ? 0.5 : 0.15)
          ? undefined
          : random.recent(like(joint, own));
      if (match === undefined) continue;
      const candidates = sliceOf(match);
      for (const trace of sliceOf(joint).toReversed()) {
        if (replaced.has(trace) || !traces.includes(trace)) continue;
        const counterpart = like(trace, candidates).at(-1);
        replaced.add(trace);
        if (counterpart === undefined) continue;
        used.add(counterpart);
        sequence.substitute(traces.indexOf(trace), counterpart);
      }
    }
    return replaced;
  }

  /**
   * Takes a slice that ends in this handler. Most steps that the current state has had already are
   * not repeated, so a user is invited to the team that exists.
   */
  #splice(handler: string, near?: Trace): void {
    const { random, walker } = this.#parts;
    const { last, runner } = this.#pickStep(handler, true)?.state ?? {};
    if (last === undefined || runner!.version !== walker.runner.version) return;
    const slice = sliceOf(last);
    if (slice.length > MAX_SLICE) return;
    const sequence = new Sequence(trimmed(slice));
    const replaced = this.#join(
      sequence,
      near && random.chance(0.6)
        ? sliceOf(near).filter(({ taken }) => hasWritten(taken))
        : this.#recentChanges(),
    );
    this.#takeAll(sequence, replaced);
  }

  #takeAll(sequence: Sequence, replaced = new Set<Trace>()): void {
    const { guide, afterStep } = this.#parts;
    for (const [at, trace] of sequence.traces.entries()) {
      if (replaced.has(trace) || trace.handler === '') continue;
      if (guide.profile(trace.handler).isSlow || !afterStep()) return;
      if (this.#takeAt(sequence, at, this.#drawPart(0.15)) === undefined) return;
    }
  }
}
