/**
 * The settings and the software version of each member: those of the plan, or different ones at
 * each boot while they are changed member by member. Time limits use the longest of them.
 */
import type { MemberId, RaftConfig } from '../../../packages/core/src/index.ts';
import {
  FLOOR_LEVEL,
  HIGHEST_LEVEL,
  HISTORY_LEVEL,
  type ReplicaOptions,
  VALIDATION_LEVEL,
} from '../../../packages/replica/src/index.ts';
import type { Plan } from './plan.ts';
import { SIMULATED, SIMULATED_HOST } from './simulated.ts';

export type MemberLimits = Pick<
  ReplicaOptions,
  'maxStateBytes' | 'maxHeapBytes' | 'capacity' | 'isDiskNearlyFull' | 'maxOpenRequests'
>;

export function memberLimits(plan: Plan): Omit<MemberLimits, 'isDiskNearlyFull'> {
  const { maxOpenRequests } = SIMULATED;
  return {
    ...SIMULATED_HOST,
    maxOpenRequests,
    ...plan.memberLimits,
  };
}

export const mayReachLimits = (plan: Plan): boolean =>
  plan.memberLimits !== undefined || plan.faults.some(({ fault }) => fault === 'state-limit');

type Settings = Pick<Plan, 'raft' | 'mixed'>;

/** The level of a version that is yet to come. It brings nothing, and exercises the raise. */
export const FUTURE_LEVEL = HIGHEST_LEVEL + 1;

export interface MemberSettings {
  readonly raft: RaftConfig;
  readonly level: number;
}

/** The settings of member `id` after `boots` earlier boots. */
export function settingsAt(plan: Plan, id: MemberId, boots: number): MemberSettings {
  const { level = HIGHEST_LEVEL, ...own } = plan.mixed?.[(id + boots) % plan.mixed.length] ?? {};
  const isFirstStart = boots === 0 && id <= plan.members.length;
  const lowest = isFirstStart ? oldestLevel(plan) : FLOOR_LEVEL;
  const supported = Math.min(Math.max(level, lowest), newestLevel(plan));
  return { raft: { ...plan.raft, ...own }, level: supported };
}

export function everySetting({ raft, mixed }: Settings): readonly RaftConfig[] {
  return mixed?.map(({ level: _, ...own }) => ({ ...raft, ...own })) ?? [raft];
}

/** The first level that has what the plan uses. */
function oldestLevel({ archive, workload }: Plan): number {
  if (archive !== undefined) return HISTORY_LEVEL;
  return workload.kind === 'own' ? VALIDATION_LEVEL : 1;
}

/**
 * The level of the version to which members are upgraded. The readers of an archive know only the
 * levels that exist.
 */
export function newestLevel({ mixed, archive }: Plan): number {
  const isFuture = archive === undefined && mixed?.some(({ level }) => level === FUTURE_LEVEL);
  return isFuture ? FUTURE_LEVEL : HIGHEST_LEVEL;
}

export function longestTimeout(plan: Settings): number {
  return Math.max(...everySetting(plan).map(({ electionTimeoutMax }) => electionTimeoutMax));
}

/** Whether true time passes in this run, and all clocks follow it within `clockDriftBound`. */
export function clocksKeepBound(plan: Plan): boolean {
  return !plan.beyondDriftBound && plan.schedule === undefined;
}

/** Returns the largest drift of any clock in ppm, or Infinity if one jumps or freezes. */
export function largestDrift({ members, faults }: Pick<Plan, 'members' | 'faults'>): number {
  let largest = Math.max(0, ...members.map(({ clock }) => Math.abs(clock.drift)));
  for (const { fault, parameters } of faults) {
    if (fault === 'clock-step' || fault === 'clock-freeze') return Infinity;
    if (fault === 'clock-drift') largest = Math.max(largest, Math.abs(Number(parameters.drift)));
  }
  return largest;
}
