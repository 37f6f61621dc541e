/**
 * A breadth-first search over all configurations, rank by rank. Within a rank, those that used
 * fewer crashed operations come first. Depth-first search may follow a large bag to the end before
 * it learns that a smaller one does as much; here the smaller one is always known first. So the
 * sweep is good at proving that there is no order, and at finding one among many crashed
 * operations. It frees each rank when it leaves it.
 */
import type { Operation } from '../history.ts';
import type { Automaton } from './automaton.ts';
import { KNOWN, Memo } from './memo.ts';
import { Moves } from './moves.ts';
import type { Problem } from './problem.ts';
import type { Progress, Strategy } from './search.ts';

/**
 * Number of fields of a node in the tree of moves: its parent and the move, or -1 and a start
 * state.
 */
const NODE = 2;
/**
 * Number of fields of a span: a state, and the ranks at which it began to hold and was recorded.
 */
const SPAN = 3;

/** The configurations recorded at one rank, by how many crashed operations they used. */
interface Rank {
  readonly memo: Memo;
  readonly waiting: number[][];
}

export class Sweep implements Strategy {
  deepest = 0;
  private readonly problem: Problem;
  private readonly moves: Moves;
  private readonly ranks = new Map<number, Rank>();
  private readonly free: Memo[] = [];
  private readonly nodes = new Nodes();
  private readonly spans: number[] = [];
  private compared = 0;
  private progress: Progress = 'running';
  private rank = 0;
  /** The trail's length when all lower ranks are passed and nothing else is placed. */
  private base = 0;
  /** The node of the configuration whose moves are being tried, or -1. */
  private node = -1;

  constructor(automaton: Automaton, problem: Problem, starts: readonly number[]) {
    this.problem = problem;
    this.moves = new Moves(automaton, problem);
    for (const start of starts) {
      this.moves.begin(start);
      if (this.progress === 'running') this.progress = this.visit(-1, start);
    }
    this.moves.frontier.undo(0, 0);
  }

  get steps(): number {
    return this.moves.steps + this.compared;
  }

  run(budget: number): Progress {
    const limit = this.steps + budget;
    while (this.progress === 'running' && this.steps < limit) this.progress = this.advance();
    return this.progress;
  }

  statesAt(rank: number): readonly number[] {
    const states = new Set<number>();
    for (let at = 0; at < this.spans.length; at += SPAN) {
      const { [at]: state, [at + 1]: since, [at + 2]: last } = this.spans;
      if (since! <= rank && rank <= last!) states.add(state!);
    }
    return [...states];
  }

  order(): readonly Operation[] {
    const [start, ...path] = this.nodes.path(this.nodes.length - 1);
    this.moves.resume(0);
    this.moves.begin(start!);
    for (const move of path) this.moves.make(move);
    return this.moves.order();
  }

  private advance(): Progress {
    const { moves } = this;
    if (this.node < 0 && !this.take()) return this.nextRank();
    if (!moves.next()) {
      this.node = -1;
      moves.frontier.undo(this.rank, this.base);
      return 'running';
    }
    const progress = this.visit(this.node, moves.move);
    moves.undo();
    return progress;
  }

  /** Loads the next configuration of this rank. Returns false if there is none. */
  private take(): boolean {
    const here = this.ranks.get(this.rank);
    const level = here?.waiting.find((records) => records.length > 0);
    if (here === undefined || level === undefined) return false;
    const record = level.pop()!;
    if (here.memo.spend(record)) this.node = here.memo.load(record, this.moves);
    else return this.take();
    return true;
  }

  /** Frees this rank and moves to the next. */
  private nextRank(): Progress {
    const here = this.ranks.get(this.rank);
    if (here !== undefined) {
      const earliest = new Map<number, number>();
      here.memo.eachState((state, since) => {
        earliest.set(state, Math.min(since, earliest.get(state) ?? since));
      });
      for (const [state, since] of earliest) this.spans.push(state, since, this.rank);
      here.memo.clear();
      this.free.push(here.memo);
      this.ranks.delete(this.rank);
    }

    if (this.ranks.size === 0) return 'illegal';
    this.moves.frontier.advance();
    this.rank = this.moves.frontier.rank;
    this.base = this.moves.frontier.trailLength;
    return 'running';
  }

  /** Records the current configuration, reached from `parent` by `move`. */
  private visit(parent: number, move: number): Progress {
    const { moves, problem } = this;
    const { rank } = moves.frontier;
    this.deepest = Math.max(this.deepest, rank);
    const node = this.nodes.length;
    if (moves.frontier.isComplete) {
      this.nodes.add(parent, move);
      return 'legal';
    }

    let target = this.ranks.get(rank);
    if (target === undefined) {
      const memo = this.free.pop() ?? new Memo(problem.crashes, problem.words);
      target = { memo, waiting: [] };
      this.ranks.set(rank, target);
    }

    const before = target.memo.comparisons;
    const record = target.memo.enter(moves, node);
    this.compared += target.memo.comparisons - before;
    if (record === KNOWN) return 'running';

    this.nodes.add(parent, move);
    const size = problem.crashes.sizeOf(moves.bag);
    while (target.waiting.length <= size) target.waiting.push([]);
    target.waiting[size]!.push(record);
    return 'running';
  }
}

/** The tree of moves, kept whole so that a legal order can be reconstructed. */
class Nodes {
  length = 0;
  private cells = new Int32Array(64 * NODE);

  add(parent: number, move: number): void {
    if ((this.length + 1) * NODE > this.cells.length) {
      const larger = new Int32Array(this.cells.length * 2);
      larger.set(this.cells);
      this.cells = larger;
    }
    this.cells[this.length * NODE] = parent;
    this.cells[this.length * NODE + 1] = move;
    this.length += 1;
  }

  /** The moves from the start to a node; the first is the start state. */
  path(node: number): number[] {
    const path: number[] = [];
    for (let at = node; at >= 0; at = this.cells[at * NODE]!) path.push(this.cells[at * NODE + 1]!);
    return path.reverse();
  }
}
