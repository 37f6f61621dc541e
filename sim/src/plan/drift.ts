/** Decides when the clocks of a plan drift further apart than leases assume. */
import type { Micros } from '../time/clock.ts';
import type { FaultPlan, Plan } from './plan.ts';
import { largestDrift, longestTimeout } from './settings.ts';

/**
 * Whether all leases that were valid between these times were measured by clocks within the bound.
 */
export function leasesHold(plan: Plan, from: Micros, to: Micros): boolean {
  if (!plan.beyondDriftBound) return true;
  const bound = plan.raft.clockDriftBound * 1_000_000;
  const faults = plan.faults.filter((one) => largestDrift({ members: [], faults: [one] }) > bound);
  if (faults.length === 0 || largestDrift({ members: plan.members, faults: [] }) > bound)
    return false;

  // No lease lasts longer than an election timeout.
  const earliest = from - longestTimeout(plan) * 1000;
  return faults.every((planned) => planned.at > to || endOf(planned, plan) < earliest);
}

function endOf(planned: FaultPlan, { faults, duration }: Plan): Micros {
  if (planned.fault === 'clock-step') return planned.at;
  const end = planned.at + planned.duration;
  if (planned.duration === 0 || end >= duration) return Infinity;

  // A drift that begins during another one restores that one when it ends.
  const keepsIt = (other: FaultPlan): boolean =>
    other !== planned && other.fault === 'clock-drift' && other.at >= planned.at && other.at <= end;
  return planned.fault === 'clock-drift' && faults.some(keepsIt) ? Infinity : end;
}
