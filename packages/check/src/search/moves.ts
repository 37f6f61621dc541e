/**
 * A configuration of the search, and its moves. A configuration is the progress through the
 * completed operations (frontier.ts), the state, and the bag of crashed operations used
 * (crashes.ts). A move either lets an excused operation return, or places one that changes the
 * state or hides another. An operation that the state allows without changing is excused at once,
 * which linearizes legal reads greedily.
 *
 * Partial-order reduction: a move is skipped if another order, tried anyway, does as much
 * (test/check compares with brute force). Let `p` be the configuration before the last move `m`,
 * and `n` a next move that was already possible in `p`, with nothing between them that needed `m`.
 * Then `n` is skipped if:
 * - `n` is completed and both are blind: placing `n` in `p` excuses `m`, and all that `n` excuses
 *   now;
 * - `m` is crashed or excused and covers nothing, and `n` leads to the same state from `p`: `m` can
 *   be left out;
 * - `m` commutes with the completed `n`, and is crashed, or is required and was invoked later: `n`
 *   can be placed first.
 *
 * Crashed operations are tried last, and only those that `n` could need.
 */
import type { Operation } from '../history.ts';
import { type Automaton, IMPOSSIBLE } from './automaton.ts';
import { NOTHING_USED } from './crashes.ts';
import { Frontier } from './frontier.ts';
import type { Problem } from './problem.ts';

/** The value of `before` when the last move does not matter to the next one. */
export const NONE = -1;
/**
 * Special cursors. DROP comes before the completed operations. After them, LIST lists the crashed
 * ones, and LISTED takes them from that list.
 */
const LIST = -1;
const LISTED = -2;
const DROP = -3;
/**
 * The move that lets an excused operation return. Any other move is an operation's number, or the
 * complement (~) of a crashed class.
 */
export const DROPPED = -0x80000000;

/**
 * Fields of a frame: the move made, the configuration it was made from, and what was left to try
 * there.
 */
const MOVE = 0;
const STATE = 1;
const BAG = 2;
const RANK = 3;
const TRAIL = 4;
const BEFORE = 5;
const LAST = 6;
const BEFORE_RANK = 7;
const LEAVABLE = 8;
const CURSOR = 9;
const LISTED_FROM = 10;
const SINCE = 11;
const FRAME = 12;

export class Moves {
  /** Number of operations examined so far: the measure of work. */
  steps = 0;
  readonly frontier: Frontier;
  state = 0;
  bag = NOTHING_USED;
  /** The rank at which the state began to hold. */
  since = 0;
  /** The state in `p`, or NONE if the last move does not matter. */
  before = NONE;
  /** The last move, `m`. */
  last = 0;
  /** The rank in `p`. */
  beforeRank = 0;
  /** 1 if the last move may be left out. */
  leavable = 0;
  /** Moves made since the start, less those undone. */
  depth = 0;
  private readonly automaton: Automaton;
  private readonly problem: Problem;
  /** Members used of each crashed class. */
  private readonly used: Int32Array;
  /** For each crashed class, the last listing that included it. */
  private readonly stamps: Int32Array;
  private stamp = 0;
  /** Crashed classes still to be tried, of all configurations on the path. */
  private readonly listed: number[] = [];
  private readonly frames: Int32Array;
  private cursor = LISTED;
  private listedFrom = 0;

  constructor(automaton: Automaton, problem: Problem) {
    this.automaton = automaton;
    this.problem = problem;
    this.frontier = new Frontier(problem);
    this.used = new Int32Array(problem.crashes.kinds.length);
    this.stamps = new Int32Array(problem.crashes.kinds.length);
    this.frames = new Int32Array((problem.completed.length * 2 + problem.crashes.count) * FRAME);
  }

  /** Goes to the configuration in which nothing has been placed. */
  begin(state: number): void {
    this.frontier.undo(0, 0);
    this.depth = 0;
    this.state = state;
    this.since = 0;
    this.arrive();
  }

  /** Makes the next move not yet tried in the current configuration; false if there is none. */
  next(): boolean {
    this.steps += 1;
    if (this.cursor === DROP) {
      this.cursor = this.frontier.first();
      return this.make(DROPPED);
    }

    while (this.cursor >= 0) {
      const operation = this.cursor;
      this.cursor = this.frontier.after(operation);
      this.steps += 1;
      if (this.isWorthwhile(operation)) return this.make(operation);
    }

    if (this.cursor === LIST) {
      this.listedFrom = this.listed.length;
      if (this.used.length > 0) this.listCrashes();
      this.cursor = LISTED;
    }
    if (this.listed.length === this.listedFrom) return false;
    return this.make(~this.listed.pop()!);
  }

  /** Makes a move. Returns true, for `next` to pass on. */
  make(move: number): true {
    this.save(move);
    if (move === DROPPED) this.frontier.drop();
    else if (move >= 0) this.place(move);
    else this.placeCrashed(~move);
    this.arrive();
    return true;
  }

  /** The last move made. */
  get move(): number {
    return this.frames[(this.depth - 1) * FRAME + MOVE]!;
  }

  /** Leaves nothing to be tried in the current configuration. */
  close(): void {
    this.cursor = LISTED;
    this.listedFrom = this.listed.length;
  }

  /** Undoes the last move. */
  undo(): void {
    const { frames } = this;
    const at = --this.depth * FRAME;
    this.frontier.undo(frames[at + RANK]!, frames[at + TRAIL]!);
    const move = frames[at + MOVE]!;
    if (move < 0 && move !== DROPPED) this.used[~move] = this.used[~move]! - 1;
    this.state = frames[at + STATE]!;
    this.bag = frames[at + BAG]!;
    this.since = frames[at + SINCE]!;
    this.before = frames[at + BEFORE]!;
    this.last = frames[at + LAST]!;
    this.beforeRank = frames[at + BEFORE_RANK]!;
    this.leavable = frames[at + LEAVABLE]!;
    this.cursor = frames[at + CURSOR]!;
    this.listedFrom = frames[at + LISTED_FROM]!;
  }

  /**
   * Starts to try moves in a configuration whose frontier and fields, except `bag`, have been set.
   */
  resume(bag: number): void {
    const { crashes } = this.problem;
    crashes.eachUsed(this.bag, (index) => {
      this.used[index] = 0;
    });
    crashes.eachUsed(bag, (index, count) => {
      this.used[index] = count;
    });
    this.bag = bag;
    this.depth = 0;
    this.open();
  }

  /** The operations that have taken effect since `begin`, in a legal order. */
  order(): readonly Operation[] {
    const { frontier, frames } = this;
    const { completed, crashes } = this.problem;
    const taken = new Int32Array(this.used.length);
    const trailAt = (depth: number) =>
      depth < this.depth ? frames[depth * FRAME + TRAIL]! : frontier.trailLength;
    const order = frontier.excusedBetween(0, trailAt(0), false);

    for (let depth = 0; depth < this.depth; depth += 1) {
      const move = frames[depth * FRAME + MOVE]!;
      const [from, to] = [trailAt(depth), trailAt(depth + 1)];
      order.push(...frontier.excusedBetween(from, to, true));
      if (move >= 0) order.push(completed[move]!);
      else if (move !== DROPPED) order.push(crashes.members[~move]![taken[~move]!++]!);
      order.push(...frontier.excusedBetween(from, to, false));
    }
    return order;
  }

  /** Excuses what the state allows without changing, and opens the configuration for moves. */
  private arrive(): void {
    const { frontier, automaton } = this;
    const { kinds } = this.problem;
    frontier.pass();
    for (let operation = frontier.first(); operation >= 0;) {
      this.steps += 1;
      const excused =
        frontier.isRequired(operation) &&
        automaton.next(this.state, kinds[operation]!) === this.state;
      if (excused) {
        // It needed the last move, or it would have been excused before.
        this.before = NONE;
        frontier.satisfy(operation);
      }
      const following = frontier.after(operation);
      if (excused) frontier.pass();
      // Passing may have added candidates after the last one.
      operation = following >= 0 ? following : excused ? this.firstAfter(operation) : -1;
    }
    this.open();
  }

  /** Resets the cursor. Dropping an excused operation is tried before placing it. */
  private open(): void {
    const { frontier } = this;
    this.cursor = frontier.isDroppable ? DROP : frontier.first();
    this.listedFrom = this.listed.length;
  }

  /** The first candidate invoked after `operation`, or -1. */
  private firstAfter(operation: number): number {
    let next = this.frontier.first();
    while (next >= 0 && next <= operation) next = this.frontier.after(next);
    return next;
  }

  /** Whether a candidate can be placed, and no other order does as much. */
  private isWorthwhile(operation: number): boolean {
    const { kinds, blind, invoked, crashes } = this.problem;
    const { automaton, frontier, last } = this;
    const kind = kinds[operation]!;
    const isBlind = blind[operation] === 1;
    const after = automaton.next(this.state, kind);
    if (after === IMPOSSIBLE) return false;
    if (after === this.state && !(isBlind && frontier.hides(operation, -Infinity))) return false;

    if (!this.wasOpen(invoked[operation]!)) return true;
    // In `p` it could not hide what was invoked since.
    if (isBlind && frontier.hides(operation, this.beforeLimit)) return true;
    if (isBlind && (last >= 0 ? blind[last] === 1 : crashes.isBlind(~last))) return false;

    const without = automaton.next(this.before, kind);
    if (without === IMPOSSIBLE) return true;
    if (this.leavable === 1 && without === after) return false;
    // An excused `m` may have to come before `n` returns, so it cannot always be put off.
    if (last >= 0 && (this.leavable === 1 || operation > last)) return true;
    const lastKind = last >= 0 ? kinds[last]! : crashes.kinds[~last]!;
    return automaton.next(without, lastKind) !== after;
  }

  /** The last moment at which a candidate in `p` was invoked. */
  private get beforeLimit(): number {
    return this.problem.returned[this.beforeRank]!;
  }

  /**
   * Whether an operation invoked then could have been placed instead of the last move, which
   * nothing needed so far.
   */
  private wasOpen(invoked: number): boolean {
    return this.before !== NONE && invoked <= this.beforeLimit;
  }

  /** Lists the crashed operations worth trying here. */
  private listCrashes(): void {
    const { frontier } = this;
    const { crashes, kinds, blind, readOnly } = this.problem;
    this.stamp += 1;
    for (const index of crashes.effectiveIn(this.state)) {
      if (this.isAvailable(index) && this.changes(index)) this.listed.push(index);
    }
    if (crashes.blind.length === 0) return;

    for (let operation = frontier.first(); operation >= 0; operation = frontier.after(operation)) {
      const needsNothing = readOnly[operation] === 1 && !frontier.isRequired(operation);
      if (blind[operation] === 0 && !needsNothing) this.listEnabling(kinds[operation]!);
    }

    for (const [index, other] of crashes.preparing) {
      this.steps += 1;
      if (this.isAvailable(index) && this.isAvailable(other)) {
        this.listBlind(index, crashes.kinds[other]!);
      }
    }
  }

  /**
   * Lists the blind crashed operations that would let a completed one of class `kind` do what it
   * cannot do now.
   */
  private listEnabling(kind: number): void {
    const { crashes } = this.problem;
    const now = this.automaton.next(this.state, kind);
    for (const index of crashes.enabling(kind)) {
      this.steps += 1;
      if (!this.isAvailable(index)) continue;
      const crash = crashes.kinds[index]!;
      const after = this.automaton.next(this.automaton.next(this.state, crash), kind);
      const commutes = now !== IMPOSSIBLE && this.automaton.next(now, crash) === after;
      if (after !== IMPOSSIBLE && !commutes) this.listBlind(index, kind);
    }
  }

  /** Lists a blind crashed operation, unless one of class `kind` would do the same without it. */
  private listBlind(index: number, kind: number): void {
    if (this.stamps[index] === this.stamp) return;
    const written = this.automaton.next(this.state, this.problem.crashes.kinds[index]!);
    const after = this.automaton.next(written, kind);
    if (after === this.automaton.next(this.state, kind) || !this.changes(index)) return;
    this.stamps[index] = this.stamp;
    this.listed.push(index);
  }

  private isAvailable(index: number): boolean {
    const member = this.problem.crashes.members[index]![this.used[index]!];
    return member !== undefined && member.invoked <= this.frontier.limit;
  }

  /**
   * Whether an available crashed operation changes the state, and could not do so in place of the
   * last move.
   */
  private changes(index: number): boolean {
    const { crashes } = this.problem;
    const after = this.automaton.next(this.state, crashes.kinds[index]!);
    if (after === IMPOSSIBLE || after === this.state) return false;
    if (this.leavable === 0) return true;
    const member = crashes.members[index]![this.used[index]!]!;
    if (!this.wasOpen(member.invoked)) return true;
    return this.automaton.next(this.before, crashes.kinds[index]!) !== after;
  }

  private place(operation: number): void {
    const { frontier } = this;
    const { kinds, blind } = this.problem;
    const excused = !frontier.isRequired(operation);
    this.remember(operation);
    frontier.place(operation);
    const covered = blind[operation] === 1 && frontier.cover();
    this.leavable = excused && !covered ? 1 : 0;
    this.state = this.automaton.next(this.state, kinds[operation]!);
  }

  private placeCrashed(index: number): void {
    const { crashes } = this.problem;
    this.remember(~index);
    const covered = crashes.isBlind(index) && this.frontier.cover();
    this.leavable = covered ? 0 : 1;
    this.state = this.automaton.next(this.state, crashes.kinds[index]!);
    this.bag = crashes.with(this.bag, index);
    this.used[index] = this.used[index]! + 1;
  }

  /** The current configuration becomes `p`. */
  private remember(move: number): void {
    this.before = this.state;
    this.last = move;
    this.beforeRank = this.frontier.rank;
    this.since = this.frontier.rank;
  }

  private save(move: number): void {
    const { frames, frontier } = this;
    const at = this.depth++ * FRAME;
    frames[at + MOVE] = move;
    frames[at + STATE] = this.state;
    frames[at + BAG] = this.bag;
    frames[at + SINCE] = this.since;
    frames[at + RANK] = frontier.rank;
    frames[at + TRAIL] = frontier.trailLength;
    frames[at + BEFORE] = this.before;
    frames[at + LAST] = this.last;
    frames[at + BEFORE_RANK] = this.beforeRank;
    frames[at + LEAVABLE] = this.leavable;
    frames[at + CURSOR] = this.cursor;
    frames[at + LISTED_FROM] = this.listedFrom;
  }
}
