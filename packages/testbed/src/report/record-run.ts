/**
 * Creates a report from plans: repeats and records each run, and finds its relevant events. Reads
 * and writes no files.
 */

import {
  type Plan,
  type Recording,
  type RunOptions,
  type RunResult,
  record,
  relevantPast,
  withFound,
} from '../../../../sim/src/index.ts';
import type { ReportedRun } from '../../../viewer/src/index.ts';
import { recordedRule } from '../rules.ts';

/** A run to be shown. */
export interface ShownRun {
  readonly name: ReportedRun['name'];
  readonly plan: Plan;
  /** The command that runs it again. */
  readonly replay: string;
  /** Its recording, if there is one already. */
  readonly recording?: Recording | undefined;
  /** The number of its events, if that is known. */
  readonly events?: number;
}

/** Reruns and records a plan. `own` is the system of the current config. */
export function recordRun(
  shown: ShownRun,
  own: RunOptions['own'],
): { run: ReportedRun; result: RunResult } {
  const { result, recording } = record(shown.plan, { own, events: shown.events });
  return { run: reportedRun(shown, recording), result };
}

export function reportedRun({ name, replay }: ShownRun, recording: Recording): ReportedRun {
  const rule = recordedRule(recording.header);
  const steps = relevantPast(recording).steps.map(({ event, why }) => ({ event, why }));
  return { name, recording, rule: rule ?? null, steps, replay };
}

/**
 * Records a run that broke a rule, for its diagnosis. Returns undefined if it broke none, or does
 * not break the same again. Never throws, since an error here must not hide the failure.
 */
export function recordFailure(
  plan: Plan,
  failed: RunResult,
  own: RunOptions['own'],
): Recording | undefined {
  return recordPlan(withFound(plan, failed), failed, own);
}

/**
 * Like `recordFailure`, but the caller has already applied `withFound`. So `plan` describes the
 * failing run itself, not the search that found the run.
 */
export function recordPlan(
  plan: Plan,
  { rule, events }: Pick<RunResult, 'rule' | 'events'>,
  own: RunOptions['own'],
): Recording | undefined {
  // A whole search for races is long, and its result has its findings.
  if (rule === null || plan.races === 'all') return undefined;
  try {
    const { result, recording } = record(plan, { own, events });
    return result.rule === rule ? recording : undefined;
  } catch {
    // `explain` shows the error.
    return undefined;
  }
}
