/** Decides what a broken rule means in a run whose programs have met a limit of the simulator. */
import type { RunFindings, RunOutcome } from '../../../../sim/src/index.ts';
import { expected, inconclusive, LIMIT_MAY_BE_WHY } from '../../../../sim/src/index.ts';
import type { ProgramWorld } from './world.ts';

/**
 * A program that has caught a refusal of the simulator may break a rule because of it. A finding
 * that is known or expected needs no such excuse.
 */
export function unlessLimited(
  world: ProgramWorld,
  findings: RunFindings,
  outcome: RunOutcome,
): RunOutcome {
  const [limit] = [...world.limits].find(([, isProbe]) => !isProbe) ?? [];
  if (outcome.rule === null || limit === undefined) return outcome;
  const isExpected = expected(world.plan, outcome).verdict === 'pass';
  if (isExpected || (outcome.identity && findings.isKnown(outcome.identity))) return outcome;
  const [first] = outcome.sentence!.split('\n');
  return inconclusive(`${limit} ${LIMIT_MAY_BE_WHY} "${outcome.rule}" was broken: ${first}`);
}
