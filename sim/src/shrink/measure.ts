/**
 * Measures a plan by how much its scenario file would have to say. A fault weighs more than a
 * member, and a member more than a setting.
 */
import type { Plan } from '../plan/plan.ts';
import {
  CALM_DISK,
  CALM_NETWORK,
  CALM_RAFT,
  CALM_SNAPSHOT,
  CALM_WORKLOAD,
} from '../scenario/defaults.ts';

const FAULT = 6;
const MEMBER = 4;
const CLIENT = 2;

export function planSize(plan: Plan): number {
  const { members, faults, workload } = plan;
  let size = faults.length * FAULT + members.length * MEMBER + workload.clients * CLIENT;
  for (const { parameters, duration } of faults) {
    size += Object.keys(parameters).length + (duration > 0 ? 1 : 0);
  }

  for (const { clock, log } of members) {
    size += (clock.offset !== 0 ? 1 : 0) + (clock.drift !== 0 ? 1 : 0) + (log?.length ?? 0);
  }
  // `splitWrites` lets TCP deliver one small write in two reads. It counts as complexity even where
  // it is the default, since whoever debugs the failure has to consider it.
  const { splitWrites = workload.kind === 'programs', ...network } = plan.network;
  size +=
    Number(splitWrites) + differences(network, CALM_NETWORK) + differences(plan.disk, CALM_DISK);
  size += differences(plan.raft, CALM_RAFT) + differences(plan.snapshot, CALM_SNAPSHOT);
  size += differences(workload, CALM_WORKLOAD);
  return (
    size +
    (plan.turn > 0 ? 1 : 0) +
    (plan.archive ? 1 : 0) +
    (plan.unbound === true ? 1 : 0) +
    (plan.state === undefined ? 0 : 1) +
    (plan.memberLimits === undefined ? 0 : 1) +
    (plan.tables === undefined ? 0 : 1) +
    (plan.bytes ? 3 : 0) +
    (plan.liveness ? 3 : 0) +
    (plan.blackBox ? 1 : 0)
  );
}

/** The number of fields of `one` that differ from `calm`. */
function differences(one: object, calm: object): number {
  const usual = calm as Record<string, unknown>;
  let count = 0;
  for (const [key, value] of Object.entries(one)) {
    if (JSON.stringify(value) !== JSON.stringify(usual[key])) count += 1;
  }
  return count;
}
