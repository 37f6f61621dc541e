/**
 * The settings and the software version of each member: those of the plan, or different ones at
 * each boot while they are changed member by member. Time limits use the longest of them.
 */
import type { MemberId, RaftConfig } from '../../../packages/core/src/index.ts';
import { HIGHEST_LEVEL, type ReplicaOptions } from '../../../packages/replica/src/index.ts';
import type { MixedSettings, Plan } from './plan.ts';
import { SIMULATED, SIMULATED_HOST } from './simulated.ts';

type MemberLimits = Pick<
  ReplicaOptions,
  'maxStateBytes' | 'maxHeapBytes' | 'capacity' | 'isDiskNearlyFull' | 'maxOpenRequests'
>;

export function memberLimits(plan: Plan): MemberLimits {
  const { maxOpenRequests } = SIMULATED;
  return {
    ...SIMULATED_HOST,
    isDiskNearlyFull: () => false,
    maxOpenRequests,
    ...plan.memberLimits,
  };
}

type Settings = Pick<Plan, 'raft' | 'mixed'>;

export interface MemberSettings {
  readonly raft: RaftConfig;
  readonly level: number;
}

/** The settings of member `id` after `boots` earlier boots. */
export function settingsAt({ raft, mixed }: Settings, id: MemberId, boots: number): MemberSettings {
  return over(raft, mixed?.[(id + boots) % mixed.length] ?? {});
}

function over(raft: RaftConfig, { level = HIGHEST_LEVEL, ...own }: MixedSettings): MemberSettings {
  return { raft: { ...raft, ...own }, level };
}

export function everySetting({ raft, mixed }: Settings): readonly RaftConfig[] {
  return mixed === undefined ? [raft] : mixed.map((own) => over(raft, own).raft);
}

/** Whether members exchange their versions. Otherwise the key-value store stays at level 1. */
export function hasVersions({ mixed, archive }: Pick<Plan, 'mixed' | 'archive'>): boolean {
  return archive !== undefined || (mixed?.some(({ level }) => level !== undefined) ?? false);
}

export const OLDEST_LEVEL = 1;

/** The level of the version to which members are upgraded: the newest that the plan names. */
export function newestLevel({ mixed }: Settings): number {
  const levels = mixed?.map(({ level = HIGHEST_LEVEL }) => level) ?? [HIGHEST_LEVEL];
  return Math.max(OLDEST_LEVEL + 1, ...levels);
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
