/**
 * Matchers for vitest's `expect`. An undecided run or history satisfies neither a matcher nor its
 * `.not`.
 */

import type { RunResult } from '../../../../sim/src/index.ts';
import {
  checkLinearizability,
  explain,
  type Model,
  type Operation,
} from '../../../check/src/index.ts';
import { masked } from '../../../support/src/index.ts';
import { describeAndSave } from './failure-message.ts';
import { runningTest } from './vitest-state.ts';

interface MatcherState {
  readonly isNot?: boolean;
  /** The running test. */
  readonly task?: object | undefined;
  readonly soft?: boolean | undefined;
}

/**
 * A test normally keeps only its last failed run on disk, because shrinking fails many times. With
 * `expect.soft`, every failed run is kept: each is reported, and none starts shrinking.
 */
const described = (result: RunResult, { task, soft }: MatcherState): string =>
  describeAndSave(result, soft ? undefined : (task ?? runningTest()));

interface Matched {
  readonly pass: boolean;
  readonly message: () => string;
}

/** The three matchers. `seedraft/vitest` has already registered them. */
export const matchers = {
  /** Matches a result of `simulate` or `run` whose verdict is pass. */
  toPass(this: MatcherState, result: RunResult): Matched {
    const isDecided = result.verdict !== 'inconclusive';
    const pass = isDecided ? result.verdict === 'pass' : this.isNot === true;
    return { pass, message: () => described(result, this) };
  },

  /**
   * Matches a run that breaks this rule (S1..S29, L1..L9, LIN or a sub-id). With `.not`, the run
   * must be decided and not break it.
   */
  toBreak(this: MatcherState, result: RunResult, rule: string): Matched {
    const undecided = result.verdict === 'inconclusive' || result.verdict === 'error';
    const pass = undecided ? this.isNot === true : result.rule === rule || result.check === rule;
    const wanted = this.isNot === true ? `anything but ${rule}` : rule;
    return {
      pass,
      message: () => `expected ${wanted} to be broken; ${described(result, this)}`,
    };
  },

  /** Matches a history that is linearizable with respect to the model. */
  toBeLinearizable(this: MatcherState, history: readonly Operation[], model: Model): Matched {
    const verdict = checkLinearizability(history, model);
    const pass = verdict.verdict === 'unknown' ? this.isNot === true : verdict.verdict === 'ok';
    return { pass, message: () => masked(explain(verdict, model)) };
  },
} as const;

/** The types of the matchers, for Vitest's `expect`. */
export interface SimulationMatchers<R = unknown> {
  /** The run's verdict is pass. */
  toPass(): R;
  /** The run breaks this rule: S1..S29, L1..L9, LIN or a sub-id. */
  toBreak(rule: string): R;
  /** Some order of the history's operations that respects real time is legal by the model. */
  toBeLinearizable(model: Model): R;
}
