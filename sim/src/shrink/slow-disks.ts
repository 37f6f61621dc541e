/**
 * Builds a short plan with slow disks, for shrinking a storage failure. Such a failure often needs
 * a fault during overlapping writes, which are rare on fast disks but common on slow ones.
 */
import type { FaultPlan, Plan } from '../plan/plan.ts';
import { withoutLiveness, withoutMember } from './edits.ts';

const MEMBERS = 3;
const FACTOR = 30;
/** The disks slow down when the first leader has been elected. These times are in microseconds. */
const SLOW_AT = 500_000;
const FAULT_AT = 600_000;
const FAULT_LENGTH = 200_000;
const DURATION = 1_300_000;

/**
 * Returns a short variant of the plan, with three members, slow disks and only its last fault.
 * Returns null if the plan has no fault.
 */
export function onSlowDisks(plan: Plan): Plan | null {
  const last = plan.faults.at(-1);
  if (last === undefined) return null;
  const slow: FaultPlan = {
    id: last.id + 1,
    at: SLOW_AT,
    duration: FAULT_AT + 2 * FAULT_LENGTH - SLOW_AT,
    fault: 'disk-slow',
    parameters: { target: 'all', factor: FACTOR },
  };
  const fault: FaultPlan = {
    ...last,
    at: FAULT_AT,
    duration: last.duration > 0 ? FAULT_LENGTH : 0,
  };

  let short: Plan = { ...withoutLiveness(plan), faults: [slow, fault], duration: DURATION };
  for (let position = plan.members.length - 1; position >= MEMBERS; position -= 1) {
    short = withoutMember(short, position) ?? short;
  }
  return short;
}
