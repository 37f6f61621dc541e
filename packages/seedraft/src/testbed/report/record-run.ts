/**
 * Creates a report from plans: repeats and records each run, and finds its relevant events. Reads
 * and writes no files.
 */
import { type Plan, type Recorded, type RunOptions, record, relevantPast } from 'seedraft/sim';
import type { ReportedRun } from '#viewer';
import { recordedRule } from '../rules.ts';

/** A run to be shown. */
export interface ShownRun {
  readonly name: ReportedRun['name'];
  readonly plan: Plan;
  /** The command that runs it again. */
  readonly replay: string;
}

export interface RecordedRun {
  readonly run: ReportedRun;
  readonly result: Recorded['result'];
}

/** Reruns and records a plan. `own` is the system of the current config. */
export function recordRun({ name, plan, replay }: ShownRun, own: RunOptions['own']): RecordedRun {
  const { result, recording } = record(plan, own === undefined ? {} : { own });
  const rule = recordedRule(recording.header);
  const steps = relevantPast(recording).steps.map(({ event, why }) => ({ event, why }));
  return { run: { name, recording, rule: rule ?? null, steps, replay }, result };
}
