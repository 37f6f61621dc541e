/**
 * Stage one of shrinking: the plan. It is cut at the violation, then loses classes of faults,
 * single faults (delta debugging), members, clients and settings, until nothing more can be
 * removed. Draws are keyed, so what is left of a plan draws what it drew before.
 *
 * An edit is accepted if the plan gets smaller and needs at most a tenth more events to fail, or is
 * no larger and fails sooner. Going by events alone would keep faults that only hasten the failure.
 * The result is deterministic for a budget in runs.
 */

import type { Plan } from '../plan/plan.ts';
import { withEveryCheck } from '../run/sampled.ts';
import { derived } from '../scenario/plan-common.ts';
import { planToScenario } from '../scenario/print.ts';
import { readScenario } from '../scenario/scenario.ts';
import { SAMPLED_AUDITS } from '../violations/checks.ts';
import { ddmin } from './ddmin.ts';
import {
  classEdits,
  cutAt,
  type Edit,
  knobEdits,
  loadEdits,
  memberEdits,
  modeEdits,
  seedEdits,
  timingEdits,
  withoutLiveness,
  withoutStoreSettings,
  workloadEdits,
} from './edits.ts';
import { planSize } from './measure.ts';
import type { SameFailure } from './same-failure.ts';
import { onSlowDisks } from './slow-disks.ts';

export interface ShrinkBudget {
  /** The maximum of new runs. */
  readonly runs: number;
  /** Called before each run; true stops the search and keeps the best result so far. */
  readonly stop?: () => boolean;
  /** @internal Called with each new best plan, for a caller that may end the search in mid-run. */
  readonly onBest?: (plan: Plan, events: number) => void;
  /** @internal Called for each run, so that the caller can count the runs. */
  readonly onRun?: () => void;
}

export interface ShrinkProgress {
  readonly runs: number;
  /** Events to the violation. */
  readonly events: number;
  readonly faults: number;
  readonly members: number;
  /** The part that is being removed. */
  readonly trying: string;
}

export interface PlanShrink {
  readonly plan: Plan;
  /** Events to the violation, before and now. */
  readonly before: number;
  readonly events: number;
  readonly runs: number;
  /** False if the budget ended the search. */
  readonly finished: boolean;
}

/** How many other seeds are tried at a time, and the number of events below which none are. */
const SEEDS = 10;
const FEW_EVENTS = 40;
/**
 * If nothing more can be removed and the run still has more events than this, `MORE_SEEDS` seeds
 * are tried.
 */
const LONG_RUN = 400;
const MORE_SEEDS = 60;
/** How many seeds to try when reproducing a storage failure in a short plan with slow disks. */
const SLOW_DISK_SEEDS = 40;

/** Shrinks a plan that fails as `sameFailure` demands. The result fails in the same way. */
export function shrinkPlan(
  plan: Plan,
  sameFailure: SameFailure,
  budget: ShrinkBudget,
  onProgress: (progress: ShrinkProgress) => void = () => {},
): PlanShrink {
  const tried = new Set<string>();
  // With every check a candidate ends at its first wrong event. Nearly all failures remain.
  let best = startOf(withEveryCheck(plan));
  let first = sameFailure(best, Infinity);
  if (first === null && plan.checks === 'sampled') {
    best = startOf(plan);
    first = sameFailure(best, Infinity);
  }
  if (first === null) throw new Error('a plan that does not fail cannot be shrunk');

  let failingRun = first;
  let runs = 1;
  let seeds = 0;
  let isSpent = false;

  /** Accepts the candidate if it fails in the same way and is smaller. */
  const attempt = (what: string, edited: Plan): boolean => {
    const candidate = derived(edited);
    const key = JSON.stringify(candidate);
    if (tried.has(key)) return false;
    isSpent ||= runs >= budget.runs || budget.stop?.() === true;
    if (isSpent) return false;

    tried.add(key);
    if (!isExpressible(candidate)) return false;
    const { events, simulatedMicros } = failingRun;
    const smaller = planSize(candidate) - planSize(best);
    if (smaller > 0) return false;

    runs += 1;
    budget.onRun?.();
    const { faults, members } = best;
    onProgress({ runs, events, faults: faults.length, members: members.length, trying: what });
    const found = sameFailure(candidate, smaller < 0 ? Math.floor(events * 1.1) + 10 : events);
    if (found === null) return false;

    const shorter = candidate.duration < best.duration && found.events <= events;
    const sooner = found.events < events || found.simulatedMicros < simulatedMicros;
    if (smaller === 0 && !shorter && !(found.events <= events && sooner)) return false;
    best = candidate;
    failingRun = found;
    budget.onBest?.(best, found.events);
    return true;
  };

  const all = (edits: readonly Edit[]): boolean => {
    let changed = false;
    for (const { what, apply } of edits) {
      if (isSpent) break;
      const candidate = apply(best);
      if (candidate !== null && attempt(what, candidate)) changed = true;
    }
    return changed;
  };

  /** Cuts the plan at its failure. A rule that is checked at the end may fail on a shorter run. */
  const cut = (): boolean => {
    const { simulatedMicros } = failingRun;
    if (simulatedMicros < best.duration)
      return attempt('the part of the run after the failure', cutAt(best, simulatedMicros, false));
    let changed = best.liveness && attempt('the liveness phase', withoutLiveness(best));
    for (const percent of [25, 50, 75, 90]) {
      const until = Math.floor((best.duration * percent) / 100);
      changed = attempt('the end', cutAt(best, until, best.liveness)) || changed;
    }
    return changed;
  };

  const fewerFaults = (): boolean => {
    const { faults } = best;
    const kept = ddmin(faults, (some) => attempt('single faults', { ...best, faults: some }));
    return kept.length < faults.length;
  };

  /**
   * With another seed the plan may fail much sooner, and shorter runs shrink faster. Parts may also
   * be needed by chance alone, and can then be removed.
   */
  const otherSeeds = (count: number, longerThan: number): boolean => {
    if (failingRun.events <= longerThan) return false;
    const edits = seedEdits(best, seeds, count);
    seeds += count;
    return all(edits);
  };

  const failsWithSomeSeed = (what: string, edited: Plan): boolean =>
    seedEdits(edited, 0, SLOW_DISK_SEEDS).some(({ apply }) =>
      attempt(what, apply(edited) ?? edited),
    );

  const soonerSeeds = (): boolean => otherSeeds(SEEDS, FEW_EVENTS) && cut();

  // This failure was found by a check that normally runs only at intervals, and so could miss it in
  // a shorter run. While shrinking, run that check after every change.
  if (SAMPLED_AUDITS.includes(first.check ?? '')) {
    const audited: Plan = { ...best, audits: 'all' };
    const found = sameFailure(audited, first.events);
    runs += 1;
    budget.onRun?.();
    if (found !== null) [best, failingRun] = [audited, found];
  }

  cut();
  if (first.isAboutStore && failingRun.events > LONG_RUN) {
    const short = onSlowDisks(best);
    if (short !== null && failsWithSomeSeed('the speed of the disks', short)) cut();
  }
  // Such a plan has many operations, which make every later candidate slow.
  if (plan.checks === 'sampled' && all(loadEdits())) cut();
  soonerSeeds();
  for (let again = true; again && !isSpent;) {
    again = all(classEdits(best));
    again = fewerFaults() || again;
    again = all(modeEdits()) || again;
    again = all(knobEdits(best)) || again;
    again = all(memberEdits(best)) || again;
    again = all(workloadEdits(best)) || again;
    again = all(timingEdits(best)) || again;
    again = cut() || again;
    again = soonerSeeds() || again;
    if (!again && otherSeeds(MORE_SEEDS, LONG_RUN)) {
      cut();
      again = true;
    }
  }
  return { plan: best, before: first.events, events: failingRun.events, runs, finished: !isSpent };
}

/** The plan with which shrinking begins. It gives the same run. */
export function startOf(plan: Plan): Plan {
  return derived({ ...withoutStoreSettings(plan), swarm: [], expect: 'pass' });
}

/** Whether a scenario file can express the plan. Edits for which none can are refused. */
function isExpressible(plan: Plan): boolean {
  try {
    return readScenario(planToScenario(plan)).ok;
  } catch {
    return false;
  }
}
