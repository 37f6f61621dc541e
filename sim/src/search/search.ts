/**
 * Chooses the steps of one short run. No strategy finds every mistake, so each run draws one. No
 * run learns from another: feedback would make a seed depend on earlier ones.
 */

import type { StreamDraw } from '../workloads/user-workload.ts';
import { bareMajorities } from './bare-majorities.ts';
import { Moves, type Strategy } from './moves.ts';
import { phases } from './phases.ts';
import { randomWalk } from './random-walk.ts';
import { rounds } from './rounds.ts';
import type { SearchTarget } from './target.ts';

/** Each strategy is listed as often as it should be drawn. */
const STRATEGIES: readonly Strategy[] = [
  randomWalk,
  rounds,
  phases,
  phases,
  bareMajorities,
  bareMajorities,
  bareMajorities,
  bareMajorities,
];

/**
 * The share of a strategy's runs that have slow links. `bareMajorities` has none, since it drops
 * most messages that miss their exchange.
 */
const SLOW_LINKS = 0.4;

/**
 * Limits how often a strategy is called per wanted step, since on an idle system a call may cause
 * no step at all.
 */
const MAX_MOVES_PER_STEP = 4;

/**
 * A run without clients ends after this many steps in which no message was sent, since the protocol
 * has then probably reached its decision.
 */
const MAX_SILENT_STEPS = 40;

/** Takes about `length` steps on a target whose members have started. */
export function takeSteps(target: SearchTarget, draw: StreamDraw, length: number): void {
  const strategy = draw.pick(STRATEGIES);
  const hasSlowLinks = strategy !== bareMajorities && draw.chance(SLOW_LINKS);
  const moves = new Moves(target, draw, length, hasSlowLinks);
  const move = strategy(moves);
  for (let left = MAX_MOVES_PER_STEP * length; left > 0 && target.steps < length; left -= 1) {
    moves.make(move);
    const isSilent = target.steps > moves.lastSentAt + MAX_SILENT_STEPS && !moves.hasDelayed;
    if (!target.hasClients && isSilent) return;
  }
}
