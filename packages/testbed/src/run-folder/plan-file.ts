/**
 * Reads plan.json. Every plan corresponds to a scenario and a seed, and this is how it is checked:
 * it is printed as a scenario, parsed like any scenario file, and drawn again, which must give the
 * same plan. So no separate schema of plans is needed that could become outdated.
 */

import { isDeepStrictEqual } from 'node:util';
import {
  formatPath,
  type Plan,
  planToScenario,
  readScenario,
  scenarioToPlan,
} from '../../../../sim/src/index.ts';
import { messageOf } from '../../../codec/src/index.ts';

export type PlanFile =
  { readonly ok: true; readonly plan: Plan } | { readonly ok: false; readonly problem: string };

/** Validates a parsed plan. Never throws; a problem names the path at which it was found. */
export function readPlan(value: unknown): PlanFile {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    return { ok: false, problem: 'expected an object' };
  }

  const plan = withLaterFields(value as Plan);
  if (plan.version !== 1) return { ok: false, problem: `version: expected 1` };

  try {
    const read = readScenario(planToScenario(plan));
    if (!read.ok) {
      const [first] = read.problems;
      return { ok: false, problem: `${formatPath(first?.path ?? [])}: ${first?.message}` };
    }
    const again = scenarioToPlan(read.scenario, plan.seed);
    // The list of enabled classes describes how the plan was drawn, not what it does.
    const problem = firstDifference({ ...plan, swarm: [] }, { ...again, swarm: [] }, []);
    return problem === null ? { ok: true, plan } : { ok: false, problem };
  } catch (error) {
    return { ok: false, problem: messageOf(error) };
  }
}

/** Gives the plan of an earlier release the values that its absent fields stood for. */
function withLaterFields(stored: Plan): Plan {
  const { turn = 0, snapshot } = stored as Partial<Plan>;
  if (!isBranch(snapshot)) return { ...stored, turn };
  const absent = {
    mostBytes: snapshot.everyBytes,
    keepBytes: Number.MAX_SAFE_INTEGER,
    storedBytes: 0,
  };
  return { ...stored, turn, snapshot: { ...absent, ...(snapshot as object) } as Plan['snapshot'] };
}

/** The first position at which the plan differs from the one that its scenario gives. */
function firstDifference(
  found: unknown,
  expected: unknown,
  path: readonly (string | number)[],
): string | null {
  if (isDeepStrictEqual(found, expected)) return null;
  if (isBranch(found) && isBranch(expected) && Array.isArray(found) === Array.isArray(expected)) {
    for (const key of new Set([...Object.keys(expected), ...Object.keys(found)])) {
      const step = Array.isArray(expected) ? Number(key) : key;
      const inner = firstDifference(found[key], expected[key], [...path, step]);
      if (inner !== null) return inner;
    }
  }
  const format = (value: unknown): string => JSON.stringify(value)?.slice(0, 60) ?? 'nothing';
  return `${formatPath(path)}: expected ${format(expected)}, found ${format(found)}`;
}

function isBranch(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
