/**
 * Reduces an illegal history to a minimal counterexample, the window. Only sound relaxations are
 * used, so what is left is still a proof:
 * - a read may be dropped;
 * - any other operation may be relaxed, so that it takes effect at any time after its invocation,
 *   or never (dropping a write would make correct reads look wrong);
 * - everything before a cut may be replaced by the states that it could have left.
 *
 * The window holds the operations that cannot be relaxed (1-minimal, by delta debugging), plus the
 * relaxed ones without which a part of it would be illegal by itself.
 */
import { canonical } from '../canonical.ts';
import type { Operation } from '../history.ts';
import { type Automaton, OutOfRoom } from './automaton.ts';
import { layOut, type Problem } from './problem.ts';
import { type Progress, Search } from './search.ts';

export interface Contradiction {
  readonly window: readonly Operation[];
  readonly before: readonly string[];
  readonly blocking: Operation;
  readonly states: readonly string[];
  readonly expected: readonly unknown[];
}

/**
 * Histories with fewer returns than this are explained from the initial state; longer ones from a
 * cut near the end.
 */
const MIN_RETURNS_TO_CUT = 48;
const FIRST_CUT = 8;
const CUT_FACTOR = 4;
/** Characters of new states for each step of the budget. */
const ROOM_PER_STEP = 8;

/** A part of the history, with the states that it may start from. */
interface Cut {
  readonly starts: readonly number[];
  /** The operations that are not relaxed, in order of invocation. */
  readonly full: readonly Operation[];
  readonly relaxed: readonly Operation[];
}

/** Explains an exhausted, illegal search of `problem`, spending about `budget` steps at most. */
export function explainSearch(
  automaton: Automaton,
  problem: Problem,
  search: Search,
  budget: number,
): Contradiction {
  const blocking = problem.completed[problem.byRank[search.deepest]!]!;
  const budgeted = new BudgetedSearch(automaton, budget);
  const cut = chooseCut(automaton, problem, search, budgeted);
  const full = shrink(cut, blocking, budgeted);
  const needed = background(cut, full, budgeted);
  const possible = search.statesAt(search.deepest);
  const outputs = possible.map((state) => automaton.expected(state, blocking));
  const keys = (states: readonly number[]) => states.map((state) => automaton.show(state)).sort();
  return {
    window: [...full, ...needed].sort((a, b) => a.invoked - b.invoked),
    before: keys(cut.starts),
    blocking,
    states: keys(possible),
    expected: distinct(outputs.filter((output) => output !== undefined)),
  };
}

function distinct(values: readonly unknown[]): unknown[] {
  return [...new Map(values.map((value) => [canonical(value), value])).values()];
}

/**
 * Runs small searches under a shared budget. Once it is spent, nothing more is proven and shrinking
 * ends. Preparing a search costs as much as it has operations, so a loop must ask `affords` first.
 */
class BudgetedSearch {
  private readonly automaton: Automaton;
  private remaining: number;
  private readonly originals = new Map<Operation, Operation>();

  constructor(automaton: Automaton, budget: number) {
    this.automaton = automaton;
    this.remaining = budget;
    automaton.room = { left: ROOM_PER_STEP * budget };
  }

  /** Whether the rest of the budget pays for a search of this many operations. */
  affords(size: number): boolean {
    return this.remaining >= size;
  }

  isIllegal(starts: readonly number[], full: readonly Operation[], relaxed: readonly Operation[]) {
    return this.run(starts, full, relaxed).progress === 'illegal';
  }

  /** The relaxed operations that took effect in one legal order, or null if none was found. */
  takenWhenLegal(
    starts: readonly number[],
    full: readonly Operation[],
    relaxed: readonly Operation[],
  ): Operation[] | null {
    const { progress, search } = this.run(starts, full, relaxed);
    if (progress !== 'legal') return null;
    return search!.order().flatMap((operation) => this.originals.get(operation) ?? []);
  }

  private run(
    starts: readonly number[],
    full: readonly Operation[],
    relaxed: readonly Operation[],
  ): { progress: Progress; search: Search | null } {
    const size = full.length + relaxed.length;
    if (!this.affords(size)) return { progress: 'running', search: null };
    const operations = [...full, ...relaxed.map((operation) => this.relax(operation))];
    try {
      const search = new Search(this.automaton, layOut(this.automaton, operations), starts);
      // Spend at most half of the remaining budget, so that one hard search does not starve the
      // rest.
      const progress = search.run(this.remaining / 2);
      this.remaining -= search.steps + size;
      return { progress, search };
    } catch (thrown) {
      if (!(thrown instanceof OutOfRoom)) throw thrown;
      this.remaining = 0;
      return { progress: 'running', search: null };
    }
  }

  private relax(operation: Operation): Operation {
    const relaxed = { ...operation, output: undefined, returned: Infinity };
    this.originals.set(relaxed, operation);
    return relaxed;
  }
}

function chooseCut(
  automaton: Automaton,
  problem: Problem,
  search: Search,
  budgeted: BudgetedSearch,
): Cut {
  const deepest = search.deepest;
  if (deepest >= MIN_RETURNS_TO_CUT) {
    for (let distance = FIRST_CUT; distance < deepest; distance *= CUT_FACTOR) {
      if (!budgeted.affords(distance)) break;
      const rank = deepest - distance;
      const cut = cutAt(problem, rank, deepest, search.statesAt(rank));
      if (budgeted.isIllegal(cut.starts, cut.full, cut.relaxed)) return cut;
    }
  }
  return cutAt(problem, -1, deepest, [automaton.initial]);
}

/**
 * The history from just before the return of rank `from` to that of rank `last`. A `from` of -1
 * starts at the beginning.
 */
function cutAt(problem: Problem, from: number, last: number, starts: readonly number[]): Cut {
  const { completed, returned, crashes } = problem;
  const begin = returned[from] ?? -Infinity;
  const end = returned[last]!;
  const full: Operation[] = [];
  const relaxed = crashes.members.flat().filter((operation) => operation.invoked <= end);
  for (const operation of completed) {
    if (operation.returned < begin || operation.invoked > end) continue;
    // Pending at the cut: it may have taken effect before. Returning after the end: it need not
    // have.
    const bound = operation.invoked > begin && operation.returned <= end;
    (bound ? full : relaxed).push(operation);
  }
  return { starts, full, relaxed };
}

/** Finds the operations that cannot be relaxed, by delta debugging. `blocking` is always one. */
function shrink(cut: Cut, blocking: Operation, budgeted: BudgetedSearch): readonly Operation[] {
  let full = cut.full;
  let chunk = Math.ceil(full.length / 2);
  while (chunk >= 1) {
    let shrunk = false;
    for (let at = 0; at < full.length;) {
      if (!budgeted.affords(sizeOf(cut))) return full;
      const rest = full.filter(
        (operation, index) => index < at || index >= at + chunk || operation === blocking,
      );
      if (rest.length < full.length && budgeted.isIllegal(cut.starts, rest, without(cut, rest))) {
        full = rest;
        shrunk = true;
      } else {
        at += chunk;
      }
    }
    if (chunk > 1) chunk = Math.ceil(chunk / 2);
    else if (!shrunk) break;
  }
  return full;
}

/** The relaxed operations that the window needs so that it is illegal only as a whole. */
function background(
  cut: Cut,
  full: readonly Operation[],
  budgeted: BudgetedSearch,
): readonly Operation[] {
  const pool = without(cut, full);
  const needed = new Set<Operation>();
  const legalParts: { readonly one: Operation; readonly rest: readonly Operation[] }[] = [];
  for (const one of full) {
    if (!budgeted.affords(sizeOf(cut))) break;
    const rest = full.filter((other) => other !== one);
    const taken = budgeted.takenWhenLegal(cut.starts, rest, [...pool, one]);
    if (taken === null) continue;
    legalParts.push({ one, rest });
    for (const operation of taken) if (operation !== one) needed.add(operation);
  }

  for (const operation of [...needed]) {
    if (!budgeted.affords(full.length + needed.size - 1)) break;
    needed.delete(operation);
    const isStillLegal = legalParts.every(
      ({ one, rest }) => budgeted.takenWhenLegal(cut.starts, rest, [...needed, one]) !== null,
    );
    if (!isStillLegal) needed.add(operation);
  }
  return [...needed];
}

function sizeOf({ full, relaxed }: Cut): number {
  return full.length + relaxed.length;
}

function without(cut: Cut, full: readonly Operation[]): Operation[] {
  const kept = new Set(full);
  return [...cut.full, ...cut.relaxed].filter((operation) => !kept.has(operation));
}
