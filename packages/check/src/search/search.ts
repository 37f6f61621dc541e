/**
 * Searches one partition for an order that respects real time and that the model allows.
 * Depth-first search runs first, since it finds a legal order quickly. Then it alternates with a
 * breadth-first sweep, which proves quickly that there is none. The search can be paused and
 * resumed.
 */
import type { Operation } from '../history.ts';
import type { Automaton } from './automaton.ts';
import { DepthFirst } from './depth-first.ts';
import type { Problem } from './problem.ts';
import { Sweep } from './sweep.ts';

export type Progress = 'legal' | 'illegal' | 'running';

export interface Strategy {
  /** Work done so far, in operations or records examined. */
  readonly steps: number;
  /** The furthest rank reached: when illegal, that of the operation that blocks. */
  readonly deepest: number;
  /** Continues for about `budget` steps. */
  run(budget: number): Progress;
  /**
   * Once illegal: all states that can have held just before the operation of this rank returned.
   */
  statesAt(rank: number): readonly number[];
  /** Once legal: the operations that took effect, in a legal order. */
  order(): readonly Operation[];
}

/**
 * The sweep starts after this many depth-first steps, plus this many per operation. Legal histories
 * of ten clients need about 20 per operation.
 */
const HEAD_START = 4096;
const HEAD_START_PER_OPERATION = 256;

/** Which strategies a search may use. They differ in speed only; tests compare them. */
export type StrategyName = 'both' | 'depth-first' | 'sweep';

export class Search implements Strategy {
  private readonly headStart: number;
  private readonly depthFirst: DepthFirst;
  private readonly beginSweep: () => Sweep;
  private sweep: Sweep | null = null;
  /** The strategy that ran last. Once there is a verdict, it is the one that found it. */
  private latest: Strategy;

  /** Looks for a legal order from any of the states `starts`. */
  constructor(
    automaton: Automaton,
    problem: Problem,
    starts: readonly number[],
    strategy: StrategyName = 'both',
  ) {
    const headStart = HEAD_START + HEAD_START_PER_OPERATION * problem.completed.length;
    this.headStart = strategy === 'both' ? headStart : strategy === 'sweep' ? 0 : Infinity;
    this.depthFirst = new DepthFirst(automaton, problem, starts);
    this.beginSweep = () => new Sweep(automaton, problem, starts);
    this.latest = this.depthFirst;
  }

  get steps(): number {
    return this.depthFirst.steps + (this.sweep?.steps ?? 0);
  }

  get deepest(): number {
    return this.latest.deepest;
  }

  run(budget: number): Progress {
    const limit = this.steps + budget;
    let progress: Progress = 'running';
    while (progress === 'running' && this.steps < limit) {
      const left = limit - this.steps;
      progress =
        this.depthFirst.steps < this.headStart ? this.runDepthFirst(left) : this.takeTurns(left);
    }
    return progress;
  }

  statesAt(rank: number): readonly number[] {
    return this.latest.statesAt(rank);
  }

  order(): readonly Operation[] {
    return this.latest.order();
  }

  private runDepthFirst(budget: number): Progress {
    this.latest = this.depthFirst;
    return this.depthFirst.run(Math.min(budget, this.headStart - this.depthFirst.steps));
  }

  /**
   * Alternates the strategies. Either may be quick where the other is hopeless, and together they
   * cost at most twice the faster one.
   */
  private takeTurns(budget: number): Progress {
    this.sweep ??= this.beginSweep();
    const isSweepBehind = this.headStart === 0 || this.sweep.steps < this.depthFirst.steps;
    this.latest = isSweepBehind ? this.sweep : this.depthFirst;
    return this.latest.run(Math.min(budget, this.headStart || budget));
  }
}
